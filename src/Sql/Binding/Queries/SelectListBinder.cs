using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds a select list or a RETURNING list, and expands its stars.</summary>
internal static class SelectListBinder
{
    public static List<BoundTarget> Bind(IReadOnlyList<SelectItem> items, ExpressionFrame frame, bool resolveUnknown)
    {
        BindingContext context = frame.Context;
        var targets = new List<BoundTarget>(items.Count);
        foreach (SelectItem item in items)
        {
            int first = targets.Count;
            switch (item.Expr)
            {
                case StarExpr variable when VariableBinder.IsOfVariable(variable, frame.Scope):
                    targets.AddRange(
                        VariableBinder.FieldsOfVariable(context, variable)
                            .Select(field => MakeTarget(ExpressionBinder.Bind(field, frame), OutputNames.Of(field))));
                    break;
                case StarExpr star:
                    ExpandStar(star, frame.Scope, targets);
                    NoteStar(star, frame.Scope, targets, first);
                    break;
                case FieldStarExpr fields:
                    ExpandFields(fields, frame, targets);
                    context.Notes?.Stars[fields] = targets[first..];
                    break;
                default:
                    BoundExpression e = ExpressionBinder.Bind(item.Expr, frame);
                    e = resolveUnknown ? Coercion.ResolveUnknown(context, e) : e;
                    targets.Add(MarkUnnamed(item, WithModifier(context, item, MakeTarget(e, OutputNames.OfItem(item)))));
                    break;
            }
        }

        return targets;
    }

    public static BoundTarget MakeTarget(BoundExpression e, string name)
    {
        if (Collations.WithoutClause(e) is BoundColumn column)
        {
            RangeColumn origin = column.Range.Columns[column.Column];
            return TargetFrom(origin, e, name);
        }

        int modifier = Collations.WithoutClause(e) is BoundCast { TypeModifier: >= 0 } cast ? cast.TypeModifier : -1;
        return new BoundTarget(e, new ResultColumn(name, e.Type, modifier) { Collation = Collations.Derive(e) });
    }

    private static BoundTarget TargetFrom(RangeColumn origin, BoundExpression e, string name) => new(
        e, new ResultColumn(name, e.Type, origin.TypeModifier, origin.TableOid, origin.ColumnNumber) { Collation = Collations.Derive(e) });

    /// <summary>Under PostgreSQL's rules, the cast of a constant is described with its length or precision.</summary>
    private static BoundTarget WithModifier(BindingContext context, SelectItem item, BoundTarget target) =>
        context.HasPostgresRules && (item.Expr, target.Expression) is (CastExpr cast, BoundConstant)
            ? target with { Column = target.Column with { TypeModifier = TypeNames.Declared(cast.Type, context.Catalog).Modifier } }
            : target;

    private static BoundTarget MarkUnnamed(SelectItem item, BoundTarget target) =>
        item is { Alias: null, Expr: not ColumnExpr } ? target with { Column = target.Column with { IsUnnamed = true } } : target;

    private static void ExpandStar(StarExpr star, Scope scope, List<BoundTarget> targets)
    {
        if (star.Qualifier.Count == 0)
        {
            if (scope.Ranges.Count == 0)
            {
                throw Error(SqlStates.SyntaxError, "SELECT * with no tables specified is not valid", star.Position);
            }

            foreach (ScopeColumn column in scope.Columns)
            {
                if (!column.IsHidden)
                {
                    targets.Add(TargetFrom(column.Origin, ColumnBinder.Positioned(column.Value, star.Position), column.Name));
                }
            }

            return;
        }

        string alias = star.Qualifier[^1];
        BoundRange range = ColumnBinder.FindQualifiedRange(scope, star.Qualifier, star.Qualifier.Count)
            ?? throw Error(SqlStates.UndefinedTable, $"missing FROM-clause entry for table \"{alias}\"", star.Position);
        for (int i = 0; i < range.Columns.Count; i++)
        {
            if (!range.Columns[i].IsHidden)
            {
                targets.Add(MakeTarget(ColumnBinder.Positioned(range.ValueOf(i), star.Position), range.Columns[i].Name));
            }
        }
    }

    /// <summary>
    /// Records the targets that a star gave, from <paramref name="first"/> on, if the caller of the binder asked for them.
    /// </summary>
    private static void NoteStar(StarExpr star, Scope scope, List<BoundTarget> targets, int first)
    {
        scope.Context.Notes?.Stars[star] = targets[first..];
        if (scope.Context.Stars is { } stars)
        {
            List<string?> names = targets[first..].ConvertAll(target => Spelled(target, scope));
            if (!names.Contains(null))
            {
                stars.Add((star, string.Join(", ", names)));
            }
        }
    }

    /// <summary>Returns text that refers to a column that a star gave, or null if no name does.</summary>
    private static string? Spelled(BoundTarget target, Scope scope)
    {
        string name = Identifiers.Quote(target.Column.Name);
        if (scope.Columns.FindAll(column => column.Name == target.Column.Name) is [var only] && only.Value.Equals(target.Expression))
        {
            return name;
        }

        BoundRange? own = scope.Ranges.Find(range => range.Alias.Length > 0 && scope.Ranges.Count(other => other.Alias == range.Alias) == 1
            && range.Columns.Index().Where(column => column.Item.Name == target.Column.Name).ToArray() is [var one]
            && range.ValueOf(one.Index).Equals(target.Expression));
        return own is null ? null : $"{Identifiers.Quote(own.Alias)}.{name}";
    }

    private static void ExpandFields(FieldStarExpr star, ExpressionFrame frame, List<BoundTarget> targets)
    {
        BoundExpression record = ExpressionBinder.Bind(star.Operand, frame);
        IReadOnlyList<(string Name, SqlType Type)> fields = RecordBinder.FieldsOf(record)
            ?? throw Error(SqlStates.WrongObjectType, "type of the expression before .* is not composite", star.Position);
        for (int i = 0; i < fields.Count; i++)
        {
            BoundExpression field = record is BoundRow row ? row.Fields[i] : new BoundField(record, i, fields[i].Type);
            targets.Add(MakeTarget(field, fields[i].Name));
        }
    }
}
