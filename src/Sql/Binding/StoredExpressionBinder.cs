using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds expressions that stand outside a query: checks, defaults, generated columns, index keys and conditions.</summary>
internal static class StoredExpressionBinder
{
    /// <summary>
    /// Binds an expression over the columns of one table, such as a CHECK. Converts it to <paramref name="type"/> if that is given.
    /// </summary>
    public static BoundExpression BindTableExpression(BindingContext context, Expr expression, BoundRange range, SqlType? type = null)
    {
        var scope = new Scope(context);
        scope.Add(range, 0);
        var frame = new ExpressionFrame(scope, "check constraints");
        BoundExpression bound = ExpressionBinder.Bind(expression, frame);
        return type is null ? Coercion.ResolveUnknown(context, bound) : Coercion.Implicit(context, bound, type, expression.Position);
    }

    /// <summary>Binds an expression without columns and converts it by assignment: a DEFAULT, or an argument of EXECUTE or CALL.</summary>
    public static BoundExpression BindConstantExpression(
        BindingContext context, Expr expression, SqlType? type, int modifier = -1, string? column = null)
    {
        var frame = new ExpressionFrame(new Scope(context), "DEFAULT expressions");

        // A DDL statement may have found the type before it reloaded the catalog.
        type = type is { IsUserDefined: true } ? context.Catalog.FindType(type.Oid) ?? type : type;
        BoundExpression bound = ExpressionBinder.Bind(expression, frame);
        if (column is not null && modifier >= 0 && bound.Type == SqlType.Unknown && type != SqlType.Interval)
        {
            // The length of a default is checked when a row takes it. A statement binds all defaults of its table.
            bound = Coercion.To(context, bound, type!, -1, CastContext.Assignment, expression.Position);
        }

        return type is null ? Coercion.ResolveUnknown(context, bound)
            : column is null ? Coercion.To(context, bound, type, modifier, CastContext.Assignment, expression.Position)
            : Coercion.ToStored(
                context, bound, type, modifier, expression.Position,
                $"column \"{column}\" is of type {TypeNames.Display(type)} "
                    + $"but default expression is of type {TypeNames.Display(bound.Type)}");
    }

    /// <summary>Binds a table's generated columns over its range; 42P17 or 0A000 if one depends on more than the row.</summary>
    public static BoundCheck[] BindGenerated(BindingContext context, TableDef table, BoundRange range) =>
    [
        .. table.Columns.Where(column => column.GeneratedText is not null)
            .Select(
                column => new BoundCheck(column.Name, BindGeneratedColumn(context, table, range, column)) { Kind = CheckKind.Generated }),
        .. BindKeyFields(context, table, range),
    ];

    public static BoundExpression BindGeneratedColumn(BindingContext context, TableDef table, BoundRange range, ColumnDef column)
    {
        BindingContext stored = context.InStoredText();
        var scope = new Scope(stored);
        scope.Add(Ranges.OwnNames(table, range), 0);
        BoundExpression value = ExpressionBinder.Bind(
            SqlParser.ParseExpression(column.GeneratedText!), new ExpressionFrame(scope, "column generation expressions"));
        value = Coercion.ToColumn(stored, value, column, 0);
        ExpressionRewriter.Visit(value, node => node switch
        {
            BoundSubquery => throw Error(SqlStates.FeatureNotSupported, "cannot use subquery in column generation expression", 0),
            BoundColumn used when table.Columns[used.Column].GeneratedText is not null =>
                throw Error(
                    SqlStates.InvalidObjectDefinition, $"cannot use generated column \"{used.Name}\" in column generation expression", 0),
            BoundCall { Function.IsImmutable: false } or BoundCast { Cast.Volatility: not Volatility.Immutable } =>
                throw Error(SqlStates.InvalidObjectDefinition, $"generation expression of column \"{column.Name}\" is not immutable", 0),
            _ => true,
        });
        return value;
    }

    /// <summary>Binds an index key or predicate; 42P17 or 0A000 if it depends on more than the row's columns.</summary>
    public static BoundExpression BindIndexExpression(BindingContext context, Expr expression, BoundRange range, bool isPredicate)
    {
        string place = isPredicate ? "index predicate" : "index expression";
        var scope = new Scope(context);
        scope.Add(range, 0);
        BoundExpression bound = ExpressionBinder.Bind(expression, new ExpressionFrame(scope, place + "s"));
        bound = isPredicate ? Coercion.ToBool(context, bound, "WHERE", expression.Position) : Coercion.ResolveUnknown(context, bound);
        ExpressionRewriter.Visit(bound, node => node switch
        {
            BoundSubquery => throw Error(SqlStates.FeatureNotSupported, $"cannot use subquery in {place}", expression.Position),
            BoundParameter parameter =>
                throw Error(SqlStates.UndefinedParameter, $"there is no parameter ${parameter.Index + 1}", expression.Position),
            BoundRow { Names: not null } =>
                throw Error(SqlStates.FeatureNotSupported, $"a whole row in an {place} is not supported", expression.Position),
            BoundColumn used when range.Columns[used.Column].IsHidden =>
                throw Error(SqlStates.FeatureNotSupported, "index creation on system columns is not supported", used.Position),

            // The table stays usable if ALTER FUNCTION has removed IMMUTABLE since the index was created.
            BoundCall { Function.Definition.Stored: not null } when context.Catalog.Path.IsOfTexts => true,
            BoundCall { Function.IsImmutable: false } or BoundCast { Cast.Volatility: not Volatility.Immutable } =>
                throw Error(SqlStates.InvalidObjectDefinition, $"functions in {place} must be marked IMMUTABLE", 0),
            _ => true,
        });
        return bound;
    }

    /// <summary>Binds a domain's condition over VALUE; 0A000 if it has a subquery.</summary>
    public static BoundExpression BindDomainCheck(BindingContext context, Expr condition, BoundExpression value)
    {
        var scope = new Scope(context);
        scope.Add(new BoundRange("", [new RangeColumn("value", value.Type)]) { StandsFor = [value] }, 0);
        BoundExpression bound = ExpressionBinder.BindCondition(condition, new ExpressionFrame(scope, "check constraints"), "CHECK");
        return Conditions.HasSubquery(bound)
            ? throw Error(SqlStates.FeatureNotSupported, "cannot use subquery in check constraint", condition.Position)
            : bound;
    }

    /// <summary>Binds a value of FOR VALUES to the type of a partition key part; 42804 if it does not convert.</summary>
    public static BoundExpression BindBoundValue(BindingContext context, Expr value, SqlType type, int modifier, string key) =>
        Coercion.ToStored(
            context, ExpressionBinder.Bind(value, new ExpressionFrame(new Scope(context), "partition bound")), type, modifier,
            value.Position,
            $"specified value cannot be cast to type {TypeNames.Display(type)} for column \"{key}\"");

    /// <summary>Binds a trigger's condition over the old and the new row, to validate it and to find what it uses.</summary>
    public static BoundExpression BindTriggerCondition(BindingContext context, string when, TableDef table)
    {
        var scope = new Scope(context);
        scope.Add(Binder.TableSource(table, "old").Range, 0);
        scope.Add(Binder.TableSource(table, "new").Range, 0);
        return Coercion.ToBool(
            context, ExpressionBinder.Bind(SqlParser.ParseExpression(when), new ExpressionFrame(scope, "trigger WHEN conditions")), "WHEN",
            0);
    }

    /// <summary>Binds the condition of COPY FROM over the columns of its table.</summary>
    public static BoundExpression BindCopyCondition(BindingContext context, Expr condition, BoundRange table)
    {
        var scope = new Scope(context);
        scope.Add(table, 0);
        return ExpressionBinder.BindCondition(condition, new ExpressionFrame(scope, "COPY FROM WHERE conditions"), "WHERE");
    }

    /// <summary>Binds a part of a stored expression without converting it. A quoted literal keeps the type <c>unknown</c>.</summary>
    /// <param name="range">The visible columns, or null if there are none.</param>
    public static BoundExpression BindPart(BindingContext context, Expr expression, BoundRange? range)
    {
        var scope = new Scope(context);
        if (range is not null)
        {
            scope.Add(range, 0);
        }

        return ExpressionBinder.Bind(expression, new ExpressionFrame(scope, "stored expressions"));
    }

    /// <summary>Binds a table's key fields. They follow its generated columns, which they may read.</summary>
    private static BoundCheck[] BindKeyFields(BindingContext context, TableDef table, BoundRange range)
    {
        BoundCheck[] fields =
        [
            .. from index in table.ComputedIndexes
               from field in index.Expressions!.Value.Over(range).Fields(table, index.Parts)
               select new BoundCheck(table.Columns[field.Ordinal].Name, field.Value) { Kind = CheckKind.Generated },
        ];
        foreach (BoundCheck field in fields)
        {
            // Another binder bound these calls, but this statement runs them.
            ExpressionRewriter.Visit(field.Condition, node =>
            {
                if (node is BoundCall { Function.Definition.Stored: { } stored })
                {
                    context.Uses.Called.Add(stored.Function);
                }

                return true;
            });
        }

        return fields;
    }
}
