using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>
/// What ENABLE and DISABLE TRIGGER ALL do to foreign keys, which are system triggers of both tables in PostgreSQL. Nothing is checked when
/// keys are switched on again. A key stores the state of its own two tables. A partition that differs from its parent stores one state
/// for all keys of the root (<see cref="PartitionLink.AreKeysOff"/>).
/// </summary>
internal static class KeySwitches
{
    public static void Switch(DdlContext context, TableDef table, bool isOff)
    {
        KeyDependents.Lock(context, table);
        foreach (ForeignKey key in table.ForeignKeys.Union(table.ReferringKeys))
        {
            RequireAdmin(context, key);
            ForeignKeyDdl.Replace(context, key with
            {
                IsOffAtChild = key.Space == table.SpaceId ? isOff : key.IsOffAtChild,
                IsOffAtParent = key.ParentSpace == table.SpaceId ? isOff : key.IsOffAtParent,
            });
        }

        if (table.IsInTree)
        {
            SwitchInherited(context, PartitionDdl.Now(context, table), isOff);
        }
    }

    /// <summary>As in PostgreSQL, the keys are on in a new partition, whatever they are in its parent.</summary>
    public static void Attached(DdlContext context, Partition partition)
    {
        TableDef table = partition.Table;
        if (!DiffersFromParent(partition, isOff: false))
        {
            return;
        }

        if (context.MembersKnow(ClusterFeature.KeySwitches))
        {
            PartitionDdl.PutLink(context, partition.Root.Table, table, table.PartitionLink! with { AreKeysOff = false });
        }
        else
        {
            context.Notice(
                SqlStates.Warning,
                $"the foreign keys of partition \"{table.Name}\" stay disabled with those of its parent, because a member runs 0.2.0");
        }
    }

    /// <summary>The name of a partition in which a new key of a table would not be enforced; null when there is none.</summary>
    public static string? FindOff(CatalogSnapshot catalog, TableDef table) =>
        table.PartitionLink is null ? FindOff(catalog.PartitionOf(table)) : null;

    public static string? FindOff(Partition? top) =>
        top?.Tree.FirstOrDefault(below => below.Table.PartitionLink?.AreKeysOff == true)?.Table.Name;

    /// <summary>Throws 0A000 unless <c>FindOff</c> has returned null.</summary>
    public static void RefuseNewKey(string? name)
    {
        if (name is not null)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"a new foreign key is not supported while those of partition \"{name}\" are disabled",
                hint: "run ALTER TABLE ... ENABLE TRIGGER ALL on that partition first");
        }
    }

    private static void SwitchInherited(DdlContext context, Partition named, bool isOff)
    {
        TableDef root = named.Root.Table;
        if (root.ForeignKeys.Concat(root.ReferringKeys).FirstOrDefault() is { } key)
        {
            RequireAdmin(context, key);
        }

        bool differs = DiffersFromParent(named, isOff);
        if (differs)
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.KeySwitches);
        }

        foreach (Partition below in named.Tree)
        {
            bool? wanted = below == named && differs ? isOff : null;
            if (below.Table.PartitionLink is { } link && link.AreKeysOff != wanted)
            {
                PartitionDdl.PutLink(context, root, below.Table, link with { AreKeysOff = wanted });
            }
        }
    }

    private static bool DiffersFromParent(Partition partition, bool isOff) =>
        partition is { Parent: { } parent, Root.Table: { HasKeys: true } root } && (parent.AreKeysOff is { } above
            ? above != isOff
            : root.ForeignKeys.Any(own => own.IsOffAtChild != isOff) || root.ReferringKeys.Any(other => other.IsOffAtParent != isOff));

    private static void RequireAdmin(DdlContext context, ForeignKey key)
    {
        if (context.User.Id != UserCatalog.Admin)
        {
            throw new DbException(
                SqlStates.InsufficientPrivilege, $"permission denied: \"{key.Name}\" is a system trigger",
                hint: "only admin can switch foreign keys off and on");
        }
    }
}
