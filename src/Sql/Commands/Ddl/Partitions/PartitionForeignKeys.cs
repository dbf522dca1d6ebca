using Picodata.Core;
using Picodata.Sql.Execution;

namespace Picodata.Sql.Commands;

/// <summary>Foreign keys in a tree of partitions. One of the root holds for all rows, and the partitions have no copy of it. A leaf may have keys of its own.</summary>
internal static class PartitionForeignKeys
{
    /// <summary>Refuses a new key that cannot be kept between these tables; 0A000, 42809.</summary>
    public static void Check(TableDef child, TableDef parent, bool isNotValid)
    {
        if (parent.PartitionLink is not null)
        {
            throw PartitionFit.Referenced(parent, "refer to the partitioned table");
        }

        if (child.PartitionKey is not null && child.PartitionLink is not null)
        {
            throw OnMiddle(child);
        }

        if (child.PartitionKey is not null && isNotValid)
        {
            throw new DbException(
                SqlStates.WrongObjectType, $"cannot add NOT VALID foreign key on partitioned table \"{child.Name}\" referencing relation \"{parent.Name}\"",
                "This feature is not yet supported on partitioned tables.");
        }
    }

    /// <summary>42830 when a leaf of the parent lacks the index, which was then made ON ONLY the parent.</summary>
    public static void RequireWholeIndex(DdlContext context, ForeignKey key, TableDef parent)
    {
        if (context.Catalog.PartitionOf(parent) is { } root && !IndexShapes.CoversLeaves(root, key.IndexIn(parent)!))
        {
            throw KeyLink.NoIndex(parent);
        }
    }

    /// <summary>The root's keys take the place of those like them that a new partition has; 23503 when its rows break one.</summary>
    public static void Attached(DdlContext context, Partition partition, bool hasRows)
    {
        KeySwitches.RefuseNewKey(partition.Root.Table.HasKeys ? KeySwitches.FindOff(partition) : null);
        List<ForeignKey> unproved = hasRows ? [.. partition.Root.Table.ForeignKeys] : [];
        foreach ((ForeignKey own, ForeignKey inRoot) in partition.Table.ForeignKeys.Zip(ReachedTables.KeysIn(partition.Root, partition)))
        {
            if (partition.Root.Table.ForeignKeys.Any(key => AreAlike(key, inRoot)))
            {
                unproved.RemoveAll(key => AreAlike(key, inRoot) && own is { IsNotValid: false, IsOffAtChild: false, IsOffAtParent: false });
                ForeignKeyDdl.Remove(context, own);
            }
            else if (!partition.IsLeaf)
            {
                throw OnMiddle(partition.Table);
            }
            else if (own.ParentSpace == own.Space)
            {
                throw PartitionFit.Referenced(partition.Table, "refer to the partitioned table");
            }
        }

        foreach (ForeignKey key in unproved)
        {
            ForeignKeyDdl.Prove(context, key, readsRows: true, PartitionDdl.Now(context, partition.Table));
        }

        KeySwitches.Attached(context, PartitionDdl.Now(context, partition.Table));
    }

    /// <summary>A table that has left a tree keeps the root's keys as its own.</summary>
    /// <param name="areOff">Its <see cref="Partition.AreKeysOff"/> in the tree.</param>
    public static void Detached(DdlContext context, TableDef root, TableDef table, bool? areOff)
    {
        foreach (ForeignKey key in root.ForeignKeys)
        {
            ForeignKeyDdl.Copy(context, table.SpaceId, key with
            {
                Columns = InTable(key.Columns),
                SetColumns = InTable(key.SetColumns),
                IsOffAtChild = areOff ?? key.IsOffAtChild,
            });
        }

        int[] InTable(IEnumerable<int> ordinals) => [.. ordinals.Select(ordinal => table.FindColumn(root.Columns[ordinal].Name))];
    }

    /// <summary>23503 when a row refers to one of the partition.</summary>
    public static void RequireUnreferenced(DdlContext context, Partition partition)
    {
        foreach (ForeignKey key in partition.Root.Table.ReferringKeys)
        {
            if (PartitionContent.FindReference(context, partition, key) is { } values)
            {
                var link = new KeyLink(context.Catalog, key);
                bool mayRead = KeyLink.MayRead(context.Gate.Users, context.User.Id, link.Parent, link.Key.ParentColumns);
                string? detail = link.StillReferenced(values, mayRead, context.Evaluation).Detail;
                throw new DbException(SqlStates.ForeignKeyViolation, $"removing partition \"{partition.Table.Name}\" violates foreign key constraint \"{key.Name}\"", detail)
                {
                    SchemaName = link.Child.Schema,
                    TableName = link.Child.Name,
                    ConstraintName = key.Name,
                };
            }
        }
    }

    private static bool AreAlike(ForeignKey key, ForeignKey other) =>
        (key.ParentSpace, key.IsMatchFull, key.OnDelete, key.OnUpdate, key.Deferral) == (other.ParentSpace, other.IsMatchFull, other.OnDelete, other.OnUpdate, other.Deferral)
        && key.Columns.SequenceEqual(other.Columns) && key.ParentColumns.SequenceEqual(other.ParentColumns) && key.SetColumns.SequenceEqual(other.SetColumns);

    private static DbException OnMiddle(TableDef table) => new(
        SqlStates.FeatureNotSupported, $"a foreign key of \"{table.Name}\", which is both a partition and partitioned, is not supported", hint: "add it to the topmost table, or to each leaf partition");
}
