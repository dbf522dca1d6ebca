using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// What a plan does where the rows of spread tables are, for the nodes <c>motion</c> of the LOGICAL facet: these stand above whatever has its rows moved to where the node above them works. Ranges are known by their aliases.
/// </summary>
internal sealed class Movement
{
    /// <summary>What places do by themselves.</summary>
    /// <param name="Stays">Ranges of spread tables.</param>
    /// <param name="Comes">Ranges whose rows are brought there.</param>
    /// <param name="Program">What is done with the rows before they leave; empty for nothing.</param>
    public sealed record Site(HashSet<string> Stays, HashSet<string> Comes, string Program);

    private readonly List<Site> sites = [];
    private readonly List<ExchangeNode> exchanges = [];

    private Movement(PlanNode plan) => Add(plan, []);

    /// <summary>Null when nothing in the plan is elsewhere.</summary>
    public static Movement? Of(PlanNode plan) => new Movement(plan) is { sites.Count: > 0 } movement ? movement : null;

    /// <summary>Where ranges are joined, or read: null for at home.</summary>
    public Site? SiteOf(IReadOnlyCollection<string> ranges) =>
        sites.Find(site => ranges.Any(site.Stays.Contains) && ranges.All(range => site.Stays.Contains(range) || site.Comes.Contains(range)));

    /// <summary>The line of a movement.</summary>
    public static string Motion(Site? from) => $"motion [policy: full{(from is { Program.Length: > 0 } ? ", program: " + from.Program : "")}]";

    /// <summary>The line of an exchange of the rows of just these ranges; null when there is none.</summary>
    public string? Exchange(IReadOnlyCollection<string> ranges, bool isForGroups) =>
        exchanges.Find(exchange => exchange.IsForGroups == isForGroups && exchange.Aliases.ToHashSet().SetEquals(ranges.Where(range => SiteOf([range]) is not null))) is { } found
            ? $"motion [policy: {(found.Key.Count == 0 ? "full" : "segment")}]"
            : null;

    private void Add(PlanNode node, HashSet<string> comes)
    {
        StackGuard.Check();
        switch (node)
        {
            case TogetherNode together:
                var brought = new HashSet<string>();
                foreach (PlanNode input in together.Brought)
                {
                    AddRanges(input, brought);
                    Add(input, []);
                }

                exchanges.AddRange(together.Exchanges);
                Add(together.Plan, brought);
                return;
            case FragmentNode fragment:
                sites.Add(new Site([.. fragment.Scans.Select(scan => scan.Alias)], comes, fragment.Program));
                break;
            case TableScanNode { Places: not null } scan:
                sites.Add(new Site([scan.Alias], [], ""));
                break;
            case IndexLookupJoinNode { Places: not null } join:
                sites.Add(new Site([join.Alias], [], ""));
                break;
        }

        foreach (PlanNode child in node.Children.Concat(NodeExpressions.SubqueriesOf(node).Distinct().Select(inner => inner.Plan)))
        {
            Add(child, comes);
        }
    }

    private static void AddRanges(PlanNode node, HashSet<string> ranges)
    {
        StackGuard.Check();
        ranges.UnionWith(node switch
        {
            TableScanNode scan => [scan.Alias],
            VirtualScanNode scan => [scan.Alias],
            CteScanNode scan => [scan.Name],
            FragmentNode fragment => fragment.Scans.Select(scan => scan.Alias),
            IndexLookupJoinNode join => [join.Alias],
            _ => [],
        });
        foreach (PlanNode child in node.Children)
        {
            AddRanges(child, ranges);
        }
    }
}
