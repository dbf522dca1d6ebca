using Picodata.Sql.Plans;
using MergeAction = Picodata.Sql.Parsing.MergeAction;

namespace Picodata.Sql.Execution;

/// <summary>MERGE: each clause is compiled as the statement that it stands for.</summary>
internal sealed partial class PlanCompiler
{
    private Func<ExecutionContext, WriteRun> Merge(MergeNode merge)
    {
        CompiledNode source = Node(merge.Source);
        MergeClauseShape[] clauses = [.. merge.Clauses.Select(clause => MergeClause(merge, clause, source))];
        var shape = new MergeShape(Target(merge), source, [.. merge.KeySlots], clauses);
        return context => new MergeRun(shape, context);
    }

    private MergeClauseShape MergeClause(MergeNode merge, BoundMergeClause clause, CompiledNode source)
    {
        WriteTarget target = Target(merge with { Checks = clause.Checks });
        AssignmentShape[] assignments = Assignments(clause.Assignments);
        Evaluator? condition = Optional(clause.Condition);
        if (clause.Action == MergeAction.Insert)
        {
            var insert = new InsertShape(target, null, [.. assignments.Select(assignment => assignment.Value)], ConflictAction.Fail, null, [], null, []);
            return new MergeClauseShape(clause.IsMatched, condition, context => new InsertRun(insert, context));
        }

        RowDecoder? whole = target.HasChecks ? RowDecoder.InPlace(merge.Table, Enumerable.Range(0, target.Width)) : null;
        var change = new ChangeShape(target, source, [.. merge.KeySlots], false, assignments, [], whole);
        return new MergeClauseShape(
            clause.IsMatched, condition, context => clause.Action == MergeAction.Nothing ? null : new ChangeRun(change, clause.Action == MergeAction.Delete, context));
    }
}
