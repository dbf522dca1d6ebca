using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds an expression in a frame. It binds the simple nodes itself and passes the others to their binders.</summary>
internal static class ExpressionBinder
{
    public static BoundExpression Bind(Expr e, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        context.Statement.Enter(e.Position);
        BoundExpression bound = BindNode(e, frame);
        context.Notes?.Values[e] = bound;
        context.Statement.Leave();
        return bound;
    }

    /// <summary>Binds an expression that must be boolean.</summary>
    /// <param name="construct">The construct that an error names: <c>WHERE</c>, <c>AND</c>.</param>
    public static BoundExpression BindCondition(Expr condition, ExpressionFrame frame, string construct) =>
        Coercion.ToBool(frame.Context, Bind(condition, frame), construct, condition.Position);

    /// <summary>Binds a WHERE clause; returns null when there is none.</summary>
    public static BoundExpression? BindWhere(Expr? condition, Scope scope)
    {
        var frame = new ExpressionFrame(scope, "WHERE");
        BoundExpression? bound = condition is null ? null : BindCondition(condition, frame, "WHERE");
        if (frame.Context is { HasPostgresRules: true, Options.IsForExecution: true })
        {
            ConstantFolding.RaiseFailure(frame.Context, bound);
        }

        return bound;
    }

    /// <summary>
    /// Like <see cref="Bind"/>, but untyped fields of a row constructor stay untyped. In a comparison each takes the type of the field that
    /// it is compared with.
    /// </summary>
    public static BoundExpression BindOperand(Expr e, ExpressionFrame frame) =>
        e is RowExpr row ? new BoundRow(RecordBinder.BindRowFields(row, frame)) : Bind(e, frame);

    /// <summary>
    /// Binds a value for a type. In a row constructor for a composite type, untyped fields stay untyped and later take the attributes'
    /// types.
    /// </summary>
    public static BoundExpression BindFor(SqlType? wanted, Expr value, ExpressionFrame frame)
    {
        StackGuard.Check();
        if (wanted?.Definition is not CompositeType composite || value is not RowExpr row)
        {
            return Bind(value, frame);
        }

        return row.Items.Any(item => item is StarExpr or FieldStarExpr)
            ? BindOperand(value, frame)
            : new BoundRow([.. row.Items.Select((item, i) => BindFor(composite.Fields.ElementAtOrDefault(i)?.Type, item, frame))]);
    }

    public static BoundExpression BindArray(ArrayExpr x, ExpressionFrame frame, SqlType? wanted = null, int modifier = -1)
    {
        StackGuard.Check();
        if (x.Items.Count == 0)
        {
            return wanted is null
                ? throw Error(
                    SqlStates.IndeterminateDatatype, "cannot determine type of empty array", x.Position,
                    "Explicitly cast to the desired type, for example ARRAY[]::integer[].")
                : new BoundArray([], false, wanted);
        }

        BoundExpression[] items = x.Items.Select(
            i => i is ArrayExpr nested ? BindArray(nested, frame, wanted, modifier) : BindFor(wanted?.Element, i, frame)).ToArray();
        bool isNested = items.Any(i => i.Type.IsArray);
        SqlType element = wanted is null ? Coercion.CommonType(items, "ARRAY", x.Position) : isNested ? wanted : wanted.Element!;
        CastContext how = wanted is null ? CastContext.Implicit : CastContext.Explicit;
        BoundExpression[] values = items.Select(i => Coercion.To(frame.Context, i, element, modifier, how, x.Position)).ToArray();
        SqlType type = isNested ? element : SqlType.ArrayOf(element);
        return new BoundArray(values, isNested, type);
    }

    private static BoundExpression BindNode(Expr e, ExpressionFrame frame) => e switch
    {
        LiteralExpr x => BindNotedLiteral(frame.Context, x),
        _ when VariableBinder.IsRoutineNode(e, frame) => VariableBinder.BindRoutineNode(e, frame),
        ColumnExpr { Variable: > 0 } x => VariableBinder.BindBlockVariable(x, frame),
        SubscriptExpr x when SubscriptBinder.IsOfJsonColumn(x, frame) => SubscriptBinder.BindJsonMember(x, frame),
        CastExpr { Operand: SubscriptExpr member } x when SubscriptBinder.IsOfJsonColumn(member, frame) =>
            SubscriptBinder.BindMemberCast(x, member, frame),
        ColumnExpr x => ColumnBinder.Bind(x, frame),
        ParameterExpr x => BindDeclaredParameter(frame.Context, x),
        BinaryExpr x => OperatorBinder.BindBinary(x, frame),
        AndExpr x => new BoundAnd(BindTerms(x.Terms, frame, "AND")),
        OrExpr x => new BoundOr(BindTerms(x.Terms, frame, "OR")),
        NotExpr x => new BoundNot(BindCondition(x.Operand, frame, "NOT")),
        UnaryExpr x => OperatorBinder.BindUnary(x, frame),
        CastExpr x => CastBinder.Bind(x, frame),
        FunctionCallExpr x => CallBinder.Bind(x, frame),
        IsExpr x => PredicateBinder.BindIs(x, frame),
        IsDistinctExpr x => PredicateBinder.BindDistinct(x, frame),
        InListExpr x => PredicateBinder.BindInList(x, frame),
        BetweenExpr x => PredicateBinder.BindBetween(x, frame),
        LikeExpr x => PredicateBinder.BindLike(x, frame),
        CaseExpr x => BindCase(x, frame),
        RowExpr x => new BoundRow(Coercion.ResolveUnknowns(frame.Context, RecordBinder.BindRowFields(x, frame))),
        ArrayExpr x => BindArray(x, frame),
        SubscriptExpr x => SubscriptBinder.Bind(x, frame),
        FieldExpr x => RecordBinder.BindField(x, frame),
        CollateExpr x => Collations.Bind(x, frame),
        QuantifiedExpr x => x.Query is null ? PredicateBinder.BindQuantified(x, frame) : SubqueryBinder.BindQuantifiedQuery(x, frame),
        InQueryExpr x => SubqueryBinder.BindInQuery(x, frame),
        ExistsExpr x => SubqueryBinder.Bind(SubqueryKind.Exists, x.Query, frame, x.Position),
        SubqueryExpr x => SubqueryBinder.Bind(SubqueryKind.Scalar, x.Query, frame, x.Position),
        ArrayQueryExpr x => SubqueryBinder.Bind(SubqueryKind.Array, x.Query, frame, x.Position),
        StarExpr { Qualifier: [.., var alias] and var parts } =>
            ColumnBinder.WholeRow(
                ColumnBinder.FindQualifiedRange(frame.Scope, parts, parts.Count)
                    ?? throw Error(SqlStates.UndefinedTable, $"missing FROM-clause entry for table \"{alias}\"", e.Position)),
        DefaultExpr => throw Error(SqlStates.SyntaxError, "DEFAULT is not allowed in this context", e.Position),
        GroupingSetExpr => throw Error(SqlStates.GroupingError, "grouping sets are only allowed in GROUP BY", e.Position),
        _ => throw Error(SqlStates.SyntaxError, "row expansion via \"*\" is not supported here", e.Position),
    };

    private static BoundConstant BindNotedLiteral(BindingContext context, LiteralExpr x)
    {
        BoundConstant literal = BindLiteral(x);
        context.Statement.Size.AddConstant(literal.Value);
        context.TypeUses?.Met(literal, x.Position);
        return literal;
    }

    private static BoundConstant BindLiteral(LiteralExpr x) =>
        new(x.Value, x.Type == SqlType.Int8 && !x.Value.IsNull ? NarrowIntegers.OfLiteral(x.Value.AsInt) : x.Type);

    private static BoundExpression BindDeclaredParameter(BindingContext context, ParameterExpr x)
    {
        BoundParameter parameter = context.Parameters.Bind(x);
        return context.Parameters.DeclaredUserType(parameter.Index) is { } declared
            ? DomainChecks.Constrain(context, parameter, declared)
            : parameter;
    }

    private static BoundExpression[] BindTerms(IReadOnlyList<Expr> terms, ExpressionFrame frame, string place)
    {
        var bound = new BoundExpression[terms.Count];
        for (int i = 0; i < bound.Length; i++)
        {
            bound[i] = BindCondition(terms[i], frame, place);
        }

        return bound;
    }

    private static BoundExpression BindCase(CaseExpr x, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        BoundExpression? operand = x.Operand is null ? null : Coercion.ResolveUnknown(context, Bind(x.Operand, frame));
        BoundLocal? local = operand is null ? null : new BoundLocal(operand.Type);
        var conditions = new BoundExpression[x.Whens.Count];
        var results = new List<BoundExpression>();
        for (int i = 0; i < conditions.Length; i++)
        {
            BoundExpression when = Bind(x.Whens[i].When, frame);
            conditions[i] = local is null
                ? Coercion.ToBool(context, when, "CASE/WHEN", x.Whens[i].When.Position)
                : OperatorBinder.Make(context, "=", local, when, x.Whens[i].When.Position);
            results.Add(Bind(x.Whens[i].Then, frame));
        }

        if (x.Else is not null)
        {
            results.Add(Bind(x.Else, frame));
        }

        SqlType type = Coercion.CommonType(results, "CASE", x.Position);
        BoundExpression[] values = Coercion.AllTo(context, results, type, x.Position);
        BoundWhen[] whens = conditions.Select((c, i) => new BoundWhen(c, values[i])).ToArray();
        return new BoundCase(operand, local, whens, x.Else is null ? null : values[^1], type);
    }
}
