using Npgsql;
using Xunit;
using static Picodata.EndToEnd.Cluster.DirectCluster;

namespace Picodata.EndToEnd.Cluster;

/// <summary>Requests of up to 64 KiB and held answers of up to 1 MiB need no home (docs/internals/direct.md).</summary>
[Collection(nameof(DirectCluster))]
[Trait("speed", "slow")]
[Trait("turn", "0")]
public sealed class LargeAnswerTests(DirectCluster cluster)
{
    /// <summary>An instance has 32 places for such answers, so each run must give its place back.</summary>
    [Theory]
    [InlineData("i1")]
    [InlineData("i2")]
    [InlineData("i3")]
    public async Task Many_large_answers_are_direct_and_whole(string instance)
    {
        string t = await cluster.TableAsync();
        string sql = $"SELECT g, repeat(chr(64 + g % 26), 1000) FROM {t}, generate_series(1, 900) g "
            + $"WHERE id = {cluster.Keys[0]} ORDER BY g; SELECT 1";
        string[] expected = [.. Enumerable.Range(1, 900).Select(g => new string((char)(64 + (g % 26)), 1000))];
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        int direct = 0;

        await cluster.Processes.UntilAsync("40 answers were direct", async () =>
        {
            Assert.Equal(expected, await TextsAsync(client, sql));
            return (direct += await cluster.AtHomeAsync(WasDirect(client)) is true ? 1 : 0) >= 40;
        });
    }

    [Fact]
    public async Task A_write_with_a_large_answer_runs_once()
    {
        string t = await cluster.TableAsync();
        await using NpgsqlConnection client = await cluster.Processes["i3"].OpenAsync();
        int runs = 0;

        await cluster.Processes.UntilAsync("the write is direct", async () =>
        {
            string sql = $"UPDATE {t} SET n = n + 1 WHERE id = {cluster.Keys[0]} RETURNING n || repeat('x', 500000)";
            Assert.Equal($"{++runs}{new string('x', 500_000)}", await RunAsync(client, sql));
            return await cluster.AtHomeAsync(WasDirect(client)) is true;
        });
    }

    [Theory]
    [InlineData("i1", 11_000)]
    [InlineData("i3", 11_000)]
    [InlineData("i1", 140_000)]
    [InlineData("i3", 140_000)]
    public async Task A_request_that_arrives_in_pieces_is_direct(string instance, int numbers)
    {
        string t = await cluster.TableAsync(", doc text"), doc = string.Join(' ', Enumerable.Range(0, numbers));
        await using NpgsqlConnection client = await cluster.Processes[instance].OpenAsync();
        await using var write = new NpgsqlCommand($"UPDATE {t} SET doc = $1 WHERE id = {cluster.Keys[0]}", client);
        write.Parameters.AddWithValue(doc);
        int direct = 0;

        // There are fewer places for large requests, so each must be given back.
        await cluster.Processes.UntilAsync("40 writes were direct", async () =>
            (direct += await write.ExecuteNonQueryAsync() == 1 && await cluster.AtHomeAsync(WasDirect(client)) is true ? 1 : 0) >= 40);

        Assert.Equal(doc, await cluster.AtHomeAsync($"SELECT max(doc) FROM {t}"));
    }

    private static async Task<List<string>> TextsAsync(NpgsqlConnection client, string sql)
    {
        await using var command = new NpgsqlCommand(sql, client);
        await using NpgsqlDataReader rows = await command.ExecuteReaderAsync();
        var texts = new List<string>();
        while (await rows.ReadAsync())
        {
            texts.Add(rows.GetString(1));
        }

        return texts;
    }
}
