using System.Globalization;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Storage;
using static Picodata.Server.CopiedTable;

namespace Picodata.Server;

/// <summary>
/// A cluster that is larger than one machine begins without the rows of its sharded tables, and gets them when its replicasets are there (docs/internals/backup.md).
///
/// U1 A table that waits for its rows is called <c>restoring_...</c>, and its comment names the backup. All get their names and comments back in one transaction, when each holds what the backup's manifest
///    counts: users see one moment, or no table.
/// U2 Rows go in by commits of some megabytes, in the order of the primary key. Who was interrupted or killed goes on behind those that are there; an advisory lock keeps a second one out.
/// U3 The command holds one piece of rows, an instance those of its own buckets.
/// </summary>
/// <param name="path">The backup.</param>
internal sealed class LaterRows(IFileSystem files, string path, BackupKeys keys, Action<string, long, long> progress)
{
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(250);

    private readonly StorageEnvironment environment = new(files);

    /// <summary>Directory for what is needed meanwhile.</summary>
    public string Temporary { get; init; } = Path.GetTempPath();

    /// <summary>Bytes of rows that are held at once.</summary>
    public int PieceBytes { get; init; } = 32 << 20;

    /// <summary>Comment of a table that waits.</summary>
    private static string MarkOf(string backup) => $"{Sql.SqlEngine.AwaitsRowsMark} --path .../{backup} --rows --peer ADDRESS";

    /// <summary>Marks tables that have no rows yet, in a restored directory on which nobody runs.</summary>
    public async Task SetAsideAsync(string directory, string backup, IEnumerable<BackedTable> tables, CancellationToken cancel)
    {
        await using LocalSql sql = await LocalSql.OpenAsync(await new Restoration(environment, Guid.NewGuid, progress).OpenAsync(directory, cancel), cancel);
        var steps = new List<string>();
        foreach (BackedTable table in tables)
        {
            steps.AddRange(HiddenTable.Hide(await TableName.OfStoredAsync(sql.Session, table.Name, cancel), MarkOf(backup)));
        }

        await sql.Session.QueryAsync(string.Join(";\n", steps), cancel);
    }

    /// <summary>Brings the rows. Throws <see cref="ConfigException"/> when it cannot be done, <see cref="BackupException"/> when the backup is not what it says; run again, it goes on where it was.</summary>
    public async Task<IReadOnlyList<BackedTable>> LoadAsync(PgClient cluster, CancellationToken cancel)
    {
        using BackedRows rows = BackedRows.Open(files, path, keys);
        string backup = rows.Manifest.Name;

        // children may come before their parents
        await cluster.QueryAsync("SET statement_timeout = 0; SET session_replication_role = replica", cancel);
        HashSet<string> marked = [.. (await HiddenTable.FindAsync(cluster, MarkOf(backup), cancel)).Select(hidden => HiddenTable.FinalName(hidden)?.ToString()).OfType<string>()];
        BackedTable[] waiting = [.. rows.Manifest.Tables.Where(table => marked.Contains(table.Name))];
        if (waiting.Length == 0)
        {
            throw new ConfigException($"no table of this cluster waits for rows of backup {backup}");
        }

        string names = string.Join(", ", waiting.Select(table => table.Name));
        await HiddenTable.LogAsync(cluster, $"rows of backup {backup} are being loaded: {names}", cancel);
        var restoration = new Restoration(environment, Guid.NewGuid, (_, _, _) => { }) { Keys = keys };
        await using PastTables past = await PastTables.OpenAsync(files, Temporary, directory => restoration.OpenDefinitionsAsync(directory, path, cancel), cancel);
        foreach (PastKey key in await PastKey.AllAsync(past.Session, cancel))
        {
            // the local tables are emptied one by one
            await past.Session.QueryAsync(key.Drop(), cancel);
        }

        var loads = new Dictionary<uint, TableRows>();
        foreach (BackedTable table in waiting)
        {
            loads.Add(table.Id, await BeginAsync(past.Session, cluster, table, cancel));
        }

        await UntilSettledAsync(cluster, cancel);
        await CopyAsync(rows, past, cluster, loads, cancel);
        foreach (TableRows load in loads.Values)
        {
            progress($"comparing {load.Wanted.Name}", 0, 100);
            load.Compare(await load.Table.SumAsync(cluster, load.Working, cancel));
        }

        await ShowAsync(past.Session, cluster, loads.Values.Select(load => load.Table), cancel);
        await HiddenTable.LogAsync(cluster, $"rows of backup {backup} are complete, all compared: {names}", cancel);
        return waiting;
    }

    private static async Task<TableRows> BeginAsync(PgClient past, PgClient cluster, BackedTable table, CancellationToken cancel)
    {
        TableName name = await TableName.OfStoredAsync(past, table.Name, cancel), working = HiddenTable.NameOf(name);
        if (!await HiddenTable.TryLockAsync(cluster, working, cancel))
        {
            throw new ConfigException($"somebody else is loading rows of {table.Name} at this moment");
        }

        string there = (await cluster.ScalarAsync($"SELECT count(*) FROM {working.Sql}", cancel))!;
        return new TableRows(table, working, await OfAsync(past, name, cancel), long.Parse(there, CultureInfo.InvariantCulture));
    }

    /// <summary>Empty tables belong to the replicasets as soon as their buckets are shared out: before that all rows would go to one.</summary>
    private async Task UntilSettledAsync(PgClient cluster, CancellationToken cancel)
    {
        if (await cluster.ScalarAsync("SELECT count(*) FROM _pico_replicaset WHERE state = 'ready'", cancel) is "0" or "1")
        {
            return;
        }

        if (await cluster.ScalarAsync("SELECT count(*) FROM _pico_db_config WHERE key = 'rebalancer_enabled' AND value::TEXT = 'true'", cancel) == "0")
        {
            throw new ConfigException("rebalancer_enabled is off: all rows would go to one replicaset. Say ALTER SYSTEM SET rebalancer_enabled = true, then run this again");
        }

        while (await cluster.ScalarAsync("SELECT count(*) FROM _pico_bucket WHERE target_replicaset_name IS NOT NULL OR state <> 'active'", cancel) != "0")
        {
            progress("waiting until the replicasets have their buckets", 0, 100);
            await Task.Delay(LookInterval, cancel);
        }
    }

    private async Task CopyAsync(BackedRows rows, PastTables past, PgClient cluster, Dictionary<uint, TableRows> loads, CancellationToken cancel)
    {
        for (bool isMore = true; isMore;)
        {
            var touched = new HashSet<TableRows>();
            long bytes = 0;
            using (Transaction piece = past.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
            {
                piece.BeginStatement();
                while (bytes < PieceBytes && (isMore = rows.TryRead(Take)))
                {
                    cancel.ThrowIfCancellationRequested();
                }

                piece.EndStatement();
                piece.Commit();

                void Take(uint spaceId, ReadOnlySpan<byte> tuple)
                {
                    if (!loads.TryGetValue(spaceId, out TableRows? load))
                    {
                        return;
                    }

                    load.Read.Add(tuple);
                    touched.Add(load);
                    bytes += tuple.Length;
                    if (piece.Insert(spaceId, tuple).Outcome != WriteOutcome.Done)
                    {
                        throw new BackupException($"{path}: {load.Wanted.Name} has two rows with one key: `picodata backup verify` tells more");
                    }
                }
            }

            foreach (TableRows load in touched)
            {
                await load.CopyAsync(past.Session, cluster, cancel);
                progress($"loading {load.Wanted.Name}", rows.Position, rows.Length);
            }
        }
    }

    private static async Task ShowAsync(PgClient past, PgClient cluster, IEnumerable<CopiedTable> tables, CancellationToken cancel)
    {
        var steps = new List<string>();
        foreach (CopiedTable table in tables)
        {
            steps.AddRange(await HiddenTable.ShowAsync(past, table.Name, table.Name, cancel));
        }

        cancel.ThrowIfCancellationRequested();
        await cluster.QueryAsync(string.Join(";\n", steps), CancellationToken.None); // not to be interrupted: nobody would know whether it was done
    }

    /// <summary>The rows of one table on their way.</summary>
    /// <param name="there">So many of the first ones were in the cluster when this began.</param>
    private sealed class TableRows(BackedTable wanted, TableName working, CopiedTable table, long there)
    {
        /// <summary>As they stand in the backup.</summary>
        public RowSum Read;

        private RowSum values;
        private long passed;

        public BackedTable Wanted => wanted;

        public TableName Working => working;

        public CopiedTable Table => table;

        /// <summary>Takes the piece that is in the local table, and empties that.</summary>
        public async Task CopyAsync(PgClient past, PgClient cluster, CancellationToken cancel)
        {
            (long rows, string fingerprint) = await table.SumAsync(past, table.Name, cancel);
            values.AddText(fingerprint);
            if (passed + rows > there)
            {
                await table.CopyAsync(past, cluster, working, Math.Max(0, there - passed), static _ => { }, cancel);
            }

            passed += rows;
            await past.QueryAsync($"TRUNCATE TABLE {table.Name.Sql}", cancel);
        }

        /// <summary>What was read must be what the backup counts, and what the cluster has must be what was read.</summary>
        public void Compare((long Rows, string Fingerprint) found)
        {
            if (Read.Rows != wanted.Rows || Read.ToString() != wanted.Fingerprint)
            {
                throw new BackupException($"{wanted.Name} has {Read.Rows} rows with fingerprint {Read} in the backup's snapshot, and {wanted.Rows} with {wanted.Fingerprint} in its manifest: `picodata backup verify` tells more");
            }

            if (found != (passed, values.ToString()))
            {
                throw new ConfigException($"{working} has {found.Rows} rows with fingerprint {found.Fingerprint} instead of {passed} with {values}: somebody has changed them. Say SET session_replication_role = replica; DELETE FROM {working.Sql}, then run this again");
            }
        }
    }
}
