using Npgsql;
using Picodata.Peers;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A block that waits for its client stays at its owners until somebody needs its tables (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
public sealed class IdleBlockTests(DirectCluster cluster)
{
    [Theory]
    [InlineData("i1")]
    [InlineData("i3")]
    public async Task It_outlasts_the_lease_under_which_it_began(string instance)
    {
        string t = await cluster.TableAsync();
        await cluster.Processes.UntilAsync("a block is direct after four seconds", async () =>
        {
            await cluster.AtHomeAsync($"DELETE FROM {t} WHERE id = {cluster.OtherKeys[0]}; UPDATE {t} SET n = 0");
            await using NpgsqlConnection client = await cluster.BeginAsync(t, at: instance);
            await RunAsync(client, "SET LOCAL idle_in_transaction_session_timeout = '1min'");
            await RunAsync(client, $"INSERT INTO {t} VALUES ({cluster.OtherKeys[0]}, 10)");
            bool hasMoved = await Poll.TryUntilAsync(async () => await cluster.AtHomeAsync(WasDirect(client)) is false, 4, pauseMs: 200);
            await RunAsync(client, "COMMIT");
            return !hasMoved && await cluster.AtHomeAsync(WasDirect(client)) is true;
        });

        Assert.Equal(11L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Theory]
    [InlineData("i1", "UPDATE {t} SET n = 7")]
    [InlineData("i2", "UPDATE {t} SET n = 7 WHERE id = {key}")]
    [InlineData("i3", "LOCK TABLE {t}")]
    public async Task The_home_names_it_when_somebody_waits_for_it(string instance, string wanting)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t, at: instance), waiter = await cluster.Processes["i2"].OpenAsync();

        Task waiting = RunAsync(waiter, $"BEGIN; {wanting.Replace("{t}", t).Replace("{key}", $"{cluster.Keys[0]}")}; ROLLBACK");

        await cluster.Processes.UntilAsync("the home knows who is in the way", async () =>
            await cluster.AtHomeAsync($"SELECT pg_blocking_pids({waiter.ProcessID}) = ARRAY[{client.ProcessID}]") is true);
        await RunAsync(client, "COMMIT");
        await waiting;
        Assert.Equal(1L, await cluster.AtHomeAsync($"SELECT sum(n) FROM {t}"));
    }

    [Theory]
    [InlineData("i1", "SELECT n FROM {t} WHERE id = {key}")]
    [InlineData("i3", "SELECT n FROM {t} WHERE id = {key}")]
    [InlineData("i3", "SELECT pg_backend_pid()")]
    public async Task Its_idle_limit_spares_a_long_statement_and_the_time_after_its_end(string instance, string sql)
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.BeginAsync(t, at: instance);
        await RunAsync(client, "SET LOCAL idle_in_transaction_session_timeout = 1000");

        await RunAsync(client, $"{sql.Replace("{t}", t).Replace("{key}", $"{cluster.Keys[0]}")}; SELECT pg_sleep(1.3)");
        await RunAsync(client, "COMMIT");

        Assert.False(await client.WaitAsync(1300));
        Assert.Equal(1L, await RunAsync(client, $"SELECT sum(n) FROM {t}"));
    }

    [Fact]
    public async Task A_block_without_statements_keeps_its_start()
    {
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await RunAsync(client, "BEGIN");

        var later = (DateTime)(await cluster.AtHomeAsync("SELECT clock_timestamp()"))!;

        Assert.True((DateTime)(await RunAsync(client, "SELECT now() FROM pg_class LIMIT 1"))! < later);
    }
}
