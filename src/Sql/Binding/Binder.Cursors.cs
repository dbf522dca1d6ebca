using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

// WHERE CURRENT OF: a cursor keeps the primary keys of its rows, and the write finds its row by one of them.
public sealed partial class Binder
{
    /// <summary>The cursor's query, with the keys of <see cref="BoundQuery.CursorTables"/> behind its columns.</summary>
    private BoundQuery BindCursor(DeclareCursorStatement declare)
    {
        var query = (BoundQuery)BindStatement(declare.Query, null);
        if (query.Body is not BoundSelect { IsGrouped: false, IsDistinct: false, DistinctOn.Count: 0, HasWindows: false } select)
        {
            return query;
        }

        IReadOnlyList<BoundTableSource> tables = select.From is BoundTableSource { Table.PrimaryIndex: not null } only ? [only] : query.LockedTables;
        BoundTarget[] keys = [.. tables.SelectMany(table => table.KeyColumns).Select(key => new BoundTarget(key, new ResultColumn(key.Name, key.Type)))];
        int visible = query.ResultColumns.Count;
        BoundQuery keyed = WithBody(
            query,
            WithTargets(select, [.. select.Targets.Take(visible), .. keys, .. select.Targets.Skip(visible)]),
            [.. query.OrderBy.Select(sort => sort.Target < visible ? sort : sort with { Target = sort.Target + keys.Length })]);
        keyed.CursorTables = [.. tables.Select(table => table.Table)];
        return keyed;
    }

    private static BoundExpression BindCurrentOf(string cursor, BoundTableSource target) => target.Table.View is not null
        ? throw Error(SqlStates.FeatureNotSupported, "WHERE CURRENT OF on a view is not implemented", 0)
        : Conditions.Join([.. target.KeyColumns.Select((key, part) => new BoundComparison(ComparisonOperator.Equal, key, CursorKey(cursor, target.Table, part, key.Type)))])!;

    /// <summary>The session is asked when the statement runs: plans outlive cursors.</summary>
    private static BoundCall CursorKey(string cursor, TableDef table, int part, SqlType type)
    {
        var definition = new FunctionDef
        {
            Name = "current_of",
            Parameters = [],
            Result = type,
            Volatility = Volatility.Stable,
            Body = (_, context) => context.System().CursorKey(cursor, table, part),
        };
        return new BoundCall(new ResolvedFunction { Definition = definition, ArgumentTypes = [], ResultType = type, Body = definition.Body }, [], type);
    }
}
