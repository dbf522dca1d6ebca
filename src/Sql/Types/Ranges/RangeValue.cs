using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>
/// A bound of a range: the place just before or just after a value. <c>[1,5)</c> goes from before 1 to before 5, and
/// <c>(1,5]</c> from after 1 to after 5. With a NULL value it is before, or after, all values.
/// </summary>
internal readonly struct RangeBound(Datum value, bool isAfter) : IComparable<RangeBound>
{
    public Datum Value => value;

    public bool IsAfter => isAfter;

    public bool IsInfinite => value.IsNull;

    private int Infinity => !IsInfinite ? 0 : isAfter ? 1 : -1;

    public static RangeBound Lower(Datum value, bool isInclusive) => new(value, !value.IsNull && !isInclusive);

    public static RangeBound Upper(Datum value, bool isInclusive) => new(value, value.IsNull || isInclusive);

    public int CompareTo(RangeBound other) =>
        IsInfinite || other.IsInfinite ? Infinity - other.Infinity
        : DatumComparer.Compare(value, other.Value) is not 0 and var order ? order
        : isAfter.CompareTo(other.IsAfter);

    public static bool operator <(RangeBound left, RangeBound right) => left.CompareTo(right) < 0;

    public static bool operator >(RangeBound left, RangeBound right) => left.CompareTo(right) > 0;

    public static bool operator <=(RangeBound left, RangeBound right) => left.CompareTo(right) <= 0;

    public static bool operator >=(RangeBound left, RangeBound right) => left.CompareTo(right) >= 0;
}

/// <summary>The values between two bounds.</summary>
internal readonly record struct RangePart(RangeBound Lower, RangeBound Upper)
{
    public bool IncludesLower => !Lower.IsInfinite && !Lower.IsAfter;

    public bool IncludesUpper => !Upper.IsInfinite && Upper.IsAfter;
}

/// <summary>A range or a multirange: parts in rising order, none empty, no two touching. A range has at most one.</summary>
internal sealed class RangeValue(SqlType type, RangePart[] parts) : CustomValue
{
    public RangePart[] Parts => parts;

    public override SqlType Type => type;

    public override long Size => 56 + (128L * parts.Length);

    public static Datum Of(SqlType type, params RangePart[] parts) => Datum.Custom(new RangeValue(type, parts));

    public override int CompareTo(CustomValue other)
    {
        RangePart[] others = ((RangeValue)other).Parts;
        int order = 0;
        for (int i = 0; order == 0 && i < Math.Min(parts.Length, others.Length); i++)
        {
            order = parts[i].Lower.CompareTo(others[i].Lower);
            order = order != 0 ? order : parts[i].Upper.CompareTo(others[i].Upper);
        }

        return order != 0 ? order : parts.Length.CompareTo(others.Length);
    }

    public override int Hash() =>
        parts.Aggregate(0, (hash, part) => HashCode.Combine(hash, DatumComparer.Hash(part.Lower.Value), DatumComparer.Hash(part.Upper.Value)));

    public override string ToString() => CustomCodec.TextOf(Datum.Custom(this));

    /// <summary>Brings parts in any order into the form of a value.</summary>
    public static RangePart[] Union(IEnumerable<RangePart> parts)
    {
        var merged = new List<RangePart>();
        foreach (RangePart part in parts.OrderBy(part => part.Lower))
        {
            if (merged.Count == 0 || merged[^1].Upper < part.Lower)
            {
                merged.Add(part);
            }
            else if (merged[^1].Upper < part.Upper)
            {
                merged[^1] = merged[^1] with { Upper = part.Upper };
            }
        }

        return [.. merged];
    }

    public static RangePart[] Intersect(RangePart[] left, RangePart[] right)
    {
        var common = new List<RangePart>();
        for (int i = 0, j = 0; i < left.Length && j < right.Length;)
        {
            RangeBound lower = left[i].Lower >= right[j].Lower ? left[i].Lower : right[j].Lower;
            RangeBound upper = left[i].Upper <= right[j].Upper ? left[i++].Upper : right[j++].Upper;
            if (lower < upper)
            {
                common.Add(new RangePart(lower, upper));
            }
        }

        return [.. common];
    }

    public static RangePart[] Except(RangePart[] left, RangePart[] right)
    {
        var gaps = new RangePart[right.Length + 1];
        for (int i = 0; i < gaps.Length; i++)
        {
            gaps[i] = new RangePart(
                i > 0 ? right[i - 1].Upper : new RangeBound(Datum.Null, isAfter: false),
                i < right.Length ? right[i].Lower : new RangeBound(Datum.Null, isAfter: true));
        }

        return Intersect(left, gaps);
    }
}
