using Picodata.Core;

namespace Picodata.Sql;

/// <summary>What follows from an OR.</summary>
internal static class Disjunctions
{
    /// <summary><c>(k AND a) OR (k AND b)</c> as <c>k AND (a OR b)</c>; null when the branches share nothing.</summary>
    public static BoundAnd? Factor(BoundOr or)
    {
        if (!or.Operands.Any(branch => branch is BoundAnd))
        {
            return null;
        }

        List<BoundExpression>[] branches = Branches(or);
        HashSet<BoundExpression>[] sets = Array.ConvertAll(branches, branch => branch.Concat(branch.Select(Mirrored)).ToHashSet());
        bool IsCommon(BoundExpression term) => sets.All(set => set.Contains(term)) && !Conditions.IsVolatile(term);
        List<BoundExpression> common = branches[0].FindAll(IsCommon);
        if (common.Count == 0)
        {
            return null;
        }

        HashSet<BoundExpression> taken = [.. common, .. common.Select(Mirrored)];
        return new BoundAnd(Keep(or, term => !taken.Contains(term)) is { } rest ? [.. common, rest] : common);
    }

    /// <summary>The OR with only some terms of each branch, which it implies; null when a branch has none of them.</summary>
    public static BoundOr? Keep(BoundOr or, Predicate<BoundExpression> isKept)
    {
        BoundExpression[] kept = [.. Branches(or).Select(branch => Conditions.Join(branch.FindAll(isKept))).OfType<BoundExpression>()];
        return kept.Length == or.Operands.Count ? new BoundOr(kept) : null;
    }

    private static List<BoundExpression>[] Branches(BoundOr or) => [.. or.Operands.Select(branch => Terms(branch, []))];

    private static List<BoundExpression> Terms(BoundExpression branch, List<BoundExpression> terms)
    {
        StackGuard.Check();
        if (branch is BoundAnd and)
        {
            return and.Operands.Aggregate(terms, (all, operand) => Terms(operand, all));
        }

        terms.Add(branch);
        return terms;
    }

    private static BoundExpression Mirrored(BoundExpression term) =>
        term is BoundComparison c ? new BoundComparison(Conditions.Flip(c.Operator), c.Right, c.Left) : term;
}
