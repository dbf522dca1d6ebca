namespace Picodata.Storage;

/// <summary>Strength of a lock on a row, as in PostgreSQL. Each includes the weaker ones.</summary>
public enum RowLockMode : byte
{
    None,

    /// <summary>Nobody deletes the row, or changes one of its unique keys.</summary>
    KeyShare,

    /// <summary>Nobody changes the row.</summary>
    Share,

    /// <summary>For a change that keeps the keys: goes together with <see cref="KeyShare"/> only.</summary>
    NoKeyUpdate,

    /// <summary>Goes together with no other.</summary>
    Update,
}

/// <summary>Holders and waiters of the lock on one row or unique key. Used under the gate by <see cref="LockTable"/> only.</summary>
internal struct RowLock
{
    // nearly all locks have one holder, who needs no allocation
    private Transaction? first;
    private RowLockMode firstMode;
    private Dictionary<Transaction, RowLockMode>? others;

    /// <summary>In order of arrival; null when nobody ever waited.</summary>
    public List<LockWait>? Waiters { get; set; }

    public readonly bool IsFree => first is null && others is not { Count: > 0 };

    public readonly RowLockMode ModeOf(Transaction transaction) =>
        ReferenceEquals(first, transaction) ? firstMode : others?.GetValueOrDefault(transaction) ?? RowLockMode.None;

    public readonly bool CanGrant(Transaction transaction, RowLockMode mode) =>
        !Blocks(first, firstMode, transaction, mode) && (others is null || BlockersOf(transaction, mode).Count == 0);

    /// <summary>Holders who are in the way of a request.</summary>
    public readonly List<Transaction> BlockersOf(Transaction transaction, RowLockMode mode)
    {
        List<Transaction> blockers = Blocks(first, firstMode, transaction, mode) ? [first!] : [];
        if (others is not null)
        {
            blockers.AddRange(others.Where(other => Blocks(other.Key, other.Value, transaction, mode)).Select(other => other.Key));
        }

        return blockers;
    }

    /// <param name="mode">What the transaction holds from now on; None lets go.</param>
    public void Set(Transaction transaction, RowLockMode mode)
    {
        if (ReferenceEquals(first, transaction) || IsFree)
        {
            (first, firstMode) = (mode == RowLockMode.None ? null : transaction, mode);
        }
        else if (mode == RowLockMode.None)
        {
            others!.Remove(transaction);
        }
        else
        {
            (others ??= [])[transaction] = mode;
        }
    }

    private static bool Blocks(Transaction? holder, RowLockMode held, Transaction asker, RowLockMode wanted) => !ReferenceEquals(holder, asker) && held switch
    {
        RowLockMode.KeyShare => wanted == RowLockMode.Update,
        RowLockMode.Share => wanted >= RowLockMode.NoKeyUpdate,
        RowLockMode.NoKeyUpdate => wanted >= RowLockMode.Share,
        _ => held == RowLockMode.Update,
    };
}
