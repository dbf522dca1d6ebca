using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;
using static Picodata.Sql.BindErrors;

namespace Picodata.Sql;

/// <summary>
/// Binds DECLARE CURSOR and WHERE CURRENT OF. A cursor keeps the primary keys of its rows, and a write finds its row by such a key.
/// </summary>
internal static class CursorBinder
{
    /// <summary>Binds the cursor's query, with the keys of <see cref="BoundQuery.CursorTables"/> after its columns.</summary>
    public static BoundQuery Bind(BindingContext context, DeclareCursorStatement declare)
    {
        var query = (BoundQuery)StatementBinder.Bind(context, declare.Query, null);
        if (query.Body is not BoundSelect { IsGrouped: false, IsDistinct: false, DistinctOn.Count: 0, HasWindows: false } select)
        {
            return query;
        }

        IReadOnlyList<BoundTableSource> tables = select.From is BoundTableSource { Table.PrimaryIndex: not null } only
            ? [only]
            : query.LockedTables;
        BoundTarget[] keys =
            [.. tables.SelectMany(table => table.KeyColumns).Select(key => new BoundTarget(key, new ResultColumn(key.Name, key.Type)))];
        int visible = query.ResultColumns.Count;
        BoundQuery keyed = QueryOutputs.WithBody(
            query,
            QueryOutputs.WithTargets(select, [.. select.Targets.Take(visible), .. keys, .. select.Targets.Skip(visible)]),
            [.. query.OrderBy.Select(sort => sort.Target < visible ? sort : sort with { Target = sort.Target + keys.Length })]);
        keyed.CursorTables = [.. tables.Select(table => table.Table)];
        return keyed;
    }

    public static BoundExpression BindCurrentOf(string cursor, BoundTableSource target) => target.Table.View is not null
        ? throw Error(SqlStates.FeatureNotSupported, "WHERE CURRENT OF on a view is not implemented", 0)
        : Conditions.Join([.. target.KeyColumns.Select((key, part) =>
            new BoundComparison(ComparisonOperator.Equal, key, CursorKey(cursor, target.Table, part, key.Type)))])!;

    /// <summary>Builds a call that gets the key from the session at run time, because plans outlive cursors.</summary>
    private static BoundCall CursorKey(string cursor, TableDef table, int part, SqlType type)
    {
        var definition = new FunctionDef
        {
            Name = "current_of",
            Parameters = [],
            Result = type,
            Volatility = Volatility.Stable,
            Body = (_, context) => context.Feature<ISessionCatalog>().CursorKey(cursor, table, part),
        };
        return new BoundCall(
            new ResolvedFunction { Definition = definition, ArgumentTypes = [], ResultType = type, Body = definition.Body }, [], type);
    }
}
