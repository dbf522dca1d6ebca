using System.Collections.Concurrent;
using Npgsql;
using Picodata.EndToEnd.Watching;
using Picodata.Peers;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;
using static Picodata.EndToEnd.Cluster.ScenarioCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A database at one of three replicasets of real processes (docs/operate/placement.md). The rebalancer is off.</summary>
[Trait("turn", "5")]
public sealed class PlacedDatabaseTests : IAsyncLifetime
{
    /// <summary>The users and the entries move at once, and the accounts bucket by bucket.</summary>
    private const string Tables = """
        CREATE TABLE users (id serial PRIMARY KEY, email text NOT NULL UNIQUE, about text);
        CREATE TABLE accounts (id int PRIMARY KEY, holder int REFERENCES users ON DELETE CASCADE, balance bigint);
        CREATE TABLE entries (id bigserial PRIMARY KEY, token text UNIQUE, account int REFERENCES accounts, amount int);
        INSERT INTO users (email, about) SELECT 'u' || g, repeat('x', 10000) FROM generate_series(1, 300) g;
        INSERT INTO accounts SELECT g, g, 0 FROM generate_series(1, 300) g
        """;

    private const string Counts = "SELECT concat_ws(' ', (SELECT count(*) FROM users), (SELECT count(*) FROM accounts))";

    private readonly ScenarioCluster cluster = new();
    private readonly string door = $"127.0.0.1:{Ports.Next()}";
    private readonly InstanceProcess[] instances = new InstanceProcess[3];

    private InstanceProcess Home => instances[0];

    private string[] Sources => ["--path", cluster.Sub("backups"), "--archive", cluster.Sub("archive")];

    public async ValueTask InitializeAsync()
    {
        for (int i = 0; i < instances.Length; i++)
        {
            instances[i] = await cluster.StartAsync(
                $"i{i + 1}",
                ["--backup-dir", cluster.Sub("backups"), "--archive-dir", cluster.Sub("archive"), .. i == 1 ? Scraped.Listen(door) : []]);
        }

        await WaitAsync(Home, "SELECT count(*) FROM _pico_replicaset WHERE state = 'ready'", "3");
        await Home.ScalarAsync("CREATE DATABASE shop REPLICASET default_2");
        await AskAsync(Tables);
        await UntilAtAsync("default_2");
    }

    public ValueTask DisposeAsync()
    {
        cluster.Dispose();
        return default;
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [Trait("speed", "slow")]
    public async Task Transactions_without_any_key_run_at_the_replicaset_of_their_database(int instance)
    {
        await using NpgsqlConnection client = await OpenAsync(instances[instance]);
        await Poll.UntilAsync(async () =>
        {
            double before = await CountBlocksAsync();
            string email = $"{Guid.NewGuid()}";
            await RunAsync(client, "BEGIN");
            await RunAsync(client, "SELECT 1");
            object? id = await RunAsync(client, $"INSERT INTO users (email) VALUES ('{email}') RETURNING id");
            await RunAsync(client, $"INSERT INTO accounts SELECT id + 1000, id, 5 FROM users WHERE email = '{email}'");
            Assert.Equal(id, await RunAsync(client, "SELECT max(u.id) FROM users u JOIN accounts a ON a.holder = u.id AND balance > 0"));
            await RunAsync(client, $"DELETE FROM users WHERE email = '{email}'");
            await RunAsync(client, "COMMIT");
            return await CountBlocksAsync() > before;
        });

        Assert.Equal("23505", await StateOfAsync(client, "INSERT INTO users (email) VALUES ('u1')"));
        Assert.Equal("23503", await StateOfAsync(client, "INSERT INTO accounts VALUES (0, 0, 0)"));
        Assert.Equal("300 300", await RunAsync(client, Counts));
        Assert.Equal("default_2_1", await RunAsync(client, "SELECT pico_key_primary('users', 1)"));

        async Task<double> CountBlocksAsync() => (await Scraped.FromAsync(door)).Sum("pico_sql_direct_blocks_total");
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_replicaset_stays_until_nothing_is_placed_at_it()
    {
        await using NpgsqlConnection admin = await Home.OpenAsync();
        Assert.Equal("42704", await StateOfAsync(admin, "ALTER DATABASE shop SET REPLICASET default_9"));
        string uuid = await UuidAsync(Home, "default_2_1");
        await UntilSaysAsync(Home, "it holds placed databases or schemas", "status");
        await UntilSaysAsync(Home, "default_2 has placed databases or schemas", "drain", "default_2");
        await UntilSaysAsync(Home, "it has placed tables", "expel", uuid, "--force");

        await RunAsync(admin, "ALTER DATABASE shop SET REPLICASET default_3");

        await UntilAtAsync("default_3");
        await WaitAsync(Home, "SELECT count(*) FROM _pico_property WHERE key LIKE '%\\_at:default\\_2'", "0");
        Assert.Equal(0, (await CommandAsync(Home, "expel", uuid, "--force")).ExitCode);
        Assert.Equal("300 300", await AskAsync(Counts));
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task No_commit_is_lost_while_the_database_moves_and_its_primaries_are_killed()
    {
        var acknowledged = new ConcurrentBag<string>();
        using var ending = new CancellationTokenSource();
        Task[] clients = [.. Enumerable.Range(0, 6).Select(i => PayAsync(instances[i % 3], new Random(i), acknowledged, ending.Token))];
        (int Target, int? Killed)[] moves = [(3, null), (1, null), (2, 1), (3, 1), (2, 0), (3, 2), (2, null)];
        foreach ((int target, int? killed) in moves)
        {
            int before = acknowledged.Count;
            await Poll.UntilAsync(() => acknowledged.Count > before + 100, "clients commit");
            await PatientlyAsync(Home, $"ALTER DATABASE shop SET REPLICASET default_{target}");
            if (killed is { } victim)
            {
                await WaitAsync(Home, "SELECT arrived_tables > 0 FROM _pico_placement", "true");
                instances[victim].Kill();
                await instances[victim].StartAgainAsync();
            }

            await UntilAtAsync($"default_{target}");
        }

        await ending.CancelAsync();
        await Task.WhenAll(clients);
        Assert.Subset(((string[])(await AskAsync("SELECT array_agg(token) FROM entries"))!).ToHashSet(), acknowledged.ToHashSet());
        Assert.Equal(0L, await AskAsync("SELECT count(*) - count(DISTINCT token) FROM entries"));
        Assert.Equal(0L, await AskAsync(
            "SELECT count(*) FROM accounts a WHERE balance <> (SELECT coalesce(sum(amount), 0) FROM entries WHERE account = a.id)"));
        Assert.Equal("300 300", await AskAsync(Counts));
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Every_restore_brings_back_the_rows_and_the_placement()
    {
        await Home.ScalarAsync("BACKUP");
        await Home.ScalarAsync("ALTER DATABASE shop SET REPLICASET default_3");
        await UntilAtAsync("default_3");
        await AskAsync("DELETE FROM users WHERE id > 290");
        await Home.ScalarAsync("SELECT pico_create_restore_point('moved')");
        await WaitAsync(
            Home, "SELECT count(*) FROM _pico_recovery_window WHERE state = 'pending' OR note LIKE 'in no restorable mark%'", "0");

        // An empty database that is filled keeps its own placement.
        await Home.ScalarAsync("CREATE DATABASE prepared REPLICASET default_2");
        foreach (string name in (string[])["copy", "prepared"])
        {
            (int exitCode, string output) = await CommandAsync(Home, ["restore", .. Sources, "--database", "shop", "--as", name]);
            Assert.True(exitCode == 0, output);
            await UntilAtAsync(name == "copy" ? "default_3" : "default_2", name);
            Assert.Equal("290 290", await AskAsync(Counts, name));
            await using NpgsqlConnection user = await OpenAsync(Home, name);
            Assert.Equal("23505", await StateOfAsync(user, "UPDATE users SET email = 'u1'"));
        }

        await Peer.PicodataAsync(0, "restore", "--path", cluster.Sub("backups"), "--instance-dir", cluster.Sub("alone"));
        using InstanceProcess alone = await InstanceProcess.StartAsync(cluster.Sub("alone"));
        await using NpgsqlConnection client = await OpenAsync(alone);
        Assert.Equal("300 300", await RunAsync(client, Counts));
        await RunAsync(client, "CREATE TABLE later (id int UNIQUE)");
        await RunAsync(client, "INSERT INTO later VALUES (1)");
        await WaitAsync(alone, "SELECT replicaset, arrived_tables, pending_tables FROM _pico_placement", "default_2|0|4");
        await UntilSaysAsync(alone, "tables that are placed at default_2 stay where they are", "status");
    }

    /// <param name="hasArchive">Otherwise the rows come from the backup, when they were at another replicaset.</param>
    [Theory]
    [InlineData(true, "default_2", "290 290")]
    [InlineData(false, "default_1", "300 300")]
    [Trait("speed", "long")]
    public async Task A_lost_replicaset_is_settled_with_its_placed_tables(bool hasArchive, string heir, string counts)
    {
        await Home.ScalarAsync("BACKUP");
        await Home.ScalarAsync("ALTER DATABASE shop SET REPLICASET default_3");
        await UntilAtAsync("default_3");
        await AskAsync("DELETE FROM users WHERE id > 290");
        Assert.Equal(0, await instances[2].StopAsync());
        if (hasArchive)
        {
            await Home.ScalarAsync($"ALTER DATABASE shop SET REPLICASET {heir}");
        }

        string[] sources = hasArchive ? Sources : Sources[..2];
        (int exitCode, string output) = await CommandAsync(Home, ["settle", "default_3", .. sources, "--execute"]);

        Assert.True(exitCode == 0, output);
        Assert.Equal(counts, await AskAsync(Counts));
        await Home.ScalarAsync($"ALTER DATABASE shop SET REPLICASET {heir}");
        await UntilAtAsync(heir);
    }

    private static async Task<NpgsqlConnection> OpenAsync(InstanceProcess at, string database = "shop")
    {
        var connection = new NpgsqlConnection(new NpgsqlConnectionStringBuilder(at.ConnectionString) { Database = database }.ToString());
        await connection.OpenAsync();
        return connection;
    }

    /// <summary>Clients use the same tokens, so that they compete for the unique key.</summary>
    private static async Task PayAsync(InstanceProcess at, Random random, ConcurrentBag<string> acknowledged, CancellationToken ending)
    {
        while (!ending.IsCancellationRequested)
        {
            try
            {
                await using NpgsqlConnection client = await OpenAsync(at);
                while (!ending.IsCancellationRequested)
                {
                    (int account, string token) = (random.Next(1, 301), $"t{acknowledged.Count + random.Next(20)}");
                    await using NpgsqlTransaction block = await client.BeginTransactionAsync(CancellationToken.None);
                    await RunAsync(client, $"UPDATE accounts SET balance = balance + 1 WHERE id = {account}");
                    string entry = $"INSERT INTO entries VALUES (DEFAULT, '{token}', {account}, 1)";
                    if (await RunAsync(client, $"{entry} ON CONFLICT (token) DO NOTHING RETURNING id") is long)
                    {
                        await block.CommitAsync(CancellationToken.None);
                        acknowledged.Add(token);
                    }
                    else
                    {
                        // Disposal would roll back too, but hide the loss of the connection.
                        await block.RollbackAsync(CancellationToken.None);
                    }
                }
            }
            catch (NpgsqlException failure) when (failure.SqlState is null or ['0', '8', ..] or ['4', '0', ..] or "57P01" or "57P03")
            {
                await Task.Delay(50, CancellationToken.None);
            }
        }
    }

    private async Task<object?> AskAsync(string sql, string database = "shop")
    {
        await using NpgsqlConnection client = await OpenAsync(Home, database);
        return await RunAsync(client, sql);
    }

    private Task UntilAtAsync(string replicaset, string database = "shop") => WaitAsync(
        Home, $"SELECT replicaset, arrived_tables, pending_tables FROM _pico_placement WHERE database = '{database}'", $"{replicaset}|3|0");
}
