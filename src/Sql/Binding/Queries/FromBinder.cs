using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>Binds the items of FROM and adds their names to a scope.</summary>
internal static class FromBinder
{
    public static BoundSource? Bind(IReadOnlyList<TableSource> sources, Scope scope)
    {
        BoundSource? tree = null;
        foreach (TableSource source in sources)
        {
            BoundSource bound = BindSource(source, scope, scope);
            tree = tree is null ? bound : new BoundJoin(JoinKind.Cross, tree, bound, null);
        }

        return tree;
    }

    /// <param name="target">The scope that receives the source's names.</param>
    /// <param name="visible">The scope that lateral items see.</param>
    public static BoundSource BindSource(TableSource source, Scope target, Scope visible)
    {
        BindingContext context = target.Context;
        context.Statement.Enter(source.Position);
        BoundSource bound = source switch
        {
            NamedSource { Guard: { } guard } when !context.Options.IsFragment =>
                throw new DbException(SqlStates.SyntaxError, "syntax error at or near \"guarded\"", position: guard.Position),
            NamedSource named => BindNamed(named, target),
            QuerySource query => BindQuerySource(query, target, visible),
            FunctionSource function => FromFunctionBinder.Bind(function, target, visible),
            JoinSource join => JoinBinder.Bind(join, target, visible),
            _ => FromFunctionBinder.BindRowsFrom((RowsFromSource)source, target, visible),
        };
        context.Notes?.Sources[source] = bound;
        context.Statement.Leave();
        return bound;
    }

    private static BoundSource BindNamed(NamedSource source, Scope target)
    {
        BindingContext context = target.Context;
        string name = source.Name.Name;
        if (source.Name.Schema is null && target.FindCte(name) is { } cte)
        {
            cte.References++;
            BoundRange cteRange = Ranges.Make(
                source, name, cte.Columns, i => (cte.FirstTerm ?? cte.Query) is BoundQuery query ? RecordOf(query, i) : null);
            target.Add(cteRange, source.Position);
            return new BoundCteSource(cteRange, cte);
        }

        if (context.Options.IsFragment && source.Name is { Parts.Count: > 2, Schema: BroughtRows.Schema })
        {
            context.FollowDatabaseOf(source.Name);
        }

        Relation relation = context.Options.Brought.FirstOrDefault(rows => rows.Schema == source.Name.Schema && rows.Name == name)
            ?? VariableBinder.TransitionTable(context, source.Name) ?? RelationLookup.Find(context, source.Name, source.Position);
        RelationAccess access = context.NoteAccess(relation, true, false);
        context.Sources?.Add((source, relation));
        if (relation is ViewDef view)
        {
            return access.Source = ViewBinder.BindOrShare(view, source, target);
        }

        BoundRange range = Ranges.Make(source, name, Ranges.ColumnsOfRelation(relation));
        range.Table = relation as TableDef;
        range.SchemaOid = source.Alias is null ? relation.SchemaOid : 0;
        target.Add(range, source.Position);
        return access.Source = relation switch
        {
            TableDef table when source.Guard is { } guard =>
                PolicyBinder.Guard(context, RelationLookup.SourceOf(table, source, range), guard),
            TableDef table => PolicyBinder.Guard(context, RelationLookup.SourceOf(table, source, range), PolicyCommand.Select),
            VirtualTableDef virtualTable => new BoundVirtualSource(range, virtualTable),
            SequenceDef sequence => new BoundVirtualSource(range, SequenceTables.AsTable(sequence)),
            _ => throw Error(SqlStates.WrongObjectType, $"\"{name}\" cannot be read", source.Position),
        };
    }

    private static BoundSubquerySource BindQuerySource(QuerySource source, Scope target, Scope visible)
    {
        BoundQuery query = QueryBinder.Bind(target.Context, source.Query, source.IsLateral ? visible : Hidden(visible), true);
        IReadOnlyList<ResultColumn> inner = query.ResultColumns;
        RangeColumn[] columns = inner.Select(c => Ranges.ColumnOfOutput(c, c.Name)).ToArray();
        BoundRange range = Ranges.Make(source, source.Alias ?? "", columns, i => RecordOf(query, i));
        target.Add(range, source.Position);
        return new BoundSubquerySource(range, query);
    }

    private static BoundExpression? RecordOf(BoundQuery query, int column) =>
        query.Body is BoundSelect select && column < select.Targets.Count ? select.Targets[column].Expression : null;

    /// <summary>
    /// Returns the scope of a derived table without LATERAL: it sees enclosing queries and CTEs, but no other FROM items.
    /// </summary>
    private static Scope Hidden(Scope scope) => new(scope.Context, scope.Parent) { Ctes = scope.Ctes };
}
