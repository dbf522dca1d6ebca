using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>
/// ENABLE and DISABLE TRIGGER on a partition, for the row triggers of the tables above it. Those triggers are stored once, at their own
/// table. A partition in which one fires differently has a copy of it (<see cref="StoredTrigger.IsInherited"/>), which holds for the
/// partitions below it too. A copy goes with its origin.
/// </summary>
internal static class InheritedTriggers
{
    /// <summary>The copies of a trigger in the partitions below a table.</summary>
    public static IEnumerable<StoredTrigger> CopiesBelow(DdlContext context, TableDef table, StoredTrigger origin) =>
        (table.IsInTree ? context.Catalog.PartitionOf(table)?.Tree.Skip(1) ?? [] : [])
            .Select(below => PartitionTriggers.CopyIn(below, origin)).OfType<StoredTrigger>();

    /// <summary>Makes an inherited trigger fire in the given way in a partition and in all below it.</summary>
    public static void Switch(DdlContext context, Partition partition, StoredTrigger origin, char firing)
    {
        bool differs = firing != PartitionTriggers.FiringIn(partition.Parent!, origin);
        DeleteCopies(context, partition, origin);
        if (differs)
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.TriggerCopies);
            context.Reload();
            TriggerDdl.Put(context, origin with
            {
                Id = TriggerDdl.NextId(context),
                RelationOid = partition.Table.Oid,
                Firing = firing,
                IsInherited = true,
                Comment = null,
            });
        }

        context.Reload();
    }

    /// <summary>Before a partition is detached: the triggers above it stop concerning it.</summary>
    public static void Detach(DdlContext context, Partition partition)
    {
        foreach (StoredTrigger origin in PartitionTriggers.Origins(partition))
        {
            DeleteCopies(context, partition, origin);
        }

        context.Reload();
    }

    /// <summary>Throws 2BP01 for a copy: only its origin can be dropped, renamed or replaced.</summary>
    public static StoredTrigger RequireOwn(TableDef table, StoredTrigger trigger) => !trigger.IsInherited ? trigger : throw new DbException(
        SqlStates.DependentObjectsStillExist, $"trigger \"{trigger.Name}\" on table \"{table.Name}\" is inherited from a partitioned table",
        hint: "change the trigger on the partitioned table");

    private static void DeleteCopies(DdlContext context, Partition partition, StoredTrigger origin)
    {
        foreach (StoredTrigger copy in partition.Tree.Select(below => PartitionTriggers.CopyIn(below, origin)).OfType<StoredTrigger>())
        {
            TriggerDdl.DeleteRow(context, copy);
        }
    }
}
