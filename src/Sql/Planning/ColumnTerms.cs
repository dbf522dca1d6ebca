using Picodata.Core;
using static Picodata.Sql.IndexMatching;

namespace Picodata.Sql;

/// <summary>Finds what conditions say about single columns of a table.</summary>
internal static class ColumnTerms
{
    /// <summary>Conditions of the form column op value, where the value is the same for all rows of the scan.</summary>
    public static List<ColumnTerm> Of(BoundRange range, IReadOnlyList<BoundExpression> conditions)
    {
        var terms = new List<ColumnTerm>(conditions.Count);
        foreach (BoundExpression condition in conditions)
        {
            AddImpliedBounds(condition, range, terms);
            if (TermOf(condition, range) is { } term)
            {
                terms.Add(term);
            }
        }

        return terms;
    }

    private static ColumnTerm? TermOf(BoundExpression condition, BoundRange range) => condition switch
    {
        BoundComparison { Operator: ComparisonOperator.NotEqual } => null,
        BoundComparison { Operator: > ComparisonOperator.NotEqual } c when c.Left.Type == SqlType.Collated =>
            CollatedBound(c.Left, c.Operator, c.Right, range, c) ?? CollatedBound(c.Right, Conditions.Flip(c.Operator), c.Left, range, c),
        BoundComparison c when OwnColumn(c.Left, range) is { } left && IsFixed(c.Right, range, left) =>
            new ColumnTerm(left.Column, c.Operator, c.Right, null, false, condition),
        BoundComparison c when OwnColumn(c.Right, range) is { } right && IsFixed(c.Left, range, right) =>
            new ColumnTerm(right.Column, Conditions.Flip(c.Operator), c.Left, null, false, condition),
        BoundInList { Negated: false } list
            when OwnColumn(list.Operand, range) is { } column && list.Items.All(item => IsFixed(item, range, column)) =>
            new ColumnTerm(column.Column, ComparisonOperator.Equal, list.Operand, list.Items, false, condition),
        BoundQuantified { IsAll: false, Comparison: ComparisonOperator.Equal } any when OwnColumn(any.Left, range) is { } column
            && any.Array.Type.Element!.Kind == column.Type.Kind && Conditions.IsFixedFor(any.Array, range) =>
            new ColumnTerm(column.Column, ComparisonOperator.Equal, any.Array, null, true, condition),
        BoundColumn flag when flag.Type == SqlType.Bool && ReferenceEquals(flag.Range, range) =>
            new ColumnTerm(flag.Column, ComparisonOperator.Equal, BoundConstant.True, null, false, condition),
        _ => null,
    };

    /// <summary>Adds bounds that a condition implies. They do not answer it: it stays as a filter.</summary>
    private static void AddImpliedBounds(BoundExpression condition, BoundRange range, List<ColumnTerm> terms)
    {
        if (condition is BoundComparison { Operator: > ComparisonOperator.NotEqual } rows
            && rows is { Left: BoundRow { Names: null } left, Right: BoundRow { Names: null } right })
        {
            AddRowBound(left, rows.Operator, right, range, terms);
            AddRowBound(right, Conditions.Flip(rows.Operator), left, range, terms);
        }

        foreach (BoundComparison bound in DateBounds.Of(condition))
        {
            if (OwnColumn(bound.Left, range) is { } column && IsFixed(bound.Right, range, column))
            {
                terms.Add(new ColumnTerm(column.Column, bound.Operator, bound.Right, null, false, bound));
            }
        }
    }

    private static void AddRowBound(BoundRow columns, ComparisonOperator op, BoundRow values, BoundRange range, List<ColumnTerm> terms)
    {
        (int Ordinal, BoundExpression Value, string? Locale)[] pairs =
            [.. columns.Fields.Zip(values.Fields, (column, value) => Pair(column, value, range)).TakeWhile(pair => pair is not null)
                .Select(pair => pair!.Value)];
        if (pairs.Length > 0)
        {
            op = op >= ComparisonOperator.Greater ? ComparisonOperator.GreaterOrEqual : ComparisonOperator.LessOrEqual;
            var first = new BoundComparison(op, columns.Fields[0], values.Fields[0]);

            // in front, because the first bound of a column is taken and this one says more than a plain one
            (int ordinal, BoundExpression value, string? locale) = pairs[0];
            terms.Insert(0, new ColumnTerm(ordinal, op, value, null, false, first) { Further = pairs[1..], Locale = locale });
        }
    }

    private static ColumnTerm? CollatedBound(
        BoundExpression column, ComparisonOperator op, BoundExpression value, BoundRange range, BoundExpression source) =>
        Pair(column, value, range) is var (ordinal, text, locale)
            ? new ColumnTerm(ordinal, op, text, null, false, source) { Locale = locale }
            : null;

    /// <summary>A column and a fixed value that is compared with it, possibly by a language.</summary>
    private static (int Ordinal, BoundExpression Value, string? Locale)? Pair(
        BoundExpression left, BoundExpression right, BoundRange range) =>
        (Collations.Inside(left), Collations.Inside(right)) is var ((own, locale), (value, other)) && locale == other
        && OwnColumn(own, range) is { } column && IsFixed(value, range, column)
            ? (column.Column, value, locale)
            : null;
}
