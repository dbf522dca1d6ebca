using System.Diagnostics;
using System.Text.RegularExpressions;
using Npgsql;
using Picodata.Peers;

namespace Picodata.EndToEnd;

/// <summary>What an instance of a test's cluster is to be.</summary>
/// <param name="Name">Its name in the cluster.</param>
/// <param name="FailureDomain">As of <c>--failure-domain</c>.</param>
/// <param name="Place">Its network namespace, or null for loopback.</param>
/// <param name="Server">The program that it is started with; null is the one that was built with the tests.</param>
internal sealed record NodePlan(string Name, string FailureDomain, NetworkPlace? Place = null, string? Server = null)
{
    /// <summary>More arguments of <c>picodata run</c>, for this one alone.</summary>
    public string[] Arguments { get; init; } = [];
}

/// <summary>Who rules a replicaset's rows, as <c>_pico_reign</c> says.</summary>
internal sealed record ReignSeen(string Primary, long Term, IReadOnlySet<string> InSync);

/// <summary>
/// A cluster of real processes: started together, killed, paused, stopped and started again by name. All its instances are named; the first
/// planned one founds the cluster, so that the first replicaset holds the rows.
/// </summary>
internal sealed partial class ClusterProcesses : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly Dictionary<string, InstanceProcess> nodes = [];

    private ClusterProcesses(string directory, int replicationFactor, IEnumerable<NodePlan> plans, string[] arguments)
    {
        Directory.CreateDirectory(directory);
        string? founder = null;
        string[] factor = arguments.Contains("--config") ? [] : ["--init-replication-factor", replicationFactor.ToString()];
        foreach (NodePlan plan in plans)
        {
            string[] peer = founder is null ? [] : ["--peer", founder];
            var node = InstanceProcess.Planned(
                Path.Combine(directory, plan.Name),
                [.. peer, "--instance-name", plan.Name, "--failure-domain", plan.FailureDomain, .. factor, .. arguments, .. plan.Arguments],
                plan.Place);
            node.Server = plan.Server ?? InstanceProcess.Program;
            founder ??= node.IprotoAddress;
            nodes.Add(plan.Name, node);
        }
    }

    /// <summary>Name of the replicaset that holds the rows.</summary>
    public static string DataReplicaset => "default_1";

    public IReadOnlyCollection<string> Names => nodes.Keys;

    public InstanceProcess this[string name] => nodes[name];

    /// <summary>Processes that run; a paused one counts.</summary>
    public IEnumerable<InstanceProcess> Running => nodes.Values.Where(node => !node.HasExited);

    /// <summary>Starts all and waits until the first replicaset is complete and in sync.</summary>
    /// <param name="arguments">More arguments of <c>picodata run</c>, the same for all. A <c>--config</c> among them has to say the replication factor.</param>
    public static async Task<ClusterProcesses> StartAsync(string directory, int replicationFactor, IEnumerable<NodePlan> plans, params string[] arguments)
    {
        var cluster = new ClusterProcesses(directory, replicationFactor, plans, arguments);
        try
        {
            bool isFirst = true;
            foreach (InstanceProcess node in cluster.nodes.Values)
            {
                // one after the other: who is in which replicaset must not depend on chance
                node.Launch();
                await node.UntilReadyAsync();
                if (isFirst)
                {
                    await cluster.UntilInSyncAsync(1);
                    isFirst = false;
                }
            }

            await cluster.UntilInSyncAsync(replicationFactor);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>i1, the home, and i2, each a replicaset with buckets. A new table is spread within a second or so.</summary>
    public static async Task<ClusterProcesses> StartTwoReplicasetsAsync(string directory)
    {
        ClusterProcesses cluster = await StartAsync(directory, replicationFactor: 1, Apart(2));
        try
        {
            await cluster["i1"].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
            await cluster.UntilAsync("each replicaset has buckets", async () => await cluster.AskAsync("SELECT count(DISTINCT current_replicaset_name) FROM _pico_bucket WHERE state = 'active'") is 2L);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>True when the table's rows are looked for at several replicasets.</summary>
    public static async Task<bool> IsSpreadAsync(NpgsqlConnection connection, string table)
    {
        await using var explain = new NpgsqlCommand($"EXPLAIN (FORMAT JSON) SELECT * FROM {table}", connection);
        return ((string)(await explain.ExecuteScalarAsync())!).Contains("\"Places\"", StringComparison.Ordinal);
    }

    /// <summary>
    /// True when a replicaset has buckets of the table. <see cref="IsSpreadAsync"/> is true earlier: a first map names the home only.
    /// </summary>
    public static async Task<bool> HasMovedAsync(NpgsqlConnection connection, string table, string replicaset = "default_2")
    {
        await using var explain = new NpgsqlCommand($"EXPLAIN ANALYZE SELECT count(*) FROM {table}", connection);
        await using NpgsqlDataReader lines = await explain.ExecuteReaderAsync();
        while (await lines.ReadAsync())
        {
            if (lines.GetString(0).StartsWith($"  {replicaset}: ", StringComparison.Ordinal))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Instances i1 .. iN, each in a region of its own.</summary>
    public static IEnumerable<NodePlan> Apart(int count) => Enumerable.Range(1, count).Select(number => new NodePlan($"i{number}", $"region=r{number}"));

    /// <summary>kill -9.</summary>
    public void Kill(string name) => nodes[name].Kill();

    /// <summary>Starts a killed or stopped instance again; returns when clients can use it.</summary>
    public Task StartAgainAsync(string name) => nodes[name].StartAgainAsync();

    /// <summary>The reign over the rows, asked of whoever answers; null when nobody does.</summary>
    public async Task<ReignSeen?> ReignAsync()
    {
        string sql = $"SELECT primary_name || ' ' || term::TEXT || ' ' || in_sync::TEXT FROM _pico_reign WHERE replicaset_name = '{DataReplicaset}'";
        if (await AskAsync(sql) is not string row)
        {
            return null;
        }

        string[] words = row.Split(' ', 3);
        return new ReignSeen(words[0], long.Parse(words[1]), Name().Matches(words[2]).Select(match => match.Value).ToHashSet());
    }

    /// <summary>The primary of the replicaset that holds the rows, by the catalog.</summary>
    public async Task<string> PrimaryAsync()
    {
        string? primary = null;
        await UntilAsync("somebody is primary", async () => (primary = (await ReignAsync())?.Primary) is not null);
        return primary!;
    }

    /// <summary>The Raft leader by the instances' logs: who began to govern under the highest term, provided that its process lives.</summary>
    public async Task<string> LeaderAsync()
    {
        string? leader = null;
        await UntilAsync("somebody governs", () =>
        {
            (string? name, long highest) = (null, -1);
            foreach (InstanceProcess node in nodes.Values)
            {
                foreach (Match match in node.LogLines().Select(line => Governs().Match(line)).Where(match => match.Success))
                {
                    long term = long.Parse(match.Groups[2].Value);
                    (name, highest) = term >= highest ? (match.Groups[1].Value, term) : (name, highest);
                }
            }

            leader = name;
            return Task.FromResult(name is not null && !nodes[name].HasExited);
        });
        return leader!;
    }

    /// <summary>Waits until so many instances, the primary among them, are in sync and all of them run.</summary>
    public Task UntilInSyncAsync(int count) => UntilAsync($"{count} instances are in sync", async () =>
        await ReignAsync() is { } reign && reign.InSync.Count >= count && reign.InSync.All(name => !nodes[name].HasExited));

    /// <summary>Output of <c>picodata status</c>, asked of one instance; empty when that does not answer.</summary>
    public async Task<string> StatusAsync(string name)
    {
        var start = new ProcessStartInfo(InstanceProcess.Program, ["status", "--peer", nodes[name].IprotoAddress, "--timeout", "5"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        using Process process = Process.Start(start)!;
        process.StandardInput.Close();
        Task<string> output = process.StandardOutput.ReadToEndAsync(), errors = process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        await errors;
        return await output;
    }

    /// <summary>
    /// Waits until so many instances are in sync, every instance is Online as the process that was started last, and the catalog has its majority without
    /// any one of them.
    /// </summary>
    public async Task UntilWholeAsync(int inSync)
    {
        await UntilInSyncAsync(inSync);
        await UntilAsync("all instances are Online", async () =>
            await AskAsync("SELECT count(*) FROM _pico_instance WHERE current_state::TEXT = target_state::TEXT AND target_state::TEXT LIKE '%Online%'") is long online && online == nodes.Count);
        string status = "";
        try
        {
            await UntilAsync("the catalog survives the loss of any instance", async () =>
                (status = await StatusAsync(await PrimaryAsync())).Length > 0 && !status.Contains("lose its majority", StringComparison.Ordinal));
        }
        catch (TimeoutException late)
        {
            throw new InvalidOperationException($"{status}\n{late.Message}", late);
        }
    }

    /// <summary>Waits until an instance serves, as after a failover. Then runs a text there once, and throws its error.</summary>
    public async Task<object?> RunAsync(string sql)
    {
        InstanceProcess? serving = null;
        await UntilAsync($"an instance can run {sql}", async () =>
        {
            (serving, _) = await TryAsync("SELECT 1");
            return serving is not null;
        });
        return await serving!.ScalarAsync(sql);
    }

    /// <summary>For conditions that are polled: one value, asked of whoever answers; null when nobody does, or after an error.</summary>
    public async Task<object?> AskAsync(string sql) => (await TryAsync(sql)).Value;

    private async Task<(InstanceProcess? Node, object? Value)> TryAsync(string sql)
    {
        foreach (InstanceProcess node in Running.ToArray())
        {
            try
            {
                await using var connection = new NpgsqlConnection(node.ConnectionString + ";Timeout=5;Command Timeout=5");
                await connection.OpenAsync();
                await using var command = new NpgsqlCommand(sql, connection);
                return (node, await command.ExecuteScalarAsync());
            }
            catch (Exception silent) when (silent is NpgsqlException or TimeoutException or InvalidOperationException)
            {
                // ask the next one
            }
        }

        return default;
    }

    /// <summary>Waits for a condition; throws with the tails of all logs when it does not come true in time.</summary>
    public async Task UntilAsync(string what, Func<Task<bool>> condition, TimeSpan? limit = null)
    {
        await Poll.UntilAsync(condition, what, (limit ?? Patience).TotalSeconds, pauseMs: 10, () => Logs(), longestPauseMs: 100);
    }

    /// <summary>Tails of all logs.</summary>
    public string Logs() => string.Join('\n', nodes.Select(pair => $"--- {pair.Key}{(pair.Value.HasExited ? " (ended)" : "")}\n{pair.Value.LogTail()}"));

    /// <summary>Ends all processes that run still.</summary>
    public ValueTask DisposeAsync()
    {
        foreach (InstanceProcess node in nodes.Values)
        {
            node.Dispose();
        }

        return ValueTask.CompletedTask;
    }

    [GeneratedRegex(@"[A-Za-z_][A-Za-z0-9_]*")]
    private static partial Regex Name();

    [GeneratedRegex(@"Governor I> (\S+) governs with term (\d+)")]
    private static partial Regex Governs();
}
