using System.Text.Json.Nodes;
using Npgsql;
using Picodata.EndToEnd.Cluster;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The web UI's figures in a cluster whose rows are spread over three replicasets.</summary>
[Trait("speed", "slow")]
[Collection(nameof(DirectCluster))]
public sealed class SpreadPageTests(DirectCluster cluster)
{
    [Fact]
    public async Task A_spread_table_is_summed_over_its_replicasets_and_a_global_one_counts_once()
    {
        using PageClient admin = await VisitAsync();
        await cluster.AtHomeAsync("CREATE TABLE sized_global (id int PRIMARY KEY) DISTRIBUTED GLOBALLY");
        await cluster.AtHomeAsync("INSERT INTO sized_global SELECT generate_series(1, 7)");
        string table = await cluster.TableAsync(", note text");
        await cluster.AtHomeAsync(
            $"INSERT INTO {table} VALUES ({cluster.HomeKey}, 0, ''), ({cluster.OtherKeys[0]}, 0, repeat('x', 50000))");
        JsonNode spread = null!;

        // The home deletes its copies of moved rows after the move.
        await Poll.UntilAsync(
            async () => PartsOf(spread = await FindAsync(admin, table)) == "default_1 1, default_2 10, default_3 1",
            "the rows are counted");
        Assert.Equal(12, (long)spread["rows"]!);
        Assert.InRange((long)spread["rowBytes"]!, 50_000, 70_000);
        Assert.Equal("default_1 7", PartsOf(await FindAsync(admin, "sized_global")));
    }

    [Fact]
    public async Task Direct_statements_count_at_the_instance_that_runs_them()
    {
        using PageClient admin = await VisitAsync();
        string read = $"SELECT n FROM {await cluster.TableAsync()} WHERE id = ";
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        await cluster.UntilDirectAsync(client, read + cluster.Keys[0]);
        long before = await EndedAtAsync(admin, "i2");
        await Poll.UntilAsync(
            async () =>
            {
                await DirectCluster.RunAsync(client, read + cluster.Keys[0]);
                return await EndedAtAsync(admin, "i2") > before;
            },
            "i2 counts a statement");

        JsonNode answer = await admin.AskAsync("statements");
        Assert.Equal("""["i1","i2","i3"] []""", $"{answer["instances"]!.ToJsonString()} {answer["warnings"]!.ToJsonString()}");
        Assert.True((long)answer["statements"]!.AsArray().Single(row => (string?)row!["query"] == read + "$1")!["calls"]! >= 2);
    }

    private static async Task<long> EndedAtAsync(PageClient client, string instance) =>
        (await client.AskAsync("load"))["instances"]!.AsArray().Single(one => (string?)one!["name"] == instance)!["counters"]!["buckets"]!
            .AsArray().Sum(count => (long)count!);

    private static async Task<JsonNode> FindAsync(PageClient client, string table) =>
        (await client.AskAsync($"tables?find={table}"))["tables"]!.AsArray().Single(one => (string?)one!["name"] == table)!;

    private static string PartsOf(JsonNode table) =>
        string.Join(", ", table["parts"]!.AsArray().Select(part => $"{part!["replicaset"]} {part["rows"]}"));

    private async Task<PageClient> VisitAsync()
    {
        var client = new PageClient($"http://{cluster.Door}");
        Assert.Equal(200, (await client.LogInAsync("admin")).Status);
        return client;
    }
}
