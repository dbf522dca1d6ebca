using System.Diagnostics;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>What an owner may do under its lease (docs/internals/leases.md).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class LeaseTests
{
    private static readonly SpreadTable Table = SpreadLists.Spread;

    /// <summary>A key whose row is at the place "east".</summary>
    private static readonly long Key = Enumerable.Range(1, 100).First(key => BucketOf(key) % 3 == 0);

    private static readonly long WestKey = Enumerable.Range(1, 100).First(key => BucketOf(key) % 3 == 1);
    private static readonly int Bucket = BucketOf(Key);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task A_source_writes_all_buckets_but_those_whose_keys_the_mover_keeps()
    {
        await using SpreadBank bank = await StartAsync();
        int moved = Bucket == 3 ? 6 : 3;
        long staying = Enumerable.Range(1, 1000).First(key => BucketOf(key) is var its && its % 3 == 0 && its != Bucket && its != moved);
        await bank.Coordinator.MoveAsync(Table, [moved], next: [Bucket], "home", CancellationToken.None);

        await UntilDirectAsync(bank);
        foreach (long key in (long[])[WestKey, staying])
        {
            await Poll.UntilAsync(
                () => bank.TryDirectlyAsync(Table, key, rows => rows.Insert(Table.SpaceId, TestTables.Tuple(key, 0))), pauseMs: 1);
        }

        await NeverDirectAsync(bank, Insert);

        bank.Coordinator.EndMoves();
        await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, Key, Insert), pauseMs: 1);
    }

    [Fact]
    public async Task The_keys_are_listed_again_after_a_move_with_an_unknown_outcome()
    {
        await using SpreadBank bank = await StartAsync();
        long changes = bank.Coordinator.MapChanges;
        bank.Home.SetAnswerGate(new FailingGate(() => bank.Coordinator.MapChanges > changes));
        DbException unknown =
            await Assert.ThrowsAsync<DbException>(() => bank.Coordinator.MoveAsync(Table, [Bucket], "west", CancellationToken.None));
        Assert.Equal(SqlStates.StatementCompletionUnknown, unknown.SqlState);
        bank.Home.SetAnswerGate(null);
        await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, Key, Insert), "the new owner writes the bucket", pauseMs: 1);

        await bank.MoveAsync(Table, "east", bucket => bucket == Bucket);

        Assert.Contains(Key, EastOf(bank).Rows(Table.SpaceId).Keys);
    }

    [Fact]
    public async Task No_statement_begins_before_the_owner_has_what_was_announced()
    {
        await using SpreadBank bank = await StartAsync();
        var come = new TaskCompletionSource();
        using (await bank.Coordinator.AnnounceChangeAsync())
        {
            await NeverDirectAsync(bank);
            EastOf(bank).GlobalRowsCome = come.Task;
        }

        await NeverDirectAsync(bank);

        come.SetResult();
        await UntilDirectAsync(bank);
    }

    [Fact]
    public async Task A_silent_holder_holds_up_a_change_but_not_the_other_holders()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(5));
        CutEast(bank);
        Task<IDisposable> announced = bank.Coordinator.AnnounceChangeAsync().AsTask();
        await Poll.UntilAsync(() => !bank.Places["west"].Direct.HasAllTables, "west is told", pauseMs: 1);

        await Poll.UntilAsync(() => bank.Places["west"].Direct.HasAllTables, "west is let go", pauseMs: 1);
        Assert.False(announced.IsCompleted);

        MendEast(bank);
        using IDisposable change = await announced.WaitAsync(Patience);
        Assert.DoesNotContain(bank.Places.Values, place => place.Direct.HasAllTables);
    }

    [Fact]
    public async Task A_holder_that_may_have_been_deposed_is_waited_for_until_its_lease_has_run_out()
    {
        await using SpreadBank bank = await StartAsync();
        EastOf(bank).Database.SetAnswerGate(new ClosedGate());

        using IDisposable announced = await bank.Coordinator.AnnounceChangeAsync().AsTask().WaitAsync(Patience);

        Assert.False(EastOf(bank).Direct.HasAllTables);
    }

    [Fact]
    public async Task A_holder_that_steps_down_is_not_waited_for()
    {
        await using SpreadBank bank = await StartAsync(Patience);
        await EastOf(bank).StepDownAsync();

        using Transaction locker = await LockTableAsync(bank, TableLockMode.Exclusive);
        Assert.True(locker.IsLockedIn(Table.SpaceId, TableLockMode.Exclusive));
    }

    [Fact]
    public async Task A_new_primary_of_the_home_waits_for_the_leases_of_the_old_one()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(0.5));
        CutEast(bank, "home2:1");
        await bank.BeginReignAsync(Survival.Everything);

        using Transaction locker = await LockTableAsync(bank, TableLockMode.Exclusive);

        Assert.False(await bank.TryDirectlyAsync(Table, Key, _ => default));
    }

    [Fact]
    public async Task A_lease_lasts_through_a_failover_of_the_home()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(4));
        using var block = new TestBlock(bank);
        Assert.True(await block.TryRunAsync(Table, Key, Insert));

        await bank.BeginReignAsync(Survival.Everything);
        (await bank.Coordinator.AnnounceChangeAsync()).Dispose();

        Assert.True(await block.TryCommitAsync());
    }

    [Fact]
    public async Task A_statement_does_not_commit_after_a_gap_in_the_lease()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(0.3));
        Transaction? locker = null;
        await NotCommittedAsync(bank, async rows =>
        {
            if (Insert(rows) is { Outcome: not WriteOutcome.Done } obstacle)
            {
                return obstacle;
            }

            CutEast(bank);
            locker = await LockTableAsync(bank, TableLockMode.ShareWrite);
            MendEast(bank);
            await UntilDirectAsync(bank);
            return default;
        });
        locker!.Dispose();
    }

    [Fact]
    public Task A_statement_does_not_commit_when_its_bucket_has_moved_before_its_lock() =>
        NotCommittedAfterClaimAsync(bank => bank.MoveAsync(Table, "west", bucket => bucket == Bucket));

    [Fact]
    public Task A_statement_does_not_commit_when_a_table_lock_has_come_and_gone_before_its_own() =>
        NotCommittedAfterClaimAsync(async bank => (await LockTableAsync(bank, TableLockMode.ShareWrite)).Dispose());

    [Fact]
    public async Task The_source_of_a_move_does_not_read_by_its_old_map()
    {
        await using SpreadBank bank = await StartAsync(TimeSpan.FromSeconds(1));
        EastOf(bank).GlobalRowsCome = new TaskCompletionSource().Task;

        await bank.MoveAsync(Table, "west", bucket => bucket == Bucket);

        Assert.False(await EastOf(bank).Direct.TryRunAsync(Table, TestTables.Tuple(Key), _ => default));
    }

    [Fact]
    public async Task Maps_reach_the_owners_when_the_last_member_is_upgraded()
    {
        await using SpreadBank bank = await SpreadBank.StartAsync(seed: 1, isReplicated: false, isUpgraded: false);
        Database east = bank.Places["east"].Database;
        await bank.Definitions.CatchUpAsync(east, CancellationToken.None);
        Assert.Empty(Coordinator.OwnersIn(east, "home"));
        await NeverDirectAsync(bank);

        bank.KnowsTickets = true;

        await UntilDirectAsync(bank);
        Assert.Equal(["east", "west"], Coordinator.OwnersIn(east, "home").Order());
    }

    [Theory]
    [InlineData(TableLockMode.ShareWrite)]
    [InlineData(TableLockMode.LocalRows)]
    public async Task A_statement_that_began_before_a_lock_was_granted_does_not_commit_although_the_owner_heard_nothing(TableLockMode mode)
    {
        await using SpreadBank bank = await StartAsync();
        Transaction? locker = null;
        await NotCommittedAsync(bank, async rows =>
        {
            CutEast(bank);
            locker = await LockTableAsync(bank, mode);
            return Insert(rows);
        });
        locker!.Dispose();
    }

    /// <summary>A closing engine releases the locks of prepared transactions while the owners still have their leases.</summary>
    [Fact]
    public async Task A_kept_claim_outlives_its_lock()
    {
        await using SpreadBank bank = await StartAsync();
        await UntilDirectAsync(bank);
        Transaction prepared = await LockTableAsync(bank, TableLockMode.LocalRows);

        bank.Coordinator.KeepClaims();
        prepared.Dispose();

        await NeverDirectAsync(bank, Insert);
    }

    [Fact]
    public async Task A_row_of_another_bucket_is_never_committed()
    {
        await using SpreadBank bank = await StartAsync();
        int runs = 0;
        for (var watch = Stopwatch.StartNew(); runs < 10 && watch.Elapsed.TotalSeconds < 30;)
        {
            Assert.False(await bank.TryDirectlyAsync(Table, Key, transaction =>
            {
                runs++;
                return transaction.Insert(Table.SpaceId, TestTables.Tuple(WestKey, 0));
            }));
        }

        Assert.Equal(10, runs);
    }

    [Fact]
    public async Task Not_on_a_row_whose_lock_is_kept_behind_a_rollback_to_a_savepoint()
    {
        await using SpreadBank bank = await StartAsync();
        using Transaction home = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction locker = await LockAsync(bank, home);
        int savepoint = locker.Savepoint();
        await locker.BeginStatementAsync([], readsHome: false, CancellationToken.None);
        TestTables.Done(locker.Delete(Table, TestTables.Tuple(Key)));
        locker.EndStatement();
        locker.RollbackTo(savepoint);

        // behind an answer the owner has done all that came before
        await locker.BeginStatementAsync([], readsHome: false, CancellationToken.None);
        locker.TryGetLatest(Table, 0, TestTables.Tuple(Key), out _);

        await UntilDirectAsync(bank);
        await NeverDirectAsync(bank, transaction => transaction.LockRow(Table.SpaceId, TestTables.Tuple(Key)));
    }

    [Fact]
    public async Task A_transaction_whose_kept_lock_is_lost_does_not_commit()
    {
        await using SpreadBank bank = await StartAsync();
        using Transaction home = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction locker = await LockAsync(bank, home);
        TestTables.Put(home, SpreadLists.Whole, 1, 0);

        await EastOf(bank).LosePowerAsync();

        Assert.Equal(SqlStates.ConnectionFailure, (await Assert.ThrowsAsync<DbException>(async () => await locker.CommitAsync())).SqlState);
        Assert.Empty(TestTables.Read(bank.Home, SpreadLists.Whole));
    }

    /// <summary>As FOR UPDATE does.</summary>
    private static async Task<IShardedTransaction> LockAsync(SpreadBank bank, Transaction home)
    {
        await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, Key, rows => rows.Insert(Table.SpaceId, TestTables.Tuple(Key, 0))));
        IShardedTransaction locker = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        await locker.BeginStatementAsync([], readsHome: false, CancellationToken.None);
        TestTables.Done(locker.LockRow(Table, TestTables.Tuple(Key), out _));
        locker.EndStatement();
        return locker;
    }

    private static Task<SpreadBank> StartAsync(TimeSpan? failoverTime = null) =>
        SpreadBank.StartAsync(seed: 1, isReplicated: false, failoverTime);

    private static int BucketOf(long key) => BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount);

    private static TestOwner EastOf(SpreadBank bank) => ((SinglePlace)bank.Places["east"]).Owner;

    private static void CutEast(SpreadBank bank, string home = "home1:1") => EastOf(bank).Network.Cut(home, EastOf(bank).Address);

    private static void MendEast(SpreadBank bank) => EastOf(bank).Network.Mend("home1:1", EastOf(bank).Address);

    private static WriteResult Insert(Transaction rows) => rows.Insert(Table.SpaceId, TestTables.Tuple(Key, 0));

    private static WriteResult Lock(Transaction rows, long key) => rows.LockRow(Table.SpaceId, TestTables.Tuple(key));

    private static async Task<Transaction> LockTableAsync(SpreadBank bank, TableLockMode mode)
    {
        Transaction locker = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        await (locker.LockTable(Table.SpaceId, mode).Wait ?? Task.CompletedTask).WaitAsync(Patience);
        return locker;
    }

    /// <summary>A claim begins and ends after a statement has begun, and before it takes its lock.</summary>
    private static async Task NotCommittedAfterClaimAsync(Func<SpreadBank, Task> claim)
    {
        await using SpreadBank bank = await StartAsync(Patience);
        await NotCommittedAsync(bank, async rows =>
        {
            await claim(bank);
            await Poll.UntilAsync(() => bank.Places["east"].Direct.HasAllTables, pauseMs: 1);
            await (Insert(rows).Wait ?? Task.CompletedTask);
            return Insert(rows).Outcome is WriteOutcome.Done or WriteOutcome.Duplicate ? default : throw new InvalidOperationException();
        });
    }

    /// <summary>Offers a statement to "east" until it has run to its end there. It must not be committed.</summary>
    private static async Task NotCommittedAsync(SpreadBank bank, Func<Transaction, Task<WriteResult>> body)
    {
        bool hasRun = false, isCommitted = false;
        WriteResult Run(Transaction rows)
        {
            WriteResult result = Task.Run(() => body(rows)).GetAwaiter().GetResult();
            hasRun = result.Outcome == WriteOutcome.Done;
            return result;
        }

        await Poll.UntilAsync(
            async () => (isCommitted = await EastOf(bank).Direct.TryRunAsync(Table, TestTables.Tuple(Key), Run)) || hasRun, pauseMs: 1);
        Assert.False(isCommitted);
        Assert.Empty(EastOf(bank).Rows(Table.SpaceId));
    }

    private static async Task UntilDirectAsync(SpreadBank bank)
    {
        await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, Key, _ => default), "a lease comes", pauseMs: 1);
    }

    /// <summary>For the time of several leases.</summary>
    private static async Task NeverDirectAsync(SpreadBank bank, Func<Transaction, WriteResult>? body = null)
    {
        Task<bool> IsDirect() => bank.TryDirectlyAsync(Table, Key, body ?? (_ => default));
        Assert.False(await Poll.TryUntilAsync(IsDirect, (bank.FailoverTime * 10).TotalSeconds, pauseMs: 1));
    }

    private sealed class FailingGate(Func<bool> hasFailed) : IAnswerGate
    {
        public bool IsOpen => !hasFailed();

        public ValueTask WaitOpenAsync(CancellationToken cancel) =>
            throw new DbException(SqlStates.StatementCompletionUnknown, "the primary is cut off");
    }

    private sealed class ClosedGate : IAnswerGate
    {
        public bool IsOpen => false;

        public ValueTask WaitOpenAsync(CancellationToken cancel) => new(Task.Delay(Timeout.Infinite, cancel));
    }
}
