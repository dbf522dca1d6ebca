using System.Diagnostics;
using System.Globalization;
using Npgsql;
using Picodata.EndToEnd;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Bench;

/// <summary>On two replicasets: what archiving costs, how soon a commit can be restored, and the size of an incremental backup.</summary>
/// <param name="plainServer">The program of the cluster without an archive; null for this build.</param>
internal sealed class ShardedBackupRun(string root, int seconds, int rows, string? plainServer)
{
    private const int Clients = 8, Rounds = 4;

    private string Archive => Path.Combine(root, "archive");

    private string Backups => Path.Combine(root, "backups");

    public void Run() => FixedCode.Run(RunAsync);

    private static async Task UntilSpreadAsync(ClusterProcesses cluster, string table)
    {
        await using NpgsqlConnection connection = await cluster["i1"].OpenAsync();
        await cluster.UntilAsync($"{table} is spread", () => ClusterProcesses.HasMovedAsync(connection, table));
        await ShardsRun.UntilSharedAsync(cluster, 2);
    }

    /// <summary>Returns how many operations the clients have done.</summary>
    private static async Task<int> WorkAsync(ClusterProcesses cluster, TimeSpan length, Func<NpgsqlConnection, int, Random, Task> work)
    {
        InstanceProcess[] instances = [.. cluster.Running];
        NpgsqlConnection[] connections = await Task.WhenAll(Enumerable.Range(0, Clients).Select(i => instances[i % 2].OpenAsync()));
        var watch = Stopwatch.StartNew();
        int[] counts = await Task.WhenAll(connections.Select(async (connection, client) =>
        {
            await using (connection)
            {
                (int done, var chance) = (0, new Random(client));
                for (; watch.Elapsed < length; done++)
                {
                    await work(connection, client, chance);
                }

                return done;
            }
        }));
        return counts.Sum();
    }

    private async Task RunAsync()
    {
        await using ClusterProcesses archived = await ClusterProcesses.StartAsync(
            Path.Combine(root, "archived"), 1, ClusterProcesses.Apart(2),
            "--archive-dir", Archive, "--backup-dir", Backups, "--memtx-memory", "1G");
        SpreadAccounts accounts = await SpreadAccounts.CreateAsync(archived, 2);
        await CompareAsync(archived, accounts);
        await MeasureIncrementalAsync(archived);
        await MeasureExposureAsync(archived);
    }

    /// <summary>The clusters take turns, and the one that rests is idle.</summary>
    private async Task CompareAsync(ClusterProcesses archived, SpreadAccounts archivedAccounts)
    {
        await using ClusterProcesses plain = await ClusterProcesses.StartAsync(
            Path.Combine(root, "plain"), 1, ClusterProcesses.Apart(2).Select(plan => plan with { Server = plainServer }), "--memtx-memory",
            "1G");
        (ClusterProcesses Cluster, SpreadAccounts Accounts)[] sides =
            [(archived, archivedAccounts), (plain, await SpreadAccounts.CreateAsync(plain, 2))];
        foreach (string kind in new[] { "statements by the key", "transfers" })
        {
            int[] done = [0, 0];
            for (int turn = -4; turn < Rounds * 4; turn++)
            {
                // The order is a, b, b, a. The first four turns warm up.
                int side = (turn + 5) / 2 % 2;
                (ClusterProcesses cluster, SpreadAccounts accounts) = sides[side];
                int count =
                    await WorkAsync(cluster, TimeSpan.FromSeconds(seconds / 8.0), (connection, client, chance) => kind == "transfers"
                    ? accounts.TransferAsync(connection, chance)
                    : accounts.VisitAsync(connection, $"default_{(client % 2) + 1}", client));
                done[side] += turn < 0 ? 0 : count;
            }

            string ratio = Ratios.Of($"{kind} with an archive, against without", (double)done[0] / done[1]);
            Console.WriteLine(
                $"   {kind}: {done[0] / seconds:N0}/s with an archive, {done[1] / seconds:N0}/s without: {ratio} (goal: 0.95x)");
        }
    }

    private async Task MeasureIncrementalAsync(ClusterProcesses cluster)
    {
        InstanceProcess home = cluster["i1"];
        await home.ScalarAsync("CREATE TABLE big (id bigint PRIMARY KEY, k int, filler text)");
        await UntilSpreadAsync(cluster, "big");
        for (int first = 1; first <= rows; first += 50_000)
        {
            await home.ScalarAsync(
                $"INSERT INTO big SELECT g, g, md5(g::text) FROM generate_series({first}, {Math.Min(rows, first + 49_999)}) g");
        }

        long full = await BackUpAsync("BACKUP");
        await home.ScalarAsync("UPDATE big SET k = k + 1 WHERE id % 100 = 0");
        long incremental = await BackUpAsync("BACKUP INCREMENTAL");
        double share = Ratios.Note("incremental backup, % of the full one", 100.0 * incremental / full);
        Console.WriteLine(
            $"   after 1 % of {rows:N0} rows changed: {incremental >> 10:N0} KiB of {full >> 10:N0} KiB, {share:F2} % (goal: 3 %)");

        async Task<long> BackUpAsync(string statement) =>
            new DirectoryInfo(
                Path.Combine(Backups, (string)(await home.ScalarAsync(statement))!)).EnumerateFiles().Sum(file => file.Length);
    }

    private async Task MeasureExposureAsync(ClusterProcesses cluster)
    {
        await cluster["i1"].ScalarAsync($"CREATE TABLE {AckedWriters.Table} (id BIGINT PRIMARY KEY, writer INT)");
        await UntilSpreadAsync(cluster, AckedWriters.Table);
        object? id = await cluster["i1"].ScalarAsync($"SELECT id FROM _pico_table WHERE name = '{AckedWriters.Table}'");
        var growth = new ArchiveGrowth(Archive);
        await using AckedWriters writers = await AckedWriters.StartAsync(() => [.. cluster.Running], Clients);
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        await writers.StopAsync();
        await cluster.UntilAsync(
            "all commits are archived", async () =>
                await cluster.AskAsync("SELECT count(*) FROM _pico_recovery_window WHERE state = 'pending'") is 0L);
        cluster.Kill("i1");
        cluster.Kill("i2");

        Dictionary<long, long> restorable = RestorableAt(growth, Convert.ToUInt32(id, CultureInfo.InvariantCulture));
        double[] times =
            [.. writers.Acks.Select(ack => Math.Max(0, (restorable[ack.Id] - ack.Ended) * 1000.0 / Stopwatch.Frequency)).Order()];
        Ratios.Note("p99 from the acknowledgement to a restorable mark, s", CheckpointLatency.Percentile(times, 0.99) / 1000);
        Console.WriteLine(
            $"   {times.Length / seconds:N0} commits/s, from the acknowledgement to a restorable mark: "
                + $"{CheckpointLatency.Describe(times)} ms (goal: p99 1000)");
    }

    /// <summary>For each row of the table: when the archives had the first mark after it, and all that leads there.</summary>
    private static Dictionary<long, long> RestorableAt(ArchiveGrowth growth, uint table)
    {
        var written = new List<(long Id, bool IsAtHome, long Lsn)>();
        var marks = new List<(ClusterMark Mark, long At)>();
        var ownerRows = new Dictionary<long, long>();
        growth.Read((string path, LogBlock block, in LogRow row, long at) =>
        {
            bool isAtHome = !path.Contains(".replicasets", StringComparison.Ordinal);
            if (!isAtHome)
            {
                ownerRows.TryAdd(row.Header.Lsn, at);
            }

            if (row.Body.SpaceId == table)
            {
                var tuple = new MsgPackReader(block.Bytes(row.Body.Tuple));
                tuple.ReadArrayHead();
                written.Add((tuple.ReadInt64(), isAtHome, row.Header.Lsn));
            }
            else if (row.Body.Tuple.Exists && ClusterMark.Read(row.Body.SpaceId, block.Bytes(row.Body.Tuple)) is { Parts.Count: 1 } mark)
            {
                marks.Add((mark, at));
            }
        });
        return written.ToDictionary(row => row.Id, row =>
        {
            (ClusterMark mark, long at) = marks.First(seen => (row.IsAtHome ? seen.Mark.Home : seen.Mark.Parts[0].Place).Lsn >= row.Lsn);
            return Math.Max(at, ownerRows[mark.Parts[0].Place.Lsn]);
        });
    }
}
