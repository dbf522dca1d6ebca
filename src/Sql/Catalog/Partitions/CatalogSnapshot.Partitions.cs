using System.Runtime.CompilerServices;

namespace Picodata.Sql;

// The trees of partitioned tables.
public sealed partial class CatalogSnapshot
{
    /// <summary>By oid. Shared by the snapshots along all paths.</summary>
    private readonly StrongBox<Dictionary<uint, Partition>?> partitions = new();

    /// <summary>Null for a relation that is neither partitioned nor a partition.</summary>
    internal Partition? PartitionOf(Relation? relation)
    {
        if (relation is not TableDef { IsInTree: true })
        {
            return null;
        }

        if (Volatile.Read(ref partitions.Value) is null)
        {
            Interlocked.CompareExchange(ref partitions.Value, MakePartitions(), null);
        }

        return partitions.Value!.GetValueOrDefault(relation.Oid);
    }

    /// <summary>The relation as statements read and write it.</summary>
    internal Relation Reached(Relation relation) => PartitionOf(relation)?.Reached ?? relation;

    /// <summary>The last step of loading: marks the sequences of row ids. A partition's writer may draw those of its root.</summary>
    internal void ShareRowIds()
    {
        foreach (SequenceDef sequence in AllRelations.OfType<SequenceDef>())
        {
            sequence.IsRowId = sequence.OwnerColumnIn(this) is { IsHidden: true };
            if (sequence.IsRowId && FindRelation(sequence.OwnerTableOid) is TableDef { PartitionKey: not null } root)
            {
                sequence.FilledSpaces.AddRange(PartitionOf(root)?.Tree.Select(partition => partition.Table.SpaceId) ?? []);
            }
        }
    }

    private Dictionary<uint, Partition> MakePartitions()
    {
        TableDef[] tables = [.. bySpace.Values.Where(table => table.IsInTree).OrderBy(table => table.Oid)];
        ILookup<uint, TableDef> children = tables.Where(table => table.PartitionLink is not null).ToLookup(table => table.PartitionLink!.ParentSpace);
        return tables.Where(table => table.PartitionLink is null).SelectMany(root => new Partition(this, root, null, children).Tree).ToDictionary(partition => partition.Table.Oid);
    }
}
