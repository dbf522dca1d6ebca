using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// Which bucket a row of a sharded table belongs to, as a column: <see cref="BucketHash"/> of the values of its distribution key. It is computed where it is asked for and stored nowhere: it cannot contradict the row.
/// </summary>
internal static class BucketFunction
{
    /// <summary>Name of the system column.</summary>
    public const string Column = "bucket_id";

    private static readonly FunctionDef Definition = new() { Name = Column, Parameters = [SqlType.Any], Result = SqlType.Int8, IsStrict = false };

    /// <summary>The system column of a table's range; null when the range is none of a sharded table.</summary>
    public static BoundCall? ColumnOf(BoundRange range, CatalogSnapshot catalog)
    {
        if (range.Columns.Count == 0 || catalog.FindRelation(range.Columns[0].TableOid) is not TableDef { Distribution.Kind: DistributionKind.ShardedByColumns } table
            || !Enumerable.Range(0, table.Columns.Count).All(i => i < range.Columns.Count && range.Columns[i].TableOid == table.Oid && range.Columns[i].ColumnNumber == i + 1))
        {
            return null;
        }

        BoundExpression[] key = [.. table.Distribution.Columns.Select(ordinal => new BoundColumn(range, ordinal, range.Columns[ordinal].Type))];
        var function = new ResolvedFunction
        {
            Definition = Definition,
            ArgumentTypes = [.. key.Select(column => column.Type)],
            ResultType = SqlType.Int8,
            Body = (values, _) => Datum.Int(BucketHash.OfKey(table, values)),
        };
        return new BoundCall(function, key, SqlType.Int8);
    }

    /// <summary>The range whose system column an expression is, or null.</summary>
    public static BoundRange? RangeOf(BoundExpression expression) =>
        expression is BoundCall call && ReferenceEquals(call.Function.Definition, Definition) && call.Arguments is [BoundColumn first, ..] ? first.Range : null;
}
