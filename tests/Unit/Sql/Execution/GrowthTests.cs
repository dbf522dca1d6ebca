using Picodata.Core;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>Ways that do ten times the work in ten times the time give what the plain ones give.</summary>
public sealed class GrowthTests : IAsyncLifetime
{
    private SqlServer server = null!;

    public async ValueTask InitializeAsync()
    {
        server = await SqlServer.StartAsync();
        await server.RunAsync("create table a (id int primary key, x int, y text); create table b (id int primary key, x int, y text)");
        await server.RunAsync("insert into a select g, case when g % 5 = 0 then null else g % 7 end, case when g % 4 = 0 then null else 't' || (g % 3) end from generate_series(1, 60) g");
        await server.RunAsync("insert into b select g, case when g % 3 = 0 then null else g % 4 end, case when g % 2 = 0 then null else 't' || (g % 3) end from generate_series(1, 20) g");
    }

    public ValueTask DisposeAsync() => server.DisposeAsync();

    /// <summary>A condition that keeps the plain way: an inequality ties the rows, too.</summary>
    [Theory]
    [InlineData("b.x = a.x")]
    [InlineData("b.x = a.x + 1 and b.id > 4")]
    [InlineData("b.x = a.x and b.y = a.y")]
    [InlineData("b.y = a.y and b.x is not null")]
    [InlineData("b.x = a.x and b.id > 1000")]
    public async Task Exists_is_never_unknown(string condition)
    {
        foreach (string around in new[] { "({0}) or a.id = 1", "not ({0}) or a.id = 1", "({0}) = (a.id % 2 = 0)", "case when {0} then a.id > 5 else a.id < 5 end" })
        {
            string quick = string.Format(around, $"exists (select 1 from b where {condition})"), plain = string.Format(around, $"exists (select 1 from b where {condition} and b.id > a.id - 1000)");
            Assert.Equal(await server.RunAsync($"select id from a where {plain} order by id"), await server.RunAsync($"select id from a where {quick} order by id"));
        }
    }

    [Theory]
    [InlineData("sum(x)")]
    [InlineData("avg(x)")]
    [InlineData("count(x)")]
    [InlineData("count(*)")]
    [InlineData("min(y)")]
    [InlineData("max(x)")]
    [InlineData("sum(x::numeric / 4)")]
    [InlineData("avg(case when id = 30 then 'NaN' else x::numeric end)")]
    [InlineData("sum(x) filter (where id % 3 <> 0)")]
    public async Task A_frame_that_moves_has_what_is_in_it(string call)
    {
        foreach ((string frame, string low, string high) in new[]
        {
            ("current row and unbounded following", "a.id", "1000"), ("3 preceding and 2 following", "a.id - 3", "a.id + 2"), ("4 preceding and 2 preceding", "a.id - 4", "a.id - 2"),
            ("2 following and 9 following", "a.id + 2", "a.id + 9"),
        })
        {
            string moving = await server.RunAsync($"select id, {call} over (order by id rows between {frame}) from a order by id");
            string plain = await server.RunAsync($"select id, (select {call.Replace("id", "c.id")} from a c where c.id between {low} and {high}) from a order by id");
            Assert.Equal(plain, moving);
        }
    }

    [Fact]
    public async Task Results_have_at_most_so_many_columns()
    {
        await server.RunAsync($"select {string.Join(',', Enumerable.Range(1, 1664))}");
        DbException refused = await Assert.ThrowsAsync<DbException>(() => server.RunAsync($"select {string.Join(',', Enumerable.Range(1, 1665))}"));
        Assert.Equal((SqlStates.TooManyColumns, "target lists can have at most 1664 entries"), (refused.SqlState, refused.Message));
    }
}
