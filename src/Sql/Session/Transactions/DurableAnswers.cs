using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Holds a session's answers back until everything that they rest on is durable: the commits that it has read, and its own.
/// In each wait, <c>readLsn</c> is what the open transaction has read, or 0.
/// </summary>
internal sealed class DurableAnswers(Database database, IShards? shards)
{
    /// <summary>Everything shown to the client so far rests on commits up to this LSN.</summary>
    private long shownLsn;

    /// <summary>The LSN at which the session's last commit becomes durable.</summary>
    private long committedLsn;

    /// <summary>The newest transaction has committed something, or may have. Otherwise a failed wait can be answered with 40001.</summary>
    private bool mayHaveCommitted;

    /// <summary>
    /// The next answer is a decision of the cluster and rests on no rows here, so it holds whatever happens to this instance.
    /// </summary>
    private bool restsOnClusterOnly;

    private bool hasSetSequence;

    /// <summary>Notes a setval. Before the next answer, the other replicasets stop using their ranges of the sequence.</summary>
    public void NoteSequenceSet(uint sequenceId) => hasSetSequence |= shards is not null && database.CacheOfSequence(sequenceId) > 1;

    /// <summary>Notes that a new transaction begins.</summary>
    public void Begin() => (mayHaveCommitted, restsOnClusterOnly) = (committedLsn != 0 || restsOnClusterOnly, false);

    /// <summary>Notes that the client may be shown commits up to this LSN.</summary>
    public void NoteShown(long lsn) => shownLsn = Math.Max(shownLsn, lsn);

    /// <summary>Notes that a commit is about to be tried.</summary>
    public void NoteCommitting(bool hasWrites) => mayHaveCommitted |= hasWrites;

    public void NoteCommitted(long lsn) => committedLsn = Math.Max(committedLsn, lsn);

    /// <summary>Notes that the answer is a decision of the cluster, and rests on no rows of this database.</summary>
    public void RestOnClusterOnly() => (restsOnClusterOnly, mayHaveCommitted) = (true, true);

    /// <summary>Waits for everything shown and committed. Nothing ends this wait early, because a commit must not be in doubt.</summary>
    public ValueTask WaitAsync(long readLsn)
    {
        long lsn = TakeUnsaid(readLsn);
        return MayAnswer(lsn) ? ValueTask.CompletedTask : Explained(database.WaitDurableAsync(lsn, CancellationToken.None));
    }

    /// <summary>As <see cref="WaitAsync"/>, but the caller may continue on the thread that completes the waits of many sessions.</summary>
    public ValueTask WaitLastAsync(long readLsn)
    {
        long lsn = TakeUnsaid(readLsn);
        return MayAnswer(lsn) ? ValueTask.CompletedTask : Explained(database.WaitDurableBrieflyAsync(lsn));
    }

    /// <summary>Waits for what was shown, but not for the session's own commits.</summary>
    public ValueTask WaitShownAsync(long readLsn, CancellationToken cancel)
    {
        long lsn = Math.Max(shownLsn, readLsn);
        return MayAnswer(lsn) ? ValueTask.CompletedTask : Explained(database.WaitDurableAsync(lsn, cancel));
    }

    /// <summary>Waits for everything that an error may have shown or read.</summary>
    public ValueTask WaitReadAsync(long readLsn) =>
        Explained(database.WaitDurableAsync(Math.Max(shownLsn, readLsn), CancellationToken.None));

    private ValueTask Explained(ValueTask wait)
    {
        wait = mayHaveCommitted ? wait : ReadWait.Retriable(wait);
        return hasSetSequence ? AnnounceAfterAsync(wait) : wait;
    }

    private async ValueTask AnnounceAfterAsync(ValueTask wait)
    {
        await wait.ConfigureAwait(false);
        hasSetSequence = false;
        await PoolThread.Anew;
        (await shards!.AnnounceChangeAsync().ConfigureAwait(false)).Dispose();
    }

    private long TakeUnsaid(long readLsn)
    {
        long lsn = Math.Max(Math.Max(shownLsn, committedLsn), readLsn);
        (shownLsn, committedLsn) = (0, 0);
        return lsn;
    }

    private bool MayAnswer(long lsn) => !hasSetSequence && ((restsOnClusterOnly && lsn == 0) || database.MayAnswer(lsn));
}
