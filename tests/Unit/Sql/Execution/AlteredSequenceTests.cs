using Picodata.Unit.Golden;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>A sequence repeats no value while one transaction changes it and others draw from it.</summary>
public sealed class AlteredSequenceTests
{
    private const string Next = "select nextval('s')";

    [Theory]
    [InlineData("alter sequence s rename to r")]
    [InlineData("create role other; alter sequence s owner to other")]
    public async Task A_new_name_or_owner_keeps_the_cache(string change)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync($"create sequence s cache 100; {change}");

        Assert.Equal("(100)", await client.RunAsync("select seqcache from pg_sequence"));
    }

    [Theory]
    [InlineData("alter sequence s maxvalue 100000", "commit")]
    [InlineData("alter sequence s maxvalue 100000", "rollback")]
    [InlineData("alter sequence s increment 50", "commit")]
    [InlineData("alter sequence s increment 50", "rollback")]
    [InlineData("alter sequence s cycle", "commit")]
    [InlineData("alter sequence s cycle", "rollback")]
    [InlineData("alter sequence s cache 10", "commit")]
    [InlineData("alter sequence s owned by t.id", "commit")]
    [InlineData("alter sequence s rename to r; alter sequence r rename to s", "commit")]
    [InlineData("savepoint p; alter sequence s as int; select nextval('s'); rollback to p", "commit")]
    public async Task Values_grow_across_the_sessions(string change, string end)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient altering = server.Connect(), other = server.Connect();
        await altering.RunAsync("create table t (id int primary key); create sequence s");
        List<long> drawn = [await DrawAsync(other)];

        await altering.RunAsync($"begin; {change}");
        foreach (int count in (int[])[1, 70, 2])
        {
            drawn.Add(await DrawAsync(altering));
            for (int i = 0; i < count; i++)
            {
                drawn.Add(await DrawAsync(other));
            }
        }

        drawn.Add(await DrawAsync(altering));
        await altering.RunAsync(end);
        drawn.Add(await DrawAsync(other));

        Assert.Equal(drawn.Distinct().Order(), drawn);
    }

    [Fact]
    public async Task The_altering_transaction_skips_no_value()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync("create sequence s");
        await DrawAsync(client);

        await client.RunAsync("begin; alter sequence s increment 10");

        Assert.Equal("1", await client.LinesAsync("select last_value from s"));
        Assert.Equal(11, await DrawAsync(client));
    }

    [Theory]
    [InlineData("alter sequence s increment -1", 4)]
    [InlineData("alter sequence s maxvalue 5 cycle", 1)]
    [InlineData("alter sequence s restart", 1)]
    [InlineData("alter sequence s restart 100", 100)]
    public async Task A_rollback_undoes_a_change_that_could_repeat_values(string change, long own)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync("create sequence s");
        await client.RunAsync("select nextval('s') from generate_series(1, 5)");

        await client.RunAsync($"begin; {change}");
        Assert.Equal(own, await DrawAsync(client));
        await client.RunAsync("rollback");

        Assert.Equal(6, await DrawAsync(client));
    }

    [Theory]
    [InlineData("alter sequence s restart 10", 8, 10)]
    [InlineData("alter sequence s restart 10", 9, null)]
    [InlineData("alter sequence s cache 1; select setval('s', 9)", 8, 10)]
    [InlineData("alter sequence s cache 1; select setval('s', 9)", 9, null)]
    [InlineData("alter sequence s restart 10; alter sequence s cache 1", 9, null)]
    [InlineData("savepoint p; alter sequence s restart 10; rollback to p; alter sequence s cache 1", 9, 11)]
    [InlineData("alter sequence s restart 1", 9, 1)]
    public async Task A_forward_move_is_refused_when_others_have_overtaken_it(string change, int draws, int? next)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient altering = server.Connect(), other = server.Connect();
        await altering.RunAsync("create sequence s");
        await DrawAsync(other);
        await altering.RunAsync($"begin; {change}");
        await other.RunAsync($"select nextval('s') from generate_series(1, {draws})");

        if (next is null)
        {
            Assert.Null(await altering.TryAsync("commit", "40001"));
        }
        else
        {
            await altering.RunAsync("commit");
        }

        Assert.Equal(next ?? draws + 2, await DrawAsync(other));
    }

    [Theory]
    [InlineData("alter sequence s restart 100", 100)]
    [InlineData("drop sequence s; create sequence s start 7", 7)]
    public async Task A_snapshot_does_not_conflict_with_draws(string change, long next)
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient client = server.Connect();
        await client.RunAsync("create sequence s");

        await client.RunAsync($"begin isolation level repeatable read; alter sequence s cache 1; {Next}; {change}; commit");

        Assert.Equal(next, await DrawAsync(client));
    }

    [Fact]
    public async Task A_new_sequence_does_not_continue_one_that_was_used_during_its_drop()
    {
        await using SqlServer server = await SqlServer.StartAsync();
        await using SqlClient dropping = server.Connect(), other = server.Connect();
        await dropping.RunAsync("create sequence s");
        await dropping.RunAsync("begin; drop sequence s");
        await DrawAsync(other);
        await dropping.RunAsync("commit");

        Assert.Equal("0", await dropping.LinesAsync("select count(*) from _sequence_data"));
    }

    private static async Task<long> DrawAsync(SqlClient client) => long.Parse(await client.LinesAsync(Next));
}
