using System.Buffers.Binary;
using System.Numerics;
using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql.Functions;

/// <summary>
/// Bounds are mapped to 64-bit <i>points</i> in their order, and count as included. A range's term is its <i>level</i>, the number of bits
/// in its length, followed by its first point. A range of level n that reaches a point begins less than 2^n before it. So the ranges that
/// overlap an interval are one span of terms at each level.
/// Rows store terms as part of a <see cref="RangeKey"/>, so points and levels must not change.
/// </summary>
internal sealed class RangeTerms : SearchClass
{
    public const int TermLength = 9, HighestLevel = 64;

    private const int EmptyLevel = HighestLevel + 1;

    /// <summary>A multirange of more parts is searched as the one range that covers them.</summary>
    private const int MostParts = 16;

    public override void AddTerms(in Datum value, ITermSink terms)
    {
        RangePart[] parts = value.As<RangeValue>().Parts;
        foreach (RangePart part in parts)
        {
            (ulong first, ulong last) = (PointOf(part.Lower), PointOf(part.Upper));
            terms.Add(Term(LevelOf(first, last), first));
        }

        if (parts.Length == 0)
        {
            terms.Add(Term(EmptyLevel, 0));
        }
    }

    public override bool Serves(string sign, SqlType operand) =>
        sign is "@>" or "<@" or "&&" or "=" or "-|-" or "<<" or ">>" or "&<" or "&>";

    public override TermQuery? QueryOf(string sign, in Datum operand, TypeContext settings)
    {
        if (operand.Kind != DatumKind.Custom)
        {
            return Overlapping(PointOf(operand), PointOf(operand));
        }

        RangePart[] parts = operand.As<RangeValue>().Parts;
        TermQuery empty = TermQuery.Exact(Term(EmptyLevel, 0));
        if (parts.Length == 0)
        {
            return sign == "@>" ? null : empty;
        }

        (ulong first, ulong last) = (PointOf(parts[0].Lower), PointOf(parts[^1].Upper));
        return sign switch
        {
            "@>" or "=" => Overlapping(first, first),
            "<<" or "&<" => Overlapping(0, sign == "<<" ? first : last),
            ">>" or "&>" => Overlapping(sign == ">>" ? last : first, ulong.MaxValue),
            "-|-" => TermQuery.Any([Overlapping(first, first), Overlapping(last, last)]),
            "<@" => TermQuery.Any([OverlappingAny(parts), empty]),
            _ => OverlappingAny(parts),
        };
    }

    private static TermQuery? OverlappingAny(RangePart[] parts) => parts.Length > MostParts
        ? Overlapping(PointOf(parts[0].Lower), PointOf(parts[^1].Upper))
        : TermQuery.Any(parts.Select(part => Overlapping(PointOf(part.Lower), PointOf(part.Upper))));

    private static TermQuery? Overlapping(ulong first, ulong last) => TermQuery.Any(Enumerable.Range(0, EmptyLevel).Select(
        level => TermQuery.Between(Term(level, EarliestStart(level, first)), Term(level, last))));

    public static int LevelOf(ulong first, ulong last) => HighestLevel - BitOperations.LeadingZeroCount(last - first);

    /// <summary>The lowest first point from which a range of a level can reach a point.</summary>
    public static ulong EarliestStart(int level, ulong point) =>
        point - Math.Min(point, level == 0 ? 0 : ulong.MaxValue >> (HighestLevel - level));

    public static byte[] Term(int level, ulong point)
    {
        byte[] term = new byte[TermLength];
        term[0] = (byte)level;
        BinaryPrimitives.WriteUInt64BigEndian(term.AsSpan(1), point);
        return term;
    }

    public static ulong PointOf(RangeBound bound) => !bound.IsInfinite ? PointOf(bound.Value) : bound.IsAfter ? ulong.MaxValue : 0;

    private static ulong PointOf(in Datum value)
    {
        const ulong Sign = 1UL << 63;
        if (value.Kind is DatumKind.Int or DatumKind.Date or DatumKind.Time or DatumKind.Timestamp)
        {
            return (ulong)value.AsInt ^ Sign;
        }

        // The values of other subtypes share one point, so a search checks every row.
        if (value.Kind is not (DatumKind.Numeric or DatumKind.Double))
        {
            return Sign;
        }

        // Parsing rounds correctly, so it keeps the order. NaN is above all numbers, and adding zero turns -0 into 0.
        double nearest = value.Kind == DatumKind.Double ? (double.IsNaN(value.AsDouble) ? double.PositiveInfinity : value.AsDouble + 0.0)
            : !value.AsNumeric.IsFinite ? value.AsNumeric.Sign * double.PositiveInfinity
            : double.Parse(value.AsNumeric.ToString(), System.Globalization.CultureInfo.InvariantCulture) + 0.0;
        ulong bits = BitConverter.DoubleToUInt64Bits(nearest);
        return nearest < 0 ? ~bits : bits | Sign;
    }
}
