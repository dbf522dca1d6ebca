using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>What EXPLAIN asks the session about a plan's parts for places.</summary>
/// <param name="PlanOf">How a place would run a fragment.</param>
/// <param name="PlacesOf">How many replicasets are asked for the rows of some scans, of how many that have any; null when only a run's parameters tell.</param>
public sealed record LocalStatements(Func<FragmentNode, PlanNode> PlanOf, Func<IReadOnlyList<TableScanNode>, (int Asked, int All)?> PlacesOf);

/// <summary>The RAW facet: every local statement, in the order in which they begin, with where it runs and its plan there. The last one is what is left for the instance where the session is.</summary>
internal static class RawText
{
    public static List<string> Lines(BoundStatement bound, PlanNode plan, ExplainSettings settings)
    {
        var lines = new List<string>();
        int number = 0;
        foreach (FragmentNode fragment in settings.Local is null ? [] : Fragments(plan))
        {
            Add(lines, ++number, Where(fragment, settings.Local!.PlacesOf(fragment.Scans)), fragment.Sql, settings.Local!.PlanOf(fragment));
            lines.Add("");
        }

        bool isAllHere = number > 0 || !bound.Accesses.Any(access => access.Relation is TableDef { Distribution.Kind: DistributionKind.ShardedByColumns });
        Add(lines, ++number, isAllHere ? "ROUTER" : "WHOLE STORAGE", settings.SourceText, plan);
        return lines;
    }

    private static void Add(List<string> lines, int number, string where, string sql, PlanNode plan)
    {
        lines.Add($"{number}. Query ({where})");
        lines.AddRange(sql.Split('\n').Select(line => "   " + line.TrimEnd()).Where(line => line.Length > 3));
        lines.Add("   plan:");
        lines.AddRange(PhysicalText.Lines(plan, false, null).Select(line => "   " + line));
    }

    private static string Where(FragmentNode fragment, (int Asked, int All)? places) => places switch
    {
        null => "DYN-FILTERED STORAGE",
        _ when !fragment.Scans.Any(SpreadAccesses.IsByKey) => "WHOLE STORAGE",
        var (asked, all) => $"CONST-FILTERED STORAGE, {asked}/{all}",
    };

    private static IEnumerable<FragmentNode> Fragments(PlanNode node)
    {
        StackGuard.Check();
        return node switch
        {
            FragmentNode fragment => [fragment],
            TogetherNode together => together.Brought.Concat(together.Exchanges.Select(exchange => exchange.Query)).Append(together.Plan).SelectMany(Fragments),
            _ => node.Children.Concat(NodeExpressions.SubqueriesOf(node).Distinct().Select(inner => inner.Plan)).SelectMany(Fragments),
        };
    }
}
