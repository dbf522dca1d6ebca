using System.Text.RegularExpressions;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;
using Picodata.Unit.Golden;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Queries;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>The scripts and queries of the other SQL tests give the same answers when every table that can be is spread.</summary>
public sealed class SpreadCorpusTests
{
    public static TheoryData<string> Scripts() => GoldenSqlTests.Files();

    public static TheoryData<string> Queries => GoldenQueryTests.Files;

    [Theory]
    [MemberData(nameof(Scripts))]
    public async Task Scripts_give_the_same_outputs_at_home(string file)
    {
        HomeShards? shards = null;
        await using SqlBench bench = await SqlBench.OpenAsync(makeShards: database => shards = new HomeShards(database));
        await CompareScriptAsync(bench, file, () =>
        {
            shards!.Spread(bench.Engine.SpreadTables);
            return Task.CompletedTask;
        });
        Assert.True(shards!.Calls > 0, "no statement was run over a spread table");
    }

    [Theory]
    [MemberData(nameof(Queries))]
    public Task Queries_give_the_same_rows_on_two_places(string name) => CompareAsync(name, 2);

    [Theory]
    [MemberData(nameof(Queries))]
    [Trait("speed", "long")]
    public Task Queries_give_the_same_rows_on_four_places(string name) => CompareAsync(name, 4);

    [Theory]
    [InlineData("collections.txt")]
    [InlineData("definitions.txt")]
    [InlineData("foreign-keys.txt")]
    [InlineData("integers.txt")]
    [InlineData("partial-indexes.txt")]
    [InlineData("partitions.txt")]
    [InlineData("queries.txt")]
    [InlineData("routines.txt")]
    [InlineData("schemas.txt")]
    [InlineData("transactions.txt")]
    [InlineData("two-phase.txt")]
    [InlineData("user-types.txt")]
    [InlineData("values.txt")]
    public Task Scripts_give_the_same_outputs_on_two_places(string file) => CompareScriptAsync(file, 2);

    [Theory]
    [MemberData(nameof(Scripts))]
    [Trait("speed", "long")]
    public async Task Scripts_give_the_same_outputs_on_more_places(string file)
    {
        await CompareScriptAsync(file, 2);
        await CompareScriptAsync(file, 4);
    }

    [Theory]
    [InlineData("foreign-keys.txt")]
    [InlineData("partial-indexes.txt")]
    [Trait("speed", "slow")]
    public async Task Scripts_give_the_same_outputs_in_a_placed_database(string file)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using (var admin = new SqlClient(places.Bench.Session()))
        {
            await admin.RunAsync("alter database picodata set replicaset owner1");
        }

        await CompareScriptAsync(places.Bench, file, places.SpreadAsync);
        Assert.NotEmpty(places.Calls);
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    [Trait("speed", "long")]
    public Task All_scripts_give_the_same_outputs_in_a_placed_database(string file) =>
        Scripts_give_the_same_outputs_in_a_placed_database(file);

    private static async Task CompareScriptAsync(string file, int count)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(count);
        await CompareScriptAsync(places.Bench, file, places.SpreadAsync);
        Assert.NotEmpty(places.Calls);
    }

    internal static async Task CompareScriptAsync(SqlBench bench, string file, Func<Task> spread)
    {
        string expected = (await File.ReadAllTextAsync(Path.Combine(GoldenScript.Folder, file), TestContext.Current.CancellationToken)).ReplaceLineEndings("\n");
        string given = await GoldenSqlTests.RunAsync(bench, expected, spread);
        Assert.Equal(expected, Regex.Replace(given, "^ *(Places|In Batches): .*\n", "", RegexOptions.Multiline));
    }

    private static async Task CompareAsync(string name, int count)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(count);
        await CompareAsync(places.Bench, name, places.SpreadAsync);
        Assert.True(places.RowsElsewhere > 0, "all rows are at home");
    }

    private static async Task CompareAsync(SqlBench bench, string name, Func<Task> spread)
    {
        await using var client = new SqlClient(bench.Session());
        foreach (string statement in QueryCases.Setup)
        {
            await client.RunAsync(statement);
            await spread();
        }

        string differences = await QueryCases.DifferencesAsync(name, sql => AnswerAsync(client, sql));
        Assert.True(differences.Length == 0, differences);
    }

    private static async Task<string> AnswerAsync(SqlClient client, string sql)
    {
        try
        {
            return await client.LinesAsync(sql);
        }
        catch (DbException error)
        {
            return "ERROR " + error.SqlState;
        }
    }
}
