namespace Picodata.Storage;

/// <summary>Holders and waiters of the lock on one whole table. Used under the gate by <see cref="LockTable"/> only.</summary>
internal sealed class TableLock
{
    private const int Modes = 7;
    private const int Writers =
        (1 << (int)TableLockMode.Write) | (1 << (int)TableLockMode.ShareWrite) | (1 << (int)TableLockMode.Exclusive);
    private const int ClaimModes = (1 << (int)TableLockMode.ClaimedWrites) | (1 << (int)TableLockMode.ClaimedWhole);

    /// <summary>By mode: all holders, and those of them that are branches.</summary>
    private readonly int[] holders = new int[Modes], branches = new int[Modes];

    /// <summary>In order of arrival.</summary>
    public List<LockWait> Waiters { get; } = [];

    /// <summary>The waits of <see cref="LockTable.WatchTable"/>.</summary>
    public List<LockWait> Watchers { get; } = [];

    /// <summary>Modes that conflict with a mode, as a mask. ShareWrite conflicts with itself too: index builds go one by one.</summary>
    public static int ConflictsOf(TableLockMode mode, bool isBranch) => (isBranch ? ~ClaimModes : ~0) & mode switch
    {
        TableLockMode.Shared => Bit(TableLockMode.Exclusive) | Bit(TableLockMode.ClaimedWhole),
        TableLockMode.Write => Bit(TableLockMode.ShareWrite) | Bit(TableLockMode.Exclusive) | ClaimModes,
        TableLockMode.ShareWrite => Writers | ClaimModes,
        TableLockMode.LocalRows => Bit(TableLockMode.Exclusive),
        TableLockMode.ClaimedWrites => Writers,
        TableLockMode.ClaimedWhole => Writers | Bit(TableLockMode.Shared),
        _ => (1 << Modes) - 1,
    };

    public static int Bit(TableLockMode mode) => 1 << (int)mode;

    public static bool IsClaim(TableLockMode mode) => (Bit(mode) & ClaimModes) != 0;

    /// <summary>True when no one but the holder of <paramref name="own"/> has a conflicting mode. A claim ignores branches.</summary>
    public bool CanGrant(TableLockMode mode, int own, bool isBranch)
    {
        int conflicts = ConflictsOf(mode, isBranch);
        for (int i = 0; i < Modes; i++)
        {
            if ((conflicts >> i & 1) != 0 && holders[i] - (own >> i & 1) - (IsClaim(mode) ? branches[i] : 0) > 0)
            {
                return false;
            }
        }

        return true;
    }

    public bool IsHeldIn(TableLockMode mode) => holders[(int)mode] > 0;

    public bool IsHeldOrWantedIn(TableLockMode mode) => IsHeldIn(mode) || Waiters.Exists(wait => wait.Mode == mode);

    /// <summary>Counts one holder more or less in each mode of a mask.</summary>
    public void Count(int modes, int change, bool isBranch)
    {
        for (int i = 0; i < Modes; i++)
        {
            int step = (modes >> i & 1) * change;
            holders[i] += step;
            branches[i] += isBranch ? step : 0;
        }
    }
}

/// <summary>A transaction that waits for one lock.</summary>
internal sealed class LockWait(Transaction transaction, LockKey row, TableLock? table, SpaceState? space, TableLockMode mode)
{
    public Transaction Transaction { get; } = transaction;

    /// <summary>The row or unique key, when <see cref="Table"/> is null.</summary>
    public LockKey Row { get; } = row;

    public TableLock? Table { get; } = table;

    public SpaceState? Space { get; } = space;

    public TableLockMode Mode { get; } = mode;

    public RowLockMode RowMode { get; init; }

    /// <summary>See <see cref="RowLockUse.Pass"/>.</summary>
    public bool OnlyPasses { get; init; }

    /// <summary>See <see cref="RowLockRequest.IsTentative"/>.</summary>
    public bool IsTentative { get; set; }

    /// <summary>A watch ignores holders with a higher <see cref="Transaction.HolderSequence"/>.</summary>
    public long NewestHolder { get; init; } = long.MaxValue;

    public bool IsWatch => NewestHolder != long.MaxValue;

    /// <summary>Completes when the lock has been given to the transaction.</summary>
    public TaskCompletionSource Source { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>
/// A row (index 0) or a unique key, by a hash of its values: two keys with one hash share their lock, which only makes somebody wait.
/// </summary>
internal readonly record struct LockKey(uint Space, uint Index, ulong Hash)
{
    public override int GetHashCode() => (int)(Hash ^ (Hash >> 32)) ^ (int)((Space * 31) + Index);
}
