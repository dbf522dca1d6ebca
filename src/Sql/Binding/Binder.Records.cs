using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// Records: their comparison, stars in ROW(..),  rows made of JSON.
public sealed partial class Binder
{
    /// <summary>The fields of a written row, with its stars spread out. Untyped ones stay so.</summary>
    private BoundExpression[] BindRowFields(RowExpr row, ExpressionFrame frame) =>
    [
        .. row.Items.SelectMany(item => item is StarExpr or FieldStarExpr
            ? BindTargets([new SelectItem(item, null)], frame, false).Select(target => target.Expression)
            : [BindExpression(item, frame)]),
    ];

    /// <summary>Records as values: NULL fields are equal to each other, and highest.</summary>
    private static BoundExpression CompareRecords(ComparisonOperator comparison, BoundExpression left, BoundExpression right)
    {
        string name = Plans.PlanText.Operator(comparison);
        return comparison is ComparisonOperator.Equal or ComparisonOperator.NotEqual
            ? new BoundComparison(comparison, left, right)
            : new BoundCall(OperatorTable.Resolve(name, SqlType.Record, SqlType.Record), [left, right], SqlType.Bool) { Operator = name };
    }

    private (BoundExpression, BoundExpression) OfOneType(BoundExpression left, BoundExpression right, int position)
    {
        BoundExpression[] both = CoerceAll([left, right], CommonType([left, right], "row comparison", position), position);
        return (both[0], both[1]);
    }

    private static RangeColumn[]? ColumnsOf(BoundExpression record) => FieldsOf(record)?.Select(field => new RangeColumn(field.Name, field.Type)).ToArray();

    private static RecordShape ShapeOf(RangeColumn[] columns) => new([.. columns.Select(column => column.Type)], [.. columns.Select(column => column.Name)]);

    internal static bool MakesRowsOfJson(FunctionCallExpr x) =>
        x is { Name.Schema: null or "pg_catalog", Over: null, Filter: null, IsDistinct: false, IsVariadic: false, ArgumentNames: null, OrderBy.Count: 0 }
        && (x.Name.Name, x.Arguments.Count) is ("json_to_record" or "json_to_recordset" or "jsonb_to_record" or "jsonb_to_recordset", 1)
            or ("json_populate_record" or "json_populate_recordset" or "jsonb_populate_record" or "jsonb_populate_recordset", 2);

    /// <param name="defined">The column definition list, or null.</param>
    private BoundExpression BindRowsOfJson(FunctionCallExpr x, RangeColumn[]? defined, ExpressionFrame frame)
    {
        string name = x.Name.Name;
        SqlType json = name.StartsWith("jsonb", StringComparison.Ordinal) ? SqlType.Jsonb : SqlType.Json;
        BoundExpression[] given = BindArguments(x, frame);
        BoundExpression defaults = given.Length == 2 ? given[0] : BoundConstant.NullOf(SqlType.Record);
        if (defaults.Type.Kind != DatumKind.Record)
        {
            throw Error(SqlStates.DatatypeMismatch, $"first argument of {name} must be a row type", x.Position);
        }

        if (given[^1].Type != json && given[^1].Type != SqlType.Unknown)
        {
            throw Error(SqlStates.UndefinedFunction, $"function {FunctionTable.Signature(name, [.. given.Select(e => e.Type)])} does not exist", x.Position);
        }

        RangeColumn[] columns = (defaults.Type.Definition as CompositeType)?.Fields.Select(field => new RangeColumn(field.Name, field.Type, field.TypeModifier)).ToArray()
            ?? (defaults is BoundConstant { Value.IsNull: true } ? defined : ColumnsOf(defaults))
            ?? throw Error(
                frame.Place == FunctionsInFrom ? SqlStates.SyntaxError : SqlStates.FeatureNotSupported, $"could not determine row type for result of {name}", x.Position,
                "Call it in FROM with a column definition list: AS t(a int, b text).");
        BoundExpression[] arguments = [defaults, CoerceTo(given[^1], json, -1, CastContext.Implicit, x.Position)];
        SqlType declared = DomainOf(defaults) ?? defaults.Type;
        if (name.EndsWith("set", StringComparison.Ordinal))
        {
            if (DomainType.IsIn(declared))
            {
                throw Error(SqlStates.FeatureNotSupported, $"{name} is not supported for a type with domains", x.Position, "Call json_populate_record for each row of json_array_elements.");
            }

            Functions.SetBody rows = (a, session) => a[1].IsNull ? [] : new JsonRecords(name, columns, a[1], session.Types).All(a[0]);
            return MakeSet(CallFunctions.Set(name, arguments, columns, rows).Function, arguments, frame, x.Position) with { Type = defaults.Type };
        }

        RecordShape shape = ShapeOf(columns);
        ScalarBody row = (a, session) => a[1].IsNull ? a[0] : Datum.Record(new JsonRecords(name, columns, a[1], session.Types).One(a[0]), shape);
        return Constrain(CallFunctions.Scalar(name, arguments, defaults.Type, row, columns), declared);
    }
}
