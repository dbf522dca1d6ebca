using Picodata.Core;
using Picodata.Peers;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>New rows go in batches beside functions and triggers, and these still find all earlier rows.</summary>
public sealed class InsertsWithRoutinesTests
{
    private const string Tables = """
        create table s (id int primary key, v int, name text, made timestamptz, changed timestamp, token uuid);
        create table r (id int primary key, v int check (v <> -1 or id <> 5)) partition by range (id);
        create table r1 partition of r for values from (0) to (100);
        create table r2 partition of r for values from (100) to (9000);
        create table log (id int primary key);
        create function plus(n int) returns int language plpgsql as 'begin return n + 1; end';
        create function times(n int) returns int language sql immutable as 'select n * 2';
        create function seen(n int) returns int language plpgsql as
            'begin if n % 7 = 0 then return (select count(*) from s) + (select count(*) from r); end if; return -1; end';
        create function guarded(n int) returns int language plpgsql as
            'begin if n % 7 > 0 then return 0; end if; begin return 1 / 0; exception when others then return -1; end; end';
        create function touch() returns trigger language plpgsql as $$ begin
            if tg_op = 'INSERT' then new.made := now(); end if;
            new.changed = current_timestamp; new.token := gen_random_uuid(); new.name := lower(new.name); return new; end $$;
        create function skip() returns trigger language plpgsql as 'begin if new.v = 0 then return null; end if; return new; end';
        create function note() returns trigger language plpgsql as 'begin raise notice ''%'', new.id; return new; end';
        create function audit() returns trigger language plpgsql as
            'begin insert into log select id from added; return null; end'
        """;

    private const string Contents = "select id, v, name, made = changed, token is null from s "
        + "union all select *, 'r', null, null from r union all select id, 0, 'log', null, null from log order by 3, 1";

    private const string Waiters = "select count(*) from pg_stat_activity where wait_event_type = 'Lock'";

    private const string Rows = "from generate_series(1, 2000) i";

    [Theory]
    [InlineData("", $"insert into s select i, plus(i) {Rows}")]
    [InlineData("", $"insert into s select i, times(i) {Rows}")]
    [InlineData("", $"insert into r select i, plus(i) {Rows} returning plus(v)")]
    [InlineData("alter table s add check (plus(id) > 0)", $"insert into s select i {Rows}")]
    [InlineData("create trigger a before insert on s for each row execute function touch()", $"insert into s select i, 0, 'N' {Rows}")]
    [InlineData("create trigger a before insert on r for each row execute function skip()", $"insert into r select i, i % 3 {Rows}")]
    [InlineData("create trigger a after insert on s referencing new table as added execute function audit()",
        $"insert into s select i {Rows}")]
    public async Task Many_rows_share_a_request(string definition, string sql)
    {
        await using SpreadTwins twins = await OpenAsync();
        Assert.Equal("", await twins.RunAsync(definition));

        Assert.InRange(await twins.CountCallsAsync(sql), 1, 100);
        await twins.RunAsync(Contents);
    }

    [Theory]
    [InlineData("insert into s select i, seen(i) from generate_series(1, 50) i returning v", "(-1) (-1) (-1) (-1) (-1) (-1) (6)")]
    [InlineData("insert into s select generate_series(1, 50) returning seen(id)", "(-1) (-1) (-1) (-1) (-1) (-1) (7)")]
    [InlineData("insert into r select i + i % 2 * 100, seen(i) from generate_series(1, 50) i returning v", "(-1)")]
    [InlineData("insert into s select i, guarded(i) from generate_series(1, 50) i returning v", "(0) (0) (0) (0) (0) (0) (-1)")]
    [InlineData("insert into s select i % 5, guarded(i) from generate_series(1, 50) i", "23505")]
    [InlineData("insert into r select i % 5, guarded(i) from generate_series(1, 50) i", "23505")]
    [InlineData("insert into s select i % 20, plus(1 / (30 - i)) from generate_series(1, 50) i", "23505")]
    [InlineData("insert into s select i % 40, plus(1 / (30 - i)) from generate_series(1, 50) i", "22012")]
    [InlineData("merge into s using generate_series(1, 50) i on id = i when not matched then insert values (i, seen(i))", "")]
    public async Task A_routine_finds_the_earlier_rows_and_cannot_catch_their_error(string sql, string start)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.StartsWith(start, await twins.RunAsync(sql), StringComparison.Ordinal);
        await twins.RunAsync(Contents);
    }

    [Theory]
    [InlineData("when not matched then insert values (101, plus(0)) when matched then delete", "23505")]
    [InlineData("when not matched then insert values (i, 0) when matched then update set v = seen(7)", "")]
    public async Task The_actions_of_a_merge_keep_their_order(string actions, string start)
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("insert into r select generate_series(101, 109), 0");

        for (int id = 101; id <= 109; id++)
        {
            string outcome = await twins.RunAsync($"merge into r using (values ({id - 100}), ({id})) v (i) on id = i {actions}");
            Assert.Equal(start, outcome.Split(' ')[0]);
        }

        await twins.RunAsync(Contents);
    }

    [Fact]
    public async Task Copy_keeps_an_error_while_an_earlier_row_waits()
    {
        await using SpreadPlaces places = await OpenPlacesAsync();
        await using SqlClient waiter = new(places.Bench.Session()), holder = new(places.Bench.Session());
        await using var watcher = new SqlClient(places.Bench.Session());
        await holder.RunAsync("create trigger a after insert on s for each row when (1 / new.v > 0) execute function note()");
        await holder.RunAsync("begin; insert into s values (1, 1)");
        waiter.CopyInput = "1,1\n2,0\n";

        Task<string> waiting = SpreadTwins.OutcomeAsync(waiter, "copy s (id, v) from stdin csv");
        await Poll.UntilAsync(async () => await watcher.RunAsync(Waiters) == "(1)", "the statement waits", 20);
        await holder.RunAsync("rollback");

        Assert.StartsWith(SqlStates.DivisionByZero, await waiting, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_duplicate_ends_the_notices_and_names_no_function()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("create trigger a before insert on s for each row execute function note()");

        DbException error = await Assert.ThrowsAsync<DbException>(
            () => twins.Spread.RunAsync("insert into s select i % 3 from generate_series(1, 9) i"));

        Assert.Equal((SqlStates.UniqueViolation, null), (error.SqlState, error.Where));
        Assert.Equal(["1", "2", "0", "1"], twins.Spread.Notices);
    }

    [Theory]
    [InlineData("s", "1,1 2,0 3,0 4,1 1,1 5,1", 5)]
    [InlineData("s", "1,1 2,0 3,0 4,1 ,1 5,1", 5)]
    [InlineData("r", "1,1 102,0 3,0 104,1 104,1 5,1 6,0", 5)]
    [InlineData("r", "1,1 102,0 3,1 104,1 5,-1 6,1", 5)]
    public async Task Copy_names_the_wrong_line_after_skipped_rows(string table, string lines, int wrong)
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync($"create trigger a before insert on {table} for each row execute function skip()");
        twins.Spread.CopyInput = lines.Replace(' ', '\n');

        DbException error = await Assert.ThrowsAsync<DbException>(() => twins.Spread.RunAsync($"copy {table} (id, v) from stdin csv"));

        Assert.Matches($@"^COPY {table}, line {wrong}\b", error.Where);
    }

    [Fact]
    public async Task Copy_names_the_line_that_is_too_long()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("create table wide (id int primary key, v text)");
        await twins.SpreadAsync();
        twins.Spread.CopyInput = string.Join('\n', Enumerable.Range(1, 50).Select(id => $"{id},{new string('v', id == 40 ? 2 << 20 : 1)}"));

        DbException error = await Assert.ThrowsAsync<DbException>(() => twins.Spread.RunAsync("copy wide from stdin csv"));

        Assert.Matches(@"^COPY wide, line 40\b", error.Where);
    }

    [Fact]
    public async Task The_rows_of_a_failed_statement_are_not_sent_later()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("begin; savepoint p");
        Assert.StartsWith("23505", await twins.RunAsync("insert into s select i % 5, seen(i) from generate_series(1, 9) i"));

        Assert.Equal("(0) (0)", await twins.RunAsync("rollback to p; select seen(7) from generate_series(1, 2)"));
        await twins.RunAsync($"commit; {Contents}");
    }

    [Theory]
    [InlineData("commit", SqlStates.UniqueViolation)]
    [InlineData("rollback", "(6)")]
    public async Task A_routine_waits_for_the_lock_of_an_earlier_row(string end, string start)
    {
        await using SpreadPlaces places = await OpenPlacesAsync();
        await using SqlClient waiter = new(places.Bench.Session()), holder = new(places.Bench.Session());
        await using var watcher = new SqlClient(places.Bench.Session());
        const string Insert = "with n as (insert into s select i, seen(i) from generate_series(1, 9) i returning v) select max(v) from n";

        for (int id = 1; id <= 6; id++)
        {
            await holder.RunAsync($"delete from s; commit; begin; insert into s values ({id})");
            Task<string> waiting = SpreadTwins.OutcomeAsync(waiter, Insert);
            await Poll.UntilAsync(async () => await watcher.RunAsync(Waiters) == "(1)", "the statement waits", 20);
            await holder.RunAsync(end);

            Assert.StartsWith(start, await waiting, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task That_wait_obeys_the_lock_timeout()
    {
        await using SpreadPlaces places = await OpenPlacesAsync();
        await using SqlClient waiter = new(places.Bench.Session()), holder = new(places.Bench.Session());
        await holder.RunAsync("begin; insert into s values (3)");
        await waiter.RunAsync("set lock_timeout = 20");

        string outcome = await SpreadTwins.OutcomeAsync(waiter, "insert into s select i, guarded(i) from generate_series(1, 9) i");

        Assert.StartsWith(SqlStates.LockNotAvailable, outcome, StringComparison.Ordinal);
        Assert.Equal("(0)", await waiter.RunAsync("select count(*) from s"));
    }

    private static async Task<SpreadPlaces> OpenPlacesAsync()
    {
        SpreadPlaces places = await SpreadPlaces.OpenAsync(3, TimeProvider.System);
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
