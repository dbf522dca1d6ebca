using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Compiles the expressions of one node for batches. What has no form of its own is computed row by row.</summary>
/// <param name="slots">What stands in each slot of the node's row.</param>
/// <param name="compile">Makes the ordinary evaluator.</param>
/// <param name="constants">Those of the whole plan; new ones are added.</param>
internal sealed class BatchExpressionCompiler(BatchExpression[] slots, Func<BoundExpression, Evaluator> compile, List<ConstantExpression> constants)
{
    /// <summary>A longer list is better hashed, and a deeper expression is guarded against the end of the stack.</summary>
    private const int MostItems = 16, MostDepth = 32;

    private readonly Dictionary<BoundExpression, BatchExpression> calls = [];
    private int depth;

    public BatchExpression Value(BoundExpression expression)
    {
        expression = Conditions.Bare(expression);
        if (expression is BoundSlot slot)
        {
            return slots[slot.Slot];
        }

        if (IsConstant(expression))
        {
            constants.Add(new ConstantExpression(expression.Type.Kind, compile(expression)));
            return constants[^1];
        }

        depth++;
        BatchExpression value = depth > MostDepth ? RowByRow(expression) : Compound(expression);
        depth--;
        return value;
    }

    public BatchSortKey[] Order(IReadOnlyList<BoundSortKey> keys) =>
        [.. keys.Select(key => new BatchSortKey(Value(key.Expression), key.Descending, key.NullsFirst))];

    /// <summary>Null for none.</summary>
    public BatchCondition? Condition(BoundExpression? condition) => condition is null ? null : Test(condition, wanted: true);

    private static bool IsConstant(BoundExpression expression) => !ExpressionRewriter.Any(
        expression, part => part is BoundSlot or SubPlanExpression or BoundCall { Function.Definition.Stored: not null });

    private BatchExpression Compound(BoundExpression expression)
    {
        StackGuard.Check();
        return expression switch
        {
            BoundCast { Cast.Apply: null, TypeModifier: < 0 } cast => Value(cast.Operand),
            BoundCast { Operand.Type.IsInteger: true, TypeModifier: < 0 } cast when cast.Type == SqlType.Numeric => new IntegerAsNumericExpression(Value(cast.Operand)),
            BoundCall { Function: { Name: "+" or "-" or "*", Definition.Stored: null } function, Arguments: [var left, var right] } call
                when function.Intrinsic is Intrinsic.IntAdd or Intrinsic.IntSubtract or Intrinsic.IntMultiply
                    || (call.Type == SqlType.Numeric && left.Type.Kind == DatumKind.Numeric && right.Type.Kind == DatumKind.Numeric) =>
                calls.GetValueOrDefault(call) ?? (calls[call] = new ArithmeticExpression(function, Value(left), Value(right))),
            BoundCase { Operand: null, Whens.Count: <= MostItems } choice => new CaseExpression(
                choice.Type.Kind, [.. choice.Whens.Select(when => (Condition(when.Condition), Value(when.Result))), (null, Value(choice.Else ?? BoundConstant.NullOf(choice.Type)))]),
            BoundCall call when PathOf(call) is var (document, keys) =>
                new JsonMemberExpression(document, [.. keys.Select(Value)], RowByRow(call)),
            BoundCast cast when PathOf(cast.Operand) is not null => CastOfMember(cast),
            _ => RowByRow(expression),
        };
    }

    /// <summary>The column and the keys of a <see cref="JsonMemberExpression"/>; null for any other expression.</summary>
    private (FieldExpression Document, List<BoundExpression> Keys)? PathOf(BoundExpression expression)
    {
        List<BoundExpression> keys = [];
        while (Conditions.Bare(expression) is BoundCall { Function.Definition.Stored: null, Arguments: [var value, var key] } call
            && call.Function.Name == (keys.Count == 0 ? "->>" : "->") && key.Type.Kind == DatumKind.Text && IsConstant(key))
        {
            keys.Insert(0, key);
            expression = value;
        }

        BatchExpression? column = keys.Count > 0 && Conditions.Bare(expression) is BoundSlot slot ? slots[slot.Slot] : null;
        return column is FieldExpression { IsJsonb: true } field ? (field, keys) : null;
    }

    /// <summary>The member is found for the whole batch, and only the cast runs row by row.</summary>
    private RowByRowExpression CastOfMember(BoundCast cast) => new(
        cast.Type.Kind, compile(cast with { Operand = new BoundSlot(0, cast.Operand.Type) }), [(0, Value(cast.Operand))],
        SessionNeeds.OfNode(cast));

    /// <param name="wanted">False: the condition that holds where the expression is false.</param>
    private BatchCondition Test(BoundExpression expression, bool wanted)
    {
        StackGuard.Check();
        depth++;
        BatchCondition? test = depth > MostDepth || IsConstant(expression) ? null : Special(expression, wanted);
        depth--;
        return test ?? new ValueCondition(Value(expression), wanted);
    }

    private BatchCondition? Special(BoundExpression expression, bool wanted) => expression switch
    {
        BoundNot not => Test(not.Operand, !wanted),
        BoundAnd and => Joined(and.Operands, wanted, needsAll: wanted),
        BoundOr either when RowSetEvaluator.PartsOf(either) is null => Joined(either.Operands, wanted, needsAll: !wanted),
        BoundIsNull test when test.Operand.Type.Kind != DatumKind.Record => new NullCondition(Value(test.Operand), test.Negated != wanted),
        BoundComparison { Left: var left, Right: var right } comparison when ComparisonCondition.CanCompare(left.Type.Kind) && left.Type.Kind == right.Type.Kind =>
            new ComparisonCondition(wanted ? comparison.Operator : Conditions.Opposite(comparison.Operator), Value(left), [Value(right)]),
        BoundInList { Operand: var operand, Items: { Count: <= MostItems } items } list
            when ComparisonCondition.CanCompare(operand.Type.Kind) && items.All(item => item.Type.Kind == operand.Type.Kind && IsConstant(item)) =>
            new ComparisonCondition(list.Negated == wanted ? ComparisonOperator.NotEqual : ComparisonOperator.Equal, Value(operand), [.. items.Select(Value)]),
        BoundCall { Function: { Volatility: Volatility.Immutable, Definition.Stored: null }, Arguments: [var left, var right] } call => Operator(call.Function.Name, left, right, wanted),
        _ => null,
    };

    private BatchCondition Joined(IReadOnlyList<BoundExpression> operands, bool wanted, bool needsAll)
    {
        BatchCondition[] tests = [.. operands.Select(operand => Test(operand, wanted))];
        return needsAll ? new AndCondition(tests) : new OrCondition(tests);
    }

    /// <summary>LIKE, and the comparison of a date with a timestamp.</summary>
    private BatchCondition? Operator(string name, BoundExpression left, BoundExpression right, bool wanted)
    {
        if (name is "~~" or "!~~" && left.Type.Kind == DatumKind.Text && IsConstant(right))
        {
            bool isWhole = Conditions.Bare(right) is BoundConstant { Value.IsNull: false } pattern && !pattern.Value.AsText.EndsWith('\\');
            return new LikeCondition(Value(left), (ConstantExpression)Value(right), name == "~~" == wanted, !isWhole);
        }

        var comparison = (ComparisonOperator)Array.IndexOf(["=", "<>", "<", "<=", ">", ">="], name);
        return Enum.IsDefined(comparison) && ((left.Type == SqlType.Date && right.Type == SqlType.Timestamp) || (left.Type == SqlType.Timestamp && right.Type == SqlType.Date))
            ? new ComparisonCondition(wanted ? comparison : Conditions.Opposite(comparison), Moment(left), [Moment(right)])
            : null;
    }

    private BatchExpression Moment(BoundExpression value) => value.Type == SqlType.Date ? new DateAsMomentExpression(Value(value)) : Value(value);

    private RowByRowExpression RowByRow(BoundExpression expression)
    {
        var read = new SortedSet<int>();
        bool isSerial = false;
        ExpressionRewriter.Visit(expression, part =>
        {
            isSerial |= SessionNeeds.OfNode(part);
            if (part is BoundSlot slot)
            {
                read.Add(slot.Slot);
            }

            return true;
        });
        return new RowByRowExpression(expression.Type.Kind, compile(expression), [.. read.Select(slot => (slot, slots[slot]))], isSerial);
    }
}
