using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Resolves prefix and infix operators, including comparisons of rows.</summary>
internal static class OperatorBinder
{
    public static BoundExpression BindUnary(UnaryExpr x, ExpressionFrame frame)
    {
        BoundExpression[] operands = [ExpressionBinder.Bind(x.Operand, frame)];
        if (StoredOperatorBinder.TryBind(frame.Context, x.Operator, operands, x.Position, x) is { } stored)
        {
            return stored;
        }

        BoundExpression operand = operands[0];
        ResolvedFunction function = AtPosition(() => OperatorTable.ResolvePrefix(x.Operator, operand.Type), x.Position);
        frame.Context.Notes?.BuiltInOperators.Add(function.Definition);
        operand = Coercion.Implicit(frame.Context, operand, function.ArgumentTypes[0], x.Operand.Position);
        return ConstantFolding.FoldArithmetic(
            frame.Context, new BoundCall(function, [operand], function.ResultType) { Operator = x.Operator }, x);
    }

    public static BoundExpression BindBinary(BinaryExpr x, ExpressionFrame frame)
    {
        BoundExpression left = ExpressionBinder.BindOperand(x.Left, frame), right = ExpressionBinder.BindOperand(x.Right, frame);
        return Make(frame.Context, x.Operator, left, right, x.Position, x.Left.Position, x.Right.Position, x);
    }

    /// <summary>Builds an infix operator, with casts of its operands. Rows are compared field by field.</summary>
    public static BoundExpression Make(
        BindingContext context, string name, BoundExpression left, BoundExpression right, int position, int leftPosition = 0,
        int rightPosition = 0, OperatorExpr? written = null)
    {
        ComparisonOperator? comparison = ComparisonOf(name);
        if (comparison is { } op && left is BoundRow leftRow && right is BoundRow rightRow)
        {
            return CompareRows(context, op, leftRow, rightRow, areValues: (leftRow.Names ?? rightRow.Names) is not null, position);
        }

        (left, right) = (Settled(context, left), Settled(context, right));
        if (context.SeesNotations)
        {
            BoundExpression[] operands = [left, right];
            if (StoredOperatorBinder.TryBind(context, name, operands, position, written) is { } stored)
            {
                return stored;
            }

            (left, right) = (operands[0], operands[1]);
        }

        if (comparison is { } simple && left.Type == right.Type && (left.Type.Kind == DatumKind.Int || left.Type.IsString))
        {
            return Compare(context, simple, left, right, position);
        }

        left = CharPadding.ForPattern(name, left);
        ResolvedFunction function = SameTyped(name, left.Type, right.Type)
            ?? AtPosition(() => OperatorTable.Resolve(name, left.Type, right.Type), position);
        context.Notes?.BuiltInOperators.Add(function.Definition);
        left = Coercion.Implicit(context, left, function.ArgumentTypes[0], leftPosition > 0 ? leftPosition : position);
        right = Coercion.Implicit(context, right, function.ArgumentTypes[1], rightPosition > 0 ? rightPosition : position);
        if (comparison is { } same && SameOrder(left.Type, right.Type))
        {
            return left.Type == SqlType.Record ? CompareRecords(same, left, right) : Compare(context, same, left, right, position);
        }

        return ConstantFolding.FoldArithmetic(
            context, new BoundCall(function, [left, right], function.ResultType) { Operator = name }, written as BinaryExpr);
    }

    /// <summary>Gives the type text to the untyped fields of a row that is not compared with another row.</summary>
    public static BoundExpression Settled(BindingContext context, BoundExpression e) =>
        e is BoundRow row && row.Fields.Any(f => f.Type == SqlType.Unknown)
            ? row with { Fields = Coercion.ResolveUnknowns(context, row.Fields) }
            : e;

    /// <summary>True when values of both types can be compared in one order without conversion.</summary>
    public static bool SameOrder(SqlType left, SqlType right) =>
        left == right ? left != SqlType.Unknown && left != SqlType.Json && (left.Kind != DatumKind.Custom || OperatorTable.IsOrdered(left))
        : left.Kind == right.Kind && (left.Kind is DatumKind.Int or DatumKind.Double || (left.IsString && right.IsString));

    public static ComparisonOperator? ComparisonOf(string name) => name switch
    {
        "=" => ComparisonOperator.Equal,
        "<>" or "!=" => ComparisonOperator.NotEqual,
        "<" => ComparisonOperator.Less,
        "<=" => ComparisonOperator.LessOrEqual,
        ">" => ComparisonOperator.Greater,
        ">=" => ComparisonOperator.GreaterOrEqual,
        _ => null,
    };

    /// <summary>Orders two rows field by field. Each pair of fields has one type.</summary>
    public static BoundComparison OrderRows(
        BindingContext context, ComparisonOperator op, BoundExpression[] left, BoundExpression[] right, int position)
    {
        BoundExpression[][] pairs = [.. left.Zip(right, (first, second) => Collations.ForOrder(context, [first, second], position))];
        return new BoundComparison(op, new BoundRow([.. pairs.Select(pair => pair[0])]), new BoundRow([.. pairs.Select(pair => pair[1])]));
    }

    private static BoundComparison Compare(
        BindingContext context, ComparisonOperator op, BoundExpression left, BoundExpression right, int position) =>
        op > ComparisonOperator.NotEqual && left.Type.IsString
        && Collations.ForOrder(context, [left, right], position) is [var first, var second] && first.Type == SqlType.Collated
            ? new BoundComparison(op, first, second)
            : CharPadding.MakeComparison(context, op, left, right);

    /// <summary>Looks for the operator on the assumption that an untyped operand has the type of the other operand.</summary>
    private static ResolvedFunction? SameTyped(string name, SqlType left, SqlType right)
    {
        if ((left == SqlType.Unknown) == (right == SqlType.Unknown))
        {
            return null;
        }

        SqlType type = left == SqlType.Unknown ? right : left;
        ResolvedFunction? function = OperatorTable.TryResolve(name, type, type);
        return function is not null && function.ArgumentTypes[0] == type && function.ArgumentTypes[1] == type ? function : null;
    }

    /// <param name="areValues">False for two written rows, where a NULL field makes the answer unknown.</param>
    private static BoundExpression CompareRows(
        BindingContext context, ComparisonOperator op, BoundRow left, BoundRow right, bool areValues, int position)
    {
        StackGuard.Check();
        if (left.Fields.Count != right.Fields.Count)
        {
            throw Error(SqlStates.SyntaxError, "unequal number of entries in row expressions", position);
        }

        if (left.Fields.Count == 0)
        {
            throw Error(SqlStates.FeatureNotSupported, "cannot compare rows of zero length", position);
        }

        var pairs = new BoundExpression[left.Fields.Count];
        var leftFields = new BoundExpression[pairs.Length];
        var rightFields = new BoundExpression[pairs.Length];
        for (int i = 0; i < pairs.Length; i++)
        {
            (BoundExpression first, BoundExpression second) = (left.Fields[i], right.Fields[i]);
            pairs[i] = first is BoundRow inner && second is BoundRow other
                ? CompareRows(context, ComparisonOperator.Equal, inner, other, areValues: true, position)
                : Make(context, "=", first, second, position);
            (leftFields[i], rightFields[i]) = pairs[i] is BoundComparison c
                ? (c.Left, c.Right)
                : OfOneType(context, first, second, position);
        }

        if (areValues)
        {
            return CompareRecords(op, left with { Fields = leftFields }, right with { Fields = rightFields });
        }

        return op switch
        {
            ComparisonOperator.Equal => new BoundAnd(pairs),
            ComparisonOperator.NotEqual => new BoundNot(new BoundAnd(pairs)),
            _ => OrderRows(context, op, leftFields, rightFields, position),
        };
    }

    /// <summary>Compares records as values: NULL fields are equal to each other and sort highest.</summary>
    private static BoundExpression CompareRecords(ComparisonOperator comparison, BoundExpression left, BoundExpression right)
    {
        string name = Conditions.Sign(comparison);
        return comparison is ComparisonOperator.Equal or ComparisonOperator.NotEqual
            ? new BoundComparison(comparison, left, right)
            : new BoundCall(OperatorTable.Resolve(name, SqlType.Record, SqlType.Record), [left, right], SqlType.Bool) { Operator = name };
    }

    private static (BoundExpression, BoundExpression) OfOneType(
        BindingContext context, BoundExpression left, BoundExpression right, int position)
    {
        BoundExpression[] both =
            Coercion.AllTo(context, [left, right], Coercion.CommonType([left, right], "row comparison", position), position);
        return (both[0], both[1]);
    }
}
