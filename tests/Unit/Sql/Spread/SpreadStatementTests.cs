using Picodata.Core;
using Picodata.Sql;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>What statements over spread tables promise beyond the right rows: where they ask, what they leave behind, and that nobody waits for ever.</summary>
public sealed class SpreadStatementTests
{
    /// <summary>The mover reads what tables there are, and waits for a lock: whoever had that may have made a key that keeps the rows together, and nobody would look for them elsewhere.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Rows_stay_when_the_table_was_changed_after_it_was_chosen(bool wasSpread)
    {
        await using SpreadPlaces places = await SpreadPlaces.OpenAsync(2);
        await using var client = new SqlClient(places.Bench.Session());
        await client.RunAsync("create table t (id int primary key, v int)");
        await client.RunAsync("insert into t select g, g from generate_series(1, 100) s(g)");
        if (wasSpread)
        {
            await places.SpreadAsync();
            Assert.NotEqual(0, places.RowsElsewhere);
        }

        SpreadTable chosen = places.Bench.Engine.SpreadTables.Single();
        await client.RunAsync("alter table t add unique (v)");
        DbException refused = await Assert.ThrowsAsync<DbException>(() => places.Coordinator.MoveAsync(chosen, [.. Enumerable.Range(1, 1000)], "owner1", CancellationToken.None));
        Assert.Equal(SqlStates.LockNotAvailable, refused.SqlState);
        Assert.Contains("100", await client.RunAsync("select count(*) from t"));
        await client.RunAsync("alter table t drop constraint t_v_key");
        await places.SpreadAsync();
        Assert.NotEqual(0, places.RowsElsewhere);
        Assert.Contains("100", await client.RunAsync("select count(*) from t"));
    }

    private const string Setup = "create table t (k int primary key, v int, s text); insert into t select g, g * 10, 'r' || g from generate_series(1, 40) g";

    private const string Parts = "create table u (n int, k int, v int, primary key (n, k)) distributed by (k); insert into u select n, k, n from generate_series(1, 2) n, generate_series(1, 40) k";

    private static async Task<(SpreadPlaces Places, SqlClient Client)> OpenAsync(string setup = Setup, TimeProvider? clock = null)
    {
        SpreadPlaces places = await SpreadPlaces.OpenAsync(3, clock);
        var client = new SqlClient(places.Bench.Session());
        await client.RunAsync(setup);
        await places.SpreadAsync();
        Assert.True(places.RowsElsewhere > 0);
        places.Calls.Clear();
        return (places, client);
    }

    [Theory]
    [InlineData("select v from t where k = 7", "(70)")]
    [InlineData("select v from t where k in (7)", "(70)")]
    [InlineData("select v from t where k = any ('{7}')", "(70)")]
    [InlineData("select v from t where s = 'r7' and k = 7", "(70)")]
    [InlineData("select a.v, b.s from t a join t b on a.k = b.k where a.k = 7", "(70,r7)")]
    [InlineData("select a.v, b.s from t a left join t b on a.k = b.k and b.v > 70 where a.k = 7", "(70,-)")]
    [InlineData("select count(*) from t a where a.k = 7 and exists (select 1 from t b where b.k = a.k)", "(1)")]
    [InlineData("select a.v, u.n from t a join u on u.k = a.k where u.k = 7 order by 2", "(70,1) (70,2)")]
    [InlineData("select n from u where k = 7 and v > 1", "(2)")]
    [InlineData("update t set v = v + 1 where k = 7 returning v", "(71)")]
    [InlineData("delete from t where k = 7 returning k", "(7)")]
    [InlineData("insert into t values (1007, 1, '') returning k", "(1007)")]
    public async Task One_key_concerns_one_place(string sql, string expected)
    {
        // With a few rows at the home, the planner would ask the owners for theirs.
        const string more = "insert into t select generate_series(41, 300); insert into u select 1, generate_series(41, 300)";
        (SpreadPlaces places, SqlClient client) = await OpenAsync($"{Setup}; {Parts}; {more}");
        await using (places)
        await using (client)
        {
            Assert.Equal(expected, await client.RunAsync(sql));
            Assert.True(places.Calls.GetValueOrDefault("begin") <= 1, $"{places.Calls.GetValueOrDefault("begin")} places were asked");
        }
    }

    [Theory]
    [InlineData("truncate t")]
    [InlineData("begin; insert into t values (500, 1, ''), (501, 1, ''), (502, 1, ''); truncate t; commit")]
    [InlineData("drop table t; create table t (k int primary key, v int, s text)")]
    [InlineData("delete from t")]
    public async Task Nothing_is_left_at_owners_of_rows_that_went(string sql)
    {
        (SpreadPlaces places, SqlClient client) = await OpenAsync();
        await using (places)
        await using (client)
        {
            foreach (string statement in sql.Split("; "))
            {
                await client.RunAsync(statement);
            }

            await client.RunAsync("insert into t select g, g, null from generate_series(1, 30) g");
            await places.SpreadAsync();
            Assert.Equal("(30,465)", await client.RunAsync("select count(*), sum(v) from t"));
            Assert.InRange(places.RowsElsewhere, 1, 30);
        }
    }

    [Theory]
    [InlineData("alter table t add column x int", "begin; alter table t add column y int; update t set y = k; create index on t (y); select count(*), sum(y) from t where y > 0; commit")]
    [InlineData("alter table t drop column s", "alter table t add column x int default 3; select count(*), sum(x) from t")]
    [InlineData("create index on t (v)", "alter table t add constraint c check (v > 5); alter table t alter v set not null; select count(*), min(v) from t")]
    [InlineData("begin; create table o (a int primary key); update t set v = v + 0; insert into o select k from t; drop table o; commit", "begin; alter table t drop column s; select count(*), sum(v) from t; commit")]
    [InlineData("alter table t rename to u; alter table u rename to t", "create unique index on t (v); select count(*), max(v) from t")]
    public async Task Definitions_change_under_spread_rows(string stays, string comesHome)
    {
        (SpreadPlaces places, SqlClient client) = await OpenAsync();
        await using (places)
        await using (client)
        {
            long elsewhere = places.RowsElsewhere;
            foreach (string statement in stays.Split("; "))
            {
                await client.RunAsync(statement);
            }

            Assert.Equal("(40,8200)", await client.RunAsync("select count(*), sum(v) from t"));
            Assert.Equal("(5)", await client.RunAsync("select k from t where v = 50"));
            Assert.Equal(elsewhere, places.RowsElsewhere);
            string answer = "";
            foreach (string statement in comesHome.Split("; "))
            {
                answer = await client.RunAsync(statement) is { Length: > 0 } rows ? rows : answer;
            }

            Assert.StartsWith("(40,", answer);
            await places.SpreadAsync();
            Assert.Equal("(40,8200)", await client.RunAsync("select count(*), sum(v) from t"));
        }
    }

    [Theory]
    [InlineData("set statement_timeout = 200", false)]
    [InlineData("set statement_timeout = 0", true)]
    public async Task A_statement_whose_owner_does_not_answer_can_be_ended(string limit, bool cancels)
    {
        (SpreadPlaces places, SqlClient client) = await OpenAsync(clock: TimeProvider.System);
        await using (places)
        await using (client)
        {
            await client.RunAsync(limit);
            var silence = new TaskCompletionSource();
            var asked = new TaskCompletionSource();
            places.Silence = call =>
            {
                if (call is "scan" or "run")
                {
                    asked.TrySetResult();
                    return silence.Task;
                }

                return Task.CompletedTask;
            };
            Task<string> running = Task.Run(() => client.RunAsync("select s from t order by s"));
            await asked.Task;
            if (cancels)
            {
                client.Cancel();
            }

            DbException error = await Assert.ThrowsAsync<DbException>(() => running.WaitAsync(TimeSpan.FromSeconds(30)));
            Assert.Equal(SqlStates.QueryCanceled, error.SqlState);
            places.Silence = _ => Task.CompletedTask;
            silence.SetResult();
            Assert.Equal("(40)", await client.RunAsync("select count(*) from t"));
        }
    }

    [Theory]
    [InlineData("select count(*) from t a join t b on a.v = b.v * 10", "option (sql_motion_row_max = 10)", "option (sql_motion_row_max = 0)")]
    [InlineData("select s from t", "option (sql_motion_row_max = 39)", "option (sql_motion_row_max = 40)")]
    [InlineData("select count(*) from t a join t b on a.k = b.k", "option (sql_motion_row_max = 2)", "option (sql_motion_row_max = 3)")]
    public async Task No_more_rows_move_than_somebody_has_allowed(string sql, string fewer, string enough)
    {
        (SpreadPlaces places, SqlClient client) = await OpenAsync();
        await using (places)
        await using (client)
        {
            DbException error = await Assert.ThrowsAsync<DbException>(() => client.RunAsync($"{sql} {fewer}"));
            Assert.Equal(SqlStates.ProgramLimitExceeded, error.SqlState);
            Assert.StartsWith("Exceeded maximum number of rows (", error.Message);
            string answer = await client.RunAsync(sql);
            Assert.Equal(answer, await client.RunAsync($"{sql} {enough}"));
            await client.RunAsync("set sql_motion_row_max = 2");
            Assert.Equal(SqlStates.ProgramLimitExceeded, (await Assert.ThrowsAsync<DbException>(() => client.RunAsync(sql))).SqlState);
            await client.RunAsync("reset sql_motion_row_max");
            Assert.Equal(answer, await client.RunAsync(sql));
        }
    }

    /// <summary>Without an end that somebody makes, each place would join for years.</summary>
    [Theory]
    [InlineData("select count(*) from p a join p b on a.k = b.k join p c on a.k = c.k join p d on a.k = d.k join p e on a.k = e.k", SqlStates.QueryCanceled)]
    [InlineData("select count(*) from p a join p b on a.k = b.k join p c on a.k = c.k join p d on a.k = d.k join p e on a.k = e.k and 1 / (a.k - {0}) < 5", SqlStates.DivisionByZero)]
    public async Task Places_that_join_stop_when_the_statement_is_cancelled_or_fails_elsewhere(string sql, string expected)
    {
        (SpreadPlaces places, SqlClient client) = await OpenAsync("create table p (k int, n int, primary key (k, n)) distributed by (k); insert into p select k, n from generate_series(1, 12) k, generate_series(1, 300) n", TimeProvider.System);
        await using (places)
        await using (client)
        {
            await client.RunAsync("begin");
            await client.RunAsync("insert into p select k, 1000 from generate_series(1, 12) k");
            await client.RunAsync("savepoint s");
            string keyAtHome = await client.LinesAsync("select min(k) from p where bucket_id % 3 = 0");
            Task<string> running = Task.Run(() => client.RunAsync(sql.Replace("{0}", keyAtHome, StringComparison.Ordinal)));
            if (expected == SqlStates.QueryCanceled)
            {
                await places.UntilComputingAsync(2).WaitAsync(TimeSpan.FromSeconds(30));
                client.Cancel();
            }

            Assert.Equal(expected, (await Assert.ThrowsAsync<DbException>(() => running.WaitAsync(TimeSpan.FromSeconds(30)))).SqlState);
            await places.UntilComputingAsync(0).WaitAsync(TimeSpan.FromSeconds(30));
            await client.RunAsync("rollback to s");
            Assert.Equal("(3612)", await client.RunAsync("select count(*) from p"));
            await client.RunAsync("commit");
        }
    }

    [Theory]
    [InlineData("insert into t select g, 1, '' from generate_series(101, 400) g", null)]
    [InlineData("insert into t select g, 1, '' from generate_series(35, 400) g", "Key (k)=(35) already exists.")]
    [InlineData("insert into t select case when g = 300 then 150 else g end, 1, '' from generate_series(101, 400) g", "Key (k)=(150) already exists.")]
    [InlineData("insert into t select g, 1 / (g - 300), '' from generate_series(30, 400) g", "Key (k)=(30) already exists.")]
    [InlineData("insert into t select g, 1 / (g - 300), '' from generate_series(101, 400) g", "division by zero")]
    public async Task Many_rows_go_in_few_calls_and_the_first_wrong_one_is_told(string sql, string? expected)
    {
        (SpreadPlaces places, SqlClient client) = await OpenAsync();
        await using (places)
        await using (client)
        {
            if (expected is null)
            {
                await client.RunAsync(sql);
                Assert.Equal(2, places.Calls["inserts"]);
                Assert.Equal("(340)", await client.RunAsync("select count(*) from t"));
                return;
            }

            DbException error = await Assert.ThrowsAsync<DbException>(() => client.RunAsync(sql));
            Assert.Equal(expected, error.Detail ?? error.Message);
            Assert.Equal("(40)", await client.RunAsync("select count(*) from t"));
        }
    }

    [Theory]
    [InlineData("update t set v = v + 1 where k > 10", "(40,8230)")]
    [InlineData("update t set k = k + 100", "(40,8200)")]
    [InlineData("delete from t where k <= 20", "(20,6100)")]
    [InlineData("update t set v = 0 from generate_series(1, 3) g where k < 5", "(40,8100)")]
    public async Task Many_rows_are_changed_with_few_questions(string sql, string expected)
    {
        (SpreadPlaces places, SqlClient client) = await OpenAsync();
        await using (places)
        await using (client)
        {
            await client.RunAsync(sql);
            Assert.True(places.Calls["lock"] == 2 || sql.Contains("set k", StringComparison.Ordinal), $"{places.Calls["lock"]} questions");
            Assert.Equal(expected, await client.RunAsync("select count(*), sum(v) from t"));
        }
    }

    [Fact]
    public async Task Repeatable_read_has_one_moment_for_all_places()
    {
        (SpreadPlaces places, SqlClient client) = await OpenAsync("create table t (k int primary key, v int, s text); insert into t select g, 0, '' from generate_series(1, 40) g; create table log (n int primary key) distributed globally; insert into log values (0)");
        await using (places)
        await using (client)
        await using (var other = new SqlClient(places.Bench.Session()))
        {
            await client.RunAsync("begin isolation level repeatable read");
            await client.RunAsync("savepoint s");
            Assert.Equal("(0)", await client.RunAsync("select max(n) from log"));
            await other.RunAsync("begin; update t set v = 1; insert into log values (1); commit");
            Assert.Equal("(0)", await client.RunAsync("select sum(v) from t"));
            Assert.Equal("(0)", await client.RunAsync("select v from t where k = 3"));
            await client.RunAsync("commit");
            Assert.Equal("(40,1)", await client.RunAsync("select sum(v), (select max(n) from log) from t"));
        }
    }

    [Theory]
    [InlineData("select k from t order by k limit 3 for update skip locked", "(3) (4) (5)")]
    [InlineData("select k from t where v > 0 order by v limit 3 offset 1 for update skip locked", "(4) (5) (6)")]
    [InlineData("select k from t limit 3 for update skip locked", "(3) (4) (5)")]
    public async Task Skipped_rows_do_not_count(string sql, string expected)
    {
        (SpreadPlaces places, SqlClient client) = await OpenAsync();
        await using (places)
        await using (client)
        await using (var other = new SqlClient(places.Bench.Session()))
        {
            await other.RunAsync("begin");
            Assert.Equal("(1) (2)", await other.RunAsync("select k from t where k < 3 order by k for update"));
            Assert.Equal(expected, await client.RunAsync(sql));
            Assert.Equal(SqlStates.LockNotAvailable, (await Assert.ThrowsAsync<DbException>(() => client.RunAsync("select k from t for update nowait"))).SqlState);
        }
    }

    [Fact]
    public async Task Savepoints_take_back_what_was_written_elsewhere()
    {
        (SpreadPlaces places, SqlClient client) = await OpenAsync();
        await using (places)
        await using (client)
        {
            await client.RunAsync("begin");
            await client.RunAsync("savepoint a");
            await client.RunAsync("update t set v = 0");
            await client.RunAsync("savepoint b");
            await client.RunAsync("delete from t where k > 10");
            Assert.Equal("(10,0)", await client.RunAsync("select count(*), sum(v) from t"));
            await client.RunAsync("rollback to b");
            Assert.Equal("(40,0)", await client.RunAsync("select count(*), sum(v) from t"));
            Assert.Null(await TryInBlockAsync(client, "insert into t values (5, 5, '')"));
            await client.RunAsync("rollback to a");
            await client.RunAsync("insert into t values (41, 1, '')");
            await client.RunAsync("commit");
            Assert.Equal("(41,8201)", await client.RunAsync("select count(*), sum(v) from t"));
        }
    }

    private static async Task<string?> TryInBlockAsync(SqlClient client, string sql)
    {
        try
        {
            return await client.RunAsync(sql);
        }
        catch (DbException error) when (error.SqlState == SqlStates.UniqueViolation)
        {
            return null;
        }
    }
}
