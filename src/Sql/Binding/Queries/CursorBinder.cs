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
        List<BoundTarget> stored = [.. select.Targets.Take(visible)];
        BoundExpression[]? outputs = declare.IsHold || context.Options.Variables is not null || select.HasSetReturning
            ? null
            : Defer(query, stored);
        int added = stored.Count + keys.Length - visible;
        BoundQuery keyed = QueryOutputs.WithBody(
            query,
            QueryOutputs.WithTargets(select, [.. stored, .. keys, .. select.Targets.Skip(visible)]),
            [.. query.OrderBy.Select(sort => sort.Target < visible ? sort : sort with { Target = sort.Target + added })]);
        (keyed.CursorTables, keyed.CursorOutputs) = ([.. tables.Select(table => table.Table)], outputs);
        return keyed;
    }

    public static BoundExpression BindCurrentOf(string cursor, BoundTableSource target) => target.Table.View is not null
        ? throw Error(SqlStates.FeatureNotSupported, "WHERE CURRENT OF on a view is not implemented", 0)
        : Conditions.Join([.. target.KeyColumns.Select((key, part) =>
            new BoundComparison(ComparisonOperator.Equal, key, CursorKey(cursor, target.Table, part, key.Type)))])!;

    /// <summary>
    /// Leaves volatile columns to FETCH, so that rows which are never fetched have no side effects. The values that they read are added
    /// to the stored columns. Returns <see cref="BoundQuery.CursorOutputs"/>.
    /// </summary>
    private static BoundExpression[]? Defer(BoundQuery query, List<BoundTarget> stored)
    {
        BoundExpression[] outputs = [.. stored.Select((target, i) => new BoundParameter(i, target.Expression.Type))];
        for (int i = 0; i < outputs.Length; i++)
        {
            BoundExpression value = stored[i].Expression;
            if (Conditions.IsVolatile(value) && !Conditions.HasSubquery(value) && query.OrderBy.All(sort => sort.Target != i))
            {
                stored[i] = stored[i] with { Expression = BoundConstant.NullOf(value.Type) };
                outputs[i] = ExpressionRewriter.Rewrite(value, node => node is BoundColumn or BoundParameter ? Store(node) : null);
            }
        }

        return Array.TrueForAll(outputs, output => output is BoundParameter) ? null : outputs;

        BoundParameter Store(BoundExpression input)
        {
            stored.Add(new BoundTarget(input, new ResultColumn("?column?", input.Type)));
            return new BoundParameter(stored.Count - 1, input.Type);
        }
    }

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
