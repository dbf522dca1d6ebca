using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>
/// The system column <c>ctid</c>, by which postgres_fdw names a row and migrations tell equal rows apart.
/// Rows have no place in a file, so it is the row's key in 48 bits: the primary key if that is one integer, or the hidden row id.
/// A hash of other keys would now and then name two rows, and a DELETE by it would take both.
/// </summary>
internal static class RowAddress
{
    public const string Column = "ctid";

    /// <summary>Negative keys count upwards from this number. Tools take block 4294967295 for the end of a table, so it stays empty.</summary>
    private const long FirstOfNegative = 1L << 47, LeastKey = -FirstOfNegative + (1L << 16);

    private static readonly FunctionDef OfKey = new() { Name = Column, Parameters = [SqlType.Int8], Result = SqlType.Tid };

    /// <summary>Stable, so that the session's instance computes it and other replicasets get a number.</summary>
    private static readonly FunctionDef ToKey = new() { Name = "key_of_ctid", Parameters = [SqlType.Tid], Result = SqlType.Int8, Volatility = Volatility.Stable };

    /// <summary>The system column of a table's range; null for any other range. 0A000 for a table with another key.</summary>
    public static BoundCall? ColumnOf(BoundRange range)
    {
        if (range.Table is not { } table)
        {
            return null;
        }

        return table.PrimaryIndex is { Parts: [var part] } && NarrowIntegers.Wide(table.Columns[part.Ordinal].Type) == SqlType.Int8
            ? Call(OfKey, range.ValueOf(part.Ordinal), (key, _) => Of(key[0].AsInt))
            : throw new DbException(SqlStates.FeatureNotSupported, $"ctid of table \"{table.Name}\" is not supported: its primary key is not one integer", hint: "Use the columns of the primary key.");
    }

    /// <summary><c>ctid = value</c> as a condition on the key, which the primary index answers; null for other comparisons.</summary>
    public static BoundComparison? OnKey(BoundComparison comparison) => (comparison.Operator, KeyIn(comparison.Left), KeyIn(comparison.Right)) switch
    {
        (ComparisonOperator.Equal, { } left, { } right) => comparison with { Left = left, Right = right },
        (ComparisonOperator.Equal, { } left, null) => comparison with { Left = left, Right = KeyOf(comparison.Right) },
        (ComparisonOperator.Equal, null, { } right) => comparison with { Left = KeyOf(comparison.Left), Right = right },
        _ => null,
    };

    private static BoundExpression? KeyIn(BoundExpression expression) => expression is BoundCall call && ReferenceEquals(call.Function.Definition, OfKey) ? call.Arguments[0] : null;

    private static BoundCall KeyOf(BoundExpression address) => Call(ToKey, address, (tid, _) =>
        Datum.Int(KeyAt((long)tid[0].As<PositionValue>().Number)));

    private static long KeyAt(long number) => number < FirstOfNegative ? number : FirstOfNegative - 1 - number;

    private static Datum Of(long key) => key is >= LeastKey and < FirstOfNegative
        ? PositionValue.Tid((ulong)(key >= 0 ? key : FirstOfNegative - 1 - key))
        : throw new DbException(SqlStates.FeatureNotSupported, $"ctid of the row with key {key} is not supported: the key needs more than 48 bits", hint: "Use the primary key.");

    private static BoundCall Call(FunctionDef definition, BoundExpression argument, ScalarBody body)
    {
        var function = new ResolvedFunction
        {
            Definition = definition,
            ArgumentTypes = [argument.Type],
            ResultType = definition.Result,
            Body = body,
        };
        return new BoundCall(function, [argument], definition.Result);
    }
}
