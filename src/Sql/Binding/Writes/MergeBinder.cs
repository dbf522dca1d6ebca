using Picodata.Core;
using Picodata.Sql.Parsing;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Binds MERGE. A row that policies hide from SELECT has no match. A row that they protect from UPDATE or DELETE is an error.
/// </summary>
internal static class MergeBinder
{
    public static BoundMerge Bind(BindingContext context, MergeStatement statement, Scope? parent)
    {
        CheckMerge(context, statement, isNested: parent is not null);
        var outer = new Scope(context);
        IReadOnlyList<BoundCte> ctes = statement.With is null ? [] : WithBinder.Bind(statement.With, outer);
        var named = new NamedSource(statement.Table) { Alias = statement.Alias };
        WrittenRelation written = WriteTargetBinder.Bind(context, named, new WriteIntent("merge into", Reads: true));
        BoundTableSource target = PolicyBinder.Guard(context, written.Source, PolicyCommand.Select);
        var unmatched = new Scope(outer);
        BoundSource source = FromBinder.Bind([statement.Source], unmatched)!;
        var matched = new Scope(outer) { Written = target.Range };
        matched.Ranges.AddRange(unmatched.Ranges);
        matched.Columns.AddRange(unmatched.Columns);
        matched.Add(target.Range, statement.Table.Position);
        if (statement.Clauses.All(clause => clause.Action is not (MergeAction.Insert or MergeAction.Update or MergeAction.Delete)))
        {
            // The statement still takes a writer's lock.
            written.Needs(AccessCommand.LockForWriting, null);
        }

        BoundExpression on = ExpressionBinder.BindCondition(statement.On, new ExpressionFrame(matched, "JOIN conditions"), "JOIN/ON");
        return new BoundMerge
        {
            Ctes = ctes,
            Target = target,
            From = new BoundJoin(statement.Clauses.All(clause => clause.IsMatched) ? JoinKind.Inner : JoinKind.Left, source, target, on),
            Clauses = [.. statement.Clauses.Select(clause => BindMergeClause(clause, written, clause.IsMatched ? matched : unmatched))],
        };
    }

    private static void CheckMerge(BindingContext context, MergeStatement statement, bool isNested)
    {
        if (isNested)
        {
            throw Error(SqlStates.FeatureNotSupported, "MERGE not supported in WITH query", statement.Position);
        }

        ObjectName name = statement.Table;
        if (context.Catalog.GetRelation(name.Schema, name.Name, name.Position) is not TableDef { IsSystem: false })
        {
            throw Error(
                SqlStates.FeatureNotSupported, $"cannot execute MERGE on relation \"{name.Name}\"", name.Position,
                "MERGE can write only to user tables");
        }

        foreach (IEnumerable<MergeClause> alike in statement.Clauses.GroupBy(clause => clause.IsMatched))
        {
            if (alike.SkipWhile(clause => clause.Condition is not null).ElementAtOrDefault(1) is { } unreachable)
            {
                throw Error(
                    SqlStates.SyntaxError, "unreachable WHEN clause specified after unconditional WHEN clause", unreachable.Position);
            }
        }
    }

    private static BoundMergeClause BindMergeClause(MergeClause clause, WrittenRelation written, Scope scope)
    {
        BindingContext context = scope.Context;
        (BoundTableSource target, TableDef table) = (written.Source, written.Source.Table);
        if (clause.Insert is { } row)
        {
            written.Needs(AccessCommand.Insert, InsertBinder.GivenColumns(row, InsertBinder.InsertColumns(row, table)));
        }
        else if (clause.Action == MergeAction.Delete)
        {
            written.Needs(AccessCommand.Delete, null);
        }

        BoundExpression? condition = clause.Condition is null
            ? null
            : ExpressionBinder.BindCondition(clause.Condition, new ExpressionFrame(scope, "MERGE WHEN conditions"), "WHEN");
        IReadOnlyList<BoundAssignment> assignments = clause.Insert is { } insert
            ? [.. InsertBinder.BindRows(insert, table, InsertBinder.InsertColumns(insert, table), scope)[0]
                .Select((value, ordinal) => new BoundAssignment(ordinal, value))]
            : clause.Action == MergeAction.Update ? AssignmentBinder.BindSet(written, clause.Set, scope) : [];
        IReadOnlyList<BoundCheck> checks = clause.Action switch
        {
            MergeAction.Insert =>
                [.. PolicyBinder.GuardsOf(context, target, PolicyCommand.Insert, CheckKind.NewRow), .. RowChecks.Bind(context, written)],
            MergeAction.Update =>
            [
                .. PolicyBinder.GuardsOf(context, target, PolicyCommand.Update, CheckKind.TakenRow),
                .. PolicyBinder.GuardsOf(context, target, PolicyCommand.Select, CheckKind.NewRow),
                .. PolicyBinder.GuardsOf(context, target, PolicyCommand.Update, CheckKind.NewRow),
                .. RowChecks.Bind(context, written),
            ],
            MergeAction.Delete => [.. PolicyBinder.GuardsOf(context, target, PolicyCommand.Delete, CheckKind.TakenRow)],
            _ => [],
        };
        return new BoundMergeClause(clause.IsMatched, condition, clause.Action, assignments, checks);
    }
}
