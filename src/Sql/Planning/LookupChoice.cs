using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// Finds the <see cref="RowLookup"/> for the conditions of one scan: searches in GIN and GiST indexes, and the branches of an OR.
/// </summary>
/// <param name="rows">The table's estimated number of rows.</param>
/// <param name="treeAccess">Returns the best access by trees alone for some conditions.</param>
internal sealed class LookupChoice(BoundTableSource table, double rows, Func<IReadOnlyList<BoundExpression>, Access> treeAccess)
{
    /// <summary>These bound the time of planning.</summary>
    public const int MostBranches = 200;

    private const int MostDepth = 3;

    /// <summary>The guess of the share of rows that a search finds. The scan decides by the true number when it runs.</summary>
    private const double SearchedShare = 0.002;

    private const double StartCost = 30, CandidateCost = 4;

    /// <summary>As in PostgreSQL, searches are not used under row-level security. Their time would tell of hidden rows.</summary>
    public (SearchKey Key, IndexExpressions Own)[] Keys { get; } = table.Policy is not null ? []
        : [.. SearchKey.Of(table.Table).Select(key => (key, key.Expressions.Over(table.Range).Map(NormalForm.OfKey)))];

    public static bool MayApply(BoundTableSource table, IReadOnlyList<BoundExpression> conditions) =>
        table is { IndexedBy: null, Table.PrimaryIndex: not null }
        && (SearchKey.Of(table.Table).Any() || conditions.Any(condition => condition is BoundOr));

    /// <summary>Adds a lookup to an access, if one can pay.</summary>
    public Access Narrow(Access access, IReadOnlyList<BoundExpression> conditions)
    {
        if (Smallest(Find(conditions, conditions, 0)) is not { } found)
        {
            return access;
        }

        double cost = StartCost + (found.Rows * CandidateCost);
        return cost >= access.Cost && !found.HasSearch ? access : access with
        {
            Lookup = found.Lookup,
            Answered = [],
            Scanned = Math.Min(access.Scanned, found.Rows),
            Cost = Math.Min(access.Cost, cost),
        };
    }

    private static Choice? Smallest(List<Choice> all) => all.Count <= 1 ? all.FirstOrDefault() : new Choice(
        new LookupGroup(IsUnion: false, [.. all.OrderBy(one => one.Rows).Select(one => one.Lookup)]),
        all.Min(one => one.Rows), all.Exists(one => one.HasSearch));

    /// <summary>A relabeling or a cast between arrays of integers or of texts keeps each element's value.</summary>
    private static BoundExpression Unwrapped(BoundExpression value)
    {
        value = NormalForm.Of(value);
        while (value switch { BoundRelabel r => r.Operand, BoundCast { TypeModifier: < 0 } c => c.Operand, _ => null } is { } inner
            && (inner.Type.Element, value.Type.Element) is ({ } from, { } to)
            && ((from.Category == 'N' && from.Kind == DatumKind.Int && to.Kind == DatumKind.Int) || (IsText(from) && IsText(to))))
        {
            value = inner;
        }

        return value;

        static bool IsText(SqlType type) => type == SqlType.Text || type == SqlType.Varchar;
    }

    /// <param name="known">All conditions that hold for the wanted rows. They decide whether a partial index has these rows.</param>
    private List<Choice> Find(IReadOnlyList<BoundExpression> conditions, IReadOnlyList<BoundExpression> known, int depth)
    {
        StackGuard.Check();
        List<Choice> found = [];
        foreach (BoundExpression condition in conditions)
        {
            Choice? one = condition is not BoundOr either ? Search(condition, known)
                : depth < MostDepth && either.Operands.Count <= MostBranches ? Union(either, known, depth)
                : null;
            found.AddRange(one is null ? [] : [one]);
        }

        return found;
    }

    private Choice? Union(BoundOr either, IReadOnlyList<BoundExpression> known, int depth)
    {
        List<Choice> parts = [];
        foreach (BoundExpression branch in either.Operands)
        {
            RunningStatement.ThrowIfCancelled();
            List<BoundExpression> terms = Conditions.Terms(branch);
            List<Choice> ways = Find(terms, [.. known, .. terms], depth + 1);
            if (treeAccess(terms) is { Index: { } index, Range.IsAll: false } tree)
            {
                ways.Add(new Choice(new RangeLookup(index, tree.Range), tree.Scanned, HasSearch: false));
            }

            if (Smallest(ways) is not { } way)
            {
                return null;
            }

            parts.Add(way);
        }

        return new Choice(
            new LookupGroup(IsUnion: true, [.. parts.Select(part => part.Lookup)]), parts.Sum(part => part.Rows),
            parts.Exists(part => part.HasSearch));
    }

    private Choice? Search(BoundExpression condition, IReadOnlyList<BoundExpression> known) => Keys.Length == 0 ? null : condition switch
    {
        BoundCall { Operator: { } sign, Arguments: [var left, var right] } =>
            Search(left, sign, right, known) ?? Search(right, SearchClass.Commutator(sign), left, known),
        BoundComparison { Operator: ComparisonOperator.Equal } equal =>
            Search(equal.Left, "=", equal.Right, known) ?? Search(equal.Right, "=", equal.Left, known),
        BoundQuantified { IsAll: false, Comparison: ComparisonOperator.Equal } any
            when any.Array.Type.Element?.Kind == any.Left.Type.Kind =>
            Search(any.Array, ArrayTerms.HasElement, any.Left, known),
        _ => null,
    };

    private Choice? Search(BoundExpression value, string? sign, BoundExpression operand, IReadOnlyList<BoundExpression> known)
    {
        if (sign is null || !Conditions.IsFixedFor(operand, table.Range))
        {
            return null;
        }

        value = Unwrapped(value);
        foreach ((SearchKey key, IndexExpressions own) in Keys)
        {
            if (Unwrapped(own.Keys[0]).Equals(value) && key.Class.Serves(sign, operand.Type)
                && (own.Predicate is null || Implication.Holds(known, own.Predicate)))
            {
                return new Choice(new TermLookup(key, sign, operand), Math.Max(1, rows * SearchedShare), HasSearch: true);
            }
        }

        return null;
    }

    private sealed record Choice(RowLookup Lookup, double Rows, bool HasSearch);
}
