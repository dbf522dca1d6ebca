using Picodata.Core;

namespace Picodata.Sql.SystemViews;

/// <summary>
/// Notes the advisory locks of a session that a statement takes and gives back, so that a statement which runs again counts only once.
/// The locks of an abandoned run stay until the statement ends. Otherwise another session could take one, and then wait for the
/// statement's rows. Used by the session's thread.
/// </summary>
internal sealed class AdvisoryJournal(AdvisoryLocks locks, int processId, MemoryShare share)
{
    /// <summary>The locks of abandoned runs. Those of the innermost statement come last.</summary>
    private readonly List<SessionLock> surplus = [];

    /// <summary>By how much the innermost statement has changed the count of each lock. It has no zeros, so loops do not grow it.</summary>
    private Dictionary<SessionLock, int>? changes;

    private int openStatements;

    /// <summary>Begins a statement that may run again.</summary>
    public Scope Open()
    {
        var scope = new Scope(this, changes, surplus.Count);
        (changes, openStatements) = (null, openStatements + 1);
        return scope;
    }

    /// <param name="change">How often the lock was taken; negative if it was given back.</param>
    public void Note(AdvisoryLocks.AdvisoryKey key, bool isShared, int change)
    {
        if (openStatements > 0)
        {
            var held = new SessionLock(key, isShared);
            changes ??= [];
            if (change + (changes.Remove(held, out int earlier) ? earlier : 0) is not 0 and var sum)
            {
                changes.Add(held, sum);
            }
        }
    }

    /// <summary>The innermost statement runs again. What it has given back is taken again, unless another session has it.</summary>
    public void Abandon()
    {
        (Dictionary<SessionLock, int> undone, changes) = (changes ?? [], null);
        foreach ((SessionLock held, int change) in undone)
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

    private void Close(Dictionary<SessionLock, int>? outer, int kept)
    {
        while (surplus.Count > kept)
        {
            locks.Unlock(surplus[^1].Key, processId, new AdvisoryLocks.LockScope(surplus[^1].IsShared, IsOfStatement: true));
            surplus.RemoveAt(surplus.Count - 1);
        }

        (Dictionary<SessionLock, int>? own, changes, openStatements) = (changes, outer, openStatements - 1);
        if (own is not null)
        {
            foreach ((SessionLock held, int change) in own)
            {
                Note(held.Key, held.IsShared, change);
            }

            surplus.TrimExcess();
        }
    }

    public readonly struct Scope(AdvisoryJournal journal, Dictionary<SessionLock, int>? outer, int kept) : IDisposable
    {
        public void Dispose() => journal.Close(outer, kept);
    }

    public readonly record struct SessionLock(AdvisoryLocks.AdvisoryKey Key, bool IsShared);
}
