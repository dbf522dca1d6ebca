using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>pg_stat_activity and pg_locks show the work that a client does without its session.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class DirectActivityTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task The_last_statement_is_shown_with_its_times_and_places(string instance)
    {
        string t = await cluster.TableAsync(), read = $"SELECT statement_timestamp() FROM {t} WHERE id = {Key}";
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        await cluster.UntilDirectAsync(client, read);

        Assert.Equal(
            $"idle, {read}, {instance}, default_2, t",
            await ShownAsync(client, "state, query, instance, replicaset, xact_start IS NULL AND state_change > query_start"));

        await using var prepared = new NpgsqlCommand("SELECT 'only prepared'", client);
        await prepared.PrepareAsync();
        Assert.Equal($"idle, {read}", await ShownAsync(client, "state, query"));

        await RunAsync(client, "SELECT FROM pg_am");
        Assert.Equal("idle, SELECT FROM pg_am", await ShownAsync(client, "state, query, instance"));
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task A_running_statement_is_active(string instance)
    {
        string t = await cluster.TableAsync(), read = $"SELECT count(*) FROM {t}, generate_series(1, 20000) WHERE id = {Key}";
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        bool isSeen = false;
        Task reading = Task.Run(async () =>
        {
            while (!Volatile.Read(ref isSeen))
            {
                await RunAsync(client, read);
            }
        });

        try
        {
            await cluster.Processes.UntilAsync("the statement is seen while it runs", async () =>
                await ShownAsync(client, "state, query, replicaset, xact_start = query_start") == $"active, {read}, default_2, t");
        }
        finally
        {
            Volatile.Write(ref isSeen, true);
            await reading;
        }
    }

    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task An_open_block_is_shown_with_its_start_and_its_locks_at_all_owners(string instance)
    {
        (string first, string second) = (await cluster.TableAsync(), await cluster.TableAsync());
        string insert = $"INSERT INTO {second} VALUES ({cluster.OtherKeys[0]}) RETURNING now()::text";
        const string locks = "(SELECT string_agg(relation::regclass::text, ' ' ORDER BY relation) FROM pg_locks l "
            + "WHERE l.pid = a.pid AND mode = 'RowExclusiveLock' AND granted)";

        // The home takes the block over when the renewal of a lease is late.
        await cluster.Processes.UntilAsync("the block is seen before it is handed over", async () =>
        {
            await using NpgsqlConnection client = await cluster.BeginAsync(first, at: instance);
            object? now = await RunAsync(client, insert);
            string shown = await ShownAsync(client, $"state, query, xact_start, instance, {locks}");
            await RunAsync(client, "ROLLBACK");
            Assert.Equal("idle, ROLLBACK, t", await ShownAsync(client, $"state, query, xact_start IS NULL, {locks}"));
            return shown == $"idle in transaction, {insert}, {now}, {instance}, {first} {second}";
        });
    }

    [Fact]
    public async Task Another_user_sees_neither_the_statement_nor_its_places()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"CREATE USER watcher_{t} WITH PASSWORD 'Passw0rd'");
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await using var watcher = new NpgsqlConnection(
            $"{cluster.Processes["i1"].ConnectionString};Username=watcher_{t};Password=Passw0rd");
        await watcher.OpenAsync();
        await cluster.UntilDirectAsync(client, $"SELECT n FROM {t} WHERE id = {Key}");

        Assert.Equal("<insufficient privilege>", await RunAsync(watcher, QueryFor(client, "query, state, query_start, instance")));
    }

    [Fact]
    public async Task An_instance_that_does_not_answer_is_named_in_a_warning()
    {
        using var directory = new TempDirectory();
        await using ClusterProcesses own = await ClusterProcesses.StartTwoReplicasetsAsync(directory.Sub("c"));
        await using NpgsqlConnection watcher = await own["i1"].OpenAsync();
        var warnings = new List<string>();
        watcher.Notice += (_, told) => warnings.Add($"{told.Notice.Severity} {told.Notice.MessageText}");

        await own["i2"].PauseAsync();
        object? seen = await RunAsync(
            watcher,
            "SELECT count(*) FROM generate_series(1, 3) n WHERE pg_sleep(0.15)::text = '' "
                + "AND EXISTS (SELECT FROM pg_stat_activity LEFT JOIN pg_locks USING (pid) WHERE pid + n > 0)");
        await own["i2"].ResumeAsync();

        Assert.Equal(3L, seen);
        Assert.Equal(["WARNING direct statements may be missing from the result: no answer from i2"], warnings);
    }

    [Fact]
    public async Task Statement_statistics_add_up_the_runs_at_all_instances()
    {
        string t = await cluster.TableAsync(), read = $"SELECT id FROM {t} WHERE id = ";
        string counts = $"SELECT concat_ws(' ', sum(calls), sum(rows), count(*)) FROM pg_stat_statements WHERE query = '{read}$1'";
        await cluster.AtHomeAsync($"INSERT INTO {t} (id) VALUES ({cluster.OtherKeys[0]}), ({cluster.HomeKey})");
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await cluster.UntilDirectAsync(client, read + Key);
        await cluster.AtHomeAsync("SELECT pg_stat_statements_reset()");
        Assert.Equal("0", await cluster.AtHomeAsync(counts));

        foreach (long key in (long[])[Key, Key, cluster.OtherKeys[0], cluster.HomeKey])
        {
            await RunAsync(client, read + key);
        }

        Assert.Equal("4 4 1", await RunAsync(client, counts));
    }

    [Fact]
    public async Task Statement_statistics_count_the_begin_and_the_commit_of_a_direct_block()
    {
        const string counts = "SELECT string_agg(query || ' ' || calls, ', ' ORDER BY query) FROM pg_stat_statements WHERE query ~ '^[BC]'";
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await cluster.Processes.UntilAsync("a block is direct", async () =>
        {
            await cluster.AtHomeAsync("SELECT pg_stat_statements_reset()");
            double before = await cluster.CountAsync("direct_blocks");
            foreach (string sql in (string[])["BEGIN", $"UPDATE {t} SET n = n + 1 WHERE id = {Key}", "COMMIT"])
            {
                await RunAsync(client, sql);
            }

            return await cluster.CountAsync("direct_blocks") > before;
        });

        Assert.Equal("BEGIN 1, COMMIT 1", await cluster.AtHomeAsync(counts));
    }

    private static string QueryFor(NpgsqlConnection client, string columns) =>
        $"SELECT concat_ws(', ', {columns}) FROM pg_stat_activity a LEFT JOIN _pico_direct_session USING (pid) "
            + $"WHERE pid = {client.ProcessID}";

    private async Task<string> ShownAsync(NpgsqlConnection client, string columns) =>
        (string)(await cluster.AtHomeAsync(QueryFor(client, columns)))!;
}
