using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Blocks that write at several owners, and are decided by one of them (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class WideBlockTests(DirectCluster cluster)
{
    private long Key => cluster.Keys[0];

    private long Other => cluster.OtherKeys[0];

    [Theory]
    [InlineData("i2", "SELECT 1")]
    [InlineData("i3", "BEGIN")]
    public async Task A_round_that_a_wide_commit_overtakes_runs_again_at_its_owner(string instance, string begin)
    {
        string t = await cluster.TableAsync();
        (long read, long own) = (cluster.Keys[0], cluster.Keys[1]);
        await cluster.AtHomeAsync($"INSERT INTO {t} VALUES ({cluster.HomeKey})");
        await cluster.Processes.UntilAsync("an overtaken round has stayed direct", async () =>
        {
            await cluster.AtHomeAsync($"UPDATE {t} SET n = 0");
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            await RunAsync(client, begin);
            await RunAsync(client, $"UPDATE {t} SET n = n + 1 WHERE id = {own}");

            // A query that is alone in its round would keep its view.
            Task<object?> reading = RunAsync(client, $"SELECT n FROM {t} WHERE id = {read}; SELECT pg_sleep(0.5)");
            string sleeps = $"SELECT query LIKE '%pg_sleep%' FROM pg_stat_activity WHERE pid = {client.ProcessID}";
            await cluster.Processes.UntilAsync("it has begun", async () => await cluster.AtHomeAsync(sleeps) is true);

            await cluster.AtHomeAsync($"UPDATE {t} SET n = 7 WHERE id IN ({read}, {cluster.HomeKey})");

            // The old value means that the round had ended before the commit.
            bool hasStayed = await reading is 7 && await cluster.AtHomeAsync(WasDirect(client)) is true;
            await RunAsync(client, "COMMIT");
            Assert.Equal(15L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
            return hasStayed;
        });
    }

    [Theory]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task A_transfer_between_two_owners_runs_without_the_home_and_the_next_statement_sees_it(string instance)
    {
        string t = await TableAsync();
        int runs = 0;
        await cluster.Processes.UntilAsync("the home does not hear of a block", async () =>
        {
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            await TransferAsync(client, t, Key, Other);
            bool isDirect = await cluster.AtHomeAsync(WasDirect(client)) is true;
            runs++;
            Assert.Equal((-runs, runs), (await RunAsync(client, $"SELECT n FROM {t} WHERE id = {Key}"), await RunAsync(client, $"SELECT n FROM {t} WHERE id = {Other}")));
            return isDirect;
        });

        Assert.Equal($"0 {runs}", await cluster.AtHomeAsync($"SELECT sum(n) || ' ' || max(n) FROM {t}"));
    }

    [Theory]
    [InlineData("SELECT sum(n), pg_backend_pid() FROM {t}", "COMMIT", 2)]
    [InlineData("SELECT 1", "ROLLBACK", 0)]
    [InlineData("INSERT INTO {t} SELECT g, 1 FROM generate_series(1001, 1020) g RETURNING pg_backend_pid()", "COMMIT", 22)]
    [InlineData("PREPARE TRANSACTION '{t}'", "COMMIT PREPARED '{t}'", 2)]
    public async Task The_home_takes_over_all_its_parts(string next, string end, long sum)
    {
        string t = await TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t);
        await RunAsync(client, $"UPDATE {t} SET n = n + 1 WHERE id = {Other}");

        await RunAsync(client, next.Replace("{t}", t));
        await RunAsync(client, end.Replace("{t}", t));

        Assert.Equal(sum, await cluster.AtHomeAsync($"SET lock_timeout = 1000; UPDATE {t} SET n = n; SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task One_of_two_that_wait_for_each_other_at_two_owners_is_told_so()
    {
        string t = await TableAsync(), first = $"UPDATE {t} SET n = n + 1 WHERE id = {Key}", second = $"UPDATE {t} SET n = n + 1 WHERE id = {Other}";
        await using NpgsqlConnection one = await cluster.BeginAsync(t, statement: first), two = await cluster.Processes["i2"].OpenAsync();
        await RunAsync(two, "BEGIN");
        await RunAsync(two, second);

        Exception?[] ends = await Task.WhenAll(Record.ExceptionAsync(() => RunAsync(one, second)).AsTask(), Record.ExceptionAsync(() => RunAsync(two, first)).AsTask());
        await Task.WhenAll(RunAsync(one, "COMMIT"), RunAsync(two, "COMMIT"));

        Assert.Equal("40P01", Assert.Single(ends.OfType<PostgresException>()).SqlState);
        Assert.Equal(2L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task Sums_and_foreign_keys_at_the_home_see_all_of_each_or_nothing()
    {
        const int wanted = 150;
        string t = await TableAsync();
        await cluster.AtHomeAsync($"CREATE TABLE {t}_children (id bigint PRIMARY KEY, parent bigint REFERENCES {t})");
        double before = await cluster.CountAsync("wide_blocks");
        using var end = new CancellationTokenSource();
        Task[] payers = [.. Enumerable.Range(0, 3).Select(async i =>
        {
            await using NpgsqlConnection client = await cluster.Processes["i2"].OpenAsync();
            while (!end.IsCancellationRequested)
            {
                await TransferAsync(client, t, cluster.Keys[i], cluster.OtherKeys[i]);
            }
        })];

        await using NpgsqlConnection reader = await cluster.Processes["i1"].OpenAsync();
        await cluster.Processes.UntilAsync($"i2 has decided {wanted} blocks", async () =>
        {
            for (int i = 0; i < 10; i++)
            {
                Assert.Equal(0L, await RunAsync(reader, $"SELECT sum(n) FROM {t}"));
                Assert.Equal(0L, await RunAsync(reader, $"BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT sum(n) FROM {t}; COMMIT"));
            }

            return await cluster.CountAsync("wide_blocks") >= before + wanted;
        });
        await end.CancelAsync();
        await Task.WhenAll(payers);

        await using NpgsqlConnection writer = await cluster.Processes["i2"].OpenAsync();
        for (int i = 20; i < 40; i++)
        {
            await using NpgsqlTransaction block = await writer.BeginTransactionAsync();
            await RunAsync(writer, $"INSERT INTO {t} VALUES ({cluster.Keys[i]})");
            await RunAsync(writer, $"INSERT INTO {t} VALUES ({cluster.OtherKeys[i]})");
            await block.CommitAsync();
            Assert.Equal(1L, await RunAsync(reader, $"SELECT count(*) FROM {t} WHERE id = {cluster.OtherKeys[i]} AND pg_backend_pid() > 0"));
        }

        await RunAsync(reader, $"INSERT INTO {t}_children VALUES (1, {cluster.OtherKeys[39]})");
    }

    private static async Task TransferAsync(NpgsqlConnection client, string t, long from, long to)
    {
        await using NpgsqlTransaction block = await client.BeginTransactionAsync();
        await RunAsync(client, $"UPDATE {t} SET n = n - 1 WHERE id = {from}");
        await RunAsync(client, $"UPDATE {t} SET n = n + 1 WHERE id = {to}");
        await block.CommitAsync();
    }

    private async Task<string> TableAsync()
    {
        string t = await cluster.TableAsync();
        await cluster.AtHomeAsync($"INSERT INTO {t} (id) SELECT unnest(ARRAY[{string.Join(',', cluster.OtherKeys[..10])}])");
        return t;
    }
}
