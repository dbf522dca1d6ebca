using Picodata.Core;
using Xunit;
using static Picodata.Unit.Sql.Transactions.Sessions;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>Modes of row locks, and how long locks are held.</summary>
public sealed class LockTests
{
    /// <summary>The rebalancer takes the same table lock as these statements.</summary>
    [Theory]
    [InlineData(1, "lock table t in share mode", "update skip locked")]
    [InlineData(1, "create index on t (v)", "key share nowait")]
    [InlineData(3, "lock table t in share mode", "update nowait")]
    [InlineData(3, "lock table t in exclusive mode", "share skip locked")]
    public async Task A_lock_of_the_table_is_not_taken_for_locks_of_its_rows(int replicasets, string holder, string clause)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync($"begin; {holder}");

        Task<string> locking = await s.BlockAsync(s.B, $"select k from t where k <= 3 order by k for {clause}");
        await s.A.RunAsync("commit");

        Assert.Equal("(1) (2) (3)", await locking);
    }

    [Theory]
    [InlineData("r")]
    [InlineData("r0")]
    public async Task An_exclusive_lock_keeps_row_locks_out_of_partitions(string locked)
    {
        await using Sessions s = await OpenAsync(1);
        await s.A.RunAsync("create table r (id int primary key) partition by range (id)");
        await s.A.RunAsync("create table r0 partition of r default; insert into r values (1)");
        await s.A.RunAsync($"begin; lock table {locked} in exclusive mode");

        Task<string> locking = await s.BlockAsync(s.B, "select id from r for update");
        await s.A.RunAsync("commit");

        Assert.Equal("(1)", await locking);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(3, false)]
    public async Task Modes_conflict_as_in_PostgreSQL(int replicasets, bool isUpgraded = true)
    {
        await using Sessions s = await OpenAsync(replicasets, isUpgraded);
        string[] modes = ["key share", "share", "no key update", "update"];
        (string Sql, int FreeModes)[] holders =
        [
            .. modes.Select((mode, i) => ($"select * from t for {mode}", 3 - i)),
            ("update t set v = 0", 1), ("update t set k = -k", 0), ("delete from t", 0),
            ("select * from generate_series(1, 9) i where i in (select k from t for update)", 0),
            ("select * from generate_series(1, 9) i where exists (select from t where k = i for share)", 2),
            ("with w as (select * from t for update) select count(*) from w", 0),
        ];
        foreach ((string sql, int free) in holders)
        {
            await s.A.RunAsync("begin; " + sql);
            for (int i = 0; i < modes.Length; i++)
            {
                await s.B.RunAsync($"select * from t for {modes[i]} skip locked");
                Assert.Equal((sql, modes[i], i < free ? "SELECT 9" : "SELECT 0"), (sql, modes[i], s.B.Tag));
            }

            await s.A.RunAsync("rollback");
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Two_that_share_a_row_and_write_it_are_a_deadlock(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync("begin; select * from t for share");
        await s.B.RunAsync("begin; select * from t for share");
        Task first = await s.BlockAsync(s.A, "update t set v = 1 where k = 1");
        await FailsAsync(s.B, "update t set v = 2 where k = 1", SqlStates.DeadlockDetected);
        await first;
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(3, false)]
    public async Task Locks_go_with_their_savepoint(int replicasets, bool isUpgraded = true)
    {
        await using Sessions s = await OpenAsync(replicasets, isUpgraded);
        foreach (string locks in (string[])["update t set v = 0", "select * from t for update", "delete from t", "lock table t"])
        {
            await s.A.RunAsync($"begin; update t set v = v + 1 where k = 1; select * from t where k = 2 for share; savepoint p; {locks}");
            Task other = await s.BlockAsync(s.B, "update t set v = v + 1 where k > 2");
            await s.A.RunAsync("rollback to p");
            await other;
            Assert.Equal("(2)", await s.B.RunAsync("select k from t where k <= 2 for share skip locked"));
            Assert.Equal("", await s.B.RunAsync("select k from t where k <= 2 for update skip locked"));
            await s.A.RunAsync("update t set v = v + 1 where k > 1; commit");
        }

        Assert.Equal("(514)", await s.C.RunAsync("select sum(v) from t"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task An_error_frees_the_locks_behind_the_last_savepoint(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        const string Insert = "insert into t select i, 0 from generate_series(10, 19) i";
        await s.A.RunAsync($"begin; select pg_advisory_xact_lock(1); savepoint p; select pg_advisory_xact_lock(1), pg_advisory_xact_lock(2); {Insert}");
        Task other = await s.BlockAsync(s.B, Insert);
        await FailsAsync(s.A, "select 1 / 0", SqlStates.DivisionByZero);
        await other;
        Assert.Equal("(f,t)", await s.B.RunAsync("select pg_try_advisory_xact_lock(1), pg_try_advisory_xact_lock(2)"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_table_whose_lock_was_rolled_back_can_be_altered_and_written_again(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync("begin; savepoint p; update t set v = 0; rollback to p");
        await s.B.RunAsync("alter table t add column w int; create index tw on t (w)");
        await s.A.RunAsync("update t set w = k; commit");
        Assert.Equal("(450,45)", await s.C.RunAsync("select sum(v), sum(w) from t indexed by tw where w > 0"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(3, false)]
    public async Task Who_waited_for_a_deleted_row_leaves_its_successor_alone(int replicasets, bool isUpgraded = true)
    {
        await using Sessions s = await OpenAsync(replicasets, isUpgraded);
        for (int k = 1; k <= 9; k++)
        {
            foreach ((string end, string tag) in ((string, string)[])[("commit", "UPDATE 0"), ("rollback", "UPDATE 1"), ("rollback to p; commit", "UPDATE 1")])
            {
                await s.A.RunAsync($"begin; update t set v = 0 where k = {k}; savepoint p; delete from t where k = {k}; insert into t values ({k}, 0)");
                Task other = await s.BlockAsync(s.B, $"begin; update t set v = 1 where {(k % 2 == 0 ? "k" : "k + 0")} = {k}");
                await s.A.RunAsync(end);
                await other;
                Assert.Equal(tag, s.B.Tag);
                Assert.Equal("(2)", await s.B.RunAsync($"update t set v = 2 where k = {k} returning v; commit"));
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(3, false)]
    public async Task A_waiter_with_other_rows_or_a_limit_sees_all_rows_that_were_inserted_again(int replicasets, bool isUpgraded = true)
    {
        await using Sessions s = await OpenAsync(replicasets, isUpgraded);
        (string Sql, string Rows)[] waiters =
        [
            ("select k, v from t order by k limit 1 for update", "(1,0)"),
            ("select k, v from t order by v, k limit 2 for share", "(1,0) (2,0)"),
            ("select t.k from t join t o using (k) order by t.k limit 1 for update of t", "(1)"),
            ("select k from t where k < 5 order by k for update", "(1) (2) (3) (4)"),
            ("update t set v = 7 where k = (select k from t order by k limit 1 for update) returning k", "(1)"),
            ("with u as (update t set v = v + 1 returning k) select count(*) from u", "(9)"),
            ("with u as (update t set v = 1 where k = 1 returning k), w as (update t set v = 1 where k = 2 returning k) "
                + "table u union all table w", "(1) (2)"),
            ("with d as (delete from t returning k) select count(*) from d", "(9)"),
        ];
        foreach ((string sql, string rows) in waiters)
        {
            foreach (int last in (int[])[2, 9])
            {
                await s.A.RunAsync($"begin; delete from t where k <= {last}; insert into t select generate_series(1, {last}), 0");
                Task<string> other = await s.BlockAsync(s.B, $"begin; {sql}");
                await s.A.RunAsync("commit");
                Assert.Equal((sql, rows), (sql, await other));
                await s.B.RunAsync("rollback; update t set v = k");
            }
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_view_or_subquery_is_locked_on_the_preserved_side_of_an_outer_join(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync("create view low as select k + 1 as next, k from t where k < 5");
        string[] sources =
        [
            "low left join t on t.k = next * 2", "t right join low on t.k = next * 2",
            "(select k + 1 as next, k from t) low left join t on t.k = next * 2 left join t o on o.k = t.v",
            "t o, lateral (select i.k + o.k as next, i.k from t i where o.k = 1) low left join t on t.k = next * 2",
        ];
        foreach (string from in sources)
        {
            string sql = $"begin; select next, t.v from {from} where low.k in (3, 4) order by 1 for update of low";
            Assert.Equal("(4,80) (5,-)", await s.A.RunAsync(sql));
            Assert.Equal("(1) (2) (5) (6) (7) (8) (9)", await s.B.RunAsync("select k from t order by k for update skip locked"));
            await s.A.RunAsync("rollback");
        }

        await FailsAsync(s.A, "select * from t left join low using (k) for update of low", SqlStates.FeatureNotSupported);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(3, false)]
    public async Task A_row_that_changed_its_key_and_changed_it_back_was_not_deleted(int replicasets, bool isUpgraded = true)
    {
        await using Sessions s = await OpenAsync(replicasets, isUpgraded);
        for (int k = 1; k <= 9; k++)
        {
            await s.A.RunAsync($"begin; update t set k = {k + 20} where k = {k}; update t set k = {k} where k = {k + 20}");
            Task<string> other = await s.BlockAsync(s.B, $"update t set v = 1 where {(k % 2 == 0 ? "k" : "k + 0")} = {k} returning k");
            await s.A.RunAsync("commit");
            Assert.Equal($"({k})", await other);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Lock_table_comes_before_the_view(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        await s.A.RunAsync("begin; update t set v = 1");
        Task locked = await s.BlockAsync(s.B, "begin isolation level repeatable read; savepoint p; lock table t");
        await s.A.RunAsync("commit");
        await locked;
        Assert.Equal("(9)", await s.B.RunAsync("select sum(v) from t"));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Workers_take_different_jobs_off_a_queue(int replicasets)
    {
        await using Sessions s = await OpenAsync(replicasets);
        const string Next = "select k from t where v > 0 order by k limit 2 for update skip locked";
        Assert.Equal("(1) (2)", await s.A.RunAsync($"begin; with w as (update t set v = 0 where k in ({Next}) returning k) select k from w order by k"));
        await s.B.RunAsync($"begin; with n as ({Next}) delete from t using n where t.k = n.k");
        Task<string> patient = await s.BlockAsync(s.C, "select (select k from t where v > 0 order by k limit 1 for update)");
        await s.B.RunAsync("commit");
        await s.A.RunAsync("commit");
        Assert.Equal("(5)", await patient);
    }
}
