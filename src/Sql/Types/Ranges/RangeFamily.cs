using Picodata.Core;

namespace Picodata.Sql.Types;

/// <summary>A range or a multirange that the catalog defines.</summary>
internal interface IRangeType
{
    RangeFamily Family { get; }
}

/// <summary>A range type, the type of its values and its multirange.</summary>
internal sealed record RangeFamily(SqlType Range, SqlType Subtype, SqlType Multirange)
{
    public static readonly RangeFamily[] All =
    [
        new(SqlType.Int4Range, SqlType.Int4, SqlType.Int4Multirange),
        new(SqlType.Int8Range, SqlType.Int8, SqlType.Int8Multirange),
        new(SqlType.NumRange, SqlType.Numeric, SqlType.NumMultirange),
        new(SqlType.DateRange, SqlType.Date, SqlType.DateMultirange),
        new(SqlType.TsRange, SqlType.Timestamp, SqlType.TsMultirange),
        new(SqlType.TsTzRange, SqlType.TimestampTz, SqlType.TsTzMultirange),
    ];

    /// <summary>Of a range or a multirange; null for other types.</summary>
    public static RangeFamily? Of(SqlType type) => type.Definition is IRangeType defined
        ? defined.Family
        : Array.Find(All, family => family.Range == type || family.Multirange == type);

    /// <summary>One part, or none when nothing lies between the bounds. 22000 when they are in the wrong order.</summary>
    public RangePart[] Between(RangeBound lower, RangeBound upper)
    {
        if (!lower.IsInfinite && !upper.IsInfinite && DatumComparer.Compare(lower.Value, upper.Value) > 0)
        {
            throw new DbException(SqlStates.DataException, "range lower bound must be less than or equal to range upper bound");
        }

        (lower, upper) = lower < upper ? (Canonical(lower), Canonical(upper)) : (lower, upper);
        return lower < upper ? [new RangePart(lower, upper)] : [];
    }

    /// <summary>Among integers and days, after a value is before the next one. A user's range keeps its bounds as they are.</summary>
    private RangeBound Canonical(RangeBound bound)
    {
        if (Range.IsUserDefined)
        {
            return bound;
        }

        if (bound.Value.Kind == DatumKind.Int)
        {
            Int128 next = (Int128)bound.Value.AsInt + (bound.IsAfter ? 1 : 0);
            long most = Subtype == SqlType.Int4 ? int.MaxValue : long.MaxValue;
            return next <= most && next >= -most - 1
                ? new RangeBound(Datum.Int((long)next), isAfter: false)
                : throw new DbException(SqlStates.NumericValueOutOfRange, $"{Subtype.DisplayName} out of range");
        }

        if (bound.Value.Kind == DatumKind.Date && bound.IsAfter && Calendar.IsFiniteDate(bound.Value.AsDate))
        {
            return bound.Value.AsDate < Calendar.MaxDays
                ? new RangeBound(Datum.Date(bound.Value.AsDate + 1), isAfter: false)
                : throw new DbException(SqlStates.DatetimeFieldOverflow, "date out of range");
        }

        return bound;
    }
}
