using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>One of the ways to lock a row and read its newest version.</summary>
/// <param name="Mode">The lock's strength.</param>
/// <param name="AsFound">The newest version must be the one in the statement's view.</param>
internal readonly record struct RowLocking(RowLockMode Mode, bool AsFound)
{
    /// <summary>The check of a foreign key. Neither a missing row nor a change after the view is an obstacle.</summary>
    public static RowLocking ForKey => new(RowLockMode.KeyShare, AsFound: false);

    /// <summary>Locks a row in the database that has it.</summary>
    public WriteResult Apply(Transaction transaction, uint spaceId, ReadOnlySpan<byte> primaryKey, out ReadOnlySpan<byte> tuple)
    {
        if (this == ForKey)
        {
            Task? wait = transaction.ShareKey(spaceId, primaryKey, out tuple);
            return wait is null ? default : new WriteResult(WriteOutcome.MustWait, Wait: wait);
        }

        return AsFound
            ? transaction.LockFound(spaceId, primaryKey, Mode, out tuple)
            : transaction.LockRow(spaceId, primaryKey, isShown: true, out tuple, Mode);
    }
}
