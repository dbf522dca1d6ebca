using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Replication;

/// <summary>Taking roles, serving members, and the primary's talk with the catalog.</summary>
public sealed partial class ReplicationNode
{
    public async Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        if (!uses.TryEnter())
            throw new PeerException(PeerFailure.Refused, $"{options.Name} is being stopped");
        try
        {
            await ServeAsync(Opening.Decode(opening.Span), stream, cancel).ConfigureAwait(false);
        }
        finally
        {
            uses.Exit();
        }
    }

    private async Task ServeAsync(Opening asked, Stream stream, CancellationToken cancel)
    {
        PrimaryReign present = Admit(asked);
        using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel, disposing.Token);
        if (asked.WantsCopy)
        {
            await CopySender.RunAsync(database, present, () => HandsOver, asked, stream, environment.Time, all.Token).ConfigureAwait(false);
            return;
        }
        LogVerdict verdict = LogComparison.Compare(database.Reigns(), database.LogLsn, asked.Position);
        if (verdict.IsOlderPrimary)
            throw new PeerException(PeerFailure.Refused, $"{asked.Name} has rows of term {asked.Position.Term}, but this primary is in term {present.Term}");
        CopyNeed? need = verdict.Need ?? (asked.Component == database.LogComponent ? null
            : new CopyNeed(CopyReason.Diverged, $"the member's log is component {asked.Component} of the vector clock, the primary's {database.LogComponent}"));
        if (need is not null)
        {
            using var frames = new FrameStream(stream);
            await frames.WriteAsync(FrameKind.NeedsCopy, [], [(byte)need.Reason, .. System.Text.Encoding.UTF8.GetBytes(need.Text)], all.Token).ConfigureAwait(false);
            await frames.WaitForEndAsync(environment.Time, all.Token).ConfigureAwait(false);
            return;
        }
        await FeedAsync(present, asked, stream, all.Token).ConfigureAwait(false);
    }

    /// <summary>On the home replicaset's primary: serves one stream of <see cref="GlobalFollower.Service"/>.</summary>
    public async Task ServeGlobalAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        GlobalOpening asked = GlobalOpening.Decode(opening.Span);
        if (asked.Cluster != options.ClusterUuid)
            throw new PeerException(PeerFailure.Refused, $"{asked.Name} belongs to cluster {asked.Cluster}, not to {options.ClusterUuid}");
        await AsPrimaryAsync(async (present, ended) =>
        {
            using var feed = new GlobalFeed(present, database, commit => IsCurrent(present, commit), options, environment.Time, stream);
            await feed.RunAsync(asked.Position, ended).ConfigureAwait(false);
        }, cancel).ConfigureAwait(false);
    }

    /// <summary>On the primary of another replicaset: takes global rows from the home's primary until the stream ends.</summary>
    /// <param name="address">iproto address of the home's primary.</param>
    public Task FollowGlobalAsync(GlobalFollower global, string address, CancellationToken cancel) =>
        AsPrimaryAsync((_, ended) => global.RunAsync(database, address, ended), cancel);

    /// <summary>On a primary: lets somebody read its committed log until he has enough, the term ends, or the node does. He must not touch the database afterwards.</summary>
    public Task ReadCommittedAsync(Func<CommittedLog, CancellationToken, Task> read, CancellationToken cancel) => AsPrimaryAsync(async (present, ended) =>
    {
        using var committed = new CommittedLog(present, database, () => IsCurrent(present, present.CommitLsn));
        await read(committed, ended).ConfigureAwait(false);
    }, cancel);

    /// <summary>Does something with the database that ends with the term, and before the node does.</summary>
    private async Task AsPrimaryAsync(Func<PrimaryReign, CancellationToken, Task> act, CancellationToken cancel)
    {
        if (!uses.TryEnter())
            throw new PeerException(PeerFailure.Refused, $"{options.Name} is being stopped");
        try
        {
            if (primary is not { } present || Role != ReplicationRole.Primary || Volatile.Read(ref reignIsLost))
                throw new PeerException(PeerFailure.Refused, $"{options.Name} is not primary");
            using var all = CancellationTokenSource.CreateLinkedTokenSource(cancel, disposing.Token, present.Ended);
            ticker.Stir();
            await act(present, all.Token).ConfigureAwait(false);
        }
        finally
        {
            uses.Exit();
        }
    }

    /// <summary>What was acknowledged before this reign is committed with its first row; what another primary acknowledges comes after the end of the lease.</summary>
    private bool IsCurrent(PrimaryReign present, long commit) =>
        commit >= Volatile.Read(ref reignLsn) && primary == present && Role == ReplicationRole.Primary && options.MayAcknowledge();

    public void Written(long afterLsn, long lastLsn, ReadOnlySpan<byte> rows)
    {
        primary?.TakeWritten(afterLsn, lastLsn, rows);
        ticker.Stir();
    }

    public void WrittenLarge(long afterLsn, long lastLsn, Func<ReadOnlyMemory<byte>> copy)
    {
        primary?.TakeWrittenLarge(afterLsn, lastLsn, copy);
        ticker.Stir();
    }

    public void Synced(long lsn)
    {
        primary?.TakeSynced(lsn);
        follower?.WakeAcknowledger();
        ticker.Stir();
    }

    /// <remarks>M4: called before anybody can write again.</remarks>
    public void TakenBack(long lsn, string reason)
    {
        Disk.Refused();
        ticker.Stir();
        Volatile.Write(ref seenTerm, -1); // the row of a reign may be among them
        follower?.Break($"this instance's log cannot be written: {reason}");
        if (primary is not null && Role == ReplicationRole.Primary && lsn < Volatile.Read(ref reignLsn))
        {
            Volatile.Write(ref reignIsLost, true);
            database.RefuseSharedWrites(NotPrimary);
        }
    }

    public void Stopped(string reason)
    {
        problem = reason;
        SetRole(ReplicationRole.Stopped);
        primary?.Freeze();
    }

    /// <summary>The primary that may serve what was asked for; a refusal otherwise.</summary>
    private PrimaryReign Admit(Opening asked)
    {
        if (asked.Cluster != options.ClusterUuid)
            throw new PeerException(PeerFailure.Refused, $"{asked.Name} belongs to cluster {asked.Cluster}, not to {options.ClusterUuid}");
        if (asked.Replicaset != database.ReplicasetUuid)
            throw new PeerException(PeerFailure.Refused, $"{asked.Name} belongs to replicaset {asked.Replicaset}, not to {database.ReplicasetUuid}");
        if (primary is not { } present || Role != ReplicationRole.Primary || Volatile.Read(ref reignIsLost))
            throw new PeerException(PeerFailure.Refused, $"{options.Name} is not primary");
        if (asked.Promised > present.Term)
            throw new PeerException(PeerFailure.Refused, $"{asked.Name} has promised term {asked.Promised}, but this primary is in term {present.Term}");
        return present.Reign.Members.Any(member => member.Name == asked.Name && member.Uuid == asked.Instance) ? present
            : throw new PeerException(PeerFailure.Refused, $"{asked.Name} ({asked.Instance}) is not a member of the replicaset, as far as {options.Name} knows");
    }

    private async Task FeedAsync(PrimaryReign present, Opening asked, Stream stream, CancellationToken cancel)
    {
        using var feed = new ReplicaFeed(present, database, options, environment.Time, asked, stream) { IsCurrent = commit => IsCurrent(present, commit) };
        if (!present.Attach(feed, asked.Instance, asked.Position.Lsn))
            throw new PeerException(PeerFailure.Refused, $"{options.Name} is no longer the primary of {asked.Name}");
        negotiation.Set();
        ticker.Stir();
        try
        {
            await feed.RunAsync(cancel).ConfigureAwait(false);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or InvalidDataException or PeerException or ObjectDisposedException)
        {
            environment.Log.LogInformation("replication to {Replica} has ended: {Reason}", asked.Name, ended is OperationCanceledException ? "its connection is closed" : ended.Message);
        }
        finally
        {
            present.Detach(feed);
            negotiation.Set();
            ticker.Stir();
        }
    }

    private async Task LeadAsync(Reign newer, CancellationToken cancel)
    {
        await StopFollowingAsync().ConfigureAwait(false);
#if PLANTED_BUGS
        if (!PlantedBugs.ResumesOldTerm)
#endif
        if (newer.Term <= Position.Term)
        {
            // R8: rows of that term are here from before a restart; what the others have beyond them is not known here
            reign = newer;
            SetRole(ReplicationRole.Waiting);
            problem = $"was primary of term {newer.Term} before it restarted; waiting for a higher term";
            return;
        }
        Bar(newer.Term);
        await SettleAsync(cancel).ConfigureAwait(false);
        promise.Raise(newer.Term);
        long known = options.IsAsync ? Math.Min(CommitLsn, database.SyncedLogLsn) : CommitLsn;
        if (known > database.SyncedLogLsn)
        {
            // R4: only somebody who was never in sync can have less than what is committed
            reign = newer;
            SetRole(ReplicationRole.Fenced);
            problem = $"cannot be primary: rows up to LSN {known} are committed, but its log ends at {database.SyncedLogLsn}";
            environment.Log.LogError("{Name} {Problem}", options.Name, problem);
            return;
        }
        primary?.Dispose();
        Volatile.Write(ref handedOverAt, 0);
        Touch();
        var begun = new PrimaryReign(newer, database.ReleaseCommitsUpTo, options, environment.Time, database.SyncedLogLsn, known);
        primary = begun;
        reign = newer;
        Volatile.Write(ref reignLsn, long.MaxValue);
        Volatile.Write(ref reignIsLost, true);
        SetRole(ReplicationRole.Primary);
        TryBegin(begun);
        environment.Log.LogInformation("{Name} is primary of term {Term} from LSN {Lsn}", options.Name, newer.Term, database.LogLsn);
    }

    /// <summary>Writes the term's row (M4). When the log refuses, the tick tries again.</summary>
    private void TryBegin(PrimaryReign begun)
    {
        try
        {
            // from here on, in case that the row is taken back before this method has ended
            Volatile.Write(ref reignIsLost, false);
            Volatile.Write(ref reignLsn, database.LogLsn + 1);
            database.BeginReign(begun.Term);
            problem = null;
            SetWritable(begun);
        }
        catch (DbException refused)
        {
            Volatile.Write(ref reignIsLost, true);
            problem = $"the term cannot begin: {refused.Message}";
        }
    }

    private void Continue(PrimaryReign present, Reign newer)
    {
        present.Take(newer);
        reign = newer;
        SetWritable(present);
    }

    private void SetWritable(PrimaryReign present)
    {
        if (Volatile.Read(ref reignIsLost) || Role != ReplicationRole.Primary)
            return;
        if (HandsOver)
        {
            database.RefuseSharedWrites(HandingOver);

            // The hand-over may have ended, and allowed writes, since the look above.
            if (HandsOver)
                return;
        }
        if (IsCutOff)
        {
            database.RefuseSharedWrites(CutOff);
        }
        else if (present.HasEnoughInSync)
        {
            database.AllowSharedWrites(() => primary == present && Role == ReplicationRole.Primary && !Volatile.Read(ref reignIsLost) && !HandsOver);
            problem = null;
        }
        else
        {
            Reign tooFew = present.Reign;
            database.RefuseSharedWrites(() => TooFewCopies(tooFew));
            problem = TooFewCopies(tooFew).Message;
        }
    }

    private static DbException TooFewCopies(Reign reign) => new(
        SqlStates.ReadOnlySqlTransaction, $"{reign.InSync.Count} of the replicaset's members are in sync, but min_in_sync requires {reign.MinInSync}",
        hint: $"bring a replica back, or lower the requirement: ALTER SYSTEM SET min_in_sync = {reign.InSync.Count}");

    private async Task FollowAsync(Reign newer)
    {
        if (follower is { } present && present.Reign.Term == newer.Term && present.Reign.Primary == newer.Primary && SameAddress(present.Reign, newer))
        {
            reign = newer;
            return;
        }
        Bar(newer.Term);
        await StopFollowingAsync().ConfigureAwait(false);
        Depose();
        if (newer.Term > reign?.Term)
            ForgetCommitsBeyondLog();
        promise.Raise(newer.Term); // a full disk must not leave a primary behind that is none
        reign = newer;
        problem = null;
        SetRole(ReplicationRole.Following);
        var next = new PrimaryFollower(this, database, newer, network, options, environment);
        follower = next;
        next.Start();
    }

    private static bool SameAddress(Reign left, Reign right) =>
        left.Members.FirstOrDefault(member => member.Name == left.Primary)?.Address == right.Members.FirstOrDefault(member => member.Name == right.Primary)?.Address;

    /// <summary>R9: this instance is not primary any more; who waits is told that the outcome is not known.</summary>
    private void Depose()
    {
        primary?.Freeze();
        database.RefuseSharedWrites(NotPrimary);
        if (primary is not { } present)
            return;
        SetRole(ReplicationRole.Fenced);
        Volatile.Write(ref knownCommit, Math.Max(knownCommit, present.CommitLsn));
        primary = null;
        present.Dispose();
#if PLANTED_BUGS
        if (PlantedBugs.AcknowledgesWhenDeposed)
            database.ReleaseCommitsUpTo(long.MaxValue - 1);
#endif
        database.FailUnacknowledged("another instance has become primary");
    }

    /// <summary>Returns the slowest pace of ticks that the node's state allows.</summary>
    private TimeSpan Tick()
    {
        Announce();
        LookAround();
        if (pending is not null || Disk.IsInDoubt)
            return Ticker.Quick;
        if (primary is not { } present || Role != ReplicationRole.Primary)
            return WatchingPace;
        bool isSettled = !Volatile.Read(ref reignIsLost) && !HandsOver && !IsCutOff && options.MayAcknowledge();
        return !isSettled || !present.IsIdle ? Ticker.Quick : present.IsFollowed ? FeedingPace : WatchingPace;
    }

    /// <remarks>A cut-off is announced a tick later, so the commits that it fails are answered before their sessions end.</remarks>
    private void Announce()
    {
        var state = (Role, IsCutOff, database.ForeignCatalogChanges);
        if (state != announced)
        {
            announced = state;
            options.StateChanged?.Invoke();
        }
    }

    private void LookAround()
    {
        Disk.Syncs.Tick();
        if (pending is { } reignToCome && environment.Time.GetElapsedTime(Volatile.Read(ref pendingAt)) > RetryAfter)
        {
            pending = null;
            _ = Task.Run(() => ApplyAgainAsync(reignToCome));
        }
        if (primary is not { } present || Role != ReplicationRole.Primary)
            return;
        if (Volatile.Read(ref reignIsLost))
            _ = Task.Run(BeginAgainAsync);
        if (Volatile.Read(ref handedOverAt) is > 0 and var at && environment.Time.GetElapsedTime(at) > options.ReplicationTimeout
            && transition.CurrentCount > 0)
        {
            // nobody has taken over, and no fence is waiting for the disk
            Interlocked.CompareExchange(ref handedOverAt, 0, at);
            SetWritable(present);
        }
        WatchTouch(present);
        present.Tick();
        negotiation.Set();
    }

    private async Task ApplyAgainAsync(Reign again)
    {
        try
        {
            await ApplyReignAsync(again, disposing.Token).ConfigureAwait(false);
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException or DbException)
        {
            environment.Log.LogWarning("{Problem}", problem ?? failure.Message);
        }
    }

    private async Task BeginAgainAsync()
    {
        if (!await transition.WaitAsync(TimeSpan.Zero).ConfigureAwait(false))
            return;
        try
        {
            if (primary is { } present && Role == ReplicationRole.Primary && Volatile.Read(ref reignIsLost))
                TryBegin(present);
        }
        finally
        {
            transition.Release();
        }
    }

    /// <summary>Tells the catalog who is in sync and who is not; one proposal at a time.</summary>
    private async Task NegotiateAsync()
    {
        while (!disposing.IsCancellationRequested)
        {
            try
            {
                await negotiation.WaitAsync(disposing.Token).ConfigureAwait(false);
                if (primary is { } present && Role == ReplicationRole.Primary && !Volatile.Read(ref reignIsLost) && present.NextChange() is { } change)
                    await ProposeAsync(present, change).ConfigureAwait(false);
                catalogProblem = null;
            }
            catch (OperationCanceledException)
            {
                // the node ends, or a proposal ran out of time: the next tick asks again
            }
            catch (Exception failure)
            {
                // the root of the negotiation: the catalog cannot be reached, nothing is known (R2), the next tick asks again
                catalogProblem = $"the catalog cannot change the in-sync set: {failure.Message}";
            }
        }
    }

    private async Task ProposeAsync(PrimaryReign present, InSyncChange change)
    {
        environment.Log.LogInformation("{Member} will be {Change} the in-sync set: {Reason}", change.Member, change.Adds ? "added to" : "removed from", change.Reason);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(disposing.Token, present.Ended);
        Reign known = present.Reign;
        Reign answer = change.Adds
            ? await authority.AddToInSyncAsync(known, change.Member, end.Token).ConfigureAwait(false)
            : await authority.RemoveFromInSyncAsync(known, change.Member, change.Reason, end.Token).ConfigureAwait(false);
        await ApplyReignAsync(answer, isAnswer: true, disposing.Token).ConfigureAwait(false);
        if (answer.Term == present.Term)
            present.Settle(change.Member);
    }
}
