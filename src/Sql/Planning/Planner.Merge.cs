using Picodata.Sql.Plans;

namespace Picodata.Sql;

// MERGE.
public sealed partial class Planner
{
    private MergeNode PlanMerge(BoundMerge merge)
    {
        BoundRange range = merge.Target.Range;
        BoundColumn[] keys = [.. merge.Target.KeyColumns];
        Array.ForEach(keys, CollectExpression);
        foreach (BoundMergeClause clause in merge.Clauses)
        {
            CollectOptional(clause.Condition);
            foreach (BoundAssignment assignment in clause.Assignments)
            {
                CollectExpression(assignment.Value);
            }
        }

        CollectJoins(merge.From);
        CollectLeaves(merge.From);
        Built source = PlanFrom(merge.From, [], null).Built;
        IEnumerable<BoundMergeClause> clauses = merge.Clauses.Select(clause => clause with
        {
            Condition = clause.Condition is null ? null : Translate(clause.Condition, source.Layout),
            Assignments = Assign(clause.Assignments, source.Layout),
            Checks = Checks(clause.Checks, TableLayout(range)),
        });
        return new MergeNode(merge.Target.Table, source.Node, [.. keys.Select(key => source.Layout.Find(key))], [.. clauses]) { Estimate = source.Node.Estimate };
    }
}
