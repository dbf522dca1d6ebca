using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// What the home's lock table has to say about rows of other replicasets. Usually it is not asked. It holds their locks for
/// PREPARE TRANSACTION, which others pass, and during an upgrade (<see cref="LockUpgrade"/>), when others queue.
/// </summary>
/// <param name="home">The transaction's part at the home.</param>
/// <param name="spaceId">The table.</param>
/// <param name="use">Null when the home has no such locks for the table.</param>
internal readonly struct HomeLocks(Transaction home, uint spaceId, RowLockUse? use)
{
    public bool AreAsked => use is not null;

    public bool AreTaken => use == RowLockUse.Queue;

    /// <summary>Done or MustWait.</summary>
    public WriteResult LockRow(ReadOnlySpan<byte> primaryKey, RowLockMode mode) => Lock(primaryKey, default, mode);

    /// <inheritdoc cref="Transaction.LockKeys"/>
    public WriteResult LockKeys(ReadOnlySpan<byte> tuple, ReadOnlySpan<byte> old) => Lock(tuple, old, rowMode: null);

    private WriteResult Lock(ReadOnlySpan<byte> keyOrTuple, ReadOnlySpan<byte> old, RowLockMode? rowMode)
    {
        if (use is null)
        {
            return default;
        }

        home.RowLockUse = use.Value;
        try
        {
            WriteResult result = rowMode is { } mode
                ? new RowLocking(mode, AsFound: false).Apply(home, spaceId, keyOrTuple, out _)
                : home.LockKeys(spaceId, keyOrTuple, old);
            return result.Outcome == WriteOutcome.MustWait ? result : default;
        }
        finally
        {
            home.RowLockUse = RowLockUse.Queue;
        }
    }
}
