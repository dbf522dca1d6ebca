using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>A physical plan as PostgreSQL prints one: a title per node, details below it, children behind arrows.</summary>
internal static class PhysicalText
{
    public static List<string> Lines(PlanNode root, bool costs, PlanStatistics? statistics)
    {
        var lines = new List<string>();
        Add(root, 0, "", costs, statistics, lines);
        return lines;
    }

    private static void Add(PlanNode node, int indent, string label, bool costs, PlanStatistics? statistics, List<string> lines)
    {
        StackGuard.Check();
        string margin = new(' ', indent);
        string arrow = indent == 0 ? "" : "->  ";
        if (label.Length > 0)
        {
            lines.Add(margin + label);
            margin += "  ";
            indent += 2;
        }

        lines.Add(margin + arrow + node.Title + Costs(node, costs) + Actual(node, statistics));
        string below = margin + new string(' ', arrow.Length + 2);
        foreach (string detail in node.Details)
        {
            lines.Add(below + detail);
        }

        if (node.Places is not null)
        {
            lines.Add($"{below}Places: {node.Places}");
        }

        if (node is TableScanNode { Lookup: not null } && statistics?.Of(node) is { Loops: > 0 } scan)
        {
            lines.Add($"{below}Index Lookups Used: {scan.Lookups}");
        }

        if (statistics?.Of(node) is { Removed: > 0 } done)
        {
            lines.Add($"{below}Rows Removed by Filter: {done.Removed}");
        }

        if (statistics?.Of(node) is { Threads: > 0 } batches)
        {
            lines.Add($"{below}In Batches: threads={batches.Threads}");
        }

        if (statistics?.Of(node) is { Bytes: > 0 } exchanged)
        {
            lines.Add($"{below}Sent: bytes={exchanged.Bytes}");
        }

        int inner = indent + arrow.Length + 2;
        int number = 0;
        foreach (SubPlanExpression plan in NodeExpressions.SubqueriesOf(node).Distinct())
        {
            Add(plan.Plan, inner, plan.Bindings.Count == 0 ? $"InitPlan {++number}" : $"SubPlan {++number}", costs, statistics, lines);
        }

        foreach (PlanNode child in node.Children)
        {
            Add(child, inner, "", costs, statistics, lines);
        }

        if (node.Probe is { Local: var local } && statistics?.Of(local).Loops > 0)
        {
            Add(local, inner, "Over rows that were fetched for many keys", costs, statistics, lines);
        }

        if (node is TogetherNode { Apart: var apart } together && statistics?.Of(apart).Loops > 0)
        {
            string why = together.Exchanges.Count == 0 ? "the rows were not together, or too many to be brought" : "the places could not exchange rows, or these were too many";
            Add(apart, inner, $"At home: {why}", costs, statistics, lines);
        }
    }

    private static string Costs(PlanNode node, bool costs) => costs
        ? string.Create(CultureInfo.InvariantCulture, $"  (cost={node.Estimate.Cost:F2} rows={Math.Round(node.Estimate.Rows)})")
        : "";

    private static string Actual(PlanNode node, PlanStatistics? statistics)
    {
        if (statistics is null)
        {
            return "";
        }

        NodeStatistics done = statistics.Of(node);
        string time = statistics.ShowsTimes ? string.Create(CultureInfo.InvariantCulture, $"time={statistics.Milliseconds(done):F3} ") : "";
        return done.Loops == 0 ? " (never executed)" : $" (actual {time}rows={done.Rows} loops={done.Loops})";
    }
}
