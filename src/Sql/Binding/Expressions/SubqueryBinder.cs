using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds subqueries inside expressions.</summary>
internal static class SubqueryBinder
{
    public static BoundExpression Bind(SubqueryKind kind, Query syntax, ExpressionFrame frame, int position)
    {
        BoundQuery query = QueryBinder.Bind(frame.Context, syntax, frame.Scope, true);
        IReadOnlyList<ResultColumn> columns = query.ResultColumns;
        if (kind != SubqueryKind.Exists && columns.Count != 1)
        {
            throw Error(SqlStates.SyntaxError, "subquery must return only one column", position);
        }

        SqlType type = kind switch
        {
            SubqueryKind.Exists => SqlType.Bool,
            SubqueryKind.Array => columns[0].Type.IsArray ? columns[0].Type : SqlType.ArrayOf(columns[0].Type),
            _ => columns[0].Type,
        };
        return frame.Scope.Intern(new BoundSubquery(kind, query, [], [], null, null, type));
    }

    public static BoundExpression BindInQuery(InQueryExpr x, ExpressionFrame frame)
    {
        BoundExpression any = frame.Scope.Intern(Quantify(x.Operand, "=", false, x.Query, frame, x));
        return x.IsNegated ? new BoundNot(any) : any;
    }

    public static BoundExpression BindQuantifiedQuery(QuantifiedExpr x, ExpressionFrame frame) =>
        frame.Scope.Intern(Quantify(x.Left, x.Operator, x.IsAll, x.Query!, frame, x));

    private static BoundSubquery Quantify(Expr operand, string op, bool isAll, Query syntax, ExpressionFrame frame, Expr whole)
    {
        int position = whole.Position;
        BindingContext context = frame.Context;
        BoundExpression bound = ExpressionBinder.BindOperand(operand, frame);
        BoundQuery query = QueryBinder.Bind(context, syntax, frame.Scope, true);
        IReadOnlyList<BoundExpression> left = bound is BoundRow row
            && (row.Names is null || query.ResultColumns is not [{ Type.Kind: DatumKind.Record }])
            ? row.Fields
            : [bound];
        IReadOnlyList<ResultColumn> columns = query.ResultColumns;
        if (left.Count != columns.Count)
        {
            throw Error(
                SqlStates.SyntaxError, columns.Count > left.Count ? "subquery has too many columns" : "subquery has too few columns",
                position);
        }

        if (left is [{ Type: var padded }] && padded == SqlType.Bpchar && columns[0].Type == padded
            && OperatorBinder.ComparisonOf(op) is not null)
        {
            // Without their padding, the values can be hashed and joined.
            left = [Coercion.Implicit(context, left[0], SqlType.Text, position)];
            query = QueryOutputs.Coerce(context, query, [SqlType.Text], position);
            columns = query.ResultColumns;
        }

        if (op == "=" && !isAll && left is [var address] && RowAddress.OnKeys(address, query) is var (key, keys))
        {
            (left, query, columns) = ([key], keys, keys.ResultColumns);
        }

        var locals = new BoundLocal[columns.Count];
        var conditions = new BoundExpression[columns.Count];
        var lefts = new BoundExpression[columns.Count];
        bool plain = OperatorBinder.ComparisonOf(op) is not null;
        for (int i = 0; i < locals.Length; i++)
        {
            locals[i] = new BoundLocal(columns[i].Type) { Collation = columns[i].Collation };
            lefts[i] = left[i].Type == SqlType.Unknown ? Coercion.Implicit(context, left[i], columns[i].Type, position) : left[i];
            string step = left.Count > 1 && op == "<>" ? "=" : op;
            conditions[i] = Coercion.ToBool(
                context, OperatorBinder.Make(context, step, lefts[i], locals[i], position, written: whole as OperatorExpr), "ANY",
                position);
            plain &= conditions[i] is BoundComparison { Right: BoundLocal } c && c.Left.Equals(lefts[i]);
        }

        if (left.Count > 1 && op is not ("=" or "<>"))
        {
            BoundComparison ordered = OperatorBinder.OrderRows(context, OperatorBinder.ComparisonOf(op)!.Value, lefts, locals, position);
            return new BoundSubquery(isAll ? SubqueryKind.All : SubqueryKind.Any, query, lefts, locals, ordered, null, SqlType.Bool);
        }

        BoundExpression condition = conditions.Length == 1 ? conditions[0] : new BoundAnd(conditions);
        if (left.Count > 1 && op == "<>")
        {
            condition = new BoundNot(condition);
            plain = false;
        }

        return new BoundSubquery(
            isAll ? SubqueryKind.All : SubqueryKind.Any, query, lefts, locals, condition, plain ? OperatorBinder.ComparisonOf(op) : null,
            SqlType.Bool);
    }
}
