using Picodata.Sql.Plans;

namespace Picodata.Sql;

// WITH around writes, and writes as items of WITH.
public sealed partial class Planner
{
    /// <summary>Then rows to change are looked for in the view, also by their key: the parts of a statement do not see each other's rows.</summary>
    private bool hasWritingCtes;

    private PlanNode WriteWithCtes(IReadOnlyList<BoundCte> list, Func<PlanNode> write)
    {
        for (int i = list.Count - 1; i >= 0; i--)
        {
            CollectCte(list[i]);
        }

        return WithCtes(list, write);
    }

    private CommonTable PlanWritingCte(BoundCte cte)
    {
        hasWritingCtes = true;
        PlanNode plan = Plan(cte.Query!);
        int id = nextCte++;
        ctes[cte] = new PlannedCte(id, plan.Columns, Math.Max(1, plan.Estimate.Rows));
        return new CommonTable(id, cte.Name, plan, IsRead: cte.References > 0);
    }
}
