using System.Runtime.CompilerServices;

namespace Picodata.Sql;

// The trees of partitioned tables.
public sealed partial class CatalogSnapshot
{
    /// <summary>By oid. Shared by the snapshots along all paths.</summary>
    private readonly StrongBox<Dictionary<uint, Partition>?> partitions = new();

    /// <summary>Null for a relation that is neither partitioned nor a partition.</summary>
    internal Partition? PartitionOf(Relation? relation) => relation is TableDef { IsInTree: true } ? PartitionOf(relation.Oid) : null;

    /// <summary>The topmost table above a partition; any other table itself.</summary>
    internal TableDef RootOf(TableDef table) => PartitionOf(table)?.Root.Table ?? table;

    /// <inheritdoc cref="PartitionOf(Relation?)"/>
    internal Partition? PartitionOf(uint oid)
    {
        if (Volatile.Read(ref partitions.Value) is null)
        {
            Interlocked.CompareExchange(ref partitions.Value, MakePartitions(), null);
        }

        return partitions.Value!.GetValueOrDefault(oid);
    }

    /// <summary>The relation as statements read and write it.</summary>
    internal Relation Reached(Relation relation) => PartitionOf(relation)?.Reached ?? relation;

    /// <inheritdoc cref="Reached(Relation)"/>
    internal TableDef Reached(TableDef table) => PartitionOf(table)?.Reached ?? table;

    /// <summary>False for a table of a tree whose rows are in other spaces.</summary>
    internal bool HoldsRows(TableDef table) => PartitionOf(table) is not { } partition || partition.Holders.Contains(partition.Table);

    /// <summary>The last step of loading: marks the sequences of row ids.</summary>
    internal void MarkRowIds()
    {
        foreach (SequenceDef sequence in AllRelations.OfType<SequenceDef>())
        {
            sequence.IsRowId = sequence.OwnerColumnIn(this) is { IsHidden: true };
        }
    }

    private Dictionary<uint, Partition> MakePartitions()
    {
        TableDef[] tables = [.. bySpace.Values.Where(table => table.IsInTree).OrderBy(table => table.Oid)];
        ILookup<uint, TableDef> children = tables.Where(table => table.PartitionLink is not null).ToLookup(table => table.PartitionLink!.ParentSpace);
        return tables.Where(table => table.PartitionLink is null).SelectMany(root => new Partition(this, root, null, children).Tree).ToDictionary(partition => partition.Table.Oid);
    }
}
