using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Finds the place at which one transaction writes or locks a row. The newest map decides, and stays while the table's Write lock is held.
/// Under REPEATABLE READ the map of the transaction's view must agree with it.
/// </summary>
internal sealed class WriteRouter(ICoordinator coordinator, Transaction local, TransactionPlaces places, StatementViews views)
{
    /// <summary>Gives no owner when the statement has to wait for the table's lock, or the row has moved. The result says which.</summary>
    /// <param name="row">A tuple or a primary key.</param>
    /// <param name="locking">How the row is to be locked; the default for a write.</param>
    public WriteResult OwnerOf(SpreadTable table, ReadOnlySpan<byte> row, bool isTuple, out string? owner, RowLocking locking = default)
    {
        owner = null;
        if (!places.Statement.NewestMaps.TryGetValue(table.SpaceId, out ShardMap? map))
        {
            WriteResult locked = local.LockTable(table.SpaceId, TableLockMode.Write);
            if (locked.Outcome != WriteOutcome.Done)
            {
                return locked;
            }

            places.Statement.NewestMaps.Add(table.SpaceId, map = coordinator.Maps.Newest(local, table));
        }

        // Other places have only the committed definition.
        if (isTuple && local.ChangesSchema)
        {
            local.CheckFormat(table.SpaceId, row);
        }

        int bucket = BucketHash.Of(row, isTuple ? table.KeyFields : table.KeyInPrimary, table.BucketCount);
        if (map.IsUnplaced)
        {
            throw Unplaced(table, bucket);
        }

        (isTuple ? coordinator.KeysOf(table.SpaceId) : null)?.Note(bucket, row);
        string now = map.OwnerOf(bucket);
        if ((locking.AsFound || (places.KeepsViews && locking != RowLocking.ForKey)) && views.ReachOf(table).Map.OwnerOf(bucket) != now)
        {
            return new WriteResult(places.KeepsViews ? WriteOutcome.Conflict : WriteOutcome.Gone);
        }

        if (now == coordinator.Here)
        {
            WaitForParts(table, bucket);
        }
        else if (locking != RowLocking.ForKey)
        {
            places.UsedTables[table.SpaceId] = table;
        }

        owner = now;
        return default;
    }

    /// <summary>The same for the rows of a batch.</summary>
    public RowRouter ForBatch(SpreadTable table, bool isTuple, RowLocking locking) => (row, out place) =>
    {
        WriteResult result = OwnerOf(table, row, isTuple, out string? owner, locking);
        place = owner is null || owner == coordinator.Here ? null : places.Locks.Admit(views.PlaceOf(owner, locking.AsFound));
        return result;
    };

    /// <summary>
    /// Call this before a local row is locked, or read without a view. A prepared part may belong to a commit that its client has
    /// heard of. The statement must neither miss its rows nor take it for a concurrent holder, whose deleted rows it would skip.
    /// </summary>
    public void WaitForParts(SpreadTable table, int bucket) =>
        coordinator.WaitForPartsAsync(new ReadScope(table.SpaceId, bucket), places.Statement.Cancel).GetAwaiter().GetResult();

    /// <summary>
    /// Call this before a read that has no view and waits for no writer. An owner of 0.2.0 does not check whether one of the home's parts
    /// is decided.
    /// </summary>
    public void WaitApplied(string owner)
    {
        if (owner != coordinator.Here && !coordinator.Gate.IsUpgraded)
        {
            coordinator.Gate.AppliedAsync(coordinator.Owner(owner)).Wait(places.Statement.Cancel);
        }
    }

    private static DbException Unplaced(SpreadTable table, int bucket) => new(
        SqlStates.ObjectNotInPrerequisiteState,
        $"Failed to get replicaset from bucket {bucket}: no replicaset of tier '{table.Tier}' is filled yet",
        hint: "a tier's first replicaset gets the buckets when it has replication_factor instances: "
            + $"start them with --tier {table.Tier}; `picodata status` shows how many there are");
}
