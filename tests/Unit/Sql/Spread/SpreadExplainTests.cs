using System.Text;
using Picodata.Unit.Sql.Execution;
using Picodata.Unit.Sql.Queries;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>
/// EXPLAIN tells what moves between replicasets, and where the rest is done: against a file of record over three places, which <c>dotnet dev.cs golden --rewrite</c> writes anew.
/// </summary>
public sealed class SpreadExplainTests
{
    private const string Setup = """
        create table t (k int primary key, g int, v int, s text); insert into t select i, i % 6, i, 'r' || i from generate_series(1, 70) i;
        create table u (k int, n int, v int, primary key (k, n)) distributed by (k); insert into u select i % 60, i, i from generate_series(1, 150) i;
        create table x (k int primary key, v int); insert into x select i, i from generate_series(1, 400) i;
        create table w (id int primary key, name text) distributed globally; insert into w select i, 'w' || i from generate_series(1, 6) i
        """;

    [Fact]
    public async Task Movement_is_shown_as_recorded()
    {
        string path = Path.Combine(QueryCases.Folder, "../../Spread/golden/explain.txt");
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync(Setup);
        await places.SpreadAsync();
        var printed = new StringBuilder();
        foreach ((string sql, _) in QueryCases.Read(path))
        {
            printed.Append($"{sql}\n----\n{await client.LinesAsync(sql)}\n====\n");
        }

        if (Environment.GetEnvironmentVariable("GOLDEN_REWRITE") == "1")
        {
            await File.WriteAllTextAsync(path, printed.ToString(), TestContext.Current.CancellationToken);
        }

        Assert.Equal(await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken), printed.ToString());
    }
}
