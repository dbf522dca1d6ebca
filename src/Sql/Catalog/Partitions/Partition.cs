using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// A partitioned table or a partition, in its tree, as one catalog has it. Immutable; what needs binding is made when it is first asked for.
///
/// 1. All rows of a tree are in the space of its root. The other tables have a definition and an empty space.
/// 2. All tables of a tree have the same visible columns. Their order and their hidden ones may differ, and so their ordinals.
/// 3. Every row belongs to a leaf. Which one is computed from the row, and stored nowhere.
/// </summary>
internal sealed class Partition
{
    /// <summary>By the root's ordinal the table's own; -1 for a hidden column.</summary>
    private readonly int[] ownOrdinals;

    /// <param name="children">All partitions of the catalog, by the spaces of their parents.</param>
    public Partition(CatalogSnapshot catalog, TableDef table, Partition? parent, ILookup<uint, TableDef> children)
    {
        StackGuard.Check();
        (Catalog, Table, Parent, Root) = (catalog, table, parent, parent?.Root ?? this);
        ownOrdinals = OrdinalsIn(table, Root.Table);
        int[] visible = [.. Enumerable.Range(0, ownOrdinals.Length).Where(ordinal => ownOrdinals[ordinal] >= 0)];
        Order = visible.SequenceEqual(visible.OrderBy(OwnOrdinal)) ? null : [.. Enumerable.Range(0, ownOrdinals.Length).OrderBy(OwnOrdinal)];
        Children = [.. children[table.SpaceId].Select(child => new Partition(catalog, child, this, children))];
    }

    public CatalogSnapshot Catalog { get; }

    /// <summary>Belongs to <c>BoundPartition</c>.</summary>
    public object? BoundForm { get; set; }

    /// <summary>As the catalog has it.</summary>
    public TableDef Table { get; }

    public Partition? Parent { get; }

    public Partition Root { get; }

    /// <summary>In the order of their oids.</summary>
    public IReadOnlyList<Partition> Children { get; }

    /// <summary>All of the root's ordinals, in the order that the table has its columns in; null when that is the root's.</summary>
    public int[]? Order { get; }

    public bool IsLeaf => Table.PartitionKey is null;

    /// <summary>Itself and all below it, each before its partitions.</summary>
    public IEnumerable<Partition> Tree => StackGuard.Checked(Children).SelectMany(child => child.Tree).Prepend(this);

    /// <summary>Itself, its parent, and so on to the root.</summary>
    public IEnumerable<Partition> Upwards => Parent is null ? [this] : StackGuard.Checked(Parent).Upwards.Prepend(this);

    /// <summary>The table that statements reach by its name.</summary>
    public TableDef Reached => field ??= ReachedTables.Of(this);

    /// <summary>The table's indexes that stand for one of the parent's, each with that.</summary>
    public IReadOnlyDictionary<TableIndex, TableIndex> ParentIndexes => field ??= Parent is null ? [] : IndexShapes.Pairs(Parent.Table, Table);

    /// <summary>The root's ordinals of the columns that are NOT NULL here, and not there.</summary>
    public int[] NotNull => field ??= [.. Root.Table.Columns.Where(column => column.IsNullable && OwnOrdinal(column.Ordinal) is >= 0 and var own && !Table.Columns[own].IsNullable).Select(column => column.Ordinal)];

    /// <summary>The root's foreign keys as the catalogs list them for a partition. Their ids count down from the highest.</summary>
    public IEnumerable<ForeignKey> InheritedKeys => Parent is null ? [] : Root.Table.ForeignKeys.Select(key => key with
    {
        Space = Table.SpaceId,
        Id = ForeignKey.MostOfTable - 1 - key.Id,
        Name = ClientView.HasConstraint(Table, key.Name) ? $"{Table.Name}_{string.Join('_', key.Columns.Select(ordinal => Root.Table.Columns[ordinal].Name))}_fkey" : key.Name,
        Columns = [.. key.Columns.Select(OwnOrdinal)],
        SetColumns = [.. key.SetColumns.Select(OwnOrdinal)],
    });

    /// <summary>-1 for a hidden column.</summary>
    public int OwnOrdinal(int rootOrdinal) => ownOrdinals[rootOrdinal];

    public int RootOrdinal(int ownOrdinal) => Array.IndexOf(ownOrdinals, ownOrdinal);

    /// <summary>True for the table itself and for all below it.</summary>
    public bool Holds(Partition other)
    {
        Partition? above = other;
        while (above is not null && above != this)
        {
            above = above.Parent;
        }

        return above is not null;
    }

    /// <summary>While ALTER TABLE goes through a tree, a column may be missing in some tables, or have another name there.</summary>
    private static int[] OrdinalsIn(TableDef table, TableDef root)
    {
        int renamed = table.Columns.FirstOrDefault(column => !column.IsHidden && root.FindColumn(column.Name) < 0)?.Ordinal ?? -1;
        return [.. root.Columns.Select(column => column.IsHidden ? -1 : table.FindColumn(column.Name) is >= 0 and var own ? own : renamed)];
    }
}

/// <summary>A partition may have its columns in another order than the rows do.</summary>
internal static class ColumnOrder
{
    /// <summary>The ordinal of the column that <c>*</c> has at a place, hidden columns counted.</summary>
    public static int OrdinalAt(this TableDef? table, int place) => table?.Partition?.Order?[place] ?? place;
}
