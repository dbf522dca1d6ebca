using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// Rewrites the subqueries of a plan over spread tables. It gives a <see cref="KeyProbe"/> to those that can be answered for many outer
/// rows at a time, and marks the inputs that must be read ahead for that.
/// </summary>
/// <param name="rewrite">Rewrites any plan. Its second argument says that the order of the rows matters.</param>
internal sealed class ProbePlanner(Func<uint, bool> isSpread, Func<PlanNode, bool, PlanNode> rewrite)
{
    /// <summary>What sets the cells of the correlated plan that is being rewritten; null outside of one.</summary>
    private (OuterRows Rows, IReadOnlyList<OuterBinding> Bindings)? outer;

    /// <summary>True when the node is part of a correlated plan, and a probe can serve a scan below it.</summary>
    public bool MayProbe(PlanNode node) => outer is var (_, bindings) && new OuterRows(isSpread).HasProbe(node, bindings);

    /// <summary>Returns null unless the node is part of a correlated plan, and a probe can serve it.</summary>
    public PlanNode? Probed(PlanNode node, bool isOrdered) => outer is var (rows, bindings) && rows.ProbeOf(node, bindings) is { } probe
        ? Correlated(node, isOrdered, null, []) with { Probe = probe }
        : null;

    /// <summary>Rewrites a node that evaluates subqueries over each row of an input. These come first, and may mark the input.</summary>
    public PlanNode WithSubqueries(PlanNode node, bool isOrdered)
    {
        var rows = new OuterRows(isSpread);
        return node switch
        {
            FilterNode n => n with { Condition = Inner(n.Condition, rows), Input = rows.Mark(rewrite(n.Input, isOrdered)) },
            ProjectNode n => n with
            {
                Outputs = [.. n.Outputs.Select(output => output with { Expression = Inner(output.Expression, rows) })],
                Input = rows.Mark(rewrite(n.Input, isOrdered)),
            },
            AggregateNode n => n with
            {
                Keys = [.. n.Keys.Select(key => key with { Expression = Inner(key.Expression, rows) })],
                Aggregates = [.. n.Aggregates.Select(call => call with
                {
                    Arguments = [.. call.Arguments.Select(value => Inner(value, call.KeyArguments == 0 ? rows : null))],
                    Filter = call.Filter is null ? null : Inner(call.Filter, rows),
                })],
                Input = rows.Mark(rewrite(n.Input, n.Sorted || n.Aggregates.Any(FragmentFrom.NeedsOrder))),
            },
            NestedLoopJoinNode n => n with
            {
                Right = n.Bindings.Count == 0 ? rewrite(n.Right, isOrdered) : Correlated(n.Right, isOrdered, rows, n.Bindings),
                Left = rows.Mark(rewrite(n.Left, isOrdered)),
            },
            UpdateNode n => n with
            {
                Assignments = [.. n.Assignments.Select(one => one with { Value = Inner(one.Value, rows) })],
                Source = rows.Mark(rewrite(n.Source, isOrdered)),
            },
            _ => node,
        };
    }

    /// <summary>Splits a condition before its first term with a probe. The later terms must stand above their node.</summary>
    public (BoundExpression? Before, BoundExpression[] Later) Divide(BoundExpression? condition)
    {
        BoundExpression[] terms = [.. Conditions.Terms(condition)];
        int first = Array.FindIndex(terms, new OuterRows(isSpread).Serves);
        return first < 0 ? (condition, []) : (Conditions.Join(terms[..first]), terms[first..]);
    }

    /// <summary>Puts terms of a scan above it. Its policy comes first, so no hidden row is read ahead for the others.</summary>
    public PlanNode Guarded(PlanNode rows, BoundExpression[] terms, TableScanNode scan)
    {
        var policy = new HashSet<BoundExpression>(Conditions.Terms(scan.Filter).Take(scan.Guards), ReferenceEqualityComparer.Instance);
        int end = Array.FindLastIndex(terms, policy.Contains) + 1;
        rows = end == 0 ? rows : Filtered(rows, terms[..end], scan.Estimate);
        return end == terms.Length ? rows : Filtered(rows, terms[end..], scan.Estimate);
    }

    /// <param name="input">It has been rewritten.</param>
    public FilterNode Filtered(PlanNode input, BoundExpression[] terms, PlanEstimate estimate)
    {
        var rows = new OuterRows(isSpread);
        BoundExpression condition = Inner(Conditions.Join(terms)!, rows);
        return new FilterNode(rows.Mark(input), condition) { Estimate = estimate };
    }

    /// <summary>Rewrites the plans of an expression's subqueries.</summary>
    /// <param name="rows">Those that it is evaluated over; null if they are not read ahead.</param>
    public BoundExpression Inner(BoundExpression expression, OuterRows? rows) => ExpressionRewriter.Rewrite(
        expression,
        part => part is SubPlanExpression inner ? inner with { Plan = Correlated(inner.Plan, true, rows, inner.Bindings) } : null);

    /// <summary>Rewrites a plan that runs once for each outer row.</summary>
    /// <param name="rows">Null if these are not read ahead.</param>
    private PlanNode Correlated(PlanNode plan, bool isOrdered, OuterRows? rows, IReadOnlyList<OuterBinding> bindings)
    {
        (OuterRows, IReadOnlyList<OuterBinding>)? before = outer;
        outer = rows is null || bindings.Count == 0 ? null : (rows, bindings);
        PlanNode rewritten = rewrite(plan, isOrdered);
        outer = before;
        return rewritten;
    }
}
