using Picodata.Harness.Cluster;
using Picodata.Replication;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>The streams between members, and copies.</summary>
internal sealed partial class ModelNode
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(20), LongestPause = TimeSpan.FromMilliseconds(500), Silence = TimeSpan.FromSeconds(1);

    private Following? following;

    /// <summary>How a member asks for a stream.</summary>
    private sealed record Opening(string Name, Guid Instance, long Promised, ReplicaPosition Position);

    private sealed record Accepted(long Term, long Commit);

    /// <summary>Rows of a log behind one LSN up to another.</summary>
    private sealed record Batch(long Term, List<ModelRow> Log, int After, int Last, long Commit);

    private sealed record Told(long Commit);

    private sealed record Needs(CopyNeed Copy);

    private sealed record Acknowledgement(int Lsn);

    /// <summary>The rows of a copy.</summary>
    internal sealed record Image(IReadOnlyList<ModelRow> Rows);

    /// <summary>The replica's side of one term.</summary>
    private sealed class Following(Reign reign)
    {
        public Reign Reign => reign;

        public SimulatedLine? Line { get; set; }

        public bool IsAccepted { get; set; }

        public long HeardAt { get; set; }

        public TimeSpan Pause { get; set; } = FirstPause;
    }

    /// <summary>Sends all rows, when they are durable here.</summary>
    public void SendCopy(string member, SimulatedLine line)
    {
        if (primary is not { } present || Role != ReplicationRole.Primary || present.Reign.Members.All(known => known.Name != member))
        {
            line.Close();
            return;
        }

        ModelRow[] rows = [.. disk.Log];
        WhenSynced(rows.Length, () =>
        {
            if (present.Ended.IsCancellationRequested)
            {
                line.Close();
            }
            else
            {
                line.Send(new Image(rows));
            }
        });
    }

    private void Follow(Reign newer)
    {
        following = new Following(newer);
        Connect(following);
    }

    private void StopFollowing()
    {
        following?.Line?.Close();
        following = null;
    }

    private void Connect(Following mine)
    {
        if (mine != following)
        {
            return;
        }

        if (durable < disk.Log.Count)
        {
            WhenSynced(disk.Log.Count, () => Connect(mine));
            return;
        }

        if (disk.Room != DiskRoom.All)
        {
            process.World.Schedule(LongestPause / 2, process, () => Connect(mine));
            return;
        }

        long promised = planted == PlantedBug.FollowsBelowPromise ? mine.Reign.Term : disk.Promise;
        var opening = new Opening(name, mine.Reign.Members.First(member => member.Name == name).Uuid, promised, Position);
        string address = mine.Reign.Members.First(member => member.Name == mine.Reign.Primary).Address;
        SimulatedLine line = around.Connect(address, (node, there) =>
        {
            if (node is null || !node.Admit(opening, there))
            {
                there.Close();
            }
        });
        mine.Line = line;
        mine.IsAccepted = false;
        mine.HeardAt = process.World.Now;
        line.OnMessage = message =>
        {
            if (mine != following || mine.Line != line || !Take(mine, message))
            {
                line.Close();
                Reconnect(mine, line);
            }
        };
        line.OnEnd = () => Reconnect(mine, line);
        Watch(mine, line);
    }

    /// <summary>A line on which nothing comes for long is given up.</summary>
    private void Watch(Following mine, SimulatedLine line) => process.World.Schedule(Silence / 2, process, () =>
    {
        if (mine != following || mine.Line != line)
        {
            return;
        }

        if (process.World.Now - mine.HeardAt > Silence.Ticks)
        {
            line.Close();
            Reconnect(mine, line);
        }
        else
        {
            Watch(mine, line);
        }
    });

    private void Reconnect(Following mine, SimulatedLine line)
    {
        if (mine == following && mine.Line == line && Role == ReplicationRole.Following)
        {
            mine.Line = null;
            process.World.Schedule(mine.Pause + process.World.Draw(mine.Pause), process, () => Connect(mine));
            mine.Pause = mine.Pause * 2 < LongestPause ? mine.Pause * 2 : LongestPause;
        }
    }

    /// <summary>False: the stream is broken off.</summary>
    private bool Take(Following mine, object message)
    {
        mine.HeardAt = process.World.Now;
        switch (message)
        {
            case Accepted accepted when accepted.Term == mine.Reign.Term:
                mine.IsAccepted = true;
                TakeCommit(mine.Reign.Term, accepted.Commit);
                return true;
            case Told told:
                TakeCommit(mine.Reign.Term, told.Commit);
                return true;
            case Batch batch when batch.Term >= barred && batch.After == disk.Log.Count:
                for (int index = batch.After; index < batch.Last; index++)
                {
                    disk.Append(batch.Log[index]);
                }

                mine.Pause = FirstPause;
                Flush();
                TakeCommit(batch.Term, batch.Commit);
                if (planted == PlantedBug.AcknowledgesBeforeSync)
                {
                    mine.Line!.Send(new Acknowledgement(disk.Log.Count));
                }

                return true;
            case Needs needs:
                StopFollowing();
                Role = ReplicationRole.NeedsCopy;
                copyNeeded.TrySetResult(needs.Copy);
                return true;
            default:
                return false;
        }
    }

    private void TakeCommit(long term, long lsn)
    {
        if (term >= barred && lsn > knownCommit)
        {
            knownCommit = lsn;
        }
    }

    /// <summary>A replica tells what it has synced.</summary>
    private void Acknowledge()
    {
        if (following is { IsAccepted: true, Line: { } line } present)
        {
            around.Acknowledging(present.Reign.Term);
            line.Send(new Acknowledgement(durable));
        }
    }

    /// <summary>The primary's side: a stream, or a word about why there is none. False: refused.</summary>
    private bool Admit(Opening asked, SimulatedLine line)
    {
        if (primary is not { } present || Role != ReplicationRole.Primary || asked.Promised > present.Term)
        {
            return false;
        }

        LogVerdict verdict = LogComparison.Compare(disk.Reigns, disk.Log.Count, asked.Position);
        if (verdict.IsOlderPrimary)
        {
            return false;
        }

        if (verdict.Need is { } need)
        {
            line.Send(new Needs(need));
            return true;
        }

        var feed = new Feed(this, present, asked, line);
        line.OnMessage = message => present.TakeAcknowledged(feed, ((Acknowledgement)message).Lsn);
        line.OnEnd = () =>
        {
            present.Detach(feed);
            Negotiate();
        };
        if (!present.Attach(feed, asked.Instance, asked.Position.Lsn))
        {
            return false;
        }

        around.Feeding(asked.Name, (int)asked.Position.Lsn);
        present.Ended.UnsafeRegister(static end => ((SimulatedLine)end!).Close(), line);
        line.Send(new Accepted(present.Term, present.CommitLsn));
        feed.Nudge();
        Negotiate();
        return true;
    }

    /// <summary>Ships a term's log over one line.</summary>
    private sealed class Feed(ModelNode node, PrimaryReign present, Opening asked, SimulatedLine line) : IReplicaFeed
    {
        private static readonly long Pace = TimeSpan.FromMilliseconds(10).Ticks, Heartbeat = TimeSpan.FromMilliseconds(200).Ticks;

        private int cursor = (int)asked.Position.Lsn;
        private long toldCommit;
        private long toldAt;

        public string Member => asked.Name;

        public void End() => line.Close();

        public void TellCommit() => Nudge();

        public void Nudge()
        {
            if (line.IsClosed || present.Ended.IsCancellationRequested)
            {
                return;
            }

            long commit = present.CommitLsn, now = node.process.World.Now;
            int written = (int)present.Written;
            if (cursor < written)
            {
                line.Send(new Batch(present.Term, node.disk.Log, cursor, written, commit));
                cursor = written;
            }
            else if (now - toldAt > (commit == toldCommit ? Heartbeat : Pace))
            {
                line.Send(new Told(commit));
            }
            else
            {
                return;
            }

            (toldCommit, toldAt) = (commit, now);
        }
    }
}
