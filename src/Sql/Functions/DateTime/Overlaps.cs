using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>
/// <c>(start, end) OVERLAPS (start, end)</c>. A period holds its start and not its end, unless the two are equal. Its ends may come
/// in either order, and the second may be a length. With a NULL end the result is NULL, unless the other ends decide it.
/// </summary>
internal static class Overlaps
{
    public static void Add(FunctionBuilder builder)
    {
        Add(builder, SqlType.Timestamp, (start, length, _) => Datum.Timestamp(IntervalMath.AddToLocal(start, length)));
        Add(builder, SqlType.TimestampTz, (start, length, context) => Datum.Timestamp(IntervalMath.AddToMoment(start, length, context.Types.TimeZone)));
        Add(builder, SqlType.Time, (start, length, _) => DateTimeOperators.WrapTime(start, length.Microseconds));
    }

    public static Datum Test(Datum start, Datum end, Datum otherStart, Datum otherEnd)
    {
        (start, end) = Ordered(start, end);
        (otherStart, otherEnd) = Ordered(otherStart, otherEnd);
        if (start.IsNull || otherStart.IsNull)
        {
            return Datum.Null;
        }

        int order = DatumComparer.Compare(start, otherStart);
        (Datum laterStart, Datum earlierEnd) = order > 0 ? (start, otherEnd) : (otherStart, end);
        if (order != 0 && !earlierEnd.IsNull && DatumComparer.Compare(laterStart, earlierEnd) < 0)
        {
            return Datum.True;
        }

        return end.IsNull || otherEnd.IsNull ? Datum.Null : Datum.Bool(order == 0);
    }

    private static (Datum, Datum) Ordered(Datum a, Datum b) => a.IsNull || (!b.IsNull && DatumComparer.Compare(a, b) > 0) ? (b, a) : (a, b);

    private static void Add(FunctionBuilder builder, SqlType type, Func<long, Interval, EvaluationContext, Datum> add)
    {
        Datum End(Datum start, Datum end, EvaluationContext context) =>
            end.Kind != DatumKind.Interval ? end : start.IsNull ? start : add(start.AsMicroseconds, end.AsInterval, context);

        ScalarBody body = (a, context) => Test(a[0], End(a[0], a[1], context), a[2], End(a[2], a[3], context));
        Volatility volatility = type == SqlType.TimestampTz ? Volatility.Stable : Volatility.Immutable;
        foreach (SqlType end in new[] { type, SqlType.Interval })
        {
            builder.Scalar("overlaps", [type, end, type, type], SqlType.Bool, body, volatility, isStrict: false);
            builder.Scalar("overlaps", [type, end, type, SqlType.Interval], SqlType.Bool, body, volatility, isStrict: false);
        }
    }
}
