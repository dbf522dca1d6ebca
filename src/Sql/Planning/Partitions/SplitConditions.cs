namespace Picodata.Sql;

/// <summary>
/// The conditions of a routed table, divided into those that each holder's scan tests and those that are tested once above all scans.
/// A subquery stays above, so that it runs once for the statement and not once for each partition.
/// </summary>
internal sealed class SplitConditions
{
    /// <param name="conditions">Those of the policies come first.</param>
    public SplitConditions(BoundTableSource source, IReadOnlyList<BoundExpression> conditions)
    {
        List<BoundExpression> policies = Conditions.Terms(source.Policy);
        foreach (BoundExpression condition in conditions)
        {
            // A condition that could fail must not see a row that a policy above would hide.
            bool isBelow = HolderScan.FitsAll(condition, source.Range) && (!IsPolicyAbove || Conditions.CannotFail(condition));
            (isBelow ? Below : Above).Add(condition);
            bool isPolicy = policies.Contains(condition);
            IsPolicyAbove |= isPolicy && !isBelow;
            Guards += isPolicy && isBelow ? 1 : 0;
        }
    }

    public List<BoundExpression> Below { get; } = [];

    public List<BoundExpression> Above { get; } = [];

    /// <summary>True when <see cref="Above"/> has a condition of a policy.</summary>
    public bool IsPolicyAbove { get; }

    /// <summary>So many of <see cref="Below"/> are conditions of policies.</summary>
    public int Guards { get; }
}
