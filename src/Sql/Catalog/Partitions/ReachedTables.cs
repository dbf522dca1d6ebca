using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// Definitions that stand in statements for the tables of the catalog. No catalog lists them, so no change of definitions starts from one.
/// </summary>
internal static class ReachedTables
{
    /// <summary>The last column of a routed table. It names the row's leaf and its primary key there.</summary>
    public const string RowKeyColumn = "........pg.row.key........";

    /// <summary>A table whose rows are in the spaces of others. It has the row triggers of all leaves, but only they fire them.</summary>
    public static TableDef Routed(Partition partition)
    {
        TableDef own = partition.Table;
        var key = new ColumnDef(RowKeyColumn, SqlType.Bytea) { Ordinal = own.Columns.Count, IsHidden = true };
        IEnumerable<StoredTrigger> ofRows = partition.Tree.Union(partition.Upwards).SelectMany(other => other.Table.Triggers)
            .Where(trigger => trigger.Kind.HasFlag(TriggerKind.Row));
        return Copy(own, own, new Parts([.. own.Columns.Select(Column), key], own.Indexes)
        {
            Partition = partition,
            Triggers = [.. own.Triggers.Union(ofRows).OrderBy(trigger => trigger.Name, StringComparer.Ordinal)],
            ForeignKeys = [.. partition.Tree.Append(partition.Root).Distinct().SelectMany(other => other.Table.ForeignKeys)],
            ReferringKeys = partition.Root.Table.ReferringKeys,
            AwaitedBackup = partition.Holders.Prepend(partition.Root.Table).Select(table => table.AwaitedBackup).Max(),
        });

        // Release 0.2.0 has widened only the root's column for a large value.
        ColumnDef Column(ColumnDef column) => column.IsHidden ? column with { DefaultText = null, IsNullable = true }
            : partition.RootOrdinal(column.Ordinal) is >= 0 and var ordinal && partition.Root.Table.Columns[ordinal].Type is var type
                && type == NarrowIntegers.Wide(column.Type) ? column with { Type = type }
            : column;
    }

    /// <summary>The space of a leaf's holder, with the leaf's name and constraints, and the triggers and keys that it inherits.</summary>
    public static TableDef Store(Partition leaf)
    {
        (Partition holder, Partition root) = (leaf.Holder, leaf.Root);
        IEnumerable<StoredTrigger> inherited = PartitionTriggers.Origins(leaf).Select(
            origin => PartitionTriggers.FiringIn(leaf, origin) is var firing && firing != origin.Firing
                ? origin with { Firing = firing }
                : origin);
        IReadOnlyList<ColumnDef> columns = leaf.IsInRoot ? [.. root.Table.Columns.Select(InRoot)] : leaf.Table.Columns;
        return Copy(holder.Table, leaf.Table, new Parts(columns, holder.Table.Indexes)
        {
            Partition = leaf,
            Checks = leaf.Table.Checks,
            Triggers =
                [.. leaf.Table.Triggers.Where(own => !own.IsInherited).Concat(inherited).OrderBy(one => one.Name, StringComparer.Ordinal)],
            ForeignKeys = [.. KeysIn(holder, root), .. KeysIn(holder, leaf)],
            ReferringKeys =
                [.. root.Table.ReferringKeys.Select(key => key with { ParentColumns = [.. key.ParentColumns.Select(holder.OwnOrdinal)] })],
            AwaitedBackup = holder.Table.AwaitedBackup ?? root.Table.AwaitedBackup,
        });

        ColumnDef InRoot(ColumnDef column) => leaf.OwnOrdinal(column.Ordinal) is >= 0 and var own && !leaf.Table.Columns[own].IsNullable
            ? column with { IsNullable = false }
            : column;
    }

    /// <summary>A table of the catalog without its triggers and foreign keys.</summary>
    public static TableDef Bare(TableDef table) => Copy(table, table, new Parts(table.Columns, table.Indexes) { Checks = table.Checks });

    /// <summary>As <see cref="Bare"/>, without CHECK constraints. Rows that only move may be older than one that is NOT VALID.</summary>
    public static TableDef Unchecked(TableDef table) => Copy(table, table, new Parts(table.Columns, table.Indexes));

    /// <summary>As <see cref="Bare"/>, without secondary indexes. Other replicasets lack those that the transaction has created.</summary>
    public static TableDef ByPrimaryKey(TableDef table) => Copy(table, table, new Parts(table.Columns, [table.PrimaryIndex!]));

    /// <summary>The foreign keys of a table, with the ordinals that their columns have in another table of the tree.</summary>
    public static IEnumerable<ForeignKey> KeysIn(Partition other, Partition partition) => partition.Table.ForeignKeys.Select(key => key with
    {
        Columns = [.. key.Columns.Select(ordinal => partition.OrdinalIn(other, ordinal))],
        SetColumns = [.. key.SetColumns.Select(ordinal => partition.OrdinalIn(other, ordinal))],
    });

    private static TableDef Copy(TableDef stored, TableDef named, Parts parts) => new()
    {
        Oid = named.Oid,
        Schema = named.Schema,
        SchemaOid = named.SchemaOid,
        Name = named.Name,
        StoredName = named.StoredName,
        Owner = named.Owner,
        RowSecurity = named.RowSecurity,
        Partition = parts.Partition,
        Columns = parts.Columns,
        Indexes = parts.Indexes,
        Checks = parts.Checks,
        Triggers = parts.Triggers,
        ForeignKeys = parts.ForeignKeys,
        ReferringKeys = parts.ReferringKeys,
        AwaitedBackup = parts.AwaitedBackup ?? stored.AwaitedBackup,
        SpaceId = stored.SpaceId,
        Space = stored.Space,
        UnbuiltIndexes = stored.UnbuiltIndexes,
        PrimaryKeyName = stored.PrimaryKeyName,
        Distribution = stored.Distribution,
        Place = stored.Place,
        IsUnlogged = stored.IsUnlogged,
    };

    /// <summary>What a copy has in place of its table's own.</summary>
    private sealed record Parts(IReadOnlyList<ColumnDef> Columns, IReadOnlyList<TableIndex> Indexes)
    {
        public Partition? Partition { get; init; }

        public IReadOnlyList<CheckDef> Checks { get; init; } = [];

        public IReadOnlyList<StoredTrigger> Triggers { get; init; } = [];

        public IReadOnlyList<ForeignKey> ForeignKeys { get; init; } = [];

        public IReadOnlyList<ForeignKey> ReferringKeys { get; init; } = [];

        public string? AwaitedBackup { get; init; }
    }
}
