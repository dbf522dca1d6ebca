using Npgsql;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Statements stay away from the home while buckets move. The test changes weights, so it has a cluster of its own.</summary>
[Trait("speed", "slow")]
public sealed class RebalancingTests(DirectCluster cluster) : IClassFixture<DirectCluster>
{
    [Fact]
    public async Task Each_table_is_used_where_it_has_a_moving_bucket()
    {
        (string early, string late) = (await cluster.TableAsync(), await cluster.TableAsync());
        await using NpgsqlConnection holder = await cluster.Processes["i1"].OpenAsync();
        await DirectCluster.RunAsync(holder, $"BEGIN; LOCK TABLE {late} IN ROW EXCLUSIVE MODE");
        await cluster.AtHomeAsync("UPDATE _pico_replicaset SET weight = 0 WHERE name <> 'default_3'");

        foreach (string instance in cluster.Processes.Names)
        {
            await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
            await cluster.UntilDirectAsync(client, $"INSERT INTO {early} VALUES ({cluster.HomeKey}, 7) ON CONFLICT DO NOTHING");
            await cluster.UntilDirectAsync(client, $"UPDATE {early} SET n = 1 WHERE id = {cluster.Keys[0]}");
            await cluster.UntilDirectAsync(client, $"UPDATE {late} SET n = 2 WHERE id = {cluster.Keys[0]}");
            Assert.Equal((0L, true), await cluster.TellAsync(client, $"SELECT count(*) FROM {late} WHERE id = {cluster.HomeKey}"));
        }

        const string Moving = "SELECT sum(bucket_id_end - bucket_id_start + 1)::int FROM _pico_bucket WHERE state = 'sending'";
        Assert.Equal(2000, await cluster.AtHomeAsync(Moving));
        await DirectCluster.RunAsync(holder, "COMMIT");
        await cluster.Processes.UntilAsync("all buckets have arrived", async () => await cluster.AtHomeAsync(Moving) is DBNull);
        Assert.Equal("8 2", await cluster.AtHomeAsync($"SELECT (SELECT sum(n) FROM {early}) || ' ' || (SELECT sum(n) FROM {late})"));
    }
}
