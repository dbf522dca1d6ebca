using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql.Functions;

/// <summary>
/// Aggregates that are called with <c>WITHIN GROUP (ORDER BY value)</c>: the value is their last argument, and rows come in its order. As in PostgreSQL,
/// NULL values do not count.
/// </summary>
internal static class OrderedSetAggregates
{
    internal static void Add(FunctionBuilder builder)
    {
        SqlType real = SqlType.Float8, reals = SqlType.ArrayOf(SqlType.Float8);
        builder.Add(Define("mode", [SqlType.AnyElement], SqlType.AnyElement, (_, _, _) => new ModeState()));
        builder.Add(Define("percentile_disc", [real, SqlType.AnyElement], SqlType.AnyElement, (types, _, _) => new PercentileState(types[1], Nearest)));
        builder.Add(Define("percentile_disc", [reals, SqlType.AnyElement], SqlType.AnyArray, (types, _, _) => new PercentileState(types[1], Nearest)));
        foreach ((SqlType type, Func<List<Datum>, double, Datum> find) in new[] { (real, (Func<List<Datum>, double, Datum>)BetweenReals), (SqlType.Interval, BetweenIntervals) })
        {
            builder.Add(Define("percentile_cont", [real, type], type, (_, _, _) => new PercentileState(type, find)));
            builder.Add(Define("percentile_cont", [reals, type], SqlType.ArrayOf(type), (_, _, _) => new PercentileState(type, find)));
        }
    }

    private static FunctionDef Define(string name, SqlType[] parameters, SqlType result, AggregateFactory factory) =>
        new() { Name = name, Kind = FunctionKind.Aggregate, IsOrderedSet = true, Parameters = parameters, Result = result, Aggregate = factory };

    /// <summary>The first value that has at least the fraction of all at or before it.</summary>
    private static Datum Nearest(List<Datum> values, double fraction) => values[Math.Max(0, (int)Math.Ceiling(fraction * values.Count) - 1)];

    private static Datum BetweenReals(List<Datum> values, double fraction)
    {
        (Datum low, Datum high, double part) = Around(values, fraction);
        return part == 0 ? low : Datum.Double(low.AsDouble + (part * (high.AsDouble - low.AsDouble)));
    }

    private static Datum BetweenIntervals(List<Datum> values, double fraction)
    {
        (Datum low, Datum high, double part) = Around(values, fraction);
        return part == 0 ? low : Datum.Interval(IntervalMath.Add(low.AsInterval, IntervalMath.Multiply(IntervalMath.Add(high.AsInterval, IntervalMath.Negate(low.AsInterval)), part)));
    }

    private static (Datum Low, Datum High, double Part) Around(List<Datum> values, double fraction)
    {
        double place = fraction * (values.Count - 1);
        int low = (int)Math.Floor(place);
        return (values[low], values[(int)Math.Ceiling(place)], place - low);
    }
}

/// <summary>The most frequent value; of several the first in the order.</summary>
internal sealed class ModeState : AggregateState
{
    private Datum best, last;
    private long bestCount, count;

    public override void Accumulate(ReadOnlySpan<Datum> arguments)
    {
        count = count > 0 && DatumComparer.Compare(arguments[0], last) == 0 ? count + 1 : 1;
        last = arguments[0];
        if (count > bestCount)
        {
            (best, bestCount) = (last, count);
        }
    }

    public override Datum Finish() => best;
}

/// <summary>Values at one or several fractions of a group.</summary>
internal sealed class PercentileState(SqlType type, Func<List<Datum>, double, Datum> find) : AggregateState
{
    private readonly List<Datum> values = [];
    private Datum fractions;

    public override void Accumulate(ReadOnlySpan<Datum> arguments)
    {
        fractions = arguments[0];
        values.Add(arguments[1]);
    }

    public override Datum Finish() => values.Count == 0 ? Datum.Null
        : fractions.Kind == DatumKind.Array ? Datum.Array(new DatumArray(type, Array.ConvertAll(fractions.AsArray.Elements, At), fractions.AsArray.Lengths, fractions.AsArray.LowerBounds))
        : At(fractions);

    private Datum At(Datum fraction)
    {
        if (fraction.IsNull)
        {
            return Datum.Null;
        }

        double part = fraction.AsDouble;
        return part is >= 0 and <= 1
            ? find(values, part)
            : throw new DbException(SqlStates.NumericValueOutOfRange, $"percentile value {part.ToString("G6", System.Globalization.CultureInfo.InvariantCulture)} is not between 0 and 1");
    }

    public override long HeldBytes => values.Capacity * 24L;
}
