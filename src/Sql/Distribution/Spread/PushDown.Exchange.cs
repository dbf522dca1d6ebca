using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>Chooses the parts of a plan for which the places exchange rows (docs/internals/exchange.md).</summary>
internal sealed partial class PushDown
{
    /// <summary>Fewer rows come home before the lines between the places are open.</summary>
    public const double UsualLeastExchanged = 100_000;

    /// <summary>So many times <see cref="LeastExchanged"/> are too many for one hash table, whatever the time.</summary>
    private const double ManyToKeep = 10;

    /// <summary>Nodes whose first rows a LIMIT takes. An exchange gives none before it has read all.</summary>
    private readonly HashSet<PlanNode> limited = new(ReferenceEqualityComparer.Instance);

    /// <summary>The node that is being tried with exchanges; null while the usual rules hold.</summary>
    private PlanNode? tried;

    /// <summary>True while the plan is made that runs when an exchange cannot.</summary>
    private bool isFallback;

    /// <summary>Rows that a join or a grouping must bring home, by estimate, for an exchange to be considered.</summary>
    public double LeastExchanged { get; init; } = UsualLeastExchanged;

    /// <summary>The node below conditions and projections.</summary>
    private static PlanNode Source(PlanNode node)
    {
        StackGuard.Check();
        return node is FilterNode or ProjectNode ? Source(node.Children[0]) : node;
    }

    /// <summary>The node's rows by way of exchanges; null when that cannot be done, or does not pay.</summary>
    private PlanNode? Exchanged(PlanNode node, bool isOrdered)
    {
        if (node is LimitNode limit && Source(limit.Input) is DistinctNode streamed)
        {
            limited.Add(streamed);
        }

        bool mayChangeOrder = Source(node) switch
        {
            JoinNode or IndexLookupJoinNode => !isOrdered,
            AggregateNode groups => !groups.Sorted || !isOrdered,
            DistinctNode distinct => !limited.Contains(distinct),
            WindowNode => true,
            _ => false,
        };
        if (!(mayChangeOrder || node is AggregateNode or TopNNode) || isFallback || atHome.Count > 0 || !IsLarge(node))
        {
            return null;
        }

        tried = node;
        PlanNode? plan = node switch
        {
            AggregateNode aggregate => Aggregate(OverDistinct(aggregate), isOrdered),
            DistinctNode distinct => Distinct(distinct),
            TopNNode top => TopN(top),
            _ => null,
        } ?? (mayChangeOrder ? Compound(node, isOrdered && Source(node) is WindowNode) : null);
        tried = null;
        if (plan is not TogetherNode together)
        {
            return plan;
        }

        isFallback = true;
        PlanNode apart = RewriteNode(node, isOrdered);
        isFallback = false;
        return together with { Brought = [.. together.Brought.Select(input => Rewrite(input, true))], Apart = apart };
    }

    /// <summary>Without groups, aggregates of one DISTINCT value are plain ones over the different values, which places can share out. Other nodes stay as they are.</summary>
    private static AggregateNode OverDistinct(AggregateNode node)
    {
        if (node is not { Keys.Count: 0, GroupingSets.Count: 0, Aggregates: [{ Arguments: [var value] }, ..] }
            || !node.Aggregates.All(call => call is { Distinct: true, Filter: null, OrderBy.Count: 0, Arguments: [var own] } && own.Equals(value)))
        {
            return node;
        }

        var values = new ProjectNode(node.Input, [new PlanOutput("value", value)]) { Estimate = node.Input.Estimate };
        return node with
        {
            Input = new DistinctNode(values) { Estimate = node.Input.Estimate },
            Aggregates = [.. node.Aggregates.Select(call => call with { Distinct = false, Arguments = [new BoundSlot(0, value.Type)] })],
        };
    }

    /// <summary>A quick look, so that plans over few rows are not written twice.</summary>
    private bool IsLarge(PlanNode node)
    {
        StackGuard.Check();
        double rows = node switch
        {
            JoinNode join => join.Left.Estimate.Rows + join.Right.Estimate.Rows,
            IndexLookupJoinNode join => join.Left.Estimate.Rows * FragmentFrom.RowsOfLookup,
            AggregateNode { Keys.Count: > 0 } or AggregateNode { Aggregates: [{ Distinct: true }, ..] } or DistinctNode => node.Children[0].Estimate.Rows,
            WindowNode window => window.Estimate.Rows,
            _ => -1,
        };
        return rows >= LeastExchanged || node.Children.Any(IsLarge);
    }

    /// <summary>A query with exchanges pays when at most half as many rows come home, or when the home would have to keep very many.</summary>
    /// <param name="top">The node whose rows come home.</param>
    private FragmentQuery? ExchangingQuery(PlanNode node, PlanNode top) =>
        FragmentQuery.OfCompound(node, catalog, allKnow, isSpread, estimateRows, LeastExchanged) is { Gain: { } gain } query
        && (top.Estimate.Rows * 2 <= gain.Rows || gain.KeptRows >= LeastExchanged * ManyToKeep) && allKnow(ClusterFeature.WorkAtOwners)
            ? query
            : null;
}
