using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds row constructors and the fields of records.</summary>
internal static class RecordBinder
{
    /// <summary>Binds the fields of a row constructor and expands its stars. Untyped fields stay untyped.</summary>
    public static BoundExpression[] BindRowFields(RowExpr row, ExpressionFrame frame) =>
    [
        .. row.Items.SelectMany(item => item is StarExpr or FieldStarExpr
            ? SelectListBinder.Bind([new SelectItem(item, null)], frame, false).Select(target => target.Expression)
            : [ExpressionBinder.Bind(item, frame)]),
    ];

    public static BoundExpression BindField(FieldExpr x, ExpressionFrame frame)
    {
        BoundExpression record = ExpressionBinder.Bind(x.Operand, frame);
        IReadOnlyList<(string Name, SqlType Type)> fields = FieldsOf(record)
            ?? throw Error(
                SqlStates.WrongObjectType,
                $"column notation .{x.Name} applied to type {TypeNames.Display(record.Type)}, which is not a composite type", x.Position);
        for (int i = 0; i < fields.Count; i++)
        {
            if (fields[i].Name == x.Name)
            {
                return record is BoundRow row ? row.Fields[i] : new BoundField(record, i, fields[i].Type);
            }
        }

        throw Error(SqlStates.UndefinedColumn, $"column \"{x.Name}\" not found in data type {record.Type.DisplayName}", x.Position);
    }

    public static IReadOnlyList<(string Name, SqlType Type)>? FieldsOf(BoundExpression record) => record switch
    {
        { Type.Definition: CompositeType composite } => composite.Fields.Select(field => (field.Name, field.Type)).ToArray(),
        BoundRow { Names: { } names } row => row.Fields.Select((f, i) => (names[i], f.Type)).ToArray(),
        BoundRow row => row.Fields.Select((f, i) => ($"f{i + 1}", f.Type)).ToArray(),
        BoundSetReturning { Type: var type, Function.Definition.Columns: not null } set when type == SqlType.Record => set.Function.Columns,
        BoundCall { Type: var type, Function: { Definition.Columns: { } columns } } when type == SqlType.Record => columns,
        BoundColumn column when column.Type == SqlType.Record => RecordColumns(column),
        _ => null,
    };

    public static RangeColumn[]? ColumnsOf(BoundExpression record) =>
        FieldsOf(record)?.Select((field, i) => new RangeColumn(field.Name, field.Type)
        {
            Collation = record.Type.Definition is CompositeType composite ? Collations.OfField(composite.Shape, i) : null,
        }).ToArray();

    /// <summary>Returns the fields of a subquery's record column, from the expression that the subquery computes for it.</summary>
    private static IReadOnlyList<(string Name, SqlType Type)>? RecordColumns(BoundColumn column)
    {
        StackGuard.Check();
        return column.Range.RecordSource?.Invoke(column.Column) is { } source ? FieldsOf(source) : null;
    }
}
