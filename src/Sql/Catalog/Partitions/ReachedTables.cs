using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Definitions that stand in statements for the tables of the catalog. No catalog lists them, so no change of definitions starts from one.</summary>
internal static class ReachedTables
{
    /// <summary>The root's space, fields, indexes and constraints, with the name, the owner, the defaults and the policies of a table of its tree.</summary>
    public static TableDef Of(Partition partition)
    {
        (TableDef root, TableDef own) = (partition.Root.Table, partition.Table);
        IEnumerable<StoredTrigger> ofRows = partition.Tree.Union(partition.Upwards).SelectMany(other => other.Table.Triggers).Where(trigger => trigger.Kind.HasFlag(TriggerKind.Row));
        return Copy(root, own, partition, [.. root.Columns.Select(Column)], [.. own.Triggers.Union(ofRows).OrderBy(trigger => trigger.Name, StringComparer.Ordinal)]);

        ColumnDef Column(ColumnDef column) => partition.OwnOrdinal(column.Ordinal) is >= 0 and var ordinal
            ? column with { Name = own.Columns[ordinal].Name, DefaultText = own.Columns[ordinal].DefaultText, Identity = own.Columns[ordinal].Identity }
            : column with { IsHidden = true };
    }

    /// <summary>A table for moving rows in and out: it has no triggers and no foreign keys.</summary>
    public static TableDef Bare(TableDef table) => Copy(table, table, table.Partition, table.Columns, null);

    /// <summary>As <see cref="Bare"/>, without secondary indexes. Other replicasets lack those that the transaction has created.</summary>
    public static TableDef ByPrimaryKey(TableDef table) => Copy(table, table, table.Partition, table.Columns, null, [table.PrimaryIndex!]);

    /// <param name="triggers">Null for a table that has no foreign keys either.</param>
    /// <param name="indexes">Null for all of the stored table's.</param>
    private static TableDef Copy(
        TableDef stored, TableDef named, Partition? partition, IReadOnlyList<ColumnDef> columns, StoredTrigger[]? triggers,
        IReadOnlyList<TableIndex>? indexes = null) => new()
        {
            Oid = named.Oid,
            Schema = named.Schema,
            SchemaOid = named.SchemaOid,
            Name = named.Name,
            StoredName = named.StoredName,
            Owner = named.Owner,
            RowSecurity = named.RowSecurity,
            Partition = partition,
            Columns = columns,
            Triggers = triggers ?? [],
            ForeignKeys = triggers is null ? [] : [.. stored.ForeignKeys, .. partition!.Tree.Where(other => other.Parent is not null).SelectMany(OwnKeys)],
            ReferringKeys = triggers is null ? [] : stored.ReferringKeys,
            SpaceId = stored.SpaceId,
            Space = stored.Space,
            Indexes = indexes ?? stored.Indexes,
            UnbuiltIndexes = stored.UnbuiltIndexes,
            Checks = stored.Checks,
            PrimaryKeyName = stored.PrimaryKeyName,
            Distribution = stored.Distribution,
            Place = stored.Place,
            IsUnlogged = stored.IsUnlogged,
            AwaitedBackup = stored.AwaitedBackup,
        };

    /// <summary>A partition's foreign key, with the root's ordinals for its columns.</summary>
    public static ForeignKey InRoot(Partition partition, ForeignKey key) => key.HasRootOrdinals ? key : key with
    {
        Columns = [.. key.Columns.Select(partition.RootOrdinal)],
        SetColumns = [.. key.SetColumns.Select(partition.RootOrdinal)],
        HasRootOrdinals = true,
    };

    private static IEnumerable<ForeignKey> OwnKeys(Partition partition) => partition.Table.ForeignKeys.Select(key => InRoot(partition, key));
}
