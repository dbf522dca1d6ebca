using Picodata.Cluster;
using Picodata.Harness.Cluster;
using Picodata.Replication;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>Clients and faults.</summary>
internal sealed partial class ClusterSimulation
{
    /// <summary>Share of the moments of interest in which a fault follows.</summary>
    private double ambushShare;

    /// <summary>Longest time from one fault to the next: what takes a second to go wrong needs to be left alone.</summary>
    private TimeSpan calmMax;
    private bool isWriting, isFaulty;

    /// <summary>One write or read at whoever takes itself for a primary, and the next a little later.</summary>
    private void Write()
    {
        isWriting = true;
        World.Schedule(TimeSpan.FromMilliseconds(1) + World.Draw(TimeSpan.FromMilliseconds(18)), null, () =>
        {
            if (isWriting)
            {
                Write();
            }
        });
        int first = World.Random.Next(alive.Count + 1);
        for (int index = 0; index < alive.Count; index++)
        {
            SimulatedInstance taker = alive[(first + index) % alive.Count];
            if (taker.Node is { Role: ReplicationRole.Primary } node && !taker.Process.IsPaused)
            {
                taker.Process.Do(() => Ask(taker, node));
                return;
            }
        }
    }

    private void Ask(SimulatedInstance taker, ModelNode node)
    {
        if (World.Random.Next(4) == 0)
        {
            int due = promises.LastOf(taker);
            node.Read(seen => promises.TakeRead(taker, due, seen));
            return;
        }

        int lsn = node.Disk.Log.Count + 1;
        long value = ++values;
        node.Write(value, () => promises.TakeWrite(taker, lsn, value));
    }

    internal void Restart(Seat seat) => Kill(seat, World.Draw(TimeSpan.FromMilliseconds(300)), losesPower: false);

    /// <summary>Leaders change while instances join.</summary>
    private void DisturbJoining()
    {
        Group.UnknownShare = 0.3;
        Network.DuplicateShare = 0.1;
        for (int times = World.Random.Next(5); times > 0; times--)
        {
            World.Schedule(World.Draw(JoiningMax * 2), null, Group.ElectAnother);
        }
    }

    private void BeginTrouble()
    {
        isFaulty = true;
        Network.LossShare = World.Random.Next(3) == 0 ? 0.02 : 0;
        Network.DuplicateShare = World.Random.Next(4) switch { 0 => 0.5, 1 => 0.1, _ => 0 };
        Network.DuplicateMax = TimeSpan.FromMilliseconds(World.Random.Next(2) == 0 ? 300 : 2000);
        Group.UnknownShare = World.Random.Next(4) switch { 0 => 0.3, 1 => 0.1, _ => 0 };
        ambushShare = World.Random.Next(3) switch { 0 => 0.4, 1 => 0.1, _ => 0 };
        calmMax = TimeSpan.FromMilliseconds(World.Random.Next(3) == 0 ? 2000 : 500);
        Trouble();
    }

    /// <summary>One fault, and the next a little later.</summary>
    private void Trouble()
    {
        if (isFaulty)
        {
            World.Schedule(TimeSpan.FromMilliseconds(10) + World.Draw(calmMax), null, Trouble);
            Strike(seats[World.Random.Next(seats.Count)]);
        }
    }

    /// <summary>Something has happened in which an instance has a part: moments in which a fault hurts most.</summary>
    internal void Ambush(Seat seat)
    {
        if (isFaulty && World.Draw(ambushShare))
        {
            World.Schedule(World.Draw(TimeSpan.FromMilliseconds(World.Random.Next(3) switch { 0 => 0, 1 => 2, _ => 20 })), null, () =>
            {
                TimeSpan span = World.Draw(TimeSpan.FromMilliseconds(2500));
                switch (World.Random.Next(4))
                {
                    case 0:
                        Isolate(seat, span);
                        break;
                    case 1:
                        Pause(seat, span);
                        break;
                    case 2:
                        Fill(seat, span);
                        break;
                    default:
                        Strike(seat);
                        break;
                }
            });
        }
    }

    private void Strike(Seat victim)
    {
        Seat other = seats[World.Random.Next(seats.Count)];
        TimeSpan span = TimeSpan.FromMilliseconds(2) + World.Draw(TimeSpan.FromMilliseconds(World.Random.Next(4) == 0 ? 2500 : 600));
        switch (World.Random.Next(16))
        {
            case 0 or 1:
                Kill(victim, span, losesPower: false);
                break;
            case 2:
                Kill(victim, span, losesPower: true);
                break;
            case 3:
                // a domain, or all of them, loses its power at once
                seats.OrderBy(_ => World.Random.Next()).Take(World.Random.Next(2, seats.Count + 1)).ToList().ForEach(seat => Kill(seat, World.Draw(span), losesPower: true));
                break;
            case 4:
                Pause(victim, span);
                break;
            case 5:
                victim.BehindHeartbeat = () => Pause(victim, span * 2);
                break;
            case 6:
                seats.ForEach(seat => Cut(victim, seat, span, bothWays: true));
                break;
            case 7:
                Cut(victim, other, span, bothWays: true);
                break;
            case 8:
                Cut(victim, other, span, bothWays: false);
                break;
            case 9:
                Tell("another leader");
                Group.ElectAnother();
                break;
            case 10:
                PutBack(victim, span);
                break;
            case 11:
                Switch(victim);
                break;
            case 12:
                Fill(victim, span * 2);
                break;
            case 13:
                Fill(PrimaryOr(victim), span * 2);
                break;
            default:
                Seat primary = PrimaryOr(victim);
                primary.BehindLease = () => Isolate(primary, span * 2);
                break;
        }
    }

    private Seat PrimaryOr(Seat other)
    {
        List<SimulatedInstance> primaries = alive.FindAll(one => one.Node is { Role: ReplicationRole.Primary });
        return primaries.Count > 0 ? primaries[World.Random.Next(primaries.Count)].Seat : other;
    }

    /// <summary>A disk has no room for a while: none for rows, or none at all, and then its instance does not vote either.</summary>
    private void Fill(Seat seat, TimeSpan span)
    {
        if (seat.Disk.Room != DiskRoom.All)
        {
            return;
        }

        DiskRoom left = World.Random.Next(2) == 0 ? DiskRoom.Promises : DiskRoom.None;
        Fill(seat, left);
        World.Schedule(span, null, () => Free(seat));
    }

    private void Fill(Seat seat, DiskRoom left)
    {
        Tell($"the disk of {seat.Joined?.Name} is full, there is room for {left}");
        seat.Disk.Fill(left, World.Now);
        seat.AppliedWhenFull = alive.Find(one => one.Seat == seat)?.Applied.Index ?? seat.Applied.Index;
        if (left == DiskRoom.None)
        {
            Group.Unwritable.Add(seat.Address);
        }
    }

    private void Free(Seat seat)
    {
        if (seat.Disk.Room == DiskRoom.All)
        {
            return;
        }

        Tell($"the disk of {seat.Joined?.Name} has room again");
        seat.Disk.Fill(DiskRoom.All, World.Now);
        Group.Unwritable.Remove(seat.Address);
    }

    /// <summary>
    /// Who has just heard of its leader goes on believing in it, a primary also in its lease, while the others elect another leader: it is cut off from that one, or from everybody.
    /// </summary>
    private void Isolate(Seat victim, TimeSpan span)
    {
        bool isAlone = World.Random.Next(2) == 0;
        if (isAlone)
        {
            seats.ForEach(seat => Cut(victim, seat, span, bothWays: true));
        }

        Tell("another leader");
        Group.ElectAnother();
        if (!isAlone && seats.Find(seat => seat.Address == Group.Leader) is { } leader)
        {
            Cut(victim, leader, span, bothWays: true);
        }
    }

    private void Kill(Seat seat, TimeSpan downFor, bool losesPower)
    {
        if (alive.Find(one => one.Seat == seat) is not { } instance)
        {
            return;
        }

        Tell($"{seat.Joined?.Name} {(losesPower ? "loses its power" : "is killed")} for {downFor.TotalSeconds:F3} s");
        alive.Remove(instance);
        instance.Process.Kill();
        Network.Died(seat.Address, instance.Process);
        Group.Kill(seat.Address);
        // the last images may not have reached the disk
        long written = seat.Disk.Room == DiskRoom.All ? instance.Applied.Index : Math.Min(instance.Applied.Index, seat.AppliedWhenFull);
        seat.Applied = Group.At(Math.Max(0, written - World.Random.Next(4)));
        if (losesPower)
        {
            seat.Disk.LosePower(World.Random);
        }
        else
        {
            seat.Disk.Die(World.Random);
        }

        promises.CheckDisk(seat);

        World.Schedule(downFor, null, () => Boot(seat));
    }

    /// <summary>Does what was to be done at a moment that has come.</summary>
    internal void Seize(Action? deed)
    {
        if (isFaulty && deed is not null)
        {
            World.Schedule(TimeSpan.Zero, null, deed);
        }
    }

    private void Pause(Seat seat, TimeSpan span)
    {
        if (alive.Find(one => one.Seat == seat) is { Process.IsPaused: false } instance)
        {
            Tell($"{seat.Joined?.Name} is paused for {span.TotalSeconds:F3} s");
            instance.Process.Pause();
            World.Schedule(span, null, instance.Process.Resume);
        }
    }

    private void Cut(Seat one, Seat other, TimeSpan span, bool bothWays)
    {
        if (one == other)
        {
            return;
        }

        Tell($"{one.Joined?.Name} is cut off from {other.Joined?.Name} for {span.TotalSeconds:F3} s{(bothWays ? "" : ", one way")}");
        Network.Cut(one.Address, other.Address);
        World.Schedule(span, null, () => Network.Mend(one.Address, other.Address));
        if (bothWays)
        {
            Network.Cut(other.Address, one.Address);
            World.Schedule(span, null, () => Network.Mend(other.Address, one.Address));
        }
    }

    /// <summary>The directory of a replica is put back from a copy that was taken earlier; never when it may have become the only one in sync.</summary>
    private void PutBack(Seat seat, TimeSpan span)
    {
        if (seat.Joined is null || seats.Any(other => other.IsOldCopy) || alive.Find(one => one.Seat == seat) is not { Node: { Role: ReplicationRole.Following, Reign: { } reign } }
            || !alive.Any(one => one.Seat.Joined?.Name == reign.Primary && one.IsOpen && !one.Process.IsPaused))
        {
            return;
        }

        Kill(seat, span, losesPower: false);
        Tell($"{seat.Joined.Name} is put back from a copy");
        seat.Disk.PutBack(World.Random.Next(seat.Disk.Log.Count + 1));
        seat.IsOldCopy = true;
        seat.ToldTerm = 0;
    }

    private void Switch(Seat seat)
    {
        if (alive.Find(one => one.Seat == seat) is { Seat.Joined: not null } instance)
        {
            Tell($"{instance.Name} is wanted as primary");
            instance.Process.Start(instance.AskForPrimaryAsync);
        }
    }

    private void Heal()
    {
        Tell("all is healed");
        isFaulty = false;
        Network.LossShare = Network.DuplicateShare = Group.UnknownShare = 0;
        Network.MendAll();
        seats.ForEach(Free);
        alive.ForEach(instance => instance.Process.Resume());
    }
}
