using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds assignments to array elements, JSON members and fields of a column.</summary>
internal static class PartAssignments
{
    public const string FunctionName = "assign_subscript";

    public static BoundExpression BindPartValue(Expr value, ExpressionFrame frame) =>
        value is DefaultExpr
            ? throw Error(SqlStates.FeatureNotSupported, "cannot set an array element or a subfield to DEFAULT", value.Position)
            : ExpressionBinder.Bind(value, frame);

    /// <summary>Builds the value of a column after an assignment to a field, an element or a nested part.</summary>
    /// <param name="whole">The previous value, or null in a new row.</param>
    public static BoundCall AssignPath(ColumnDef column, BoundExpression? whole, Expr part, BoundExpression value, ExpressionFrame frame)
    {
        BindingContext context = frame.Context;
        whole = whole is null ? BoundConstant.NullOf(column.Type) : context.Statement.UncheckedParts?.GetValueOrDefault(whole) ?? whole;
        BoundCall changed = AssignSteps(column, whole, StepsOf(part), value, frame);
        if (!DomainType.IsIn(column.DeclaredType))
        {
            return changed;
        }

        BoundExpression constrained =
            DomainChecks.Constrain(context, DomainChecks.ForDomain(context, changed, column, part.Position), column.DeclaredType);
        BoundCall result = CallFunctions.Scalar(FunctionName, [constrained], column.Type, (a, _) => a[0]);
        (context.Statement.UncheckedParts ??= new(ReferenceEqualityComparer.Instance))[result] = changed;
        return result;
    }

    /// <summary>Builds the value of a column after an assignment to an element or slice.</summary>
    /// <param name="whole">The previous value, or null in a new row.</param>
    public static BoundCall AssignPart(
        ColumnDef column, BoundExpression? whole, SubscriptExpr part, BoundExpression value, ExpressionFrame frame)
    {
        whole ??= BoundConstant.NullOf(column.Type);
        List<SubscriptExpr> chain = SubscriptBinder.ChainOf(part);
        if (column.Type == SqlType.Jsonb)
        {
            BoundExpression[] arguments =
            [
                whole,
                Coercion.ToColumn(frame.Context, value, column, part.Position),
                .. chain.Select(step => SubscriptBinder.JsonSubscript(step, frame)),
            ];
            return CallFunctions.Scalar(FunctionName, arguments, column.Type, (a, _) => JsonSubscripts.Assign(a[0], a[1], [.. a[2..]]));
        }

        BoundIndex[] indexes = SubscriptBinder.ArraySubscripts(column.Type, chain, frame);
        bool isSlice = indexes.Any(index => index.IsSlice);
        value = Coercion.ToColumn(frame.Context, value, isSlice ? column : column with { Type = column.Type.Element! }, part.Position);
        SqlType type = isSlice ? value.Type : SqlType.ArrayOf(value.Type);
        IEnumerable<BoundExpression> ends = indexes.SelectMany(index => new[] { index.Lower, index.Upper }).OfType<BoundExpression>();
        return CallFunctions.Scalar(FunctionName, [whole, value, .. ends], type, ArrayAssignment(indexes, isSlice, type.Element!));
    }

    /// <summary>Returns the steps of a path from left to right: each field, and the last of each run of subscripts.</summary>
    public static Expr[] StepsOf(Expr part)
    {
        StackGuard.Check();
        return part switch
        {
            FieldExpr field => [.. StepsOf(field.Operand), field],
            SubscriptExpr subscript => [.. StepsOf(SubscriptBinder.ChainOf(subscript)[0].Operand), subscript],
            _ => [],
        };
    }

    /// <summary>Returns the type that a literal takes when it is assigned to a column or to a part of it.</summary>
    public static SqlType TypeOfPath(ColumnDef column, Expr? part) =>
        (part is null ? [] : StepsOf(part)).Aggregate(column.Type, (type, step) =>
        step is FieldExpr field && FieldToAssign(column with { Type = type }, field) is var (composite, at)
            ? composite.Fields[at].Type
            : TypeOfPart(type, (SubscriptExpr)step));

    public static SqlType TypeOfPart(SqlType column, SubscriptExpr? part) =>
        part is null || SubscriptBinder.ChainOf(part).Exists(step => step.IsSlice) ? column : column.Element ?? column;

    private static BoundCall AssignSteps(
        ColumnDef column, BoundExpression whole, Expr[] steps, BoundExpression value, ExpressionFrame frame)
    {
        StackGuard.Check();
        column = column with { Domain = null };
        if (steps[0] is SubscriptExpr subscript)
        {
            if (steps.Length > 1)
            {
                BoundIndex[] indexes = SubscriptBinder.ArraySubscripts(column.Type, SubscriptBinder.ChainOf(subscript), frame);
                SqlType type = indexes.Any(index => index.IsSlice) ? column.Type : column.Type.Element!;
                value = AssignSteps(column with { Type = type }, new BoundSubscript(whole, indexes, type), steps[1..], value, frame);
            }

            return AssignPart(column, whole, subscript, value, frame);
        }

        (CompositeType composite, int at) = FieldToAssign(column, (FieldExpr)steps[0]);
        ColumnDef field = composite.Fields[at];
        string failure =
            $"subfield \"{field.Name}\" is of type {field.DeclaredType.DisplayName} but expression is of type {value.Type.DisplayName}";
        value = steps.Length > 1 ? AssignSteps(field, new BoundField(whole, at, field.Type), steps[1..], value, frame) : value;
        value = Coercion.To(
            frame.Context, Coercion.ForRangeCheck(value, field.Type), field.Type, field.TypeModifier, CastContext.Assignment,
            steps[0].Position, failure);
        return CallFunctions.Scalar(FunctionName, [whole, value], column.Type, (a, _) =>
        {
            Datum[] fields = a[0].IsNull ? new Datum[composite.Fields.Count] : [.. a[0].AsRecord];
            fields[at] = a[1];
            return composite.Make(fields);
        });
    }

    /// <summary>Returns a function of the array, the value and the written subscript bounds.</summary>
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
        return Datum.Array(
            isSlice && value.IsNull ? array : ArrayShapes.Assign(array, subscripts, isSlice ? value.AsArray.Elements : [value], isSlice));

        static int End(Datum end) => end.IsNull
            ? throw new DbException(SqlStates.NullValueNotAllowed, "array subscript in assignment must not be null")
            : (int)CastList.ToInt4(end.AsInt);
    };

    private static (CompositeType Type, int Field) FieldToAssign(ColumnDef column, FieldExpr step)
    {
        string what = $"cannot assign to field \"{step.Name}\" of column \"{column.Name}\" because";
        if (column.Type.Definition is not CompositeType composite)
        {
            throw Error(SqlStates.DatatypeMismatch, $"{what} its type {column.Type.DisplayName} is not a composite type", step.Position);
        }

        return composite.Fields.Index().FirstOrDefault(field => field.Item.Name == step.Name) is { Item: not null } found
            ? (composite, found.Index)
            : throw Error(SqlStates.UndefinedColumn, $"{what} there is no such column in data type {composite.DisplayName}", step.Position);
    }
}
