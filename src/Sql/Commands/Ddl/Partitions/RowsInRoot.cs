using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>
/// Moves rows between a root's space and the spaces of its partitions. Release 0.2.0 keeps all rows of a tree in the root, and so does a
/// cluster while it has a member of that release. The caller has locked the tree.
/// </summary>
internal static class RowsInRoot
{
    /// <summary><c>ALTER TABLE ... SET (own_storage)</c> calls <see cref="Separate"/>.</summary>
    public const string Parameter = "own_storage";

    /// <summary>True for the action that sets <see cref="Parameter"/>; 22023 if it would switch it off.</summary>
    public static bool IsAskedFor(AlterAction action) =>
        action is SetParametersAction { IsReset: false, Parameters: [(Parameter, var value)] } && (StorageParameters.IsOn(Parameter, value)
            ? true
            : throw new DbException(SqlStates.InvalidParameterValue, "a partition cannot give up its own storage"));

    /// <summary>Gives their own storage to the leaves at or below a table.</summary>
    public static void Separate(DdlContext context, TableDef table)
    {
        foreach (Partition leaf in context.Catalog.PartitionOf(context.Catalog.FindRelation(table.Oid))?.Leaves ?? [])
        {
            if (leaf.IsInRoot)
            {
                MemberVersions.Require(context.Transaction, ClusterFeature.PartitionStorage);
                SeparateLeaf(context, leaf.Table);
            }
        }

        PartitionIndexes.Settle(context, table);
    }

    /// <summary>Moves the rows of an attached table from its own space into the root's.</summary>
    public static void MoveIn(DdlContext context, Partition attached)
    {
        context.ReadRows(attached.Table);
        PartitionContent.Copy(context, attached.Table, null, attached.Root.Table);
        context.Writer.Truncate(attached.Table.SpaceId);
        context.Reload();
    }

    /// <summary>Moves the rows that a partition has in the root's space into its own. Does nothing if it has none there.</summary>
    public static void MoveOut(DdlContext context, Partition partition)
    {
        if (partition.Holders.Contains(partition.Root.Table))
        {
            PartitionContent.Copy(context, partition.Root.Table, PartitionContent.Within(partition, partition.Root), partition.Table);
            Delete(context, PartitionDdl.Now(context, partition.Table));
        }
    }

    /// <summary>Deletes the rows that a partition has in the root's space.</summary>
    public static void Delete(DdlContext context, Partition partition)
    {
        TableDef root = partition.Root.Table;
        if (!partition.Holders.Contains(root))
        {
            return;
        }

        if (context.IsSpread(root) || partition.Root.Leaves.Any(leaf => leaf.IsInRoot && !partition.Holds(leaf)))
        {
            PartitionContent.DeleteInRoot(context, partition);
            return;
        }

        context.Writer.Truncate(root.SpaceId);
        context.Reload();
    }

    private static void SeparateLeaf(DdlContext context, TableDef leaf)
    {
        // An index ON ONLY the root has covered these rows so far.
        Partition root = PartitionDdl.Now(context, leaf).Root;
        foreach (TableIndex index in ClientView.IndexesOf(root.Table).Where(index => !IndexShapes.IsComplete(root, index)))
        {
            PartitionIndexes.PassDownFully(context, root.Table, index.Name);
        }

        // The rows were as durable as the root's, and stay so.
        leaf = PartitionDdl.Now(context, leaf).Table;
        if (leaf.IsUnlogged && !root.Table.IsUnlogged)
        {
            context.PutTable(leaf, leaf.Name, leaf.Columns, isUnlogged: false);
            context.Reload();
        }

        MoveOut(context, PartitionDdl.Now(context, leaf));
        PartitionDdl.PutLink(context, root.Table, leaf, leaf.PartitionLink! with { HasOwnRows = true });
    }
}
