using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

// Records: their comparison, stars in ROW(..), casts to the row type of a table, rows made of JSON.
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

    /// <summary>The columns of the table or view that a type name means; null when it means none.</summary>
    private RangeColumn[]? RowTypeColumns(TypeName name, ExpressionFrame frame)
    {
        if (TypeNames.IsBuiltIn(name) || catalog.FindRelation(name.Name.Schema, name.Name.Name) is not { } relation)
        {
            return null;
        }

        // definitions are kept as text, which would not follow when the table is renamed or dropped
        if (name.ArrayDimensions > 0 || Stars is not null || frame.Place is "check constraints" or "DEFAULT expressions" or "policy expressions")
        {
            throw Error(SqlStates.FeatureNotSupported, $"the row type of \"{relation.Name}\" is not supported in arrays, views and definitions of tables", name.Position);
        }

        return [.. RangeColumns(relation).Where(column => !column.IsHidden)];
    }

    private BoundCall CastToRowType(CastExpr x, RangeColumn[] columns, ExpressionFrame frame)
    {
        BoundExpression operand = ResolveUnknown(BindOperand(x.Operand, frame));
        RecordShape shape = ShapeOf(columns);
        string name = x.Type.Name.Name;
        if (operand.Type.IsString)
        {
            ScalarBody read = (a, session) => a[0].IsNull ? Datum.Null : Datum.Record(ReadRow(a[0].AsText, columns, session.Types), shape);
            return CallFunctions.Scalar(name, [operand], SqlType.Record, read, columns);
        }

        if (operand is BoundRow row && row.Fields.Count == columns.Length)
        {
            operand = row with { Fields = [.. columns.Select((c, i) => CoerceTo(row.Fields[i], c.Type, c.TypeModifier, CastContext.Explicit, x.Position))] };
        }

        return FieldsOf(operand)?.Select(field => field.Type).SequenceEqual(shape.Types) == true
            ? CallFunctions.Scalar(name, [operand], SqlType.Record, (a, _) => a[0].IsNull ? Datum.Null : Datum.Record(a[0].AsRecord, shape), columns)
            : throw Error(SqlStates.CannotCoerce, $"cannot cast type {operand.Type.DisplayName} to {name}", x.Position);
    }

    private static Datum[] ReadRow(string text, RangeColumn[] columns, TypeContext session)
    {
        var reader = new FieldReader(text, "record");
        var row = new Datum[columns.Length];
        for (int i = 0; i < row.Length; i++)
        {
            reader.Expect(i == 0 ? "(" : ",");
            (SqlType type, int modifier) = (columns[i].Type, columns[i].TypeModifier);
            row[i] = reader.ReadField(",)") is { } field
                ? CastTable.ApplyModifier(type, modifier, TypeCodec.For(type).ParseText(field, modifier, session), isExplicit: false)
                : Datum.Null;
        }

        reader.Expect(")");
        reader.ExpectEnd();
        return row;
    }

    private static bool MakesRowsOfJson(FunctionCallExpr x) =>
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
        if (defaults.Type != SqlType.Record)
        {
            throw Error(SqlStates.DatatypeMismatch, $"first argument of {name} must be a row type", x.Position);
        }

        if (given[^1].Type != json && given[^1].Type != SqlType.Unknown)
        {
            throw Error(SqlStates.UndefinedFunction, $"function {FunctionTable.Signature(name, [.. given.Select(e => e.Type)])} does not exist", x.Position);
        }

        RangeColumn[] columns = (x.Arguments[0] is CastExpr cast ? RowTypeColumns(cast.Type, frame) : null)
            ?? (defaults is BoundConstant { Value.IsNull: true } ? defined : ColumnsOf(defaults))
            ?? throw Error(
                frame.Place == FunctionsInFrom ? SqlStates.SyntaxError : SqlStates.FeatureNotSupported, $"could not determine row type for result of {name}", x.Position,
                "Call it in FROM with a column definition list: AS t(a int, b text).");
        BoundExpression[] arguments = [defaults, CoerceTo(given[^1], json, -1, CastContext.Implicit, x.Position)];
        if (name.EndsWith("set", StringComparison.Ordinal))
        {
            Functions.SetBody rows = (a, session) => a[1].IsNull ? [] : new JsonRecords(name, columns, a[1], session.Types).All(a[0]);
            return MakeSet(CallFunctions.Set(name, arguments, columns, rows).Function, arguments, frame, x.Position) with { Type = SqlType.Record };
        }

        RecordShape shape = ShapeOf(columns);
        ScalarBody row = (a, session) => a[1].IsNull ? a[0] : Datum.Record(new JsonRecords(name, columns, a[1], session.Types).One(a[0]), shape);
        return CallFunctions.Scalar(name, arguments, SqlType.Record, row, columns);
    }
}
