using System.Text.RegularExpressions;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Spread;
using Xunit;

namespace Picodata.Unit.Sql.Search;

/// <summary>A table with search indexes answers as the same table without them, whatever was written before or meanwhile.</summary>
[Trait("speed", "slow")]
public sealed class SearchAnswerTests
{
    [Fact]
    public Task Random_searches_give_what_scans_give() => OnOneInstanceAsync(seed: 1, steps: 700);

    [Theory]
    [Trait("speed", "long")]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public Task Many_random_searches_give_what_scans_give(int seed) => OnOneInstanceAsync(seed, steps: 10_000);

    [Fact]
    [Trait("speed", "slow")]
    public async Task Random_searches_of_spread_tables_give_what_scans_give()
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using SqlClient writer = new(places.Bench.Session()), reader = new(places.Bench.Session());
        var source = new SearchQueries(new Random(5));
        await writer.RunAsync($"{SearchQueries.Tables}; {OnBoth(source.Rows(SearchQueries.Keys))}; {SearchQueries.Indexes}");
        await places.SpreadAsync();
        await CompareAsync(source, new Random(6), writer, reader, steps: 400, places.Bench.Database.SearchIndexes);
        Assert.NotEqual(0, places.RowsElsewhere);
    }

    private static async Task OnOneInstanceAsync(int seed, int steps)
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        await using SqlClient writer = new(bench.Session()), reader = new(bench.Session());
        var source = new SearchQueries(new Random(seed));
        await writer.RunAsync($"{SearchQueries.Tables}; {OnBoth(source.Rows(SearchQueries.Keys))}");
        await writer.RunAsync(SearchQueries.Indexes);
        await CompareAsync(source, new Random(-seed), writer, reader, steps, bench.Database.SearchIndexes);

        // Equal answers would prove nothing if the indexes were not used.
        int used = 0;
        await bench.Database.SearchIndexes.Idle;
        for (int i = 0; i < 60; i++)
        {
            string plan = await writer.LinesAsync("EXPLAIN (ANALYZE) " + On("indexed", source.Query()));
            used += Regex.IsMatch(plan, "Index Lookups Used: [1-9]") ? 1 : 0;
        }

        Assert.InRange(used, 30, 60);
    }

    /// <summary>
    /// The writer uses transactions and savepoints. The reader keeps one moment for many steps, while the indexes move on.
    /// </summary>
    private static async Task CompareAsync(
        SearchQueries source, Random random, SqlClient writer, SqlClient reader, int steps, SearchIndexes indexes)
    {
        const string begin = "BEGIN; SAVEPOINT s", read = "BEGIN ISOLATION LEVEL REPEATABLE READ";
        await reader.RunAsync(read);
        bool isInTransaction = false;
        int answered = 0;
        for (int step = 0; step < steps; step++)
        {
            switch (random.Next(40))
            {
                case < 10:
                    await writer.RunAsync(OnBoth(source.Write()));
                    break;
                case < 13:
                    string control =
                        !isInTransaction ? begin : new[] { "COMMIT", "ROLLBACK", "ROLLBACK TO s", "SAVEPOINT s" }[random.Next(4)];
                    await writer.RunAsync(control);
                    isInTransaction = control is not ("COMMIT" or "ROLLBACK");
                    break;
                case 13:
                    await reader.RunAsync("COMMIT; " + read);
                    break;
                case < 16:
                    await indexes.Idle;
                    break;
                default:
                    (SqlClient client, string query) = (random.Next(3) == 0 ? reader : writer, source.Query());
                    string scanned = await client.RunAsync(On("plain", query)), searched = await client.RunAsync(On("indexed", query));
                    Assert.True(scanned == searched, $"step {step}: {query}\nscan:  {scanned}\nindex: {searched}");
                    answered += scanned.Length > 0 ? 1 : 0;
                    break;
            }
        }

        await writer.RunAsync("COMMIT");
        Assert.InRange(answered, steps / 4, steps);
    }

    private static string On(string table, string sql) => sql.Replace("TABLE", table, StringComparison.Ordinal);

    private static string OnBoth(string sql) => $"{On("plain", sql)}; {On("indexed", sql)}";
}
