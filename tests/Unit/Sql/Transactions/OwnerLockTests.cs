using Picodata.Core;
using Picodata.Peers;
using Picodata.Storage;
using Picodata.Unit.Sharding;
using Xunit;
using static Picodata.Unit.Sql.Transactions.Sessions;

namespace Picodata.Unit.Sql.Transactions;

/// <summary>The rules of docs/internals/row-locks.md. Row 1 is at owner1, row 2 at owner2 and row 3 at the home.</summary>
public sealed class OwnerLockTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData("update t set v = 0 where k = 1")]
    [InlineData("delete from t where v = 10")]
    [InlineData("select * from t where k = 1 for share")]
    [InlineData("savepoint s; select * from t where k = 1 for update")]
    public async Task A_row_is_locked_at_its_owner_only(string sql)
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync($"begin; {sql}");

        Assert.Equal((0, 1), (RowLocks(s.Places.Coordinator.Database), RowLocks(s.Places.Owners["owner1"])));
    }

    [Theory]
    [InlineData(1, 2, false)]
    [InlineData(1, 2, true)]
    [InlineData(1, 3, false)]
    [InlineData(3, 1, true)]
    public async Task A_deadlock_across_replicasets_ends_the_youngest_transaction(int first, int second, bool isClosedByOldest)
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync($"begin; {Update(first)}");
        await s.B.RunAsync($"begin; {Update(second)}");

        Task waiting = await (isClosedByOldest ? s.BlockAsync(s.B, Update(first)) : s.BlockAsync(s.A, Update(second)));
        Task closing = isClosedByOldest ? s.A.RunAsync(Update(second)) : s.B.RunAsync(Update(first));

        await DeadlocksAsync(isClosedByOldest ? waiting : closing);
        await (isClosedByOldest ? closing : waiting).WaitAsync(Patience);
    }

    [Fact]
    public async Task A_deadlock_through_a_table_lock_and_two_owners_has_one_victim()
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync("create table u (k int primary key)");
        await s.A.RunAsync($"begin; {Update(1)}");
        await s.B.RunAsync($"begin; {Update(2)}");
        await s.C.RunAsync("begin; lock table u");

        Task a = await s.BlockAsync(s.A, $"{Update(2)}; commit"), b = await s.BlockAsync(s.B, "select * from u; commit");
        await DeadlocksAsync(s.C.RunAsync(Update(1)));

        await Task.WhenAll(a, b).WaitAsync(Patience);
    }

    [Fact]
    public async Task A_long_chain_of_waits_is_no_deadlock()
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync($"begin; {Update(1)}");
        await s.B.RunAsync($"begin; {Update(2)}");
        Task b = await s.BlockAsync(s.B, $"{Update(1)}; commit"), c = await s.BlockAsync(s.C, Update(2));

        await Poll.UntilAsync(() => CallsOf(s, "await") >= 8, "both waits were reported several times");
        await s.A.RunAsync("commit");

        await Task.WhenAll(b, c).WaitAsync(Patience);
        Assert.Equal("(34)", await s.A.RunAsync("select sum(v) from t where k < 3"));
    }

    [Theory]
    [InlineData(1, 2, 3)]
    [InlineData(3, 2, 1)]
    public async Task Inserts_in_one_order_do_not_deadlock(int first, int second, int third)
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync("delete from t");
        await s.A.RunAsync($"begin; insert into t values ({first}, 0)");
        Task batch = await s.BlockAsync(s.B, $"insert into t values ({first}, 1), ({second}, 1), ({third}, 1)");

        await s.A.RunAsync($"insert into t values ({second}, 0), ({third}, 0); rollback");

        await batch.WaitAsync(Patience);
        Assert.Equal("(3)", await s.A.RunAsync("select sum(v) from t"));
    }

    [Fact]
    public async Task Equal_updates_of_many_rows_do_not_deadlock()
    {
        await using Sessions s = await PlacedAsync();
        await s.MoveAsync(3, "owner1");
        s.Places.Silence = async _ => await Task.Yield();

        await Task.WhenAll(s.All.Select(client => Task.Run(async () =>
        {
            for (int i = 0; i < 50; i++)
            {
                await client.RunAsync("update t set v = v + 1 where k <= 3");
            }
        })));

        Assert.Equal("(660)", await s.A.RunAsync("select sum(v) from t where k <= 3"));
    }

    [Theory]
    [InlineData("rollback", "rollback")]
    [InlineData("rollback to s", "savepoint")]
    public async Task Nowait_gets_a_lock_whose_release_is_on_its_way(string release, string call)
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync($"begin; savepoint s; {Update(1)}");
        var asked = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        s.Places.Silence = name =>
        {
            _ = name == "await" && asked.TrySetResult();
            return name == call ? asked.Task : Task.CompletedTask;
        };
        await s.A.RunAsync(release);

        Assert.Equal("(10)", await s.B.RunAsync("select v from t where k = 1 for update nowait"));
        Assert.True(asked.Task.IsCompleted);
    }

    [Theory]
    [InlineData("select 1")]
    [InlineData("update t set v = 0 where k = 2")]
    [InlineData("update t set v = 0 where k = 3")]
    public async Task A_transaction_that_has_lost_a_lock_does_not_commit(string work)
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync($"begin; select * from t where k = 1 for share; {work}");
        s.Places.FateOf = (owner, call) => owner == "owner1" && call is "progress" or "prepare" ? Fate.IsLost : Fate.Arrives;

        await FailsAsync(s.A, "commit", SqlStates.ConnectionFailure);
        Assert.Equal("(50)", await s.A.RunAsync("select sum(v) from t where k in (2, 3)"));
    }

    [Fact]
    public async Task Waiters_before_and_after_a_prepare_wait_for_its_commit()
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync("alter system set max_prepared_transactions = 1");
        await s.A.RunAsync($"begin; {Update(1)}; select * from t where k = 2 for share");
        Task early = await s.BlockAsync(s.B, Update(1));
        await s.A.RunAsync("prepare transaction 'p'");
        await UntilBlockedByPreparedAsync(s, early);
        Task late = await s.BlockAsync(s.C, Update(1));
        await FailsAsync(s.A, "select * from t where k = 2 for update nowait", SqlStates.LockNotAvailable);

        await s.A.RunAsync("commit prepared 'p'").WaitAsync(Patience);

        await Task.WhenAll(early, late).WaitAsync(Patience);
        Assert.Equal("(13)", await s.A.RunAsync("select v from t where k = 1"));
        await Poll.UntilAsync(() => RowLocks(s.Places.Coordinator.Database) == 0, "the waiters leave no lock at the home");
    }

    [Fact]
    public async Task A_write_that_is_on_its_way_does_not_slip_past_a_prepare()
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync("alter system set max_prepared_transactions = 1");
        await s.A.RunAsync("delete from t");
        await s.A.RunAsync("begin; insert into t values (1, 1)");
        TaskCompletionSource sent = new(TaskCreationOptions.RunContinuationsAsynchronously), arrives = new();
        s.Places.Silence = call => call == "inserts" && sent.TrySetResult() ? arrives.Task : Task.CompletedTask;
        Task insert = Task.Run(() => s.B.RunAsync("insert into t values (1, 2)"));
        await sent.Task.WaitAsync(Patience);

        Task prepare = Task.Run(() => s.A.RunAsync("prepare transaction 'p'"));
        await Poll.UntilAsync(() => CallsOf(s, "locks") > 0, "the locks come home");
        await Poll.TryUntilAsync(() => prepare.IsCompleted, 0.2);
        arrives.SetResult();
        await prepare.WaitAsync(Patience);

        await UntilBlockedByPreparedAsync(s, insert);
        await s.A.RunAsync("commit prepared 'p'");
        Assert.Equal(SqlStates.UniqueViolation, (await Assert.ThrowsAsync<DbException>(() => insert)).SqlState);
    }

    [Fact]
    public async Task Transactions_of_each_stage_of_an_upgrade_see_the_locks_of_the_stage_before()
    {
        await using Sessions s = await PlacedAsync(isUpgraded: false);
        await s.A.RunAsync("begin; select * from t where k = 1 for share");
        Assert.Equal(0, CallsOf(s, "ticket"));

        s.Places.IsUpgraded = true;
        await s.B.RunAsync("begin; select * from t where k = 2 for share");
        Task both = await s.BlockAsync(s.B, Update(1));
        Assert.False(s.Places.Coordinator.Locks.Upgrade.IsComplete());
        await FailsAsync(s.A, "select * from t where k = 2 for update nowait", SqlStates.LockNotAvailable);
        await s.A.RunAsync("rollback");
        await both.WaitAsync(Patience);

        Assert.True(s.Places.Coordinator.Locks.Upgrade.IsComplete());
        await FailsAsync(s.C, "select * from t where k = 2 for update nowait", SqlStates.LockNotAvailable);
    }

    [Fact]
    public async Task A_waiter_that_holds_the_lock_at_the_home_still_waits_for_a_prepared_transaction()
    {
        await using Sessions s = await PlacedAsync(isUpgraded: false);
        await s.A.RunAsync("alter system set max_prepared_transactions = 1");
        await s.C.RunAsync("begin; select * from t where k = 2 for share");
        s.Places.IsUpgraded = true;
        await s.B.RunAsync("begin; select * from t where k = 2 for share");
        await s.C.RunAsync("rollback");
        await s.A.RunAsync($"begin; {Update(1)}");
        Task waiting = await s.BlockAsync(s.B, $"{Update(1)}; commit");

        await s.A.RunAsync("prepare transaction 'p'");
        await UntilBlockedByPreparedAsync(s, waiting);
        await s.A.RunAsync("commit prepared 'p'");

        await waiting.WaitAsync(Patience);
        Assert.Equal("(12)", await s.A.RunAsync("select v from t where k = 1"));
    }

    [Fact]
    public async Task A_cancelled_first_statement_does_not_give_repeatable_read_two_snapshots()
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync("create table g (k int primary key, v int) distributed globally; insert into g values (1, 1)");
        await s.A.RunAsync("begin isolation level repeatable read; savepoint s");
        TaskCompletionSource asked = new(TaskCreationOptions.RunContinuationsAsynchronously), answers = new();
        s.Places.Silence = call => call == "hold" && asked.TrySetResult() ? answers.Task : Task.CompletedTask;
        Task first = Task.Run(() => s.A.RunAsync("select v from g"));
        await asked.Task.WaitAsync(Patience);
        s.A.Cancel();
        Assert.Equal(SqlStates.QueryCanceled, (await Assert.ThrowsAsync<DbException>(() => first.WaitAsync(Patience))).SqlState);
        answers.SetResult();

        Assert.Equal("(1)", await s.A.RunAsync("rollback to s; select v from g"));
        await s.B.RunAsync("update g set v = 2; update t set v = 0");

        Assert.Equal("(10,1)", await s.A.RunAsync("select t.v, g.v from t join g using (k)"));
    }

    [Fact]
    public async Task A_foreign_key_finds_a_parent_whose_commit_was_seen_at_another_replicaset()
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync("create table child (k int primary key references t) distributed globally");
        await s.A.RunAsync("delete from t where k = 2");
        await s.A.RunAsync("begin; insert into t values (2, 0); update t set v = 2 where k = 3");
        var applies = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        s.Places.Silence = call => call == "apply" ? applies.Task : Task.CompletedTask;
        Task commit = Task.Run(() => s.A.RunAsync("commit"));
        await Poll.UntilAsync(async () => await s.B.RunAsync("select v from t where k = 3") == "(2)", "the home's part shows");

        Task insert = Task.Run(() => s.B.RunAsync("insert into child values (2)"));
        await Poll.TryUntilAsync(() => insert.IsCompleted, 0.5);
        applies.SetResult();

        await Task.WhenAll(commit, insert).WaitAsync(Patience);
        Assert.Equal("(2)", await s.B.RunAsync("select k from child"));
    }

    [Theory]
    [InlineData("nowait")]
    [InlineData("skip locked")]
    public async Task An_error_of_a_hidden_wait_is_not_taken_for_a_locked_row(string option)
    {
        await using Sessions s = await PlacedAsync();
        await s.A.RunAsync($"begin; {Update(1)}");
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        s.Places.Silence = name => name switch
        {
            "rollback" => released.Task,
            "await" => Task.FromException(new DbException(SqlStates.OutOfMemory, "the owner is full")),
            _ => Task.CompletedTask,
        };
        await s.A.RunAsync("rollback");

        DbException error = await Assert.ThrowsAsync<DbException>(() => s.B.RunAsync($"select v from t where k = 1 for update {option}"));

        released.SetResult();
        Assert.Equal(SqlStates.OutOfMemory, error.SqlState);
    }

    private static string Update(int key) => $"update t set v = v + 1 where k = {key}";

    private static async Task DeadlocksAsync(Task statement) =>
        Assert.Equal(SqlStates.DeadlockDetected, (await Assert.ThrowsAsync<DbException>(() => statement.WaitAsync(Patience))).SqlState);

    private static async Task UntilBlockedByPreparedAsync(Sessions s, Task statementOfB)
    {
        string blockers = $"select pg_blocking_pids({s.B.ProcessId})::text";
        await Poll.UntilAsync(async () => statementOfB.IsCompleted || await s.A.LinesAsync(blockers) == "{0}", pauseMs: 1);
        Assert.False(statementOfB.IsCompleted);
    }

    private static int CallsOf(Sessions s, string name)
    {
        lock (s.Places.Calls)
        {
            return s.Places.Calls.GetValueOrDefault(name);
        }
    }

    private static int RowLocks(Database database)
    {
        lock (database.Engine.Gate)
        {
            return database.Engine.Locks.RowCount;
        }
    }

    private static async Task<Sessions> PlacedAsync(bool isUpgraded = true)
    {
        Sessions s = await OpenAsync(3, isUpgraded);
        await s.MoveAsync(1, "owner1");
        await s.MoveAsync(2, "owner2");
        await s.MoveAsync(3, "home");
        Database home = s.Places.Coordinator.Database;
        await Poll.UntilAsync(
            () => Picodata.Sharding.Decisions.StoredIn(home).Count + s.Places.Owners.Values.Sum(RowLocks) == 0, "the moves have ended");
        return s;
    }
}
