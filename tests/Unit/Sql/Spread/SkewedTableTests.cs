using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>One distribution key has almost all rows, so most replicasets have no sample of the table.</summary>
public sealed class SkewedTableTests
{
    public static TheoryData<int> Keys => [1, 2, 3, 4, 5, 6];

    [Theory]
    [MemberData(nameof(Keys))]
    public async Task The_planner_finds_its_rows_wherever_they_are(int key)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using SqlClient client = await FillAsync(places, key);

        await client.RunAsync("analyze t");

        Assert.Equal("(t)", await client.RunAsync("select reltuples between 3000 and 10000 from pg_class where relname = 't'"));
        Assert.Matches(@"rows=\d{4}\b", await client.RunAsync("explain (costs on) select * from t where state = 'new'"));
    }

    [Theory]
    [InlineData("select count(*) from t a join t b on a.n = b.n where a.state = 'old' and b.state = 'old'")]
    [InlineData("select count(*) from (select distinct n from t where state = 'old') a join (select distinct id from t) b on a.n = b.id")]
    [InlineData("select count(*) from t a left join t b on a.n = b.n and b.state = 'old' where a.state = 'old'")]
    public async Task An_estimate_of_one_row_gives_no_nested_loop(string sql)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(3);
        await using SqlClient client = await FillAsync(places, key: 1, rows: 0);

        string plan = await client.RunAsync($"explain (costs off) {sql}");

        Assert.Contains("Hash", plan);
        Assert.DoesNotContain("Nested Loop", plan);
    }

    private static async Task<SqlClient> FillAsync(SpreadPlaces places, int key, int rows = 3000)
    {
        var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (tenant int, id int, n int, state text, primary key (tenant, id)) distributed by (tenant)");
        await places.SpreadAsync();
        await client.RunAsync($"insert into t select {key}, g, g, 'new' from generate_series(1, {rows}) g");
        return client;
    }
}
