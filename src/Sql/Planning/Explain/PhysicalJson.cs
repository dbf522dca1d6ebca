using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>EXPLAIN (FORMAT JSON): one document, with PostgreSQL's keys and, where it has such a node, its name for it.</summary>
internal static class PhysicalJson
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true, NewLine = "\n", Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <param name="times">Milliseconds of planning and of execution, where they are to be shown.</param>
    public static string Document(PlanNode root, bool costs, PlanStatistics? statistics, (double Planning, double Execution)? times)
    {
        var query = new JsonObject { ["Plan"] = Node(root, null, costs, statistics) };
        if (times is var (planning, execution))
        {
            query["Planning Time"] = Math.Round(planning, 3);
            query["Execution Time"] = Math.Round(execution, 3);
        }

        return new JsonArray(query).ToJsonString(Indented);
    }

    private static (string Type, (string Key, string Value)[] Traits) Describe(PlanNode node) => node switch
    {
        PointGetNode get => ("Index Scan", [("Scan Direction", "Forward"), ("Index Name", get.Index.Name), .. Target(get.Table, get.Alias)]),
        IndexScanNode scan => ("Index Scan", [("Scan Direction", scan.Descending ? "Backward" : "Forward"), ("Index Name", scan.Index.Name), .. Target(scan.Table, scan.Alias)]),
        FullScanNode scan => (scan.Kind, Target(scan.Table, scan.Alias)),
        VirtualScanNode scan => ("Seq Scan", Target(scan.Table, scan.Alias)),
        CteScanNode scan => ("CTE Scan", [("CTE Name", scan.Name)]),
        HashJoinNode join => ("Hash Join", [JoinType(join.Kind)]),
        NestedLoopJoinNode join => ("Nested Loop", [JoinType(join.Kind)]),
        IndexLookupJoinNode join => ("Index Lookup Join", [JoinType(join.Kind), ("Index Name", join.Index.Name), .. Target(join.Table, join.Alias)]),
        AggregateNode group => ("Aggregate", [("Strategy", group.Keys.Count == 0 ? "Plain" : group.Sorted ? "Sorted" : "Hashed")]),
        InsertNode write => Write("Insert", write),
        UpdateNode or PointUpdateNode => Write("Update", (WriteNode)node),
        DeleteNode or PointDeleteNode => Write("Delete", (WriteNode)node),
        MergeNode write => Write("Merge", write),
        _ => (node.Title, []),
    };

    private static (string, (string, string)[]) Write(string operation, WriteNode node) => ("ModifyTable", [("Operation", operation), .. Target(node.Table, "")]);

    private static (string, string)[] Target(Relation table, string alias) => [("Relation Name", table.Name), ("Alias", alias.Length == 0 ? table.Name : alias)];

    private static (string, string) JoinType(JoinKind kind) => ("Join Type", kind == JoinKind.Cross ? "Inner" : kind.ToString());

    private static JsonObject Node(PlanNode node, string? relationship, bool costs, PlanStatistics? statistics)
    {
        StackGuard.Check();
        (string type, (string Key, string Value)[] traits) = Describe(node);
        var json = new JsonObject { ["Node Type"] = type };
        if (relationship is not null)
        {
            json["Parent Relationship"] = relationship;
        }

        foreach ((string key, string value) in traits)
        {
            json[key] = value;
        }

        if (costs)
        {
            json["Total Cost"] = Math.Round(node.Estimate.Cost, 2);
            json["Plan Rows"] = Math.Round(node.Estimate.Rows);
        }

        if (statistics is not null)
        {
            NodeStatistics done = statistics.Of(node);
            if (statistics.ShowsTimes)
            {
                json["Actual Total Time"] = Math.Round(statistics.Milliseconds(done), 3);
            }

            json["Actual Rows"] = done.Rows;
            json["Actual Loops"] = done.Loops;
        }

        foreach (string detail in node.Details)
        {
            int colon = detail.IndexOf(": ", StringComparison.Ordinal);
            json[colon < 0 ? "Detail" : detail[..colon]] = colon < 0 ? detail : detail[(colon + 2)..];
        }

        if (node.Places is not null)
        {
            json["Places"] = node.Places;
        }

        var plans = new JsonArray();
        foreach (SubPlanExpression plan in NodeExpressions.SubqueriesOf(node).Distinct())
        {
            plans.Add(Node(plan.Plan, plan.Bindings.Count == 0 ? "InitPlan" : "SubPlan", costs, statistics));
        }

        for (int i = 0; i < node.Children.Count; i++)
        {
            plans.Add(Node(node.Children[i], node is AppendNode or PartitionScanNode ? "Member" : i == 0 ? "Outer" : "Inner", costs, statistics));
        }

        if (plans.Count > 0)
        {
            json["Plans"] = plans;
        }

        return json;
    }
}
