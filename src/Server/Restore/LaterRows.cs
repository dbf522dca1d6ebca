using Picodata.Backup;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Commands;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// A cluster that is larger than one machine begins without the rows of its sharded tables, and gets them when its replicasets have
/// joined (docs/internals/restore-objects.md).
///
/// U1 A table that waits for its rows refuses every statement. All are opened in one transaction, when each holds what the backup's
///    manifest counts.
/// U2 Rows are committed in the order of the backup. A run that follows an interrupted one skips as many as are there.
///    An advisory lock keeps a second run out.
/// U3 The command holds the rows of one commit, and an instance those of its own buckets.
/// </summary>
/// <param name="path">The backup.</param>
internal sealed class LaterRows(IFileSystem files, string path, BackupKeys keys, Action<string, long, long> progress)
{
    /// <summary>The key of the advisory lock: "restore" in ASCII.</summary>
    private const long LockKey = 0x726573746f7265;

    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>Bytes of rows that are committed at once.</summary>
    public int PieceBytes { get; init; } = 4 << 20;

    /// <summary>Marks tables that have no rows yet, in a restored directory on which nobody runs.</summary>
    public async Task SetAsideAsync(string directory, string backup, IEnumerable<BackedTable> tables, CancellationToken cancel)
    {
        var restoration = new Restoration(new StorageEnvironment(files), Guid.NewGuid, progress);
        await using LocalSql sql = await LocalSql.OpenAsync(await restoration.OpenAsync(directory, cancel), cancel);
        await sql.Session.RestoreAsync(
            $"HOLD {string.Join(", ", tables.Select(table => table.Id))} {PgClient.Literal(backup)}", cancel);
    }

    /// <summary>
    /// Loads the rows. Throws <see cref="ConfigException"/> when it cannot be done, and <see cref="BackupException"/> when the backup
    /// is not what its manifest says.
    /// </summary>
    public async Task<IReadOnlyList<BackedTable>> LoadAsync(PgClient cluster, CancellationToken cancel)
    {
        using BackedRows rows = BackedRows.Open(files, path, keys);
        string backup = rows.Manifest.Name;
        await cluster.QueryAsync(NeutralSettings.All, cancel);
        if (await cluster.ScalarAsync($"SELECT pg_try_advisory_lock({LockKey})", cancel) != "t")
        {
            throw new ConfigException("another run is loading rows into this cluster right now");
        }

        var loader = new StoredRowLoader(cluster) { CommitBytes = PieceBytes };
        Dictionary<uint, TableRows> tables = await FindWaitingAsync(cluster, loader, rows.Manifest, cancel);
        string names = string.Join(", ", tables.Values.Select(table => table.Wanted.Name));
        await cluster.LogAsync($"rows of backup {backup} are being loaded: {names}", cancel);
        await UntilSettledAsync(cluster, tables.Values, cancel);
        await CopyAsync(rows, loader, tables, cancel);
        foreach (TableRows table in tables.Values)
        {
            await CompareAsync(cluster, loader, table, cancel);
        }

        await ReleaseAsync(cluster, tables, cancel);
        await cluster.LogAsync($"rows of backup {backup} are complete, all compared: {names}", CancellationToken.None);
        return [.. tables.Values.Select(table => table.Wanted)];
    }

    private static async Task<Dictionary<uint, TableRows>> FindWaitingAsync(
        PgClient cluster, StoredRowLoader loader, BackupManifest manifest, CancellationToken cancel)
    {
        RestoreLine[] waiting = await cluster.RestoreAsync("LIST", cancel);
        var tables = new Dictionary<uint, TableRows>();
        foreach (BackedTable table in manifest.Tables)
        {
            if (Array.Find(waiting, line => line.Space == table.Id && line.Text == manifest.Name) is not { } line)
            {
                continue;
            }

            (long Rows, string Fingerprint) there = await loader.SumAsync(table.Id, cancel);
            if (there.Rows > 0 && line.Name is not null)
            {
                // an older version may have loaded them through SQL, which can change stored values
                await cluster.RestoreAsync($"CLEAR {table.Id}", cancel);
                there = default;
            }

            tables[table.Id] = new TableRows(table, there, line.Name) { HasOwnPlace = line.Number > 0 };
        }

        string others = string.Join(", ", waiting.Select(line => line.Text).Where(other => other.Length > 0).Distinct());
        return tables.Count > 0 ? tables : throw new ConfigException($"no table of this cluster waits for rows of backup {manifest.Name}"
            + (others.Length > 0 ? $", but some wait for {others}" : ""));
    }

    /// <summary>
    /// Empty tables belong to the replicasets as soon as their buckets are shared out: before that all rows would go to one.
    /// </summary>
    private async Task UntilSettledAsync(PgClient cluster, IReadOnlyCollection<TableRows> tables, CancellationToken cancel)
    {
        const string replicasets = "SELECT count(*) FROM _pico_replicaset WHERE state = 'ready'",
            rebalancing = "SELECT count(*) FROM _pico_db_config WHERE key = 'rebalancer_enabled' AND value::TEXT = 'true'",
            moving = "SELECT count(*) FROM _pico_bucket WHERE target_replicaset_name IS NOT NULL OR state <> 'active'",
            placing = """
                SELECT count(*) FROM _pico_placement JOIN _pico_replicaset r ON r.name = replicaset JOIN _pico_tier t ON t.name = r.tier
                WHERE r.state = 'ready' AND t.bucket_count > 0 AND pending_tables > 0
                """;
        if (await cluster.ScalarAsync(replicasets, cancel) is "0" or "1")
        {
            return;
        }

        bool rebalances = await cluster.ScalarAsync(rebalancing, cancel) != "0";
        if (!rebalances && tables.Sum(table => table.HasOwnPlace ? table.Wanted.Rows : -table.Wanted.Rows) < 0)
        {
            throw new ConfigException("rebalancer_enabled is off: most rows would go to one replicaset. "
                + "Run ALTER SYSTEM SET rebalancer_enabled = true, then run this again");
        }

        while ((rebalances && await cluster.ScalarAsync(moving, cancel) != "0") || await cluster.ScalarAsync(placing, cancel) != "0")
        {
            progress("waiting until the replicasets have their buckets", 0, 100);
            await Task.Delay(LookInterval, cancel);
        }
    }

    private async Task CopyAsync(BackedRows rows, StoredRowLoader loader, Dictionary<uint, TableRows> tables, CancellationToken cancel)
    {
        string? loading = null;
        for (bool isMore = true; isMore;)
        {
            cancel.ThrowIfCancellationRequested();
            isMore = rows.TryRead(Take);
            if (loader.IsFull || !isMore)
            {
                await loader.FlushAsync(cancel);
            }

            progress(loading is null ? "reading the backup" : $"loading {loading}", rows.Position, rows.Length);
        }

        void Take(uint space, ReadOnlySpan<byte> tuple)
        {
            if (tables.TryGetValue(space, out TableRows? table))
            {
                loading = table.Wanted.Name;
                if (table.Take(tuple))
                {
                    loader.Add(space, tuple);
                }
            }
        }
    }

    /// <summary>Both what was read and what the cluster holds must be what the manifest counts.</summary>
    private async Task CompareAsync(PgClient cluster, StoredRowLoader loader, TableRows table, CancellationToken cancel)
    {
        BackedTable wanted = table.Wanted;
        progress($"comparing {wanted.Name}", 0, 100);
        if ((table.Read.Rows, table.Read.ToString()) != (wanted.Rows, wanted.Fingerprint))
        {
            throw new BackupException($"{wanted.Name} has {table.Read.Rows} rows with fingerprint {table.Read} in the backup's snapshot, "
                + $"and {wanted.Rows} with {wanted.Fingerprint} in its manifest: run `picodata backup verify` for details");
        }

        (long rows, string fingerprint) = await loader.SumAsync(wanted.Id, cancel);
        if ((rows, fingerprint) != (wanted.Rows, wanted.Fingerprint))
        {
            await cluster.RestoreAsync($"CLEAR {wanted.Id}", cancel);
            throw new ConfigException($"{wanted.Name} had {rows} rows with fingerprint {fingerprint} instead of {wanted.Rows} with "
                + $"{wanted.Fingerprint}. It was emptied and is still waiting for its rows: run the command again");
        }
    }

    /// <summary>This step cannot be interrupted: nobody would know whether it was done.</summary>
    private async Task ReleaseAsync(PgClient cluster, Dictionary<uint, TableRows> tables, CancellationToken cancel)
    {
        var steps = new List<string> { $"RELEASE {string.Join(", ", tables.Keys)}" };
        if (tables.Values.Where(table => table.OlderName is not null).ToArray() is [_, ..] renamed)
        {
            using var past = new PastCatalog(BackedCatalog.Load(files, path, keys, cancel));
            steps.AddRange(renamed.Select(table => past.RenameBack(table.Wanted.Id, table.OlderName!)));
        }

        cancel.ThrowIfCancellationRequested();
        await cluster.RestoreAsync(string.Join(";\n", steps), CancellationToken.None);
    }

    /// <param name="there">The rows that an earlier run has committed.</param>
    /// <param name="olderName">The SQL name that a version before 0.3.0 has given the table; null if it has its own.</param>
    private sealed class TableRows(BackedTable wanted, (long Rows, string Fingerprint) there, string? olderName)
    {
        public RowSum Read;

        private bool continues = there.Rows == 0;

        public BackedTable Wanted => wanted;

        /// <summary>True for a table that leaves the home without the rebalancer.</summary>
        public bool HasOwnPlace { get; init; }

        public string? OlderName => olderName;

        /// <summary>
        /// Counts the backup's next row, and returns true if it has to be sent. None is sent unless the rows that are there are the
        /// backup's first ones: a replicaset may have lost some since.
        /// </summary>
        public bool Take(ReadOnlySpan<byte> tuple)
        {
            bool isMissing = continues;
            Read.Add(tuple);
            continues |= Read.Rows == there.Rows && Read.ToString() == there.Fingerprint;
            return isMissing;
        }
    }
}
