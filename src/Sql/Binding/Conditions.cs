using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Takes conditions apart.</summary>
internal static class Conditions
{
    /// <inheritdoc cref="Split"/>
    public static List<BoundExpression> Terms(BoundExpression? condition)
    {
        var terms = new List<BoundExpression>();
        Split(condition, terms);
        return terms;
    }

    /// <summary>Splits at AND into terms; TRUE falls away; NOT is pushed inwards where that is exact.</summary>
    public static void Split(BoundExpression? condition, List<BoundExpression> terms)
    {
        StackGuard.Check();
        switch (condition)
        {
            case null:
                return;
            case BoundAnd and:
                foreach (BoundExpression operand in and.Operands)
                {
                    Split(operand, terms);
                }

                return;
            case BoundConstant { Value: { Kind: DatumKind.Bool, AsBool: true } }:
                return;
            case BoundNot { Operand: BoundOr or }:
                foreach (BoundExpression operand in or.Operands)
                {
                    Split(new BoundNot(operand), terms);
                }

                return;
            case BoundNot { Operand: BoundNot twice }:
                Split(twice.Operand, terms);
                return;
            case BoundComparison comparison when RowAddress.OnKey(comparison) is { } onKey:
                Split(onKey, terms);
                return;
            case BoundOr alternatives when AsInList(alternatives) is BoundInList list:
                terms.Add(list);
                return;
            case BoundOr alternatives when Disjunctions.Factor(alternatives) is { } factored:
                Split(factored, terms);
                return;
            default:
                terms.Add(condition);
                return;
        }
    }

    /// <summary>a = 1 OR a = 2 OR a IN (3, 4) as one list, or null.</summary>
    private static BoundInList? AsInList(BoundOr or)
    {
        BoundExpression? column = null;
        var items = new List<BoundExpression>();
        foreach (BoundExpression operand in or.Operands)
        {
            BoundExpression? left = null;
            IReadOnlyList<BoundExpression> values = [];
            if (operand is BoundComparison { Operator: ComparisonOperator.Equal, Left: BoundColumn own, Right: BoundConstant or BoundParameter } equal)
            {
                (left, values) = (own, new[] { equal.Right });
            }
            else if (operand is BoundInList { Negated: false, Operand: BoundColumn listed } list)
            {
                (left, values) = (listed, list.Items);
            }

            if (left is null || (column is not null && !column.Equals(left)) || values.Any(v => v.Type.Kind != left.Type.Kind))
            {
                return null;
            }

            column = left;
            items.AddRange(values);
        }

        return column is null ? null : new BoundInList(column, items, false);
    }

    /// <summary>All terms as one condition; null when there is none.</summary>
    public static BoundExpression? Join(IReadOnlyList<BoundExpression> terms) => terms.Count switch
    {
        0 => null,
        1 => terms[0],
        _ => new BoundAnd(terms.ToArray()),
    };

    /// <summary>True for a condition that no row passes.</summary>
    public static bool IsNever(BoundExpression e) => e switch
    {
        BoundConstant { Value: var value } => value.IsNull || !value.AsBool,

        // tools ask for the columns of a table with WHERE 1 = 0
        BoundComparison
        {
            Operator: ComparisonOperator.Equal, Left: BoundConstant { Value: { Kind: DatumKind.Int } left },
            Right: BoundConstant { Value: { Kind: DatumKind.Int } right },
        } => left.AsInt != right.AsInt,
        _ => false,
    };

    /// <summary>Removes type names around a column.</summary>
    public static BoundExpression Bare(BoundExpression e)
    {
        while (e is BoundRelabel relabel)
        {
            e = relabel.Operand;
        }

        return e;
    }

    public static ComparisonOperator Flip(ComparisonOperator op) => op switch
    {
        ComparisonOperator.Less => ComparisonOperator.Greater,
        ComparisonOperator.LessOrEqual => ComparisonOperator.GreaterOrEqual,
        ComparisonOperator.Greater => ComparisonOperator.Less,
        ComparisonOperator.GreaterOrEqual => ComparisonOperator.LessOrEqual,
        _ => op,
    };

    /// <summary>The comparison that is true where this one is false.</summary>
    public static ComparisonOperator Opposite(ComparisonOperator op) => op switch
    {
        ComparisonOperator.Equal => ComparisonOperator.NotEqual,
        ComparisonOperator.NotEqual => ComparisonOperator.Equal,
        ComparisonOperator.Less => ComparisonOperator.GreaterOrEqual,
        ComparisonOperator.LessOrEqual => ComparisonOperator.Greater,
        ComparisonOperator.Greater => ComparisonOperator.LessOrEqual,
        _ => ComparisonOperator.Less,
    };

    /// <summary>True when the function may give another value in each row or have effects.</summary>
    public static bool IsVolatile(BoundExpression e) => ExpressionRewriter.Any(
        e, n => n is BoundCall { Function.Volatility: Volatility.Volatile } or BoundSetReturning || (n is BoundSubquery inner && IsVolatile(inner.Query)));

    /// <summary>True when the query calls a volatile function anywhere.</summary>
    public static bool IsVolatile(BoundQuery query)
    {
        bool found = false;
        QueryWalker.Visit(query, n => found |= n is BoundCall { Function.Volatility: Volatility.Volatile });
        return found;
    }

    /// <summary>True when no value of a column makes the condition fail, so that it may see rows that the query never shows.</summary>
    public static bool CannotFail(BoundExpression e) => !ExpressionRewriter.Any(e, n => n switch
    {
        BoundColumn or BoundRelabel or BoundComparison or BoundDistinctFrom or BoundInList or BoundRow => false,
        BoundAnd or BoundOr or BoundNot or BoundIsNull or BoundIsBool or BoundQuantified { Comparison: not null } => false,
        BoundCall { Operator: "=" or "<>" or "<" or "<=" or ">" or ">=" } => false,
        BoundCast { IsExplicit: false, Operand.Type.Kind: DatumKind.Int, TypeModifier: < 0 } cast when cast.Type != SqlType.Oid_ => false,
        _ => ExpressionRewriter.Any(n, part => part is BoundColumn or BoundSubquery) || IsVolatile(n),
    });

    /// <summary>True for a value that is the same for all rows of a range.</summary>
    public static bool IsFixedFor(BoundExpression value, BoundRange range) =>
        value is BoundConstant or BoundParameter
        || (!IsVolatile(value) && !HasSubquery(value)
            && !ExpressionRewriter.Any(value, n => n is BoundColumn c && ReferenceEquals(c.Range, range)));

    public static bool HasSubquery(BoundExpression e) => ExpressionRewriter.Any(e, n => n is BoundSubquery);

    /// <summary>True when the condition cannot be true for a row whose columns of these ranges are all NULL.</summary>
    public static bool RejectsNulls(BoundExpression e, Func<BoundRange, bool> ranges)
    {
        StackGuard.Check();
        return e switch
        {
            BoundComparison c => IsNullIfNull(c.Left, ranges) || IsNullIfNull(c.Right, ranges),
            BoundAnd and => and.Operands.Any(o => RejectsNulls(o, ranges)),
            BoundOr or => or.Operands.All(o => RejectsNulls(o, ranges)),
            BoundIsNull { Negated: true } test => IsNullIfNull(test.Operand, ranges),
            BoundIsBool { Negated: false, Value: not null } test => (test.Value == true && RejectsNulls(test.Operand, ranges)) || IsNullIfNull(test.Operand, ranges),
            BoundInList { Negated: false } list => IsNullIfNull(list.Operand, ranges),
            BoundQuantified { IsAll: false, Comparison: not null } q => IsNullIfNull(q.Left, ranges),
            BoundNot not => IsNullIfNull(not.Operand, ranges),
            BoundColumn or BoundCall => IsNullIfNull(e, ranges),
            _ => false,
        };
    }

    private static bool IsNullIfNull(BoundExpression e, Func<BoundRange, bool> ranges)
    {
        StackGuard.Check();
        return e switch
        {
            BoundColumn c => ranges(c.Range),
            BoundCast c => IsNullIfNull(c.Operand, ranges),
            BoundRelabel c => IsNullIfNull(c.Operand, ranges),
            BoundCall { Function.IsStrict: true } c => c.Arguments.Any(a => IsNullIfNull(a, ranges)),
            BoundComparison c => IsNullIfNull(c.Left, ranges) || IsNullIfNull(c.Right, ranges),
            BoundNot n => IsNullIfNull(n.Operand, ranges),
            BoundInList list => IsNullIfNull(list.Operand, ranges),
            _ => false,
        };
    }

    public static string Sign(ComparisonOperator comparison) => comparison switch
    {
        ComparisonOperator.Equal => "=",
        ComparisonOperator.NotEqual => "<>",
        ComparisonOperator.Less => "<",
        ComparisonOperator.LessOrEqual => "<=",
        ComparisonOperator.Greater => ">",
        _ => ">=",
    };

    /// <summary>True for a query that only joins, filters and computes.</summary>
    public static bool CanMerge(BoundQuery query, BoundSelect select) =>
        query is { Limit: null, Offset: null, Ctes.Count: 0, LockedTables.Count: 0 }
        && select is { IsGrouped: false, IsDistinct: false, DistinctOn.Count: 0, HasWindows: false, HasSetReturning: false }
        && select.Targets.All(target => !IsVolatile(target.Expression));
}
