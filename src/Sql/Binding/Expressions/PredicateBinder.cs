using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds IS, IS DISTINCT FROM, IN, BETWEEN, LIKE, and ANY or ALL over an array.</summary>
internal static class PredicateBinder
{
    public static BoundExpression BindIs(IsExpr x, ExpressionFrame frame)
    {
        BoundExpression operand = ExpressionBinder.Bind(x.Operand, frame);
        if (x.Test == IsTest.Null)
        {
            return new BoundIsNull(Coercion.ResolveUnknown(frame.Context, operand), x.IsNegated);
        }

        string word = x.Test.ToString().ToUpperInvariant();
        operand = Coercion.ToBool(frame.Context, operand, x.IsNegated ? $"IS NOT {word}" : $"IS {word}", x.Operand.Position);
        return new BoundIsBool(operand, x.Test switch { IsTest.True => true, IsTest.False => false, _ => null }, x.IsNegated);
    }

    public static BoundExpression BindDistinct(IsDistinctExpr x, ExpressionFrame frame)
    {
        BoundExpression distinct =
            Distinct(frame.Context, ExpressionBinder.BindOperand(x.Left, frame), ExpressionBinder.BindOperand(x.Right, frame), x.Position);
        return x.IsNegated ? Negated(distinct) : distinct;
    }

    public static BoundExpression BindInList(InListExpr x, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        BoundExpression operand = ExpressionBinder.BindOperand(x.Operand, frame);
        BoundExpression[] items = x.Items.Select(i => ExpressionBinder.BindOperand(i, frame)).ToArray();
        if (operand is BoundRow || items.Any(i => i is BoundRow))
        {
            return Alternatives(context, operand, items, x);
        }

        if (items.Length == 1)
        {
            return OperatorBinder.Make(
                context, x.IsNegated ? "<>" : "=", operand, items[0], x.Position, x.Operand.Position, x.Items[0].Position);
        }

        SqlType? common = CommonInType(operand, items);
        if (common is null || !OperatorTable.IsOrdered(common) || StoredOperatorBinder.Decides(context, "=", operand.Type, common))
        {
            return Alternatives(context, operand, items, x);
        }

        return CharPadding.MakeInList(
            context, Coercion.Implicit(context, operand, common, x.Position), Coercion.AllTo(context, items, common, x.Position),
            x.IsNegated);
    }

    public static BoundExpression BindBetween(BetweenExpr x, ExpressionFrame frame)
    {
        BoundExpression operand = ExpressionBinder.Bind(x.Operand, frame);
        BoundExpression low = ExpressionBinder.Bind(x.Low, frame), high = ExpressionBinder.Bind(x.High, frame);
        BoundExpression within = Within(frame.Context, operand, low, high, x.Position);
        if (x.IsSymmetric)
        {
            within = new BoundOr([within, Within(frame.Context, operand, high, low, x.Position)]);
        }

        return x.IsNegated ? new BoundNot(within) : within;
    }

    public static BoundExpression BindLike(LikeExpr x, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        BoundExpression operand = ExpressionBinder.Bind(x.Operand, frame), pattern = ExpressionBinder.Bind(x.Pattern, frame);
        BoundExpression? escape = x.Escape is null ? null : ExpressionBinder.Bind(x.Escape, frame);
        BoundExpression match;
        if (x.Kind == LikeKind.SimilarTo)
        {
            BoundExpression regex =
                CallBinder.Make(context, "similar_to_escape", escape is null ? [pattern] : [pattern, escape], x.Position);
            match = OperatorBinder.Make(context, "~", operand, regex, x.Position);
        }
        else
        {
            if (escape is not null)
            {
                pattern = CallBinder.Make(context, "like_escape", [pattern, escape], x.Position);
            }

            match = OperatorBinder.Make(context, x.Kind == LikeKind.Like ? "~~" : "~~*", operand, pattern, x.Position);
        }

        return x.IsNegated ? new BoundNot(match) : match;
    }

    public static BoundExpression BindQuantified(QuantifiedExpr x, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        BoundExpression left = ExpressionBinder.Bind(x.Left, frame);
        BoundExpression array = x.Array is ArrayExpr { Items.Count: 0 } empty
            ? ExpressionBinder.BindArray(empty, frame, SqlType.ArrayOf(left.Type == SqlType.Unknown ? SqlType.Text : left.Type))
            : ExpressionBinder.Bind(x.Array!, frame);
        if (array.Type == SqlType.Unknown)
        {
            SqlType element = left.Type == SqlType.Unknown ? SqlType.Text
                : OperatorTable.TryResolve(x.Operator, left.Type, left.Type) is not null ? left.Type
                : OperatorTable.TryResolve(x.Operator, left.Type, SqlType.Unknown)?.ArgumentTypes[1] ?? left.Type;
            array = Coercion.Implicit(context, array, SqlType.ArrayOf(element), x.Position);
        }

        if (!array.Type.IsArray)
        {
            throw Error(SqlStates.WrongObjectType, "op ANY/ALL (array) requires array on right side", x.Position);
        }

        SqlType items = array.Type.Element!;
        SqlType taken = !StoredOperatorBinder.Decides(context, x.Operator, left.Type, items, x.Schema)
            ? AtPosition(() => OperatorTable.Resolve(x.Operator, left.Type, items), x.Position).ArgumentTypes[0]
            : left.Type == SqlType.Unknown ? items : left.Type;
        left = Coercion.Implicit(context, left, taken, x.Position);
        if (left.Type == SqlType.Bpchar && items == SqlType.Bpchar && OperatorBinder.ComparisonOf(x.Operator) is { } padded)
        {
            return CharPadding.QuantifyPadded(context, padded, left, array, x.IsAll);
        }

        var leftLocal = new BoundLocal(left.Type) { StandsFor = left };
        var elementLocal = new BoundLocal(items) { StandsFor = array };
        BoundExpression condition = Coercion.ToBool(
            context, OperatorBinder.Make(context, x.Operator, leftLocal, elementLocal, x.Position, written: x), "ANY", x.Position);
        ComparisonOperator? comparison = condition is BoundComparison { Left: BoundLocal l } c && l == leftLocal
            && (items == SqlType.Varchar && c.Right is BoundRelabel text ? text.Operand : c.Right) as BoundLocal == elementLocal
            ? c.Operator
            : null;
        return new BoundQuantified(left, leftLocal, array, elementLocal, condition, x.IsAll, comparison);
    }

    private static BoundExpression Negated(BoundExpression e) => e is BoundDistinctFrom one ? one with { Negated = true } : new BoundNot(e);

    /// <summary>Builds IS DISTINCT FROM. Row constructors are compared field by field, and other values in the type that = uses.</summary>
    private static BoundExpression Distinct(BindingContext context, BoundExpression left, BoundExpression right, int position)
    {
        StackGuard.Check();
        if (left is BoundRow { Missing: null } first && right is BoundRow { Missing: null } second)
        {
            return first.Fields.Count == second.Fields.Count
                ? new BoundOr(first.Fields.Zip(second.Fields, (l, r) => Distinct(context, l, r, position)).ToArray())
                : throw Error(SqlStates.SyntaxError, "unequal number of entries in row expressions", position);
        }

        (left, right) = (OperatorBinder.Settled(context, left), OperatorBinder.Settled(context, right));
        BoundExpression equal = OperatorBinder.Make(context, "=", left, right, position);
        if (equal is BoundComparison comparison)
        {
            return new BoundDistinctFrom(comparison.Left, comparison.Right, false);
        }

        if (StoredOperatorBinder.Decides(context, "=", left.Type, right.Type))
        {
            BoundExpression[] areNull = [.. Coercion.ResolveUnknowns(context, [left, right]).Select(one => new BoundIsNull(one, false))];
            var onlyOne = new BoundWhen(new BoundOr(areNull), new BoundNot(new BoundAnd(areNull)));
            return new BoundCase(null, null, [onlyOne], new BoundNot(Coercion.ToBool(context, equal, "=", position)), SqlType.Bool);
        }

        SqlType common = Coercion.CommonType([left, right], "IS DISTINCT FROM", position);
        return new BoundDistinctFrom(
            Coercion.Implicit(context, left, common, position), Coercion.Implicit(context, right, common, position), false);
    }

    private static SqlType? CommonInType(BoundExpression operand, BoundExpression[] items)
    {
        // As in PostgreSQL, a list of values makes its numbers real, although real = numeric compares in double precision.
        if (operand.Type == SqlType.Float4 && items.All(item => YieldsToReal(item.Type))
            && !items.Any(item => ExpressionRewriter.Any(item, node => node is BoundColumn)))
        {
            return SqlType.Float4;
        }

        SqlType type = operand.Type;
        foreach (BoundExpression item in items)
        {
            if (item.Type == type || item.Type == SqlType.Unknown
                || (OperatorBinder.SameOrder(type, item.Type) && CastTable.Find(item.Type, type, CastContext.Implicit) is not null))
            {
                continue;
            }

            if (OperatorBinder.SameOrder(type, item.Type) && CastTable.Find(type, item.Type, CastContext.Implicit) is not null)
            {
                type = item.Type;
                continue;
            }

            ResolvedFunction? equal = OperatorTable.TryResolve("=", type, item.Type);
            if (equal is null || equal.ArgumentTypes[0] != equal.ArgumentTypes[1])
            {
                return null;
            }

            type = equal.ArgumentTypes[0];
        }

        return type == SqlType.Unknown ? SqlType.Text : type;
    }

    private static bool YieldsToReal(SqlType type) => type == SqlType.Float4 || type == SqlType.Numeric || type == SqlType.Unknown
        || type == SqlType.Int2 || type == SqlType.Int4 || type == SqlType.Int8;

    private static BoundExpression Alternatives(BindingContext context, BoundExpression operand, BoundExpression[] items, InListExpr x)
    {
        BoundExpression[] equals = items.Select(i => OperatorBinder.Make(context, "=", operand, i, x.Position)).ToArray();
        BoundExpression any = equals.Length == 1 ? equals[0] : new BoundOr(equals);
        return x.IsNegated ? new BoundNot(any) : any;
    }

    private static BoundAnd Within(
        BindingContext context, BoundExpression operand, BoundExpression low, BoundExpression high, int position) =>
        new([OperatorBinder.Make(context, ">=", operand, low, position), OperatorBinder.Make(context, "<=", operand, high, position)]);
}
