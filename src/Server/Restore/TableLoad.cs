using System.Globalization;
using static Picodata.Server.CopiedTable;

namespace Picodata.Server;

/// <summary>A table to restore, and the name that it gets.</summary>
/// <param name="Name">As the files call it; so is <paramref name="As"/>.</param>
internal sealed record TableWish(string Name, string As)
{
    public TableName From { get; init; } = new(Name);

    public TableName To { get; init; } = new(As);

    /// <summary>Its name while it is being loaded.</summary>
    public TableName Working => HiddenTable.NameOf(To);
}

/// <summary>What came back.</summary>
internal sealed record LoadedTable(TableWish Wish, long Rows, string Fingerprint)
{
    /// <summary>What is not as it was: one line each.</summary>
    public IReadOnlyList<string> Remarks { get; init; } = [];
}

/// <summary>
/// Puts tables of the past into a running cluster, under names that are free there.
///
/// T1 No table that is there is changed.
/// T2 The tables get their names in one transaction, when all rows are there and their counts and fingerprints are those of the past: users see all of it, or nothing.
/// T3 While that goes on a table is called <c>restoring_...</c>, and its comment says why. What an interruption leaves of it is removed at once or, when the process was killed, by the next run;
///    an advisory lock tells it from one that is being loaded.
/// </summary>
/// <param name="past">Session in the database where the tables are.</param>
/// <param name="connect">Opens a session in the cluster, in the database that they go to.</param>
internal sealed class TableLoad(PgClient past, Func<CancellationToken, Task<PgClient>> connect, Action<string, long, long> progress)
{
    private const string Mark = "unfinished: `picodata restore` is loading this table, or was killed; its next run removes it";

    private static readonly TimeSpan CleaningLimit = TimeSpan.FromSeconds(20);

    /// <summary>Working names that this run has locked.</summary>
    private readonly List<TableName> own = [];

    /// <summary>Types that this run has made, in that order.</summary>
    private readonly List<string> ownTypes = [];

    /// <summary>Throws <see cref="ConfigException"/> when it cannot be done; then nothing is left but what the message names.</summary>
    public async Task<IReadOnlyList<LoadedTable>> RunAsync(IReadOnlyList<TableWish> wishes, CancellationToken cancel)
    {
        try
        {
            using PgClient cluster = await connect(cancel);
            await cluster.QueryAsync("SET statement_timeout = 0; SET search_path = public", cancel);
            await RemoveLeftoversAsync(cluster, cancel);
            string names = string.Join(", ", wishes.Select(wish => wish.As));
            await HiddenTable.LogAsync(cluster, $"restore of tables begins: {names}", cancel);
            foreach (TableWish wish in wishes)
            {
                await MakeAsync(cluster, wish, cancel);
            }

            var loaded = new List<LoadedTable>();
            foreach (TableWish wish in wishes)
            {
                loaded.Add(await FillAsync(cluster, wish, cancel));
            }

            RestoredKeys keys = await RestoredKeys.ReadAsync(past, wishes, cancel);
            await ShowAsync(cluster, wishes, keys, $"restore of tables is complete, all rows compared: {names}", cancel);
            await keys.ValidateAsync(cluster);
            return loaded.ConvertAll(table => table with { Remarks = keys.RemarksOn(table.Wish) });
        }
        catch (Exception failed)
        {
            string left = own.Count == 0 ? "" : await RemoveAsync(failed);
            throw left.Length > 0 || failed is PgServerException or IOException ? new ConfigException($"nothing was restored: {failed.Message}{left}") : failed;
        }
    }

    private static async Task RemoveLeftoversAsync(PgClient cluster, CancellationToken cancel)
    {
        foreach (TableName working in await HiddenTable.FindAsync(cluster, Mark, cancel))
        {
            if (await HiddenTable.TryLockAsync(cluster, working, cancel))
            {
                await cluster.QueryAsync($"DROP TABLE IF EXISTS {working.Sql}", cancel);
                await cluster.QueryAsync(string.Create(CultureInfo.InvariantCulture, $"SELECT pg_advisory_unlock({HiddenTable.LockOf(working)})"), cancel);
            }
        }
    }

    /// <summary>The types of the table that the cluster has not, with their statements. One that it has is used as it is now: rows that do not fit it fail the load.</summary>
    private async Task<List<(string Name, string Statement)>> MissingTypesAsync(PgClient cluster, TableWish wish, CancellationToken cancel)
    {
        var missing = new List<(string, string)>();
        foreach (string?[] type in (await past.QueryAsync($"SELECT name, statement FROM pico_type_script({Text(wish.From.Sql)})", cancel))[0].Rows)
        {
            if (await cluster.ScalarAsync($"SELECT to_regtype({Text(type[0])})", cancel) is null)
            {
                missing.Add((type[0]!, type[1]!));
            }
        }

        return missing;
    }

    /// <summary>The empty table, under its working name; names of indexes and sequences are the final ones.</summary>
    private async Task MakeAsync(PgClient cluster, TableWish wish, CancellationToken cancel)
    {
        if (!await HiddenTable.TryLockAsync(cluster, wish.Working, cancel))
        {
            throw new ConfigException($"somebody else is restoring {wish.As} at this moment");
        }

        own.Add(wish.Working);
        if (await cluster.ScalarAsync($"SELECT to_regclass({Text(wish.To.Sql)})", cancel) is not null)
        {
            throw new ConfigException($"nothing was restored: {wish.As} exists, and nothing is ever overwritten. Give the old table another name with --as");
        }

        IReadOnlyList<PgResult> script = await past.QueryAsync($"SELECT pico_table_script({Text(wish.Name)}, {Text(wish.To.Name)}, {Text(wish.To.Schema)})", cancel);
        if (await past.ScalarAsync($"SELECT relpersistence FROM pg_class WHERE oid = {Text(wish.From.Sql)}::regclass", cancel) == "u")
        {
            throw new ConfigException($"nothing was restored: {wish.Name} is UNLOGGED, and backups do not hold rows of such tables");
        }

        // its own space is empty, and only that was read from the backup
        if (await past.ScalarAsync($"SELECT CASE WHEN relispartition THEN pg_partition_root(oid) END FROM pg_class WHERE oid = {Text(wish.From.Sql)}::regclass", cancel) is { } root)
        {
            throw new ConfigException($"nothing was restored: {wish.Name} is a partition, and its rows are those of {root}. Restore that table with --table and --as, and take the rows from there");
        }

        HashSet<string> tiers = [.. (await cluster.QueryAsync("SELECT name FROM _pico_tier", cancel))[0].Rows.Select(row => row[0]!)];
        List<(string Name, string Statement)> types = await MissingTypesAsync(cluster, wish, cancel);
        string[] steps = [.. types.Select(type => type.Statement), .. script[0].Rows.Select(row => InTier(row[0]!, tiers)), .. HiddenTable.Hide(wish.To, Mark)];
        if (await cluster.ScalarAsync($"SELECT to_regnamespace({Text(Quoted(wish.To.Schema))})", cancel) is null)
        {
            throw new ConfigException($"nothing was restored: there is no schema {wish.To.Schema} for {wish.As}. Say CREATE SCHEMA, or name another one with --as");
        }

        await cluster.QueryAsync(string.Join(";\n", steps), cancel);
        ownTypes.AddRange(types.Select(type => type.Name));
    }

    /// <summary>A table of a tier that the cluster does not have goes to its default tier.</summary>
    private static string InTier(string statement, HashSet<string> tiers)
    {
        const string clause = " IN TIER ";
        int at = statement.StartsWith("CREATE TABLE ", StringComparison.Ordinal) ? statement.LastIndexOf(clause, StringComparison.Ordinal) : -1;
        return at < 0 || tiers.Contains(statement[(at + clause.Length)..].Trim('"')) ? statement : statement[..at];
    }

    private async Task<LoadedTable> FillAsync(PgClient cluster, TableWish wish, CancellationToken cancel)
    {
        CopiedTable table = await CopiedTable.OfAsync(past, wish.From, cancel);
        (long Rows, string Fingerprint) wanted = await table.SumAsync(past, wish.From, cancel);
        long rows = 0;
        await table.CopyAsync(past, cluster, wish.Working, 0, more => progress($"loading {wish.As}", (rows += more) * 100 / Math.Max(1, wanted.Rows), 100), cancel);
        await CopySequencesAsync(cluster, wish, table.Columns, cancel);
        progress($"comparing {wish.As}", 0, 100);
        (long Rows, string Fingerprint) given = await table.SumAsync(cluster, wish.Working, cancel);
        return given == wanted
            ? new LoadedTable(wish, wanted.Rows, wanted.Fingerprint)
            : throw new ConfigException($"nothing was restored: {wish.As} would have {given.Rows} rows with fingerprint {given.Fingerprint} instead of {wanted.Rows} with {wanted.Fingerprint}");
    }

    /// <summary>Sequences that columns own go on where they were.</summary>
    private async Task CopySequencesAsync(PgClient cluster, TableWish wish, IEnumerable<string> columns, CancellationToken cancel)
    {
        foreach (string column in columns)
        {
            string plain = Text(column[1..^1].Replace("\"\"", "\"", StringComparison.Ordinal));
            if (await past.ScalarAsync($"SELECT pg_get_serial_sequence({Text(wish.From.Sql)}, {plain})", cancel) is { } sequence)
            {
                string? next = await past.ScalarAsync($"SELECT nextval({Text(sequence)})", cancel);
                await cluster.QueryAsync($"SELECT setval(pg_get_serial_sequence({Text(wish.Working.Sql)}, {plain}), {next}, false)", cancel);
            }
        }
    }

    /// <param name="word">For the log, when it is done.</param>
    private async Task ShowAsync(PgClient cluster, IReadOnlyList<TableWish> wishes, RestoredKeys keys, string word, CancellationToken cancel)
    {
        var steps = new List<string>();
        foreach (TableWish wish in wishes)
        {
            steps.AddRange(await HiddenTable.ShowAsync(past, wish.From, wish.To, cancel));
            steps.AddRange(await RightsAsync(cluster, wish, cancel));
        }

        steps.AddRange(keys.Statements());
        cancel.ThrowIfCancellationRequested();
        bool isDone = false;
        try
        {
            // not to be interrupted: nobody would know whether it was done
            await cluster.QueryAsync(string.Join(";\n", steps), CancellationToken.None);
            isDone = true;
            await HiddenTable.LogAsync(cluster, word, CancellationToken.None);
        }
        catch (Exception untold) when (isDone && (untold is IOException or PgServerException))
        {
            // the log lacks a line
        }
        catch (IOException)
        {
            using PgClient next = await connect(cancel);
            await OutliveAsync(next, cancel);
            if (await next.ScalarAsync($"SELECT to_regclass({Text(wishes[0].Working.Sql)})", cancel) is not null)
            {
                throw;
            }

            // it was done, and only the answer was lost
        }
    }

    /// <summary>The owner, and who may do what, as far as the cluster knows these users.</summary>
    private async Task<IEnumerable<string>> RightsAsync(PgClient cluster, TableWish wish, CancellationToken cancel)
    {
        HashSet<string> users = [.. (await cluster.QueryAsync("SELECT name FROM _pico_user", cancel))[0].Rows.Select(row => row[0]!)];
        string of = $"FROM _pico_table AS t WHERE t.name = {Text(wish.Name)}";
        IReadOnlyList<PgResult> owner = await past.QueryAsync($"SELECT u.name FROM _pico_user AS u WHERE u.id = (SELECT t.owner {of})", cancel);
        IReadOnlyList<PgResult> grants = await past.QueryAsync(
            $"SELECT p.privilege, u.name FROM _pico_privilege AS p JOIN _pico_user AS u ON u.id = p.grantee_id WHERE p.object_type = 'table' AND p.object_id = (SELECT t.id {of})", cancel);
        return
        [
            .. owner[0].Rows.Where(row => users.Contains(row[0]!)).Select(row => $"ALTER TABLE {wish.To.Sql} OWNER TO {Quoted(row[0]!)}"),
            .. grants[0].Rows.Where(row => users.Contains(row[1]!)).Select(row => $"GRANT {row[0]} ON TABLE {wish.To.Sql} TO {Quoted(row[1]!)}"),
        ];
    }

    /// <summary>Waits until the session before this one is over: then nothing changes any more that it has begun.</summary>
    private async Task OutliveAsync(PgClient next, CancellationToken cancel)
    {
        foreach (TableName working in own)
        {
            await next.QueryAsync(string.Create(CultureInfo.InvariantCulture, $"SELECT pg_advisory_lock({HiddenTable.LockOf(working)})"), cancel);
        }
    }

    /// <summary>Returns what there is to say of what is left.</summary>
    private async Task<string> RemoveAsync(Exception reason)
    {
        using var limit = new CancellationTokenSource(CleaningLimit);
        try
        {
            using PgClient next = await connect(limit.Token);
            await OutliveAsync(next, limit.Token);
            await RemoveLeftoversAsync(next, limit.Token);
            foreach (string type in Enumerable.Reverse(ownTypes))
            {
                await next.QueryAsync($"DROP TYPE IF EXISTS {type}", limit.Token);
            }

            await HiddenTable.LogAsync(next, $"restore of tables FAILED, and nothing is left of it: {reason.Message}", limit.Token);
            return "";
        }
        catch (Exception failed) when (failed is PgServerException or IOException or ConfigException or OperationCanceledException)
        {
            return $"\nThe next run removes what may be left: {string.Join(", ", own)}" + (ownTypes.Count == 0 ? "" : $"\nThese types were made for it, and may have to be dropped: {string.Join(", ", ownTypes)}");
        }
    }
}
