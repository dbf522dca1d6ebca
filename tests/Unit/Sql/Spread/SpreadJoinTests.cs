using System.Text;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Joins over spread tables give what they give in one place, wherever they are made: at the places, with rows that are brought there, or at home.</summary>
public sealed class SpreadJoinTests
{
    [Fact]
    public Task Joins_made_by_chance_give_the_same_rows_on_three_places() => CompareAsync(3, seed: 1, queries: 120);

    [Fact]
    public Task Joins_made_by_chance_give_the_same_rows_when_places_exchange_rows() => CompareAsync(3, seed: 1, queries: 120, leastExchanged: 0);

    /// <summary>The tables are spread when they are placed. They arrive one by one, so joins meet them at every stage.</summary>
    [Theory]
    [InlineData(null)]
    [InlineData(0.0)]
    [Trait("speed", "slow")]
    public async Task Joins_of_placed_tables_give_the_same_rows_while_the_tables_move(double? leastExchanged)
    {
        await using SpreadPlaces one = await SpreadPlaces.OpenAsync(1);
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3, leastExchanged: leastExchanged);
        await using var here = new SqlClient(one.Bench.Session());
        await using var placed = new SqlClient(places.Bench.Session());
        await here.RunAsync(JoinQueries.Setup);
        await placed.RunAsync(JoinQueries.Setup);
        await places.SpreadAsync();
        await placed.RunAsync("alter schema public set replicaset owner2");
        var made = new JoinQueries(new Random(1));
        await CompareAsync(40);
        foreach (SpreadTable table in places.Bench.Engine.SpreadTables)
        {
            await places.Coordinator.MoveAsync(table, [.. Enumerable.Range(1, table.BucketCount)], "owner2", CancellationToken.None);
            await CompareAsync(10);
        }

        async Task CompareAsync(int queries)
        {
            foreach (string sql in Enumerable.Range(0, queries).Select(_ => made.Next()))
            {
                Assert.True(await AnswerAsync(here, sql) == await AnswerAsync(placed, sql), sql);
            }
        }
    }

    /// <summary><c>PICODATA_SEEDS</c> says how many times.</summary>
    [Fact]
    [Trait("speed", "long")]
    public async Task Joins_made_by_chance_give_the_same_rows_on_more_places()
    {
        int seeds = int.Parse(Environment.GetEnvironmentVariable("PICODATA_SEEDS") ?? "6", System.Globalization.CultureInfo.InvariantCulture);
        for (int seed = 2; seed < seeds + 2; seed++)
        {
            await CompareAsync(seed % 2 == 0 ? 2 : 4, seed, queries: 1000);
            await CompareAsync(seed % 2 == 0 ? 2 : 4, seed, queries: 1000, leastExchanged: 0);
        }
    }

    private static async Task CompareAsync(int count, int seed, int queries, double? leastExchanged = null)
    {
        await using SpreadPlaces one = await SpreadPlaces.OpenAsync(1);
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(count, leastExchanged: leastExchanged);
        await using var here = new SqlClient(one.Bench.Session());
        await using var spread = new SqlClient(places.Bench.Session());
        await here.RunAsync(JoinQueries.Setup);
        await spread.RunAsync(JoinQueries.Setup);
        await places.SpreadAsync();
        var made = new JoinQueries(new Random(seed));
        var differences = new StringBuilder();
        int together = 0, brought = 0, exchanged = 0;
        for (int i = 0; i < queries; i++)
        {
            if (i == queries / 3)
            {
                // some buckets of one table are elsewhere: no join of it can be made at the places
                await places.Coordinator.MoveAsync(places.Bench.Engine.SpreadTables.First(), [1, 2, 3], "home", CancellationToken.None);
            }

            if (i == queries / 2)
            {
                foreach (string write in (string[])["begin", .. JoinQueries.Writes])
                {
                    await here.RunAsync(write);
                    await spread.RunAsync(write);
                }
            }

            string sql = made.Next();
            string expected = await AnswerAsync(here, sql), given = await AnswerAsync(spread, sql);
            if (expected != given)
            {
                differences.Append($"{sql}\n  expected: {Short(expected)}\n  given:    {Short(given)}\n");
            }

            string plan = await spread.RunAsync("explain (costs off) " + sql);
            together += plan.Contains("Join where the rows are", StringComparison.Ordinal) ? 1 : 0;
            brought += plan.Contains("bring the others there", StringComparison.Ordinal) ? 1 : 0;
            exchanged += plan.Contains("Send by hash", StringComparison.Ordinal) ? 1 : 0;
        }

        Assert.True(differences.Length == 0, $"seed {seed}, {count} places\n{differences}");
        if (leastExchanged is not null)
        {
            Assert.True(exchanged > queries / 5, $"rows were exchanged for {exchanged} of {queries} joins");
            return;
        }

        Assert.True(together > queries / 20 && brought > queries / 20, $"{together} of {queries} joins were made where the rows are, {brought} with rows that were brought there");
    }

    private static string Short(string rows) => rows.Length < 300 ? rows.Replace("\n", " / ", StringComparison.Ordinal) : $"{rows.Split('\n').Length} rows, {rows[..300].Replace("\n", " / ", StringComparison.Ordinal)}";

    private static async Task<string> AnswerAsync(SqlClient client, string sql)
    {
        try
        {
            string lines = await client.LinesAsync(sql);
            return sql.Contains("order by", StringComparison.Ordinal) ? lines : string.Join('\n', lines.Split('\n').Order(StringComparer.Ordinal));
        }
        catch (DbException error)
        {
            return $"ERROR {error.SqlState} {error.Message}";
        }
    }
}
