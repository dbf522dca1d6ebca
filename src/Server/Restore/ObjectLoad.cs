using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>A table that came back.</summary>
/// <param name="Name">In the backup.</param>
/// <param name="As">In the cluster.</param>
internal sealed record LoadedTable(string Name, string As, long Rows, string Fingerprint);

/// <summary>What a restore into a running cluster has done.</summary>
/// <param name="Lines">The cluster's report, with the foreign keys that could not be validated.</param>
internal sealed record LoadedObjects(IReadOnlyList<LoadedTable> Tables, IReadOnlyList<RestoreLine> Lines)
{
    public IReadOnlyList<string> LeftOut => [.. Lines.Where(line => line.What == RestoreLine.LeftOut).Select(line => line.Text)];
}

/// <summary>
/// The command's side of the restore of tables, schemas or a database (docs/internals/restore-objects.md).
///
/// T1 A request that the cluster refuses is refused before any row is read.
/// T2 The definitions are written only when the count and the fingerprint of every table are those of the past.
/// T3 Until then the cluster holds nothing but staged tables, which end with this command's session.
/// </summary>
/// <param name="connect">Opens a session of admin in a database; null stands for the first.</param>
/// <param name="readRows">Gives the rows of the past of some spaces.</param>
internal sealed class ObjectLoad(
    Func<string?, CancellationToken, Task<PgClient>> connect,
    Func<IReadOnlyCollection<uint>, ReplayedRows> readRows,
    Action<string, long, long> progress)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(100), OutcomePatience = TimeSpan.FromSeconds(30);

    /// <summary>The report that <see cref="RunAsync"/> would give now. Nothing is changed.</summary>
    public async Task<RestoreLine[]> PlanAsync(ObjectRequest request, PastCatalog past, CancellationToken cancel)
    {
        using PgClient cluster = await OpenAsync(null, cancel);
        return await cluster.RestoreAsync("PLAN", cancel, request.Encode(past));
    }

    /// <summary>Throws <see cref="ConfigException"/> when nothing was restored.</summary>
    public async Task<LoadedObjects> RunAsync(ObjectRequest request, PastCatalog past, CancellationToken cancel)
    {
        try
        {
            using PgClient cluster = await OpenAsync(null, cancel);
            ReadOnlyMemory<byte> encoded = request.Encode(past);
            RestoreLine[] plan = await cluster.RestoreAsync("PLAN", cancel, encoded);
            string what = $"restore of {request.Wishes[0].To.Kind}s", names = string.Join(", ", request.Wishes.Select(wish => wish.To));
            await cluster.LogAsync($"{what} begins: {names}", cancel);
            Dictionary<uint, TableRows> tables = (await cluster.RestoreAsync("STAGE", cancel, encoded)).ToDictionary(
                line => line.Space, line => new TableRows((uint)line.Number, plan.First(one => one.Space == line.Space).Name!));
            await LoadAsync(cluster, tables, cancel);
            cancel.ThrowIfCancellationRequested();
            RestoreLine[] lines = await FinishAsync(cluster, tables, plan, $"{what} is complete, all rows compared: {names}");
            return new LoadedObjects(
                [.. lines.Where(line => line.What == RestoreLine.Table).Select(line => Loaded(line, lines, tables))],
                [.. lines, .. await ValidateAsync(request.Wishes[0].To.Database, lines, cancel)]);
        }
        catch (Exception failed) when (failed is PgServerException or IOException)
        {
            throw new ConfigException($"nothing was restored: {failed.Message}", failed);
        }
    }

    /// <summary>The rows of a table's partitions count as its own.</summary>
    private static LoadedTable Loaded(RestoreLine table, RestoreLine[] lines, Dictionary<uint, TableRows> tables)
    {
        RowSum sum = tables[table.Space].Sent;
        foreach (RestoreLine partition in lines.Where(line => line.What == RestoreLine.Object && line.Number == table.Space))
        {
            sum.Add(tables[partition.Space].Sent);
        }

        return new LoadedTable(table.Text, table.Name!, sum.Rows, sum.ToString());
    }

    private async Task<PgClient> OpenAsync(string? database, CancellationToken cancel)
    {
        PgClient session = await connect(database, cancel);
        try
        {
            await session.QueryAsync(database is null ? NeutralSettings.All : NeutralSettings.ForOwnPath, cancel);
            return session;
        }
        catch
        {
            session.Dispose();
            throw;
        }
    }

    private async Task LoadAsync(PgClient cluster, Dictionary<uint, TableRows> tables, CancellationToken cancel)
    {
        var loader = new StoredRowLoader(cluster);
        using (ReplayedRows rows = readRows(tables.Keys))
        {
            long all = tables.Keys.Sum(rows.CountOf), sent = 0;
            using DatabaseImage image = rows.OpenImage();
            while (image.MoveNext())
            {
                if (tables.TryGetValue(image.SpaceId, out TableRows? table))
                {
                    table.Sent.Add(image.Tuple);
                    loader.Add(table.Staged, image.Tuple);
                    if (++sent == all || loader.IsFull)
                    {
                        await loader.FlushAsync(cancel);
                        progress($"loading {table.Name}", sent, all);
                    }
                }
            }
        }

        foreach (TableRows table in tables.Values)
        {
            progress($"comparing {table.Name}", 0, 100);
            (long rows, string fingerprint) = await loader.SumAsync(table.Staged, cancel);
            if ((rows, fingerprint) != (table.Sent.Rows, table.Sent.ToString()))
            {
                throw new ConfigException($"nothing was restored: {table.Name} would have {rows} rows with fingerprint {fingerprint} "
                    + $"instead of {table.Sent.Rows} with {table.Sent}");
            }
        }
    }

    /// <summary>This step cannot be interrupted: nobody would know whether it was done.</summary>
    private async Task<RestoreLine[]> FinishAsync(PgClient cluster, Dictionary<uint, TableRows> tables, RestoreLine[] plan, string forLog)
    {
        RestoreLine[]? lines = null;
        try
        {
            lines = await cluster.RestoreAsync("FINISH", CancellationToken.None);
            await cluster.LogAsync(forLog, CancellationToken.None);
            return lines;
        }
        catch (Exception lost) when (lines is not null && lost is IOException or PgServerException)
        {
            return lines;
        }
        catch (Exception lost) when (lost is IOException or PgServerException { SqlState: Core.SqlStates.AdminShutdown or "40003" })
        {
            cluster.Dispose();
            if (await WasCommittedAsync(tables.Values.FirstOrDefault()?.Staged, lost.Message))
            {
                return plan;
            }

            throw;
        }
    }

    /// <summary>After a lost answer: a staged table has either got its name, or is dropped with its session.</summary>
    private async Task<bool> WasCommittedAsync(uint? staged, string reason)
    {
        var unknown =
            new ConfigException($"{reason}\nIt is not known whether the restore was committed: either all objects exist, or none");
        using var limit = new CancellationTokenSource(OutcomePatience);
        try
        {
            using PgClient next = staged is null ? throw unknown : await OpenAsync(null, limit.Token);
            while ((await next.RestoreAsync("LIST", limit.Token)).Any(line => line.Space == staged))
            {
                await Task.Delay(LookInterval, limit.Token);
            }

            return await next.ScalarAsync($"SELECT count(*) FROM _pico_table WHERE id = {staged}", limit.Token) == "1";
        }
        catch (Exception failed) when (failed is PgServerException or IOException or OperationCanceledException or ConfigException)
        {
            throw unknown;
        }
    }

    /// <summary>Validates the foreign keys between restored and existing tables. Returns a line for each that stays NOT VALID.</summary>
    private async Task<List<RestoreLine>> ValidateAsync(string database, RestoreLine[] lines, CancellationToken cancel)
    {
        var failures = new List<RestoreLine>();
        foreach (RestoreLine key in lines.Where(line => line.What == RestoreLine.Validation))
        {
            progress($"validating {key.Name}", 0, 100);
            try
            {
                using PgClient session = await OpenAsync(database, cancel);
                await session.QueryAsync(key.Text, cancel);
            }
            catch (Exception failed) when (failed is PgServerException or IOException or ConfigException or OperationCanceledException)
            {
                string reason = failed.Message.ReplaceLineEndings(" ");
                failures.Add(new(RestoreLine.LeftOut, $"the validation of {key.Name}, which is NOT VALID: {reason} Then run: {key.Text}"));
            }
        }

        return failures;
    }

    private sealed class TableRows(uint staged, string name)
    {
        public RowSum Sent;

        public uint Staged => staged;

        public string Name => name;
    }
}
