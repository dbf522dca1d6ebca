using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

// MERGE. Rows that policies hide from SELECT have no match; a row that they keep from UPDATE or DELETE is an error.
public sealed partial class Binder
{
    private BoundMerge BindMerge(MergeStatement statement, Scope? parent)
    {
        CheckMerge(statement, isNested: parent is not null);
        var outer = new Scope(null);
        IReadOnlyList<BoundCte> ctes = statement.With is null ? [] : BindWith(statement.With, outer);
        WrittenRelation written = WriteTarget(new NamedSource(statement.Table) { Alias = statement.Alias }, "merge into", true);
        BoundTableSource target = Guard(written.Source, PolicyCommand.Select);
        var unmatched = new Scope(outer);
        BoundSource source = BindFrom([statement.Source], unmatched)!;
        var matched = new Scope(outer) { Written = target.Range };
        matched.Ranges.AddRange(unmatched.Ranges);
        matched.Columns.AddRange(unmatched.Columns);
        matched.Add(target.Range, statement.Table.Position);
        if (statement.Clauses.All(clause => clause.Action is not (MergeAction.Insert or MergeAction.Update or MergeAction.Delete)))
        {
            // it takes the lock of a writer
            written.Needs(AccessCommand.LockForWriting, null);
        }

        BoundExpression on = CoerceBool(BindExpression(statement.On, new ExpressionFrame(matched, "JOIN conditions")), "JOIN/ON", statement.On.Position);
        return new BoundMerge
        {
            Ctes = ctes,
            Target = target,
            From = new BoundJoin(statement.Clauses.All(clause => clause.IsMatched) ? JoinKind.Inner : JoinKind.Left, source, target, on),
            Clauses = [.. statement.Clauses.Select(clause => BindMergeClause(clause, written, clause.IsMatched ? matched : unmatched))],
        };
    }

    private void CheckMerge(MergeStatement statement, bool isNested)
    {
        if (isNested)
        {
            throw Error(SqlStates.FeatureNotSupported, "MERGE not supported in WITH query", statement.Position);
        }

        ObjectName name = statement.Table;
        if (catalog.GetRelation(name.Schema, name.Name, name.Position) is not TableDef { IsSystem: false })
        {
            throw Error(SqlStates.FeatureNotSupported, $"cannot execute MERGE on relation \"{name.Name}\"", name.Position, "MERGE can write only to user tables");
        }

        foreach (IEnumerable<MergeClause> alike in statement.Clauses.GroupBy(clause => clause.IsMatched))
        {
            if (alike.SkipWhile(clause => clause.Condition is not null).ElementAtOrDefault(1) is { } unreachable)
            {
                throw Error(SqlStates.SyntaxError, "unreachable WHEN clause specified after unconditional WHEN clause", unreachable.Position);
            }
        }
    }

    private BoundMergeClause BindMergeClause(MergeClause clause, WrittenRelation written, Scope scope)
    {
        (BoundTableSource target, TableDef table) = (written.Source, written.Source.Table);
        if (clause.Insert is { } row)
        {
            written.Needs(AccessCommand.Insert, GivenColumns(row, InsertColumns(row, table)));
        }
        else if (clause.Action == MergeAction.Delete)
        {
            written.Needs(AccessCommand.Delete, null);
        }

        BoundExpression? condition = clause.Condition is null
            ? null
            : CoerceBool(BindExpression(clause.Condition, new ExpressionFrame(scope, "MERGE WHEN conditions")), "WHEN", clause.Condition.Position);
        IReadOnlyList<BoundAssignment> assignments = clause.Insert is { } insert
            ? [.. BindRows(insert, table, InsertColumns(insert, table), scope)[0].Select((value, ordinal) => new BoundAssignment(ordinal, value))]
            : clause.Action == MergeAction.Update ? BindSet(written, clause.Set, scope) : [];
        IReadOnlyList<BoundCheck> checks = clause.Action switch
        {
            MergeAction.Insert => [.. GuardsOf(target, PolicyCommand.Insert, CheckKind.NewRow), .. BindChecks(written)],
            MergeAction.Update =>
            [
                .. GuardsOf(target, PolicyCommand.Update, CheckKind.TakenRow),
                .. GuardsOf(target, PolicyCommand.Select, CheckKind.NewRow),
                .. GuardsOf(target, PolicyCommand.Update, CheckKind.NewRow),
                .. BindChecks(written),
            ],
            MergeAction.Delete => [.. GuardsOf(target, PolicyCommand.Delete, CheckKind.TakenRow)],
            _ => [],
        };
        return new BoundMergeClause(clause.IsMatched, condition, clause.Action, assignments, checks);
    }
}
