using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// Subscripts of arrays and jsonb: reading them, and assigning to them in INSERT and UPDATE.
public sealed partial class Binder
{
    private const string PartAssignment = "assign_subscript";

    private BoundExpression BindSubscript(SubscriptExpr x, ExpressionFrame frame)
    {
        List<SubscriptExpr> chain = SubscriptChain(x);
        BoundExpression operand = ResolveUnknown(BindExpression(chain[0].Operand, frame));
        if (operand.Type == SqlType.Jsonb)
        {
            BoundExpression[] path = [.. chain.Select(step => CoerceTo(JsonSubscript(step, frame), SqlType.Text, -1, CastContext.Explicit, step.Position))];
            return MakeCall("jsonb_extract_path", [operand, .. path], x.Position);
        }

        if (operand.Type == SqlType.NameType && chain is [{ IsSlice: false }])
        {
            return MakeCall("name_byte", [operand, ArraySubscripts(SqlType.ArrayOf(SqlType.InternalChar), chain, frame)[0].Upper!], x.Position);
        }

        BoundIndex[] indexes = ArraySubscripts(operand.Type, chain, frame);
        return new BoundSubscript(operand, indexes, indexes.Any(index => index.IsSlice) ? operand.Type : operand.Type.Element!);
    }

    /// <summary>The subscripts that follow each other, from left to right.</summary>
    internal static List<SubscriptExpr> SubscriptChain(SubscriptExpr last)
    {
        List<SubscriptExpr> chain = [last];
        while (chain[0] is { Operand: SubscriptExpr before, IsFirst: false })
        {
            chain.Insert(0, before);
        }

        return chain;
    }

    private BoundIndex[] ArraySubscripts(SqlType type, List<SubscriptExpr> chain, ExpressionFrame frame)
    {
        if (!type.IsArray)
        {
            string? hint = type == SqlType.Json ? "Use the operators -> and ->>, or cast to jsonb." : null;
            throw Error(SqlStates.DatatypeMismatch, $"cannot subscript type {type.DisplayName} because it does not support subscripting", chain[0].Position, hint);
        }

        ArrayShapes.CheckDimensions(chain.Count);
        return [.. chain.Select(step => step.IsSlice ? new BoundIndex(true, Bind(step.Index), Bind(step.Upper)) : new BoundIndex(false, null, Bind(step.Index)))];

        BoundExpression? Bind(Expr? e) =>
            e is null ? null : CoerceTo(BindExpression(e, frame), SqlType.Int8, -1, CastContext.Assignment, e.Position, "array subscript must have type integer");
    }

    private BoundExpression JsonSubscript(SubscriptExpr step, ExpressionFrame frame)
    {
        BoundExpression index = step.IsSlice
            ? throw Error(SqlStates.DatatypeMismatch, "jsonb subscript does not support slices", step.Position)
            : BindExpression(step.Index!, frame);
        return index.Type.IsInteger ? index : CoerceTo(index, SqlType.Text, -1, CastContext.Implicit, step.Position, "jsonb subscript must be an integer or a text");
    }

    private static SqlType TypeOfPart(SqlType column, SubscriptExpr? part) =>
        part is null || SubscriptChain(part).Exists(step => step.IsSlice) ? column : column.Element ?? column;

    private BoundExpression BindPartValue(Expr value, ExpressionFrame frame) =>
        value is DefaultExpr ? throw Error(SqlStates.FeatureNotSupported, "cannot set an array element or a subfield to DEFAULT", value.Position) : BindExpression(value, frame);

    private void AddWholeOrPart(List<BoundAssignment> result, TableDef table, Identifier name, Expr value, Scope scope)
    {
        if (name.Part is null)
        {
            AddAssignment(result, table, name, column => BindAssigned(column, value, scope));
            return;
        }

        AddPart(result, table, name, BindPartValue(value, new ExpressionFrame(scope, "UPDATE")), scope);
    }

    /// <summary>Several parts of one column become one assignment, in the order in which they are written.</summary>
    private void AddPart(List<BoundAssignment> result, TableDef table, Identifier name, BoundExpression value, Scope scope)
    {
        int ordinal = TargetColumn(table, name);
        BoundAssignment? earlier = result.Find(each => each.Ordinal == ordinal && each.Value is BoundCall { Function.Name: PartAssignment });
        result.RemoveAll(each => ReferenceEquals(each, earlier));
        BoundExpression whole = earlier?.Value ?? new BoundColumn(scope.Written!, ordinal, table.Columns[ordinal].Type);
        AddAssignment(result, table, name, column => AssignPath(column, whole, name.Part!, value, new ExpressionFrame(scope, "UPDATE")));
    }

    /// <summary>The value of a column after a part of it was assigned to.</summary>
    /// <param name="whole">Its value before; null in a new row.</param>
    private BoundCall AssignPart(ColumnDef column, BoundExpression? whole, SubscriptExpr part, BoundExpression value, ExpressionFrame frame)
    {
        whole ??= BoundConstant.NullOf(column.Type);
        List<SubscriptExpr> chain = SubscriptChain(part);
        if (column.Type == SqlType.Jsonb)
        {
            BoundExpression[] arguments = [whole, CoerceAssignment(value, column, part.Position), .. chain.Select(step => JsonSubscript(step, frame))];
            return CallFunctions.Scalar(PartAssignment, arguments, column.Type, (a, _) => JsonSubscripts.Assign(a[0], a[1], [.. a[2..]]));
        }

        BoundIndex[] indexes = ArraySubscripts(column.Type, chain, frame);
        bool isSlice = indexes.Any(index => index.IsSlice);
        value = CoerceAssignment(value, isSlice ? column : column with { Type = column.Type.Element! }, part.Position);
        SqlType type = isSlice ? value.Type : SqlType.ArrayOf(value.Type);
        IEnumerable<BoundExpression> ends = indexes.SelectMany(index => new[] { index.Lower, index.Upper }).OfType<BoundExpression>();
        return CallFunctions.Scalar(PartAssignment, [whole, value, .. ends], type, ArrayAssignment(indexes, isSlice, type.Element!));
    }

    /// <summary>Takes the array, the value, and the ends of subscripts that were written.</summary>
    private static ScalarBody ArrayAssignment(BoundIndex[] indexes, bool isSlice, SqlType element) => (arguments, _) =>
    {
        var subscripts = new (int? From, int? To)[indexes.Length];
        for (int i = 0, next = 2; i < indexes.Length; i++)
        {
            int? from = indexes[i].Lower is null ? null : End(arguments[next++]);
            int? to = indexes[i].Upper is null ? null : End(arguments[next++]);
            subscripts[i] = (indexes[i].IsSlice ? from : isSlice ? 1 : to, to);
        }

        DatumArray array = arguments[0].IsNull ? DatumArray.Of(element) : arguments[0].AsArray;
        Datum value = arguments[1];
        return Datum.Array(isSlice && value.IsNull ? array : ArrayShapes.Assign(array, subscripts, isSlice ? value.AsArray.Elements : [value], isSlice));

        static int End(Datum end) => end.IsNull
            ? throw new DbException(SqlStates.NullValueNotAllowed, "array subscript in assignment must not be null")
            : (int)CastList.ToInt4(end.AsInt);
    };
}
