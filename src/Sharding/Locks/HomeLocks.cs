using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// What the home's lock table has to say about rows of other replicasets. Usually it is not asked. It holds their locks for
/// PREPARE TRANSACTION, which others pass, and during an upgrade (<see cref="LockUpgrade"/>), when others queue.
/// </summary>
/// <param name="home">The transaction's part at the home.</param>
/// <param name="spaceId">The table.</param>
/// <param name="passes">A prepared transaction has locks in the table.</param>
/// <param name="takes">The transaction locks at the home.</param>
internal readonly struct HomeLocks(Transaction home, uint spaceId, bool passes, bool takes)
{
    public bool AreAsked => passes || takes;

    public bool AreTaken => takes;

    /// <summary>Done or MustWait.</summary>
    public WriteResult LockRow(ReadOnlySpan<byte> primaryKey, RowLockMode mode) => Lock(primaryKey, default, mode);

    /// <inheritdoc cref="Transaction.LockKeys"/>
    public WriteResult LockKeys(ReadOnlySpan<byte> tuple, ReadOnlySpan<byte> old) => Lock(tuple, old, rowMode: null);

    private WriteResult Lock(ReadOnlySpan<byte> keyOrTuple, ReadOnlySpan<byte> old, RowLockMode? rowMode)
    {
        // Holding the lock is not enough: PREPARE TRANSACTION may have brought the same lock here since.
        WriteResult result = takes ? Request(RowLockUse.Queue, keyOrTuple, old, rowMode) : default;
        return passes && result.Outcome == WriteOutcome.Done ? Request(RowLockUse.Pass, keyOrTuple, old, rowMode) : result;
    }

    private WriteResult Request(RowLockUse use, ReadOnlySpan<byte> keyOrTuple, ReadOnlySpan<byte> old, RowLockMode? rowMode)
    {
        home.RowLockUse = use;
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
