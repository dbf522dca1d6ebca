using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Finds, among the partitions of one table, that of a key. Immutable.</summary>
internal sealed class PartitionFinder
{
    /// <summary>NULL comes last.</summary>
    private static readonly Comparer<Datum> ValueOrder = Comparer<Datum>.Create(
        (left, right) => left.IsNull || right.IsNull ? left.IsNull.CompareTo(right.IsNull) : DatumComparer.Compare(left, right));

    private readonly Dictionary<Partition, int> places;
    private readonly Partition[] ranges;
    private readonly Dictionary<Datum, Partition> listed = new(DatumComparer.Instance);
    private readonly Dictionary<(int Modulus, int Remainder), Partition> hashed;
    private readonly int[] moduli;

    public PartitionFinder(IReadOnlyList<Partition> partitions)
    {
        ILookup<BoundKind, Partition> byKind = partitions.ToLookup(partition => partition.Bound.Kind);
        Default = byKind[BoundKind.Default].FirstOrDefault();
        ranges = [.. byKind[BoundKind.Range]];
        Array.Sort(ranges, (left, right) => PartitionBound.Compare(left.Bound.Values, right.Bound.Values));
        hashed = byKind[BoundKind.Hash].ToDictionary(partition => (partition.Bound.Modulus, partition.Bound.Remainder));
        moduli = [.. hashed.Keys.Select(bound => bound.Modulus).Distinct()];
        InOrder =
        [
            .. ranges,
            .. byKind[BoundKind.List].OrderBy(partition => partition.Bound.Values.Select(one => one.Value).Min(ValueOrder), ValueOrder),
            .. hashed.OrderBy(pair => pair.Key).Select(pair => pair.Value),
            .. byKind[BoundKind.Default],
        ];
        places = InOrder.Index().ToDictionary(pair => pair.Item, pair => pair.Index);
        foreach (Partition partition in byKind[BoundKind.List])
        {
            foreach (BoundValue value in partition.Bound.Values)
            {
                listed[value.Value] = partition;
            }
        }
    }

    /// <summary>Null when there is no DEFAULT partition.</summary>
    public Partition? Default { get; }

    /// <summary>The partitions of a table by range, from the lowest on.</summary>
    public IReadOnlyList<Partition> Ranges => ranges;

    /// <summary>All partitions in the order of their bounds. The DEFAULT partition is the last.</summary>
    public IReadOnlyList<Partition> InOrder { get; }

    /// <summary>The position of a partition in <see cref="InOrder"/>.</summary>
    public int PlaceOf(Partition partition) => places[partition];

    /// <summary>Null when no partition takes the key.</summary>
    public Partition? Find(BoundValue[] key) => (ranges.Length > 0 ? InRanges(key) : moduli.Length > 0 ? ByHash(key) : listed.GetValueOrDefault(key[0].Value)) ?? Default;

    private Partition? InRanges(BoundValue[] key)
    {
        if (Array.Exists(key, part => part.Value.IsNull))
        {
            return null;
        }

        int low = 0, high = ranges.Length;
        while (low < high)
        {
            int middle = (low + high) / 2;
            (low, high) = PartitionBound.Compare(ranges[middle].Bound.Values, key) <= 0 ? (middle + 1, high) : (low, middle);
        }

        return low > 0 && PartitionBound.Compare(key, ranges[low - 1].Bound.To) < 0 ? ranges[low - 1] : null;
    }

    private Partition? ByHash(BoundValue[] key)
    {
        ulong hash = PartitionHash.Of(key);
        foreach (int modulus in moduli)
        {
            if (hashed.TryGetValue((modulus, (int)(hash % (ulong)modulus)), out Partition? found))
            {
                return found;
            }
        }

        return null;
    }
}
