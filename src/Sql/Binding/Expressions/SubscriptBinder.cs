using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds reads of array elements, slices and JSON members.</summary>
internal static class SubscriptBinder
{
    public static BoundExpression Bind(SubscriptExpr x, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        List<SubscriptExpr> chain = ChainOf(x);
        BoundExpression operand = Coercion.ResolveUnknown(context, ExpressionBinder.Bind(chain[0].Operand, frame));
        if (operand.Type == SqlType.Jsonb)
        {
            BoundExpression[] path =
            [
                .. chain.Select(
                    step => Coercion.To(context, JsonSubscript(step, frame), SqlType.Text, -1, CastContext.Explicit, step.Position)),
            ];
            return CallBinder.Make(context, "jsonb_extract_path", [operand, .. path], x.Position);
        }

        if (operand.Type == SqlType.NameType && chain is [{ IsSlice: false }])
        {
            return CallBinder.Make(
                context, "name_byte", [operand, ArraySubscripts(SqlType.ArrayOf(SqlType.InternalChar), chain, frame)[0].Upper!],
                x.Position);
        }

        if (operand.Type == SqlType.Point && chain is [{ IsSlice: false }])
        {
            BoundExpression index = ArraySubscripts(SqlType.ArrayOf(SqlType.Float8), chain, frame)[0].Upper!;
            return CallFunctions.Scalar("point_coordinate", [operand, index], SqlType.Float8, (a, _) =>
                PointFunctions.Coordinate(a[0], a[1]));
        }

        BoundIndex[] indexes = ArraySubscripts(operand.Type, chain, frame);
        return new BoundSubscript(operand, indexes, indexes.Any(index => index.IsSlice) ? operand.Type : operand.Type.Element!);
    }

    /// <summary>Returns consecutive subscripts from left to right.</summary>
    public static List<SubscriptExpr> ChainOf(SubscriptExpr last)
    {
        List<SubscriptExpr> chain = [last];
        while (chain[0] is { Operand: SubscriptExpr before, IsFirst: false })
        {
            chain.Insert(0, before);
        }

        return chain;
    }

    public static BoundIndex[] ArraySubscripts(SqlType type, List<SubscriptExpr> chain, ExpressionFrame frame)
    {
        if (!type.IsArray)
        {
            string? hint = type == SqlType.Json ? "Use the operators -> and ->>, or cast to jsonb." : null;
            throw Error(
                SqlStates.DatatypeMismatch, $"cannot subscript type {type.DisplayName} because it does not support subscripting",
                chain[0].Position, hint);
        }

        ArrayShapes.CheckDimensions(chain.Count);
        return
        [
            .. chain.Select(
                step =>
                    step.IsSlice ? new BoundIndex(true, End(step.Index), End(step.Upper)) : new BoundIndex(false, null, End(step.Index))),
        ];

        BoundExpression? End(Expr? e) =>
            e is null
                ? null
                : Coercion.To(
                    frame.Context, ExpressionBinder.Bind(e, frame), SqlType.Int8, -1, CastContext.Assignment, e.Position,
                    "array subscript must have type integer");
    }

    public static BoundExpression JsonSubscript(SubscriptExpr step, ExpressionFrame frame)
    {
        BoundExpression index = step.IsSlice
            ? throw Error(SqlStates.DatatypeMismatch, "jsonb subscript does not support slices", step.Position)
            : ExpressionBinder.Bind(step.Index!, frame);
        return index.Type.IsInteger
            ? index
            : Coercion.To(
                frame.Context, index, SqlType.Text, -1, CastContext.Implicit, step.Position,
                "jsonb subscript must be an integer or a text");
    }

    /// <summary>
    /// True for a subscript of a json column, such as a map or array of a system table. PostgreSQL has no such subscripts; Picodata's start
    /// at 1.
    /// </summary>
    public static bool IsOfJsonColumn(SubscriptExpr subscript, ExpressionFrame frame)
    {
        StackGuard.Check();
        return !subscript.IsSlice && subscript.Operand switch
        {
            SubscriptExpr inner => IsOfJsonColumn(inner, frame),
            ColumnExpr column => ExpressionBinder.Bind(column, frame).Type == SqlType.Json,
            _ => false,
        };
    }

    /// <summary>
    /// Binds a member as json. The state of an instance is a pair of known types, which Picodata's scripts compare and sort.
    /// </summary>
    public static BoundExpression BindJsonMember(SubscriptExpr subscript, ExpressionFrame frame)
    {
        bool isOfState = subscript.Operand is ColumnExpr named && ExpressionBinder.Bind(named, frame) is BoundColumn column
            && column.Range.Columns[column.Column] is { Name: "current_state" or "target_state" } origin
            && origin.TableOid == CatalogOids.Table(Storage.SystemSpaces.PicoInstance);
        return (isOfState ? ExpressionBinder.Bind(subscript.Index!, frame) : null) switch
        {
            BoundConstant { Value: { Kind: DatumKind.Int, AsInt: 1 } } => BindMember(subscript, "->>", frame),
            BoundConstant { Value: { Kind: DatumKind.Int, AsInt: 2 } } => Coercion.To(
                frame.Context, BindMember(subscript, "->>", frame), SqlType.Int8, -1, CastContext.Explicit, subscript.Position),
            _ => BindMember(subscript, "->", frame),
        };
    }

    public static BoundExpression BindMember(SubscriptExpr subscript, string arrow, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        int position = subscript.Position;
        BoundExpression key = Coercion.ResolveUnknown(context, ExpressionBinder.Bind(subscript.Index!, frame));
        if (key.Type.IsInteger)
        {
            // The arrow operators count a negative index from the end. Without its sign bit it is past the end and gives NULL.
            key = OperatorBinder.Make(context, "-", key, new BoundConstant(Datum.Int(1), SqlType.Int8), position);
            key = OperatorBinder.Make(
                context, "&", Coercion.To(context, key, SqlType.Int4, -1, CastContext.Explicit, position),
                new BoundConstant(Datum.Int(int.MaxValue), SqlType.Int4), position);
        }

        return OperatorBinder.Make(context, arrow, ExpressionBinder.Bind(subscript.Operand, frame), key, position);
    }

    /// <summary>Binds a cast of a JSON member. <c>current_state[1]::text</c> is the string without JSON quotes.</summary>
    public static BoundExpression BindMemberCast(CastExpr cast, SubscriptExpr member, ExpressionFrame frame) =>
        CastBinder.CastTo(
            frame.Context, cast.Type, frame.Place, cast.Position,
            (type, _) => BindMember(member, type == SqlType.Json || type == SqlType.Jsonb ? "->" : "->>", frame));
}
