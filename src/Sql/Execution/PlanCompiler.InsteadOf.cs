using Picodata.Sql.Plans;
using TriggerKind = Picodata.Sql.Parsing.TriggerKind;

namespace Picodata.Sql.Execution;

/// <summary>Writes of views with INSTEAD OF triggers.</summary>
internal sealed partial class PlanCompiler
{
    private Func<ExecutionContext, WriteRun> InsteadOf(WriteNode node)
    {
        (TriggerKind kind, IEnumerable<BoundAssignment> values, IReadOnlyList<int>? old) = node switch
        {
            InsertNode insert => (TriggerKind.Insert, insert.Values.Select((value, ordinal) => new BoundAssignment(ordinal, value)), (IReadOnlyList<int>?)null),
            UpdateNode update => (TriggerKind.Update, update.Assignments, update.KeySlots),
            _ => (TriggerKind.Delete, Enumerable.Empty<BoundAssignment>(), ((DeleteNode)node).KeySlots),
        };
        CheckShape[] checks = Checks(node);
        var shape = new InsteadOfShape(TableTriggers.Of(node.Table)!, kind, Node(node.Children[0]), old?.ToArray(), Assignments(values), checks, Returning(node));
        return context => new InsteadOfRun(shape, context);
    }
}
