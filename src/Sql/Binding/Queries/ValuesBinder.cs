using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds VALUES lists.</summary>
internal static class ValuesBinder
{
    public static BoundValues Bind(ValuesBody body, Scope scope, bool resolveUnknown)
    {
        int width = body.Rows[0].Count;
        var frame = new ExpressionFrame(scope, "VALUES");
        var rows = new BoundExpression[body.Rows.Count][];
        for (int r = 0; r < rows.Length; r++)
        {
            if (body.Rows[r].Count != width)
            {
                throw Error(
                    SqlStates.SyntaxError, "VALUES lists must all be the same length",
                    body.Rows[r].Count > 0 ? body.Rows[r][0].Position : body.Position);
            }

            rows[r] = body.Rows[r].Select((e, c) => BindInValues(e, body, c, frame)).ToArray();
        }

        var targets = new BoundTarget[width];
        for (int c = 0; c < width; c++)
        {
            BoundExpression[] column = rows.Select(r => r[c]).ToArray();
            SqlType type = !resolveUnknown && column.All(e => e.Type == SqlType.Unknown)
                ? SqlType.Unknown
                : Coercion.CommonType(column, "VALUES", body.Position);
            for (int r = 0; r < rows.Length && type != SqlType.Unknown; r++)
            {
                rows[r][c] = Coercion.Implicit(scope.Context, rows[r][c], type, body.Rows[r][c].Position);
            }

            targets[c] = new BoundTarget(rows[0][c], new ResultColumn($"column{c + 1}", type)
            {
                Collation = rows.Select(row => Collations.Derive(row[c])).Aggregate(Collations.Merge),
            });
        }

        return new BoundValues { Rows = rows, Targets = targets };
    }

    public static ValuesBody WithStarsSpread(ValuesBody values, Scope scope) =>
        !values.Rows.Any(HasStars) ? values : values with { Rows = [.. values.Rows.Select(row => WithVariablesSpread(row, scope))] };

    /// <summary>An empty ARRAY[] takes the type of the arrays in the other rows.</summary>
    private static BoundExpression BindInValues(Expr value, ValuesBody body, int column, ExpressionFrame frame) =>
        value is ArrayExpr { Items.Count: 0 } && body.Rows.Any(row => row.ElementAtOrDefault(column) is ArrayExpr { Items.Count: > 0 })
            ? new BoundConstant(Datum.Text("{}"), SqlType.Unknown)
            : ExpressionBinder.Bind(value, frame);

    /// <summary>Expands <c>t.*</c>, <c>new.*</c> and <c>($1).*</c> in a list.</summary>
    private static IReadOnlyList<Expr> WithVariablesSpread(IReadOnlyList<Expr> items, Scope scope) => !HasStars(items) ? items :
    [
        .. items.SelectMany(item => item switch
        {
            StarExpr star when VariableBinder.IsOfVariable(star, scope) => VariableBinder.FieldsOfVariable(scope.Context, star),
            StarExpr { Qualifier.Count: > 0 } star when ColumnBinder.FindQualifiedRange(
                scope, star.Qualifier, star.Qualifier.Count) is { } range =>
                range.Columns.Where(column => !column.IsHidden)
                    .Select(column => (Expr)new ColumnExpr([.. star.Qualifier, column.Name]) { Position = star.Position }),
            FieldStarExpr { Operand: ColumnExpr or ParameterExpr } row when RecordBinder.FieldsOf(
                ExpressionBinder.Bind(row.Operand, new ExpressionFrame(scope, "VALUES"))) is { } fields =>
                fields.Select(field => (Expr)new FieldExpr(row.Operand, field.Name)),
            _ => [item],
        }),
    ];

    private static bool HasStars(IReadOnlyList<Expr> items) => items.Any(item => item is StarExpr or FieldStarExpr);
}
