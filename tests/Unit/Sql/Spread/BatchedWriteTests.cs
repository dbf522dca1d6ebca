using Picodata.Core;
using Picodata.Peers;
using Picodata.Unit.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Spread;

/// <summary>Upserts, MERGE, row locks and foreign keys need no round trip for each row, and give the answers of one replicaset.</summary>
public sealed class BatchedWriteTests
{
    private const string Tables = """
        create table s (id int primary key, v int check (v <> -1), pad text);
        create table u (k int, id int, code int, v int, primary key (k, id), unique (k, code)) distributed by (k);
        create sequence ids start 5000;
        create table r (id int primary key, v int) partition by range (id);
        create table r1 partition of r for values from (0) to (1000);
        create table r2 partition of r for values from (1000) to (9000);
        create table kid (id int primary key, s int references s, k int, code int, foreign key (k, code) references u (k, code));
        insert into s select i, i from generate_series(1, 2000) i;
        insert into r select id, v from s;
        insert into u select i % 50, i, i, 0 from generate_series(1, 2000) i
        """;

    private const string Contents = """
        select id, v, length(pad), 0 from s union all select * from u union all select *, 1, 1 from r order by 1, 2, 3, 4
        """;

    private const string Many = "from generate_series(1000, 4000) i";

    [Theory]
    [InlineData($"insert into s select i, 7 {Many} on conflict do nothing returning *")]
    [InlineData($"insert into s select i % 2500, i {Many} on conflict (id) do nothing returning *")]
    [InlineData($"insert into s select i, 7 {Many} on conflict (id) do update set v = s.v + excluded.v where s.v % 3 > 0 returning *")]
    [InlineData($"insert into s select i, 7 {Many} on conflict (id) do update set id = excluded.id, v = 1")]
    [InlineData($"insert into s select i % 2500, i {Many} on conflict do replace")]
    [InlineData($"insert into u select i % 50, -i, i, 1 {Many} on conflict (k, code) do update set v = 5 returning *")]
    [InlineData($"insert into r select i - 500, 7 {Many} on conflict (id) do update set v = r.v + 1 returning *")]
    [InlineData($"merge into s using (select i {Many}) m on id = i when matched and i % 2 = 0 then delete "
        + "when matched then update set v = -5 when not matched then insert values (i, 0)")]
    [InlineData($"merge into u using (select i {Many}) m on id = i when matched then delete")]
    [InlineData("merge into s using (select i * (i % 2 * 2 - 1) from generate_series(1, 2000) i) m (i) on id = i "
        + "when matched then delete when not matched then insert values (i, 0)")]
    [InlineData("select id from s order by id for update")]
    [InlineData("select id from r order by id for share")]
    [InlineData("select id from u order by id for key share")]
    [InlineData("insert into kid select id, id, id % 50, id from s")]
    public async Task Many_rows_share_a_request(string sql)
    {
        await using SpreadTwins twins = await OpenAsync();

        // Queued updates and deletes cost no round trip, and their number depends on timing.
        Assert.InRange(await twins.CountCallsAsync(sql) - twins.Places.Calls.GetValueOrDefault("writes"), 1, 100);
        await twins.RunAsync(Contents);
    }

    [Theory]
    [InlineData("update s set v = 0")]
    [InlineData("delete from s")]
    public async Task Writes_after_an_unanswered_one_share_a_request(string write)
    {
        await using SpreadPlaces places = await OpenPlacesAsync();
        await using SqlClient client = new(places.Bench.Session()), watcher = new(places.Bench.Session());
        var arrives = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        places.Silence = call => call == "writes" ? arrives.Task : Task.CompletedTask;
        places.Calls.Clear();

        Task update = Task.Run(() => client.RunAsync($"{write} where id <= 60 returning nextval('ids')"));
        await Peers.Poll.UntilAsync(async () => await watcher.RunAsync("select last_value from ids") == "(5059)", "all rows are queued");
        arrives.SetResult();
        await update;

        Assert.InRange(places.Calls["writes"], 2, 4);
    }

    [Theory]
    [InlineData("insert into s values (1, 0), (5000, 0), (1, 0) on conflict (id) do update set v = 1", "21000")]
    [InlineData("insert into s values (5000, 0), (1, 0), (5000, 0) on conflict (id) do update set v = 1", "21000")]
    [InlineData("insert into s values (1, 0), (null, 0) on conflict (id) do update set v = -1", "23514")]
    [InlineData("insert into u values (1, 1, 0), (2, 0, 2), (3, 0, 0) on conflict (k, id) do nothing", "23505")]
    [InlineData("insert into u values (1, 1, 1), (2, 2, 2), (3, 3, 3) on conflict (k, code) do update set v = 9 returning id",
        "(1) (2) (3)")]
    [InlineData("insert into u values (1, 1, 0), (1, 0, 1) on conflict (k, id) do update set code = -1 returning code", "(-1) (1)")]
    [InlineData("insert into s values (1, 0), (1, 5) on conflict (id) do update set id = 5000 returning id", "(5000) (1)")]
    [InlineData("merge into s using (values (1), (2), (1)) m (i) on id = i when matched then update set v = 0", "21000")]
    [InlineData("merge into s using (values (1), (1)) m (i) on id = i when matched then update set v = -1", "23514")]
    [InlineData("merge into s using (values (0), (5)) m (i) on id = i when not matched then insert values (5) when matched then delete",
        "23505")]
    [InlineData("merge into s using (values (0), (5)) m (i) on id = i when not matched then insert values (5) "
        + "when matched then update set v = -1", "23505")]
    [InlineData("merge into u using (values (0), (5)) m (i) on id = i when not matched then insert values (5, 0, 5) "
        + "when matched then delete", "23505")]
    [InlineData("insert into r values (1, 0), (1001, 0), (2, 0) on conflict (id) do update set v = 0 returning id", "(1) (1001) (2)")]
    [InlineData("insert into s select nextval('ids') from generate_series(1, 3) on conflict do nothing "
        + "returning (select currval('ids') + 0 * id)", "(5000) (5001) (5002)")]
    [InlineData("insert into kid (id, s) select i, i from generate_series(1900, 2100) i", "23503")]
    public async Task Rows_affect_each_other_as_on_one_replicaset(string sql, string start)
    {
        await using SpreadTwins twins = await OpenAsync();

        Assert.StartsWith(start, await twins.RunAsync(sql), StringComparison.Ordinal);
        await twins.RunAsync(Contents);
    }

    [Fact]
    public async Task An_upsert_of_wide_rows_stops_and_goes_on()
    {
        await using SpreadTwins twins = await OpenAsync();
        await twins.RunAsync("update s set pad = repeat('x', 40000) where id % 20 = 0");

        await twins.CountCallsAsync("insert into s select i, 3 from generate_series(2500, 1, -1) i on conflict (id) do update set v = 4");

        Assert.InRange(twins.Places.Calls["upsert"], 7, 100);
        await twins.RunAsync(Contents);
    }

    [Fact]
    public async Task Random_upserts_give_the_same_rows_and_errors()
    {
        await using SpreadTwins twins = await OpenAsync();
        string[] actions =
        [
            "do nothing", "(k, id) do nothing", "(k, code) do nothing", "(k, id) do update set v = u.v + 1",
            "(k, code) do update set v = excluded.id where u.v < 2", "(k, code) do update set code = excluded.code, v = 0",
            "(k, id) do update set code = excluded.code",
        ];
        var chance = new Random(1);
        int passed = 0;
        for (int i = 0; i < 400; i++)
        {
            IEnumerable<string> rows = Enumerable.Range(0, chance.Next(2, 7))
                .Select(_ => $"({chance.Next(60, 75)}, {chance.Next(9)}, nullif({chance.Next(30)}, 0), 0)");
            string outcome = await twins.RunAsync(
                $"insert into u values {string.Join(", ", rows)} on conflict {actions[chance.Next(actions.Length)]} returning *");
            passed += outcome.StartsWith('(') ? 1 : 0;
            await twins.RunAsync($"delete from u where k = {chance.Next(60, 75)} and id < {chance.Next(9)}");
        }

        Assert.InRange(passed, 100, 380);
        await twins.RunAsync(Contents);
    }

    /// <summary>The holder has row 20. A waiter with later rows could deadlock with a statement of the same order.</summary>
    [Theory]
    [InlineData("insert into s select generate_series(1, 40) on conflict (id) do update set v = 0")]
    [InlineData("merge into s using generate_series(1, 40) i on id between i and i when matched then update set v = 0")]
    [InlineData("select from s where id <= 40 order by id for update")]
    public async Task A_statement_that_waits_holds_no_later_row(string sql)
    {
        await using SpreadPlaces places = await OpenPlacesAsync();
        await using SqlClient waiter = new(places.Bench.Session()), holder = new(places.Bench.Session());
        await using var watcher = new SqlClient(places.Bench.Session());
        await holder.RunAsync("begin; update s set v = 1 where id = 20");

        Task waiting = waiter.RunAsync(sql);
        const string Waiters = "select count(*) from pg_stat_activity where wait_event_type = 'Lock'";
        await Peers.Poll.UntilAsync(async () => await watcher.RunAsync(Waiters) == "(1)", "the statement waits", 20);

        Assert.Equal("(20)", await holder.RunAsync("select count(*) from (select from s where id between 21 and 40 for update) l"));
        Assert.False(waiting.IsCompleted);
        await holder.RunAsync("commit");
        await waiting;
    }

    /// <summary>The first statement takes its locks in a batch. The second has to wait for them, or must not.</summary>
    [Theory]
    [InlineData("select from s for key share", "delete from s where id = {0}", true)]
    [InlineData("select from s for key share", "update s set v = 0 where id = {0}", false)]
    [InlineData("select from u for update", "insert into u values ({0}, 0, {0}) on conflict do nothing", false)]
    [InlineData("insert into kid select id, id from s", "delete from s where id = {0}", true)]
    [InlineData("insert into s select id from s on conflict (id) do update set v = 0 where false",
        "update s set v = 0 where id = {0}", true)]
    public async Task A_batch_takes_the_locks_of_single_rows(string first, string second, bool waits)
    {
        await using SpreadPlaces places = await OpenPlacesAsync();
        await using SqlClient client = new(places.Bench.Session()), holder = new(places.Bench.Session());
        await holder.RunAsync($"begin; {first}");
        await client.RunAsync($"set lock_timeout = {(waits ? 20 : 10_000)}");

        for (int id = 1; id <= 9; id++)
        {
            string outcome = await SpreadTwins.OutcomeAsync(client, second.Replace("{0}", $"{id}", StringComparison.Ordinal));
            Assert.Equal(waits ? SqlStates.LockNotAvailable : "", outcome.Split(' ')[0]);
        }
    }

    [Theory]
    [InlineData("insert into s select generate_series(1, 40) on conflict do nothing", SqlStates.SerializationFailure)]
    [InlineData("insert into s select generate_series(1, 40) on conflict (id) do update set v = 0", SqlStates.SerializationFailure)]
    [InlineData("insert into kid select i, i + 1970 from generate_series(1, 31) i", SqlStates.ForeignKeyViolation)]
    public async Task A_snapshot_does_not_accept_newer_rows(string sql, string state)
    {
        await using SpreadPlaces places = await OpenPlacesAsync();
        await using SqlClient client = new(places.Bench.Session()), other = new(places.Bench.Session());
        await client.RunAsync("begin isolation level repeatable read; select count(*) from s");
        await other.RunAsync("update s set v = 5 where id = 30; insert into s values (2001)");

        Assert.StartsWith(state, await SpreadTwins.OutcomeAsync(client, sql), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Shared_locks_stay_shared_beside_a_member_of_an_older_version()
    {
        await using SpreadPlaces places = await OpenPlacesAsync(isUpgraded: false);
        await using SqlClient client = new(places.Bench.Session()), holder = new(places.Bench.Session());
        const string Count = "select count(*) from (select from s where id <= 40 for share) l";
        await holder.RunAsync($"begin; {Count}");

        Assert.Equal("(40)", await client.RunAsync(Count).WaitAsync(TimeSpan.FromSeconds(30)));
    }

    [Fact]
    public async Task A_member_of_an_older_version_gets_upserts_one_by_one()
    {
        await using SpreadPlaces places = await OpenPlacesAsync(isUpgraded: false);
        await using var client = new SqlClient(places.Bench.Session());

        await client.RunAsync("insert into s select generate_series(1981, 2020) on conflict (id) do update set v = 0");

        Assert.Equal("(20,2020)", await client.RunAsync("select count(*) filter (where v = 0), count(*) from s"));
        Assert.DoesNotContain("upsert", places.Calls.Keys);
    }

    [Fact]
    public async Task A_member_of_an_older_version_is_asked_for_many_parents_by_a_query()
    {
        await using SpreadPlaces places = await OpenPlacesAsync(isUpgraded: false);
        await using var client = new SqlClient(places.Bench.Session());
        places.Calls.Clear();

        await client.RunAsync("insert into kid select i, i from generate_series(1, 900) i");
        Assert.InRange(places.Calls.Values.Sum(), 1, 100);
        await client.RunAsync("begin isolation level repeatable read");
        await client.RunAsync("insert into kid select i, i from generate_series(901, 950) i; commit");

        Assert.DoesNotContain("missing", places.Calls.Keys);
        Assert.Equal("(950)", await client.RunAsync("select count(*) from kid"));
    }

    [Fact]
    public async Task Large_updates_do_not_pile_up_before_a_slow_owner()
    {
        await using SpreadTwins twins = await OpenAsync();
        var slow = new TaskCompletionSource();
        twins.Places.Silence = call => call == "writes" ? slow.Task : Task.CompletedTask;
        await using var other = new SqlClient(twins.Places.Bench.Session());

        Task update = Task.Run(() => twins.Spread.RunAsync("update s set pad = repeat('x', 200000), v = nextval('ids') where id < 250"));
        await Poll.UntilAsync(async () => await other.RunAsync("select last_value > 5020 from ids") == "(t)", pauseMs: 200);
        twins.Spread.Cancel();

        Assert.Equal(SqlStates.QueryCanceled, (await Assert.ThrowsAsync<DbException>(() => update)).SqlState);
        slow.SetResult();

        // The home's own rows may all have come first.
        Assert.Equal("(t)", await other.RunAsync("select last_value < 5150 from ids"));
    }

    [Fact]
    public async Task Released_savepoints_leave_the_others_as_they_were()
    {
        await using SpreadTwins twins = await OpenAsync();
        string[] steps = ["savepoint a", "savepoint b", "release a", "release b", "rollback to a", "rollback to b", "savepoint a"];
        var random = new Random(1);
        var open = new List<char>();
        await twins.RunAsync("begin");
        for (int i = 0; i < 400; i++)
        {
            string step = random.GetItems(steps, 1)[0];
            int at = open.LastIndexOf(step[^1]), kept = step[1] == 'e' ? at : at + 1;
            if (step[0] == 's' || at >= 0)
            {
                open = step[0] == 's' ? [.. open, step[^1]] : open[..kept];
                Assert.Equal("", await twins.RunAsync(random.Next(3) == 0 ? step : $"{step}; update s set v = v + 1 where id = {i}"));
            }
        }

        await twins.RunAsync("commit");
        await twins.RunAsync(Contents);
    }

    private static async Task<SpreadPlaces> OpenPlacesAsync(bool isUpgraded = true)
    {
        SpreadPlaces places = await SpreadPlaces.OpenAsync(3, TimeProvider.System, version: isUpgraded ? null : "0.2.0");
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
