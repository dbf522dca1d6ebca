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
        var shape = new MergeShape(source, locator, [.. merge.Clauses.Select(clause => MergeClause(merge, clause, source, locator))])
        {
            BatchedSpace = merge.Table.IsRouted || source.IsVolatile || AnyIsVolatile(merge.Clauses.Select(clause => clause.Condition))
                ? null
                : merge.Table.SpaceId,
        };
        return context => new MergeRun(shape, context);
    }

    private MergeClauseShape MergeClause(MergeNode merge, BoundMergeClause clause, CompiledNode source, RowLocator locator)
    {
        WriteNode node = merge with { Checks = clause.Checks };
        AssignmentShape[] assignments = Assignments(clause.Assignments);
        Func<ExecutionContext, WriteRun>? begin = clause.Action switch
        {
            MergeAction.Nothing => null,
            MergeAction.Insert => Insert(node, new InsertedRows(null, [.. assignments.Select(assignment => assignment.Value)])),
            _ => Change(node, new ChangedRowsShape(source, locator, clause.Action == MergeAction.Delete, assignments)),
        };
        return new MergeClauseShape(clause.IsMatched, Optional(clause.Condition), clause.Action, context => begin?.Invoke(context));
    }
}
