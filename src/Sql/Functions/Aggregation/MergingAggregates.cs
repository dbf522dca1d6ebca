using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>An aggregate that is computed in parts: what each place gives, and the aggregate that makes the result of that.</summary>
/// <param name="Parts">Names and result types of aggregates over the same arguments.</param>
internal sealed record MergedAggregate(IReadOnlyList<(string Name, SqlType Type)> Parts, ResolvedFunction Merge);

/// <summary>Which aggregates can be computed in parts with exactly the same result. Sums of floating point numbers cannot: they depend on the order.</summary>
internal static class MergingAggregates
{
    private static readonly FunctionDef Counts =
        Aggregates.Define("count", [SqlType.Int8], SqlType.Int8, (_, _, _) => new PartialCountState());

    private static readonly FunctionDef Sums =
        Aggregates.Define("sum", [SqlType.Int8], SqlType.Int8, (_, _, _) => new IntSumState(asNumeric: false));

    private static readonly FunctionDef Average = Aggregates.Define("avg", [SqlType.Numeric, SqlType.Int8], SqlType.Numeric, (_, _, _) => new PartialAverageState());

    /// <summary>Null for aggregates that need all rows in one place.</summary>
    public static MergedAggregate? Of(ResolvedFunction function)
    {
        SqlType? argument = function.ArgumentTypes.Count == 1 ? function.ArgumentTypes[0] : null;
        switch (function.Name)
        {
            case "count" when function.ArgumentTypes.Count <= 1:
                return new MergedAggregate([("count", SqlType.Int8)], Resolved(Counts, [SqlType.Int8], SqlType.Int8));
            case "sum" when argument == SqlType.Int4 || argument == SqlType.Int2:
                return new MergedAggregate([("sum", SqlType.Int8)], Resolved(Sums, [SqlType.Int8], SqlType.Int8));
            case "sum" when argument == SqlType.Int8 || argument == SqlType.Numeric:
                return new MergedAggregate([("sum", SqlType.Numeric)], FunctionTable.BuiltIn.Resolve("sum", [SqlType.Numeric]));
            case "avg" when argument is { IsInteger: true } || argument == SqlType.Numeric:
                return new MergedAggregate([("sum", SqlType.Numeric), ("count", SqlType.Int8)], Resolved(Average, [SqlType.Numeric, SqlType.Int8], SqlType.Numeric));
            case "min" or "max" or "bool_and" or "bool_or" or "every" or "bit_and" or "bit_or" or "bit_xor" when argument == function.ResultType && argument != SqlType.Jsonb:
                return new MergedAggregate([(function.Name, function.ResultType)], function);
            case FingerprintState.Name:
                return new MergedAggregate([(FingerprintState.Name, SqlType.Text)], Resolved(FingerprintState.Merge, [SqlType.Text], SqlType.Text));
            default:
                return null;
        }
    }

    private static ResolvedFunction Resolved(FunctionDef definition, SqlType[] arguments, SqlType result) =>
        new() { Definition = definition, ArgumentTypes = arguments, ResultType = result };
}

/// <summary>The sum of counts. It is 0 without any, as when no partition is read or no place has a group.</summary>
internal sealed class PartialCountState : AggregateState
{
    private long count;

    public override void Accumulate(ReadOnlySpan<Datum> arguments) => count += arguments[0].AsInt;

    public override Datum Finish() => Datum.Int(count);
}

/// <summary>Average of sums with their numbers of rows.</summary>
internal sealed class PartialAverageState : AggregateState
{
    private Numeric sum = Numeric.Zero;
    private long count;

    public override void Accumulate(ReadOnlySpan<Datum> arguments)
    {
        sum += arguments[0].AsNumeric;
        count += arguments[1].AsInt;
    }

    public override Datum Finish() => count == 0 ? Datum.Null : Datum.Numeric(sum / Numeric.FromInt64(count));
}
