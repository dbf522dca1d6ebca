using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>Creates and refreshes materialized views. Their queries run with the owner's rights and policies.</summary>
internal sealed class MaterializedViewCommands(
    ICommandTransaction transaction, OwnerRights ownerRights, IStatementRunner runner, DdlRunner ddl)
{
    public async ValueTask<string> CreateAsync(CreateTableStatement create)
    {
        TableDef? view = null;
        await ddl.RunAsync(create, "", context => view = MaterializedViewDdl.Create(context, create)).ConfigureAwait(false);
        if (view is null || create.WithNoData)
        {
            return "CREATE MATERIALIZED VIEW";
        }

        UtilityResult inserted = await RunAsync(view, Filling(view)).ConfigureAwait(false);
        return "SELECT " + inserted.Tag["INSERT 0 ".Length..];
    }

    public async ValueTask<string> RefreshAsync(RefreshStatement refresh)
    {
        TableDef? view = null;
        string tag = await ddl
            .RunAsync(refresh, "REFRESH MATERIALIZED VIEW", context => view = MaterializedViewDdl.BeginRefresh(context, refresh))
            .ConfigureAwait(false);
        if (refresh.IsConcurrent)
        {
            UtilityResult counts = await RunAsync(view!, Merging(view!)).ConfigureAwait(false);
            return counts.Rows[0][0].AsBool ? tag : throw new DbException(
                SqlStates.CardinalityViolation,
                $"new data for materialized view \"{view!.Name}\" contains duplicate rows without any null columns");
        }

        if (!refresh.WithNoData)
        {
            await RunAsync(view!, Filling(view!)).ConfigureAwait(false);
        }

        return tag;
    }

    private static string Filling(TableDef view) =>
        $"INSERT INTO {Identifiers.Qualify(view.Schema, view.Name)} ({view.Materialized!.Text}\n)";

    /// <summary>
    /// Writes only the rows that differ. The INSERT reads the result of the DELETE, so a changed row's key is free by then.
    /// The statement returns false if two new rows have matched one old row.
    /// </summary>
    private static string Merging(TableDef view)
    {
        string name = Identifiers.Qualify(view.Schema, view.Name);
        string[] columns = [.. view.Query!.Columns.Select(column => Identifiers.Quote(column.Name))];
        IEnumerable<string> keys =
            MaterializedViewDdl.MatchingIndex(view)!.Keys.Select(key => Identifiers.Quote(view.Columns[key.Ordinal].Name));
        string Row(string alias) => $"ROW({string.Join(", ", columns.Select(column => $"{alias}.{column}"))})";
        string isSame =
            string.Concat(keys.Select(key => $"n.{key} = o.{key} AND ")) + $"pg_catalog.record_image_eq({Row("n")}, {Row("o")})";
        return $"""
            WITH fresh ({string.Join(", ", columns)}) AS MATERIALIZED ({view.Materialized!.Text}
            ), deleted AS (
                DELETE FROM {name} AS o WHERE NOT EXISTS (SELECT FROM fresh AS n WHERE {isSame}) RETURNING 1
            ), inserted AS (
                INSERT INTO {name} SELECT * FROM fresh AS n
                WHERE (SELECT count(*) FROM deleted) >= 0 AND NOT EXISTS (SELECT FROM {name} AS o WHERE {isSame}) RETURNING 1
            )
            SELECT (SELECT count(*) FROM fresh)
                = (SELECT count(*) FROM {name}) - (SELECT count(*) FROM deleted) + (SELECT count(*) FROM inserted)
            """;
    }

    private async ValueTask<UtilityResult> RunAsync(TableDef view, string sql)
    {
        var planned = new PlannedStatement(SqlParser.ParseStatement(sql) with { NewTable = view.Oid }, [], null)
        {
            Variables = new VariableBindings(null, [], 0, NameConflict.Error) { Source = sql, IsKeptText = true },
            IsOfView = true,
        };
        using OwnerRights.Scope owner = ownerRights.Assume(CodeOwner.Of(view), transaction.Catalog, isMaintenance: true);
        try
        {
            return await runner.CollectAsync(planned, []).ConfigureAwait(false);
        }
        catch (DbException error) when (error.Position != 0)
        {
            // The position is in a text that the client has not sent.
            throw new DbException(error.SqlState, error.Message, error.Detail, error.Hint, cause: error) { Denial = error.Denial };
        }
    }
}
