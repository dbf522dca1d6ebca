using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The prepared branches of an owner, as long as its primary stays the same (docs/internals/sharding.md, S3). What they promise is in the log; here are their locks. Thread-safe.
/// </summary>
public sealed class PreparedBranches
{
    private readonly Lock gate = new();
    private readonly Dictionary<Guid, Transaction> holders = [];

    /// <summary>Takes up what was prepared in an earlier life of the process, or at an earlier primary: before anybody else can write.</summary>
    /// <param name="time">Null for the system's.</param>
    public PreparedBranches(Database database, TimeProvider? time = null)
    {
        Time = time ?? TimeProvider.System;
        (Database, Buckets, Commits) = (database, new PreparedBuckets(database, Time), new DirectCommits(Time));
        foreach (Guid id in OfTheHome())
        {
            holders.Add(id, database.LockPrepared(id));
            Buckets.Add(id, null);
        }
    }

    public Database Database { get; }

    internal TimeProvider Time { get; }

    /// <summary>What direct statements keep away from.</summary>
    internal PreparedBuckets Buckets { get; }

    /// <summary>Where branches hold direct commits.</summary>
    internal DirectCommits Commits { get; }

    /// <summary>What branches adopt.</summary>
    internal OpenBlocks Blocks { get; } = new();

    /// <summary>Blocks that write at several owners; null where there are no permits.</summary>
    internal WideBlocks? Wide { get; set; }

    /// <summary>All that wait for the coordinator's word.</summary>
    public IReadOnlyList<Guid> Open
    {
        get
        {
            lock (gate)
                return [.. OfTheHome().Union(holders.Keys)];
        }
    }

    /// <summary>Prepares a transaction. The promise holds when the task has ended; when it fails, nobody knows whether it does. When the call itself throws, nothing has happened.</summary>
    public Task Prepare(Guid id, Transaction transaction, bool precedesDefinitions)
    {
        long number;
        Buckets.Add(id, Buckets.Of(transaction));
        try
        {
            // the record of a part with locks alone makes the next primary wait for the decision
            bool always = transaction.Ticket != 0;
#if PLANTED_BUGS
            always &= !PlantedBugs.PreparesLocksInMemory;
#endif
            number = transaction.Prepare(id, always, precedesDefinitions);
        }
        catch
        {
            Buckets.Remove(id);
            throw;
        }
        lock (gate)
            holders.Add(id, transaction);
        return Database.WaitDurableAsync(number, CancellationToken.None).AsTask();
    }

    /// <summary>Ends a prepared transaction; the task ends when that is acknowledged. Else it is prepared as before. Once more is no harm.</summary>
    public Task End(Guid id, bool commits)
    {
        long number = Database.EndPrepared(id, commits);
        if (!commits)
            Free(id, commits); // should its record come back, it is not committed either
        lock (gate)
            holders.GetValueOrDefault(id)?.NoteCommitted(isKnown: true);
        return EndAsync(id, number, commits);
    }

    /// <summary>Ends all that is prepared, when no branch is open. When the call ends, that and all that was committed here before is acknowledged.</summary>
    /// <param name="committed">Those of <see cref="Open"/> that were committed.</param>
    public async Task SettleAsync(IReadOnlySet<Guid> committed)
    {
#if PLANTED_BUGS
        if (PlantedBugs.ForgetsPrepared)
            committed = new HashSet<Guid>();
#endif
        await Task.WhenAll(Open.Select(id => End(id, committed.Contains(id)))).ConfigureAwait(false);
        await Database.WaitDurableAsync(Database.AppliedLsn, CancellationToken.None).ConfigureAwait(false);
    }

    /// <summary>Lets go of all locks: another one is the primary now.</summary>
    public void Leave()
    {
        lock (gate)
        {
            foreach (Transaction holder in holders.Values)
                holder.Rollback();
            holders.Clear();
        }
    }

    /// <summary>A record with a note is the part of a wide block, and waits for another owner.</summary>
    private IEnumerable<Guid> OfTheHome() => Database.PreparedTransactions().Where(id => Database.NoteOfPrepared(id) is null);

    private async Task EndAsync(Guid id, long number, bool commits)
    {
        await Database.WaitDurableAsync(number, CancellationToken.None).ConfigureAwait(false);
        Free(id, commits);
    }

    private void Free(Guid id, bool wasCommitted)
    {
        Buckets.Remove(id);
        lock (gate)
        {
            if (holders.Remove(id, out Transaction? holder))
                holder.EndKept(wasCommitted);
        }
    }
}
