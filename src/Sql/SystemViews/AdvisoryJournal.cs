using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>
/// Notes the advisory locks of a session that a statement takes and gives back, so that a statement which runs again counts only once.
/// The locks of an abandoned run stay until the statement ends. Otherwise another session could take one, and then wait for the
/// statement's rows. Used by the session's thread.
/// </summary>
internal sealed class AdvisoryJournal(AdvisoryLocks locks, int processId, MemoryShare share)
{
    private const int BytesOfStep = 64;

    private readonly List<(SessionLock Lock, int Change)> steps = [];

    /// <summary>The locks of abandoned runs. Those of the innermost statement come last.</summary>
    private readonly List<SessionLock> surplus = [];

    private int openStatements;
    private long taken;

    public int Mark => steps.Count;

    /// <summary>Begins a statement that may run again.</summary>
    public Scope Open()
    {
        openStatements++;
        return new Scope(this, surplus.Count);
    }

    /// <summary>Throws 53200 when the session has no memory for the note.</summary>
    /// <param name="change">How often the lock was taken; negative if it was given back.</param>
    public void Note(AdvisoryLocks.AdvisoryKey key, bool isShared, int change)
    {
        if (openStatements > 0)
        {
            share.Take(BytesOfStep);
            taken += BytesOfStep;
            steps.Add((new SessionLock(key, isShared), change));
        }
    }

    /// <summary>The run that began at a mark is abandoned. What it has given back is taken again, unless another session has it.</summary>
    public void Abandon(int mark)
    {
        KeyValuePair<SessionLock, int>[] changes =
            [.. steps.Skip(mark).AggregateBy(step => step.Lock, 0, (sum, step) => sum + step.Change)];
        steps.RemoveRange(mark, steps.Count - mark);
        foreach ((SessionLock held, int change) in changes)
        {
            var scope = new AdvisoryLocks.LockScope(held.IsShared);
            if (change > 0 && locks.TryLock(held.Key, processId, scope with { IsOfStatement = true }, share))
            {
                surplus.Add(held);
            }

            for (int i = 0; i < Math.Abs(change); i++)
            {
                _ = change > 0 ? locks.Unlock(held.Key, processId, scope) : locks.TryLock(held.Key, processId, scope, share);
            }
        }
    }

    private void Close(int kept)
    {
        while (surplus.Count > kept)
        {
            locks.Unlock(surplus[^1].Key, processId, new AdvisoryLocks.LockScope(surplus[^1].IsShared, IsOfStatement: true));
            surplus.RemoveAt(surplus.Count - 1);
        }

        if (--openStatements == 0 && taken > 0)
        {
            steps.Clear();
            steps.Capacity = surplus.Capacity = 0;
            share.GiveBack(taken);
            taken = 0;
        }
    }

    public readonly struct Scope(AdvisoryJournal journal, int kept) : IDisposable
    {
        public void Dispose() => journal.Close(kept);
    }

    private readonly record struct SessionLock(AdvisoryLocks.AdvisoryKey Key, bool IsShared);
}
