using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds the functions that make rows from JSON: json_to_record, json_populate_record and their variants.</summary>
internal static class JsonRecordBinder
{
    public static bool MakesRowsOfJson(FunctionCallExpr x) =>
        x is { Name.Schema: null or "pg_catalog", Over: null, Filter: null, IsDistinct: false, IsVariadic: false }
        && x is { ArgumentNames: null, OrderBy.Count: 0 }
        && (x.Name.Name, x.Arguments.Count) is ("json_to_record" or "json_to_recordset" or "jsonb_to_record" or "jsonb_to_recordset", 1)
            or ("json_populate_record" or "json_populate_recordset" or "jsonb_populate_record" or "jsonb_populate_recordset", 2);

    /// <param name="defined">The column definition list, or null.</param>
    public static BoundExpression Bind(FunctionCallExpr x, RangeColumn[]? defined, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        string name = x.Name.Name;
        SqlType json = name.StartsWith("jsonb", StringComparison.Ordinal) ? SqlType.Jsonb : SqlType.Json;
        BoundExpression[] given = CallBinder.BindArguments(x, frame);
        BoundExpression defaults = given.Length == 2 ? given[0] : BoundConstant.NullOf(SqlType.Record);
        if (defaults.Type.Kind != DatumKind.Record)
        {
            throw Error(SqlStates.DatatypeMismatch, $"first argument of {name} must be a row type", x.Position);
        }

        if (given[^1].Type != json && given[^1].Type != SqlType.Unknown)
        {
            throw Error(
                SqlStates.UndefinedFunction, $"function {FunctionTable.Signature(name, [.. given.Select(e => e.Type)])} does not exist",
                x.Position);
        }

        RangeColumn[] columns = (defaults.Type.Definition as CompositeType)?.Fields
            .Select(field => new RangeColumn(field.Name, field.Type, field.TypeModifier)).ToArray()
            ?? (defaults is BoundConstant { Value.IsNull: true } ? defined : RecordBinder.ColumnsOf(defaults))
            ?? throw Error(
                frame.Place == FromFunctionBinder.FunctionsInFrom ? SqlStates.SyntaxError : SqlStates.FeatureNotSupported,
                $"could not determine row type for result of {name}", x.Position,
                "Call it in FROM with a column definition list: AS t(a int, b text).");
        BoundExpression[] arguments = [defaults, Coercion.Implicit(context, given[^1], json, x.Position)];
        SqlType declared = DomainChecks.DomainOf(context, defaults) ?? defaults.Type;
        if (name.EndsWith("set", StringComparison.Ordinal))
        {
            if (DomainType.IsIn(declared))
            {
                throw Error(
                    SqlStates.FeatureNotSupported, $"{name} is not supported for a type with domains", x.Position,
                    "Call json_populate_record for each row of json_array_elements.");
            }

            Functions.SetBody rows = (a, session) => a[1].IsNull ? [] : new JsonRecords(name, columns, a[1], session.Types).All(a[0]);
            ResolvedFunction function = CallFunctions.Set(name, arguments, columns, rows).Function;
            return CallBinder.MakeSet(function, arguments, frame, x.Position) with { Type = defaults.Type };
        }

        RecordShape shape = ShapeOf(columns);
        ScalarBody row = (a, session) =>
            a[1].IsNull ? a[0] : Datum.Record(new JsonRecords(name, columns, a[1], session.Types).One(a[0]), shape);
        return DomainChecks.Constrain(context, CallFunctions.Scalar(name, arguments, defaults.Type, row, columns), declared);
    }

    private static RecordShape ShapeOf(RangeColumn[] columns) =>
        new([.. columns.Select(column => column.Type)], [.. columns.Select(column => column.Name)]);
}
