using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>A call to an owner, or its answer, may exceed a frame. That must not end the branches of other sessions there.</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "0")]
public sealed class WideRowTests(DirectCluster cluster)
{
    [Fact]
    public async Task Many_wide_rows_can_be_locked_and_a_message_that_is_too_long_fails_alone()
    {
        string t = await cluster.TableAsync(), wide = $"{t}_wide";
        await cluster.AtHomeAsync($"CREATE TABLE {wide} (id int, i int, body text, PRIMARY KEY (id, i)) DISTRIBUTED BY (id)");
        await cluster.UntilMovedAsync(t);
        await cluster.UntilMovedAsync(wide);
        await using NpgsqlConnection client = await cluster.Processes["i1"].OpenAsync();
        await using NpgsqlConnection bystander = await cluster.Processes["i1"].OpenAsync();
        await RunAsync(client, "SET direct_statements = off");
        for (int i = 0; i < 20; i++)
        {
            await RunAsync(client, $"INSERT INTO {wide} VALUES ({cluster.Keys[0]}, {i}, repeat('x', 14000000))");
        }

        await RunAsync(bystander, $"SET direct_statements = off; BEGIN; UPDATE {t} SET n = 7 WHERE id = {cluster.Keys[0]}");
        string Copies(int count) => $"SELECT {string.Join(", ", Enumerable.Repeat("body", count))} FROM {wide} WHERE i = 1";
        string terms = string.Join(" OR ", Enumerable.Range(1, 20).Select(i => $"strpos(body, $1) = {i}"));
        await using var search = new NpgsqlCommand($"SELECT count(*) FROM {wide} WHERE {terms}", client);
        search.Parameters.Add(new NpgsqlParameter { Value = new string('y', 14_000_000) });

        Assert.Equal("54000", await StateOfAsync(client, Copies(20)));
        Assert.Equal("54000", await StateOfAsync(client, Copies(160)));
        Assert.Equal("54000", (await Assert.ThrowsAsync<PostgresException>(search.ExecuteScalarAsync)).SqlState);
        const string Length = "RETURNING length(body) n) SELECT sum(n)::int FROM gone";
        Assert.Equal(20 * 14_000_000, await RunAsync(client, $"WITH gone AS (DELETE FROM {wide} {Length}"));

        await RunAsync(bystander, "COMMIT");
        Assert.Equal(7, await cluster.AtHomeAsync($"SELECT max(n) FROM {t}"));
    }
}
