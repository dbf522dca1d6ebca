using Picodata.Core;
using Picodata.Peers;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>An UPDATE of unique keys needs no round trip for each row, and gives the answers of one replicaset.</summary>
public sealed class KeyUpdateTests
{
    private const string Tables = """
        create table s (id int primary key, v int, pad text);
        create table u (k int, id int, code int, name text, twice int generated always as (2 * code) stored,
            primary key (k, id), unique (k, twice)) distributed by (k);
        create unique index on u (k, lower(name));
        create function touch() returns trigger language plpgsql as 'begin new.id := new.id; return new; end';
        create trigger touch before update of name on u for each row execute function touch();
        create function seen(n int) returns int language plpgsql as
            'begin if n % 7 > 0 then return n; end if; return (select count(*) from s where id < 0); end';
        create table kid (id int primary key, s int references s on update cascade);
        insert into s select i, i from generate_series(1, 2000) i;
        insert into kid select i, i from generate_series(1, 5) i;
        insert into u select i % 50, i, i, 'n' || i from generate_series(1, 2000) i
        """;

    private const string Contents = """
        select id, v, length(pad), '' from s union all select k, id, twice, name from u union all select id, s, 0, 'kid' from kid
        order by 1, 2, 3, 4
        """;

    [Theory]
    [InlineData("update u set code = -code")]
    [InlineData("update u set name = name || 'x'")]
    [InlineData("update u set id = -id")]
    [InlineData("update u set k = k + 50")]
    [InlineData("update u set k = k + 50 * (id % 2), code = -code")]
    [InlineData("update s set id = -id where id > 5")]
    [InlineData("with changed as (update s set id = -id where id > 5 returning id, v) select * from changed order by id")]
    [InlineData("update s set id = -id, pad = repeat('x', 30000) where id between 6 and 200")]
    public async Task Many_rows_share_a_request(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.InRange(await twins.CountCallsAsync(sql), 1, 100);
        await twins.RunAsync(Contents);
    }

    /// <summary>Each key is checked when its row is written, so the order of the rows decides.</summary>
    [Theory]
    [InlineData("id - 1", "(2000)")]
    [InlineData("id + 1", "23505")]
    [InlineData("case when id in (30, 700, 701, 702) then 1500 + id / 2 else -id end", "23505")]
    [InlineData("case when id = 30 then 1500 else -id + 0 / (id - 40) end", "23505")]
    [InlineData("case when id = 50 then 1500 else -id + 0 / (id - 40) end", "22012")]
    [InlineData("nullif(-id, -900)", "23502")]
    [InlineData("-id, v = seen(id)", "(2000)")]
    [InlineData("case when id = 30 then 1500 else -id end, v = seen(id)", "23505")]
    public async Task Rows_affect_each_other_as_on_one_replicaset(string id, string start)
    {
        await using SpreadTwins twins = await OpenAsync();

        string outcome = await twins.RunAsync($"with c as (update s set id = {id} where v > 0 returning 1) select count(*) from c");

        Assert.StartsWith(start, outcome, StringComparison.Ordinal);
        await twins.RunAsync(Contents);
    }

    [Fact]
    public async Task A_later_write_of_the_statement_meets_the_new_keys()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("drop trigger touch on u");
        for (int k = 1; k <= 9; k++)
        {
            string outcome = await twins.RunAsync(
                $"with c as (update u set code = code - 50 where k = {k} returning 1) "
                + $"insert into u select {k}, {k}, {k}, 'n{k}' from c limit 1 on conflict do replace");
            Assert.StartsWith(SqlStates.UniqueViolation, outcome, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Random_updates_give_the_same_rows_and_errors()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("delete from u where id > 40; update u set k = id % 8");
        var chance = new Random(1);
        int passed = 0;
        for (int i = 0; i < 300; i++)
        {
            string[] changes =
            [
                $"k = (k + id * {chance.Next(3)}) % 8", $"code = (code * {chance.Next(1, 5)} + 1) % 97",
                $"id = (id + {chance.Next(40)}) % 53", $"name = 'N' || (code + {chance.Next(9)}) % 61",
            ];
            string set = string.Join(", ", changes.Where((_, n) => n == i % 4 || chance.Next(3) == 0));
            string sql = $"update u set {set} where code % {chance.Next(1, 6)} = 0 returning *";
            passed += (await twins.RunAsync($"{sql}; select * from u order by k, id")).StartsWith('(') ? 1 : 0;
        }

        Assert.InRange(passed, 50, 280);
    }

    /// <summary>The holder has inserted the new key of row 20. The waiter must not hold the new keys of later rows.</summary>
    [Theory]
    [InlineData("commit", SqlStates.UniqueViolation)]
    [InlineData("rollback", "")]
    public async Task It_waits_for_the_holder_of_a_new_key(string end, string state)
    {
        await using SpreadPlaces places = await OpenPlacesAsync();
        await using SqlClient waiter = new(places.Bench.Session()), holder = new(places.Bench.Session());
        await using var watcher = new SqlClient(places.Bench.Session());
        await holder.RunAsync("begin; insert into s values (-20)");

        Task<string> waiting = SpreadTwins.OutcomeAsync(waiter, "update s set id = -id where v between 6 and 40");
        const string Waiters = "select count(*) from pg_stat_activity where wait_event_type = 'Lock'";
        await Poll.UntilAsync(async () => await watcher.RunAsync(Waiters) == "(1)", "the statement waits", 20);
        await holder.RunAsync("insert into s select generate_series(-40, -21)");
        Assert.False(waiting.IsCompleted);
        await holder.RunAsync(end);

        Assert.Equal(state, (await waiting).Split(' ')[0]);
        string counts = await watcher.RunAsync("select count(*) filter (where id < 0), count(*) from s");
        Assert.Equal(state == "" ? "(35,2000)" : "(21,2021)", counts);
    }

    /// <summary>A function cannot let the statement begin again, so the batch goes on where it has stopped.</summary>
    [Fact]
    public async Task A_function_waits_for_the_new_key_of_an_earlier_row()
    {
        await using SpreadPlaces places = await OpenPlacesAsync();
        await using SqlClient waiter = new(places.Bench.Session()), holder = new(places.Bench.Session());
        await using var watcher = new SqlClient(places.Bench.Session());
        const string Waiters = "select count(*) from pg_stat_activity where wait_event_type = 'Lock'";

        for (int id = 8; id < 14; id++)
        {
            await holder.RunAsync($"begin; insert into s values (-{id})");
            Task<string> waiting = waiter.RunAsync(
                "begin; update s set id = -id, v = seen(id) where id between 8 and 14; select count(*), min(v) from s where id < 0");
            await Poll.UntilAsync(async () => await watcher.RunAsync(Waiters) == "(1)", "the statement waits", 20);
            await holder.RunAsync("rollback");

            Assert.Equal("(7,6)", await waiting);
            Assert.Equal("(2000)", await waiter.RunAsync("select count(*) from s; rollback"));
        }
    }

    [Fact]
    public async Task A_row_that_changes_its_place_waits_for_its_children()
    {
        await using SpreadPlaces places = await OpenPlacesAsync();
        await using SqlClient client = new(places.Bench.Session()), holder = new(places.Bench.Session());
        await client.RunAsync("set lock_timeout = 20");

        for (int id = 10; id < 20; id++)
        {
            await holder.RunAsync($"begin; insert into kid values ({id}, {id})");
            string outcome = await SpreadTwins.OutcomeAsync(client, "update s set id = -id where id between 6 and 40");
            Assert.StartsWith(SqlStates.LockNotAvailable, outcome, StringComparison.Ordinal);
            await holder.RunAsync("rollback");
        }

        Assert.Equal("(1,2000)", await client.RunAsync("select min(id), count(*) from s"));
    }

    [Fact]
    public async Task A_member_of_an_older_version_gets_the_rows_one_by_one()
    {
        await using SpreadPlaces places = await OpenPlacesAsync(isUpgraded: false);
        await using var client = new SqlClient(places.Bench.Session());
        places.Calls.Clear();

        await client.RunAsync("update s set id = -id where id between 6 and 45");

        Assert.DoesNotContain("writes", places.Calls.Keys);
        Assert.Equal("(40,2000)", await client.RunAsync("select count(*) filter (where id = -v), count(*) from s"));
    }

    private static async Task<SpreadPlaces> OpenPlacesAsync(bool isUpgraded = true)
    {
        SpreadPlaces places = await SpreadPlaces.OpenAsync(3, TimeProvider.System);
        places.IsUpgraded = isUpgraded;
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync(Tables);
        await places.SpreadAsync();
        return places;
    }

    private static async Task<SpreadTwins> OpenAsync()
    {
        SpreadTwins twins = await SpreadTwins.OpenAsync();
        Assert.Equal("", await twins.RunAsync(Tables));
        await twins.SpreadAsync();
        return twins;
    }
}
