using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>Binds UPDATE and DELETE.</summary>
internal static class UpdateDeleteBinder
{
    public static BoundUpdate BindUpdate(BindingContext context, UpdateStatement statement, Scope? parent)
    {
        var outer = new Scope(context, parent);
        IReadOnlyList<BoundCte> ctes = statement.With is null ? [] : WithBinder.Bind(statement.With, outer);
        var named = new NamedSource(statement.Table)
        {
            Alias = statement.Alias,
            IndexedBy = statement.IndexedBy,
            Position = statement.Position,
        };
        WrittenRelation written = WriteTargetBinder.Bind(context, named, new WriteIntent("update", Reads: true));
        BoundTableSource target = written.Source;
        var scope = new Scope(outer);
        scope.Add(written.Range, statement.Position);
        BoundSource? from = FromBinder.Bind(statement.From, scope);
        BindingContext belowViews = context.InViews(written.Views);
        return new BoundUpdate
        {
            Target = target,
            Ctes = ctes,
            From = from,
            Assignments = AssignmentBinder.BindSet(written, statement.Set, scope),
            Where = Restrict(context, written, PolicyCommand.Update, BindRowChoice(statement.CurrentOf, statement.Where, written, scope)),
            Checks =
            [
                .. PolicyBinder.GuardsOf(belowViews, target, PolicyCommand.Select, CheckKind.NewRow),
                .. PolicyBinder.GuardsOf(belowViews, target, PolicyCommand.Update, CheckKind.NewRow),
                .. RowChecks.Bind(context, written),
            ],
            Returning = ReturningBinder.Bind(statement.Returning, scope.Ranges, scope.Columns, outer),
        };
    }

    public static BoundDelete BindDelete(BindingContext context, DeleteStatement statement, Scope? parent)
    {
        var outer = new Scope(context, parent);
        IReadOnlyList<BoundCte> ctes = statement.With is null ? [] : WithBinder.Bind(statement.With, outer);
        var named = new NamedSource(statement.Table)
        {
            Alias = statement.Alias,
            IndexedBy = statement.IndexedBy,
            Position = statement.Position,
        };
        WrittenRelation written = WriteTargetBinder.Bind(context, named, new WriteIntent("delete from", Reads: true));
        BoundTableSource target = written.Source;
        var scope = new Scope(outer);
        scope.Add(written.Range, statement.Position);
        BoundSource? source = FromBinder.Bind(statement.Using, scope);
        written.Needs(AccessCommand.Delete, null);
        return new BoundDelete
        {
            Target = target,
            Ctes = ctes,
            Using = source,
            Where = Restrict(context, written, PolicyCommand.Delete, BindRowChoice(statement.CurrentOf, statement.Where, written, scope)),
            Returning = ReturningBinder.Bind(statement.Returning, scope.Ranges, scope.Columns, outer),
        };
    }

    private static BoundExpression? BindRowChoice(string? cursor, Expr? where, WrittenRelation written, Scope scope)
    {
        if (cursor is null)
        {
            return ExpressionBinder.BindWhere(where, scope);
        }

        BoundExpression current = CursorBinder.BindCurrentOf(cursor, written.Source);
        written.Reads(written.Source.Table.RowKey);
        return current;
    }

    /// <summary>Combines the conditions for the rows of UPDATE or DELETE: the statement's, the views' and the policies'.</summary>
    private static BoundExpression? Restrict(BindingContext context, WrittenRelation written, PolicyCommand command, BoundExpression? where)
    {
        PolicyBinder.Guard(context.InViews(written.Views), written.Source, PolicyCommand.Select, command);
        if (written.Filters.Count == 0)
        {
            return where;
        }

        var conditions = new List<BoundExpression>();
        bool isBarrier = written.Views.Any(view => view.Options.IsBarrier);
        Conditions.Split(isBarrier ? written.Source.Policy : null, conditions);
        conditions.AddRange(written.Filters.Select(filter => filter.Condition));
        if (isBarrier)
        {
            written.Source.Policy = Conditions.Join(conditions);
            return where;
        }

        Conditions.Split(where, conditions);
        return Conditions.Join(conditions);
    }
}
