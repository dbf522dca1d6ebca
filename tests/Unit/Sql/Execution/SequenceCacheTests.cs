using Picodata.Core;
using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>CACHE gives each session a range of its own, as in PostgreSQL.</summary>
public sealed class SequenceCacheTests
{
    private const string Next = "select nextval('s')";

    [Fact]
    public async Task Sessions_draw_from_ranges_of_their_own()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient first = server.Connect(), second = server.Connect();
        await first.RunAsync("create sequence s increment 2 maxvalue 13 cache 3");

        string[] drawn = [await first.RunAsync(Next), await second.RunAsync(Next), await first.RunAsync(Next), await first.RunAsync(Next), await first.RunAsync(Next)];

        Assert.Equal(["(1)", "(7)", "(3)", "(5)", "(13)"], drawn);
        Assert.Equal("2200H", (await Assert.ThrowsAsync<DbException>(() => first.RunAsync(Next))).SqlState);
        Assert.Equal("(9)", await second.RunAsync(Next));
    }

    [Theory]
    [InlineData("alter sequence s restart with 500", "(500)")]
    [InlineData("alter sequence s cache 1", "(101)")]
    [InlineData("select setval('s', 500)", "(501)")]
    [InlineData("drop sequence s; create sequence s", "(1)")]
    [InlineData("create table unrelated (id int primary key)", "(2)")]
    public async Task A_change_of_the_sequence_ends_the_ranges(string change, string next)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient first = server.Connect(), second = server.Connect();
        await first.RunAsync("create sequence s cache 100");
        await first.RunAsync(Next);

        await second.RunAsync(change);

        Assert.Equal(next, await first.RunAsync(Next));
    }

    [Fact]
    public async Task The_whole_range_is_in_the_log_before_its_first_value_is_told()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await server.RunAsync("create sequence s cache 1000");

        await server.RunAsync(Next);

        Assert.Equal("(1031)", await server.RunAsync("select value from _sequence_data"));
    }
}
