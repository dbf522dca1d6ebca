using Picodata.Sql.Plans;

namespace Picodata.Sql;

// UPDATE and DELETE of a view whose triggers do the work.
public sealed partial class Planner
{
    /// <summary>The query that finds the view's rows. A view has no key: the slots are those of all its columns, which make OLD.</summary>
    private (Built Source, int[] Slots) PlanViewSource(BoundTableSource target, BoundSource? others, BoundExpression? where, IReadOnlyList<BoundTarget>? returning)
    {
        BoundRange range = target.Range;
        BoundExpression[] columns = [.. range.Columns.Select((_, i) => range.ValueOf(i))];
        Array.ForEach(columns, CollectExpression);

        // the condition of a security barrier above is looked at first
        where = target.Policy is null || where is null ? target.Policy ?? where : new BoundCase(null, null, [new BoundWhen(target.Policy, where)], null, where.Type);
        Built found = PlanWritten(target.ViewRows!, others, where, returning);
        IEnumerable<PlanOutput> own = found.Node.Columns.Select((column, slot) => new PlanOutput(column.Name, new BoundSlot(slot, column.Type) { Name = column.Name }));
        PlanOutput[] outputs = [.. own, .. columns.Select((column, i) => new PlanOutput(range.Columns[i].Name, Translate(column, found.Layout)))];
        found.Layout.Width = found.Node.Columns.Count;
        Layout layout = Layout.Join(found.Layout, TableLayout(range));

        // in RETURNING and in checks the columns are those of the trigger's row, whatever the view computes for them
        substitutions.Remove(range);
        return (new Built(new ProjectNode(found.Node, outputs) { Estimate = found.Node.Estimate }, layout), Array.ConvertAll(columns, layout.Find));
    }
}
