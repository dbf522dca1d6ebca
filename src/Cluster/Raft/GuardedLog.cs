using DotNext.IO.Log;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;
using Picodata.Core;

namespace Picodata.Cluster;

/// <summary>
/// The library's write-ahead log with five holes closed (DotNext 6.12.0; each has a test that fails without its guard).
///
/// G1 A follower's entries are on disk before it answers for them. The library answers first and flushes behind; a leader counts the answer, so
///    that the death of all voters at once loses what was acknowledged.
/// G2 A leader appends nothing with the term of another's reign. The library stamps a proposal with the present term, which a leader that is about to
///    step down has already raised: the entry would take the index and the term of the next leader's first entry, and both would stay.
/// G3 <see cref="CloseAsync"/> waits for appends and reads. The library frees its native pages under them, which crashes the process.
/// G4 A follower keeps the entries that it has, and flushes before it replaces one. The library rewrites every entry that is sent again,
///    and drops those after it. It also loses track of what is unflushed when a request is interrupted, which leaves holes on the disk.
/// G5 A follower that refuses a snapshot without a later term has committed all of it, so the leader goes on after it. The library
///    sends it again for ever when the answer to its first transfer was lost.
///
/// Only <see cref="IAuditTrail{T}"/> is implemented anew: <see cref="IPersistentState"/> has a setter that no other assembly can implement.
/// </summary>
internal sealed class GuardedLog(WriteAheadLog.Options options, IStateMachine machine, RaftGuards guards = RaftGuards.All)
    : WriteAheadLog(options, machine), IAuditTrail<IRaftLogEntry>
{
    private const long NoReign = -1;

    private readonly CallsInProgress calls = new();

    // term of the last first-entry-of-a-leader that this node wrote; a lone founder writes none
    private long reignTerm = NoReign;

    /// <summary>A follower's part: entries from the leader, or none (a heartbeat).</summary>
    async ValueTask IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
    {
        using (calls.Enter())
        {
            await (guards.HasFlag(RaftGuards.KeepEntries)
                ? AppendNewAsync(entries, startIndex, skipCommitted, token)
                : AppendAsync(entries, startIndex, skipCommitted, token)).ConfigureAwait(false);
        }

        // nobody else may flush: the library's event has room for one waiter
        if (guards.HasFlag(RaftGuards.FlushBeforeAnswer))
            await FlushAsync(token).ConfigureAwait(false);
    }

    /// <summary>A leader's part: proposals, changes of membership, and its first entry, which alone opens its reign.</summary>
    async ValueTask<long> IAuditTrail<IRaftLogEntry>.AppendAsync<TEntry>(TEntry entry, CancellationToken token)
    {
        if (typeof(TEntry) == typeof(EmptyLogEntry))
            Volatile.Write(ref reignTerm, entry.Term);
        else if (guards.HasFlag(RaftGuards.TermOfReign) && Volatile.Read(ref reignTerm) is not NoReign and var term && entry.Term != term)
            throw new NotLeaderException();
        using (calls.Enter())
            return await AppendAsync(entry, token).ConfigureAwait(false);
    }

    async ValueTask<TResult> IAuditTrail<IRaftLogEntry>.ReadAsync<TResult>(
        ILogEntryConsumer<IRaftLogEntry, TResult> reader, long startIndex, long endIndex, CancellationToken token)
    {
        using (calls.Enter())
        {
            return await ReadAsync(
                reader is ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>> sender
                    ? (ILogEntryConsumer<IRaftLogEntry, TResult>)(object)new SnapshotSender(sender, ((IPersistentState)this).Term)
                    : reader,
                startIndex, endIndex, token).ConfigureAwait(false);
        }
    }

    /// <summary>Disposes of a log that may still be in use.</summary>
    public async Task CloseAsync()
    {
        await calls.CloseAsync().ConfigureAwait(false);
        await DisposeAsync().ConfigureAwait(false);
    }

    /// <summary>Appends the entries one by one, because an interrupted append of a single entry changes nothing.</summary>
    private async ValueTask AppendNewAsync<TEntry>(
        ILogEntryProducer<TEntry> entries, long startIndex, bool skipCommitted, CancellationToken token)
        where TEntry : IRaftLogEntry
    {
        for (long index = startIndex; await entries.MoveNextAsync().ConfigureAwait(false); index++)
        {
            TEntry entry = entries.Current;
            if (index <= LastEntryIndex)
            {
                if (index <= LastCommittedEntryIndex ? skipCommitted : await TermAtAsync(index, token).ConfigureAwait(false) == entry.Term)
                {
                    continue;
                }

                // The library's next flush begins at the replaced entry.
                await FlushAsync(token).ConfigureAwait(false);
            }

            await AppendAsync(entry, index, token).ConfigureAwait(false);
        }
    }

    private async ValueTask<long> TermAtAsync(long index, CancellationToken token)
    {
        using LogEntryReader reader = await ReadAsync(index, index, token).ConfigureAwait(false);
        return reader[0].Term;
    }

    /// <summary>G5. Its answer counts towards no commit, and the next request checks the follower's log as always.</summary>
    private sealed class SnapshotSender(ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>> sender, long term)
        : ILogEntryConsumer<IRaftLogEntry, Result<ReplicationStatus>>
    {
        public async ValueTask<Result<ReplicationStatus>> ReadAsync<TEntry, TList>(
            TList entries, long? snapshotIndex, CancellationToken token)
            where TEntry : IRaftLogEntry
            where TList : IReadOnlyList<TEntry>
        {
            Result<ReplicationStatus> answer = await sender.ReadAsync<TEntry, TList>(entries, snapshotIndex, token).ConfigureAwait(false);
            return snapshotIndex is not null && answer.Value.Result == HeartbeatResult.Rejected && answer.Term <= term
                ? answer with { Value = answer.Value with { Result = HeartbeatResult.Replicated } }
                : answer;
        }
    }
}

/// <summary>Which guards are on. Everything else than <see cref="All"/> is for the tests that show why.</summary>
[Flags]
internal enum RaftGuards
{
    None = 0,
    FlushBeforeAnswer = 1,
    TermOfReign = 2,
    KeepEntries = 4,
    All = FlushBeforeAnswer | TermOfReign | KeepEntries,
}
