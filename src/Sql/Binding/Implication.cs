using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Proves that an immutable condition is true in every row where some others are. What it cannot prove counts as false.</summary>
internal sealed class Implication
{
    /// <summary>Nested ANDs and ORs give very many ways to try.</summary>
    private int stepsLeft = 20_000;

    public static bool Holds(IReadOnlyList<BoundExpression> known, BoundExpression wanted) =>
        new Implication().Follows(NormalForm.Of(new BoundAnd(known)), NormalForm.Of(wanted));

    private bool Follows(BoundExpression known, BoundExpression wanted)
    {
        StackGuard.Check();
        if (--stepsLeft < 0)
        {
            return false;
        }

        (known, wanted) = (Simplest(known), Simplest(wanted));
        if (known.Equals(wanted) || wanted.Equals(BoundConstant.True)
            || (wanted is BoundIsNull { Negated: true } test && IsScalar(test.Operand) && IsNullWith(known, test.Operand)))
        {
            return true;
        }

        return (Unfolded(known), Unfolded(wanted)) switch
        {
            (_, BoundAnd all) => all.Operands.All(part => Follows(known, part)),
            (BoundOr any, _) => any.Operands.All(branch => Follows(branch, wanted)),
            (BoundAnd all, var other) => all.Operands.Any(part => Follows(part, wanted)) || (other is BoundOr any && any.Operands.Any(branch => Follows(known, branch))),
            (_, BoundOr any) => any.Operands.Any(branch => Follows(known, branch)),
            (BoundComparison one, BoundComparison other) => Narrows(one, other) || Narrows(Turned(one), other),
            _ => false,
        };
    }

    /// <summary>A condition that is true in the same rows. Where it is not, it may be NULL for false or the reverse.</summary>
    private static BoundExpression Simplest(BoundExpression condition)
    {
        StackGuard.Check();
        return condition switch
        {
            BoundComparison { Left: BoundConstant, Right: not BoundConstant } c => Simplest(Turned(c)),
            BoundComparison { Operator: ComparisonOperator.Equal or ComparisonOperator.NotEqual, Right: BoundConstant { Value.Kind: DatumKind.Bool } truth } c =>
                Simplest(truth.Value.AsBool == (c.Operator == ComparisonOperator.Equal) ? c.Left : new BoundNot(c.Left)),
            BoundIsBool { Value: { } value, Negated: false } test => Simplest(value ? test.Operand : new BoundNot(test.Operand)),
            BoundIsBool { Value: { } value } test => new BoundOr([value ? new BoundNot(test.Operand) : test.Operand, new BoundIsNull(test.Operand, false)]),
            BoundNot { Operand: BoundNot twice } => Simplest(twice.Operand),
            BoundNot { Operand: BoundIsNull test } when IsScalar(test.Operand) => test with { Negated = !test.Negated },
            BoundNot { Operand: BoundInList list } => list with { Negated = !list.Negated },
            BoundNot { Operand: BoundComparison c } when IsScalar(c.Left) => Simplest(c with { Operator = Conditions.Opposite(c.Operator) }),
            BoundNot { Operand: BoundOr or } => new BoundAnd([.. or.Operands.Select(branch => new BoundNot(branch))]),
            BoundNot { Operand: BoundAnd and } => new BoundOr([.. and.Operands.Select(part => new BoundNot(part))]),
            _ => condition,
        };
    }

    /// <summary>A short list as the comparisons that it stands for.</summary>
    private static BoundExpression Unfolded(BoundExpression condition)
    {
        if (condition is not BoundInList { Items.Count: <= 100 } list || !IsScalar(list.Operand))
        {
            return condition;
        }

        BoundExpression[] each = [.. list.Items.Select(item => new BoundComparison(list.Negated ? ComparisonOperator.NotEqual : ComparisonOperator.Equal, list.Operand, item))];
        return list.Negated ? new BoundAnd(each) : new BoundOr(each);
    }

    private static BoundComparison Turned(BoundComparison c) => new(Conditions.Flip(c.Operator), c.Right, c.Left);

    /// <summary>Rows have rules of their own for NULL.</summary>
    private static bool IsScalar(BoundExpression value) => value.Type.Kind != DatumKind.Record;

    /// <summary>Both compare one value, and the first leaves it less room.</summary>
    private static bool Narrows(BoundComparison known, BoundComparison wanted)
    {
        if (!known.Left.Equals(wanted.Left) || !IsScalar(known.Left))
        {
            return false;
        }

        int? order = known.Right.Equals(wanted.Right) ? 0
            : (known.Right, wanted.Right) is (BoundConstant { Value.IsNull: false } one, BoundConstant other) && one.Value.Kind == other.Value.Kind
                ? DatumComparer.Compare(one.Value, other.Value)
                : null;
        if (order is not { } bound)
        {
            return false;
        }

        // where a value may lie, seen from the wanted bound
        bool isOpenBelow = known.Operator is ComparisonOperator.Less or ComparisonOperator.LessOrEqual or ComparisonOperator.NotEqual;
        bool isOpenAbove = known.Operator is ComparisonOperator.Greater or ComparisonOperator.GreaterOrEqual or ComparisonOperator.NotEqual;
        bool mayBeBelow = isOpenBelow || bound < 0, mayBeAbove = isOpenAbove || bound > 0;
        return (!mayBeBelow || Admits(wanted.Operator, -1)) && (!mayBeAbove || Admits(wanted.Operator, 1)) && (!Admits(known.Operator, -bound) || Admits(wanted.Operator, 0));
    }

    private static bool Admits(ComparisonOperator op, int order) => op switch
    {
        ComparisonOperator.Equal => order == 0,
        ComparisonOperator.NotEqual => order != 0,
        ComparisonOperator.Less => order < 0,
        ComparisonOperator.LessOrEqual => order <= 0,
        ComparisonOperator.Greater => order > 0,
        _ => order >= 0,
    };

    /// <summary>True when the expression is NULL wherever the value is.</summary>
    private static bool IsNullWith(BoundExpression expression, BoundExpression value)
    {
        StackGuard.Check();
        return expression.Equals(value) || expression switch
        {
            BoundComparison c => IsNullWith(c.Left, value) || IsNullWith(c.Right, value),
            BoundCall { Function.IsStrict: true } call => call.Arguments.Any(argument => IsNullWith(argument, value)),
            BoundCast cast => IsNullWith(cast.Operand, value),
            BoundRelabel relabel => IsNullWith(relabel.Operand, value),
            BoundNot not => IsNullWith(not.Operand, value),
            BoundInList list => IsNullWith(list.Operand, value),
            _ => false,
        };
    }
}
