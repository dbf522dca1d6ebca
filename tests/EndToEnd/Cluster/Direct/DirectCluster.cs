using Npgsql;
using Picodata.EndToEnd.Watching;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Three replicasets of one instance each with a third of the buckets: i1 is the home, and i2 has the rows of <see cref="Keys"/>.</summary>
public sealed class DirectCluster : IAsyncLifetime
{
    /// <summary>No test creates more tables than this.</summary>
    private const int TablesInUse = 16;

    private readonly TempDirectory directory = new();
    private int tables;

    /// <summary>The HTTP address of i2.</summary>
    public string Door { get; } = $"127.0.0.1:{Ports.Next()}";

    /// <summary>Values of an integer distribution key.</summary>
    public long[] Keys { get; private set; } = [];

    /// <summary>Those whose rows i3 has.</summary>
    public long[] OtherKeys { get; private set; } = [];

    /// <summary>One whose rows the home has.</summary>
    public long HomeKey => HomeKeys[0];

    public long[] HomeKeys => [.. Enumerable.Range(1, 300).Select(id => (long)id).Except(Keys).Except(OtherKeys)];

    internal ClusterProcesses Processes { get; private set; } = null!;

    public static async Task<object?> RunAsync(NpgsqlConnection connection, string sql)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        return await command.ExecuteScalarAsync();
    }

    /// <summary>The SQLSTATE of a statement that has to fail.</summary>
    public static async Task<string> StateOfAsync(NpgsqlConnection connection, string sql) => (await Assert.ThrowsAsync<PostgresException>(() => RunAsync(connection, sql))).SqlState;

    /// <summary>A query for another session: whether this client's last statement, or the block that it ended, was direct.</summary>
    public static string WasDirect(NpgsqlConnection client) =>
        $"SELECT EXISTS (SELECT FROM _pico_direct_session WHERE pid = {client.ProcessID})";

    public async ValueTask InitializeAsync()
    {
        IEnumerable<NodePlan> plans = ClusterProcesses.Apart(3).Select(plan => plan.Name switch
        {
            "i1" => plan with { Arguments = ["--audit", AuditOf("i1").Path] },
            "i2" => plan with { Arguments = [.. Scraped.Listen(Door), "--audit", AuditOf("i2").Path] },
            _ => plan,
        });
        Processes = await ClusterProcesses.StartAsync(directory.Sub("c"), replicationFactor: 1, plans);
        await AtHomeAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await AtHomeAsync("ALTER SYSTEM SET max_prepared_transactions = 10");
        await Processes.UntilAsync("each replicaset has buckets", async () =>
            await Processes.AskAsync("SELECT count(DISTINCT current_replicaset_name) FROM _pico_bucket WHERE state = 'active' AND target_replicaset_name IS NULL") is 3L);
        await AtHomeAsync("CREATE TABLE sample (id bigint PRIMARY KEY); INSERT INTO sample SELECT generate_series(1, 300)");
        (Keys, OtherKeys) = (await KeysAtAsync(Processes, "i2"), await KeysAtAsync(Processes, "i3"));
    }

    /// <summary>The ids of the table <c>sample</c> whose buckets the replicaset of an instance has.</summary>
    internal static async Task<long[]> KeysAtAsync(ClusterProcesses processes, string instance) => (long[])(await processes[instance].ScalarAsync(
        $"""
        SELECT array_agg(s.id ORDER BY s.id) FROM sample s JOIN _pico_bucket b ON s.bucket_id BETWEEN b.bucket_id_start AND b.bucket_id_end
        WHERE b.current_replicaset_name = (SELECT replicaset_name FROM _pico_instance WHERE name = '{instance}')
        """))!;

    /// <summary>i3 has no audit log.</summary>
    internal AuditFile AuditOf(string instance) => new(directory.Sub($"{instance}.audit"));

    public async ValueTask DisposeAsync()
    {
        await Processes.DisposeAsync();
        directory.Dispose();
    }

    public Task<object?> AtHomeAsync(string sql) => Processes["i1"].ScalarAsync(sql);

    /// <summary>Direct statements that i2 has run, or direct blocks that it has committed.</summary>
    public async Task<double> CountAsync(string what = "direct_statements") => (await Scraped.FromAsync(Door)).Sum($"pico_sql_{what}_total");

    /// <summary>Transactions of i2's clients that have needed the home for a reason.</summary>
    /// <param name="reason">Null for all.</param>
    public async Task<double> CountAtHomeAsync(string? reason = null) =>
        (await Scraped.FromAsync(Door)).Sum("pico_sql_home_transactions_total", reason is null ? "reason=" : $"reason=\"{reason}\"");

    /// <summary>A new table whose distribution key is its column id, with a row for each of the first ten <see cref="Keys"/>: n is 0.</summary>
    public async Task<string> TableAsync(string more = "")
    {
        int number = Interlocked.Increment(ref tables);
        string name = $"t{number}";
        await (number % TablesInUse == 0 ? DropUsersAsync(before: number - TablesInUse) : Task.CompletedTask);
        await AtHomeAsync($"CREATE TABLE {name} (id bigint PRIMARY KEY, n int NOT NULL DEFAULT 0{more}); INSERT INTO {name} (id) SELECT unnest(ARRAY[{string.Join(',', Keys[..10])}])");
        await UntilMovedAsync(name);
        return name;
    }

    /// <summary>Runs a statement that may be repeated until the home has not heard of it once.</summary>
    public Task UntilDirectAsync(NpgsqlConnection connection, string sql) => Processes.UntilAsync($"the home does not hear of {sql}", async () => (await TellAsync(connection, sql)).IsDirect);

    /// <summary>The first value of a statement, and whether the session at the home has not run it.</summary>
    public async Task<(object? Value, bool IsDirect)> TellAsync(NpgsqlConnection connection, string sql)
    {
        await RunAsync(connection, "SELECT pg_backend_pid()");
        return (await RunAsync(connection, sql), await AtHomeAsync(WasDirect(connection)) is true);
    }

    /// <summary>Runs statements one by one, and again after any that has needed the client's session. Returns their outcomes.</summary>
    /// <param name="reset">Runs at the home before each attempt.</param>
    public async Task<string> UntilAllDirectAsync(string instance, string reset, IEnumerable<string> statements)
    {
        string outcomes = "", last = "";
        await Poll.UntilAsync(
            async () =>
            {
                await AtHomeAsync(reset);
                await using NpgsqlConnection client = await Processes[instance].OpenAsync();
                outcomes = "";
                foreach (string sql in statements)
                {
                    outcomes += $"{await Outcome.OfAsync(client, last = sql)}|";
                    if (await AtHomeAsync(WasDirect(client)) is not true)
                    {
                        return false;
                    }
                }

                return true;
            },
            "all statements are direct", seconds: 20, pauseMs: 200, detail: () => $"not direct: {last}");
        return outcomes;
    }

    /// <summary>The outcomes of the same statements in a session.</summary>
    public async Task<string> InSessionAsync(string reset, IEnumerable<string> statements)
    {
        await AtHomeAsync(reset);
        await using NpgsqlConnection client = await Processes["i1"].OpenAsync();
        await RunAsync(client, "SET direct_statements = off");
        string outcomes = "";
        foreach (string sql in statements)
        {
            outcomes += $"{await Outcome.OfAsync(client, sql)}|";
        }

        return outcomes;
    }

    /// <summary>Waits until a small table is at all replicasets. Until then a move can fail a transaction that keeps its view.</summary>
    public async Task UntilMovedAsync(string table)
    {
        await using NpgsqlConnection home = await Processes["i1"].OpenAsync();
        foreach (string replicaset in (string[])["default_2", "default_3"])
        {
            await Processes.UntilAsync($"{table} is at {replicaset}", () => ClusterProcesses.HasMovedAsync(home, table, replicaset));
        }
    }

    /// <summary>A client in a block whose one statement has run at the owner.</summary>
    /// <param name="statement">By default it adds 1 to the first row.</param>
    public async Task<NpgsqlConnection> BeginAsync(string table, string begin = "BEGIN", string? statement = null, string at = "i3")
    {
        NpgsqlConnection? client = null;
        await Processes.UntilAsync("a block begins at the owner", async () =>
        {
            await (client?.DisposeAsync() ?? default);
            client = await Processes[at].OpenAsync();
            await UntilDirectAsync(client, $"SELECT n FROM {table} WHERE id = {Keys[0]}");
            double before = await CountAsync();
            await RunAsync(client, begin);
            await RunAsync(client, statement ?? $"UPDATE {table} SET n = n + 1 WHERE id = {Keys[0]}");
            return await CountAsync() > before;
        });
        return client!;
    }

    /// <summary>A cluster may have 128 users and roles. Tests name theirs after a table, such as raw_t7 or t7_reader.</summary>
    private async Task DropUsersAsync(int before)
    {
        string old = $"SELECT string_agg(name, ', ') FROM _pico_user WHERE substring(name, '(?:^|_)t(\\d+)(?:_|$)')::int < {before}";
        if (await AtHomeAsync(old) is string names)
        {
            await AtHomeAsync($"REASSIGN OWNED BY {names} TO admin; DROP OWNED BY {names}; DROP ROLE {names}");
        }
    }
}

/// <summary>The tests that share one <see cref="DirectCluster"/>.</summary>
[CollectionDefinition(nameof(DirectCluster))]
public sealed class DirectClusterTests : ICollectionFixture<DirectCluster>;
