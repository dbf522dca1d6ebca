using System.Text;
using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A set of text keys, each with a text or NULL. As in PostgreSQL, the keys are ordered by their length, then by bytes.</summary>
internal sealed class HstoreValue : CustomValue
{
    private const int BytesOfPair = 80;

    private static readonly Comparer<(string Key, string? Value)> ByKey = Comparer<(string Key, string? Value)>.Create((left, right) =>
        Encoding.UTF8.GetByteCount(left.Key).CompareTo(Encoding.UTF8.GetByteCount(right.Key)) is not 0 and var order
            ? order
            : DatumComparer.CompareText(left.Key, right.Key));

    private readonly (string Key, string? Value)[] pairs;

    private HstoreValue((string Key, string? Value)[] pairs, long size) => (this.pairs, Size) = (pairs, size);

    public IReadOnlyList<(string Key, string? Value)> Pairs => pairs;

    public override SqlType Type => SqlType.Hstore;

    public override long Size { get; }

    /// <summary>Of pairs with one key, the first counts.</summary>
    public static Datum Of(IEnumerable<(string Key, string? Value)> pairs)
    {
        var sorted = new SortedSet<(string Key, string? Value)>(ByKey);
        long size = BytesOfPair;
        foreach ((string Key, string? Value) pair in pairs)
        {
            RunningStatement.CountStep();
            size += sorted.Add(pair) ? BytesOfPair + (2L * (pair.Key.Length + (pair.Value?.Length ?? 0))) : 0;
            RunningStatement.RequireRoom(size);
        }

        return Datum.Custom(new HstoreValue([.. sorted], size));
    }

    public bool TryGet(string key, out string? value)
    {
        RunningStatement.CountStep();
        int at = Array.BinarySearch(pairs, (key, null), ByKey);
        value = at < 0 ? null : pairs[at].Value;
        return at >= 0;
    }

    public bool Has((string Key, string? Value) pair) => TryGet(pair.Key, out string? value) && value == pair.Value;

    public override int CompareTo(CustomValue other)
    {
        (string Key, string? Value)[] right = ((HstoreValue)other).pairs;
        for (int i = 0; i < Math.Min(pairs.Length, right.Length); i++)
        {
            int order = ByKey.Compare(pairs[i], right[i]);
            if ((order = order != 0 ? order : string.CompareOrdinal(pairs[i].Value, right[i].Value)) != 0)
            {
                return order;
            }
        }

        return pairs.Length.CompareTo(right.Length);
    }

    public override int Hash() => pairs.Aggregate(0, HashCode.Combine);
}
