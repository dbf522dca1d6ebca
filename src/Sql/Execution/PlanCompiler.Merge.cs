using Picodata.Sql.Plans;
using MergeAction = Picodata.Sql.Parsing.MergeAction;

namespace Picodata.Sql.Execution;

/// <summary>MERGE: each clause is compiled as the statement that it stands for.</summary>
internal sealed partial class PlanCompiler
{
    private Func<ExecutionContext, WriteRun> Merge(MergeNode merge)
    {
        CompiledNode source = Node(merge.Source);
        var locator = new RowLocator(merge.Table, [.. merge.KeySlots]);
        Evaluator?[] conditions = Traced(() => merge.Clauses.Select(clause => Optional(clause.Condition)).ToArray(), out bool isVolatile);
        MergeClauseShape[] clauses = [.. merge.Clauses.Select((clause, i) => MergeClause(merge, clause, conditions[i], source, locator))];
        var shape = new MergeShape(source, locator, clauses)
        {
            BatchedSpace = merge.Table.IsRouted || source.IsVolatile || isVolatile || scope.LocksPerRow ? null : merge.Table.SpaceId,
        };
        return context => new MergeRun(shape, context);
    }

    private MergeClauseShape MergeClause(
        MergeNode merge, BoundMergeClause clause, Evaluator? condition, CompiledNode source, RowLocator locator)
    {
        WriteNode node = merge with { Checks = clause.Checks };
        AssignmentShape[] assignments = Assignments(clause.Assignments);
        Func<ExecutionContext, WriteRun>? begin = clause.Action switch
        {
            MergeAction.Nothing => null,
            MergeAction.Insert => Insert(node, new InsertedRows(null, [.. assignments.Select(assignment => assignment.Value)])),
            _ => Change(node, new ChangedRowsShape(source, locator, clause.Action == MergeAction.Delete, assignments)),
        };
        return new MergeClauseShape(clause.IsMatched, condition, clause.Action, context => begin?.Invoke(context))
        {
            FreesKeys = clause.Action == MergeAction.Delete || Array.Exists(assignments, one => node.Table.MayChangeKey(one.Ordinal)),
        };
    }
}
