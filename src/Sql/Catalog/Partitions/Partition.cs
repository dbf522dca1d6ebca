using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// A partitioned table or a partition in its tree, as one catalog has it (docs/internals/partitions.md). Immutable.
///
/// 1. Every row belongs to one leaf, which follows from the row's partition keys.
/// 2. A leaf stores its rows in its own space, unless it <see cref="IsInRoot"/>.
/// 3. All tables of a tree have the same visible columns. Their order and their hidden columns may differ, and so may their ordinals.
/// </summary>
internal sealed class Partition
{
    /// <summary>By the root's ordinal the table's own; -1 for a hidden column.</summary>
    private readonly int[] ownOrdinals;

    /// <summary>Of a root: the tables that its tree has so far.</summary>
    private int count;

    /// <param name="children">All partitions of the catalog, by the spaces of their parents.</param>
    public Partition(CatalogSnapshot catalog, TableDef table, Partition? parent, ILookup<uint, TableDef> children)
    {
        StackGuard.Check();
        (Catalog, Table, Parent, Root) = (catalog, table, parent, parent?.Root ?? this);
        ownOrdinals = OrdinalsIn(table, Root.Table);
        Number = Root.count++;
        Children = [.. children[table.SpaceId].Select(child => new Partition(catalog, child, this, children))];
    }

    public CatalogSnapshot Catalog { get; }

    /// <summary>Belongs to <c>BoundPartition</c>.</summary>
    public object? BoundForm { get; set; }

    /// <summary>As the catalog has it.</summary>
    public TableDef Table { get; }

    public Partition? Parent { get; }

    public Partition Root { get; }

    /// <summary>Its position in the root's <see cref="Tree"/>.</summary>
    public int Number { get; }

    /// <summary>In the order of their oids.</summary>
    public IReadOnlyList<Partition> Children { get; }

    public bool IsLeaf => Table.PartitionKey is null;

    /// <summary>True for a leaf whose rows are still in the root's space, where release 0.2.0 keeps them.</summary>
    public bool IsInRoot => Table.IsInRoot;

    /// <summary>The table whose space has a leaf's rows.</summary>
    public Partition Holder => IsInRoot ? Root : this;

    /// <summary>The leaves at or below it.</summary>
    public IReadOnlyList<Partition> Leaves => field ??= [.. Tree.Where(partition => partition.IsLeaf)];

    /// <summary>The catalog's tables whose spaces have its rows.</summary>
    public IReadOnlyList<TableDef> Holders => field ??= [.. Leaves.Select(leaf => leaf.Holder.Table).Distinct()];

    /// <summary>Itself and all below it, each before its partitions.</summary>
    public IEnumerable<Partition> Tree => StackGuard.Checked(Children).SelectMany(child => child.Tree).Prepend(this);

    /// <summary>Itself, its parent, and so on to the root.</summary>
    public IEnumerable<Partition> Upwards => Parent is null ? [this] : StackGuard.Checked(Parent).Upwards.Prepend(this);

    /// <summary>Whether the root's foreign keys are switched off here. Null when each key says that itself.</summary>
    public bool? AreKeysOff => Upwards.Select(above => above.Table.PartitionLink?.AreKeysOff).FirstOrDefault(areOff => areOff is not null);

    /// <summary>The table that statements reach by its name.</summary>
    public TableDef Reached => field ??= IsLeaf && !IsInRoot ? Store : ReachedTables.Routed(this);

    /// <summary>The table into which a leaf's rows are written.</summary>
    public TableDef Store => field ??= ReachedTables.Store(this);

    /// <summary>True when its visible columns are ordered as the root's.</summary>
    public bool HasRootOrder => ownOrdinals.Where(ordinal => ordinal >= 0) is var visible && visible.SequenceEqual(visible.Order());

    /// <summary>The table's indexes that stand for one of the parent's, each with that.</summary>
    public IReadOnlyDictionary<TableIndex, TableIndex> ParentIndexes =>
        field ??= Parent is null ? [] : IndexShapes.Pairs(Parent.Table, Table);

    /// <summary>The root's foreign keys as the catalogs list them for a partition. Their ids count down from the highest.</summary>
    public IEnumerable<ForeignKey> InheritedKeys => Parent is null ? [] : Root.Table.ForeignKeys.Select(key => key with
    {
        Space = Table.SpaceId,
        Id = ForeignKey.MostOfTable - 1 - key.Id,
        Name = ClientView.HasConstraint(Table, key.Name)
            ? $"{Table.Name}_{string.Join('_', key.Columns.Select(ordinal => Root.Table.Columns[ordinal].Name))}_fkey"
            : key.Name,
        Columns = [.. key.Columns.Select(OwnOrdinal)],
        SetColumns = [.. key.SetColumns.Select(OwnOrdinal)],
    });

    /// <summary>-1 for a hidden column.</summary>
    public int OwnOrdinal(int rootOrdinal) => ownOrdinals[rootOrdinal];

    /// <summary>-1 for a hidden column.</summary>
    public int RootOrdinal(int ownOrdinal) => Array.IndexOf(ownOrdinals, ownOrdinal);

    /// <summary>The ordinal that a column of this table has in another table of the tree; -1 for a hidden column.</summary>
    public int OrdinalIn(Partition other, int ownOrdinal) =>
        RootOrdinal(ownOrdinal) is >= 0 and var ordinal ? other.OwnOrdinal(ordinal) : -1;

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
        return
        [
            .. root.Columns.Select(column => column.IsHidden ? -1 : table.FindColumn(column.Name) is >= 0 and var own ? own : renamed),
        ];
    }
}
