using System.Diagnostics;
using Picodata.Core;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>When an owner may run direct statements (docs/internals/direct.md).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class PermitTests
{
    private static readonly SpreadTable Table = SpreadLists.Spread;

    /// <summary>A key whose row is at the place "east".</summary>
    private static readonly long Key = Enumerable.Range(1, 100).First(key => BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount) % 3 == 0);

    [Fact]
    public async Task Not_while_the_mover_keeps_the_keys_of_the_table()
    {
        await using SpreadBank bank = await StartAsync();
        await bank.MoveAsync(Table, "west", bucket => bucket == 2, keepsKeys: true);

        await NeverDirectAsync(bank);

        bank.Coordinator.EndMoves();
        await UntilDirectAsync(bank);
    }

    [Fact]
    public async Task Not_while_permits_are_recalled()
    {
        await using SpreadBank bank = await StartAsync();
        using (await bank.Coordinator.RecallPermitsAsync())
        {
            await NeverDirectAsync(bank);
        }

        await UntilDirectAsync(bank);
    }

    [Theory]
    [InlineData(TableLockMode.ShareWrite)]
    [InlineData(TableLockMode.Prepared)]
    public async Task A_statement_that_began_before_a_lock_was_granted_does_not_commit_although_the_owner_heard_nothing(TableLockMode mode)
    {
        await using SpreadBank bank = await StartAsync();
        using Transaction locker = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        bool hasRun = false, isCommitted = false;
        WriteResult WriteBehindLock(Transaction transaction)
        {
            hasRun = true;
            bank.Places["east"].Network.Cut("home1:1", bank.Places["east"].Address);
            Assert.True((locker.LockTable(Table.SpaceId, mode).Wait ?? Task.CompletedTask).Wait(TimeSpan.FromSeconds(30)));
            return transaction.Insert(Table.SpaceId, TestTables.Tuple(Key, 0));
        }

        for (var watch = Stopwatch.StartNew(); !hasRun && watch.Elapsed.TotalSeconds < 30;)
        {
            isCommitted = await bank.TryDirectlyAsync(Table, Key, WriteBehindLock);
        }

        Assert.True(hasRun);
        Assert.False(isCommitted);
        Assert.Empty(TestTables.Read(bank.Places["east"].Database, Table.SpaceId));
    }

    [Fact]
    public async Task A_row_of_another_bucket_is_never_committed()
    {
        await using SpreadBank bank = await StartAsync();
        long other = Enumerable.Range(1, 100).First(key => BucketHash.Of(TestTables.Tuple(key), [0], Table.BucketCount) % 3 == 1);
        int runs = 0;
        for (var watch = Stopwatch.StartNew(); runs < 10 && watch.Elapsed.TotalSeconds < 30;)
        {
            Assert.False(await bank.TryDirectlyAsync(Table, Key, transaction =>
            {
                runs++;
                return transaction.Insert(Table.SpaceId, TestTables.Tuple(other, 0));
            }));
        }

        Assert.Equal(10, runs);
    }

    [Fact]
    public async Task Not_before_the_owner_has_the_definitions()
    {
        await using SpreadBank bank = await StartAsync();
        TestOwner east = ((SinglePlace)bank.Places["east"]).Owner;
        using (await bank.Coordinator.RecallPermitsAsync())
        {
            east.Lag = TimeSpan.FromHours(1);
            using Transaction change = bank.Home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            TestTables.Create(change, SpreadLists.Whole + 1, withSecondary: false);
            await bank.Home.WaitDurableAsync(change.Commit(), CancellationToken.None);
        }

        await NeverDirectAsync(bank);

        east.Lag = TimeSpan.Zero;
        await UntilDirectAsync(bank);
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

        await ((SinglePlace)bank.Places["east"]).Owner.LosePowerAsync();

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

    private static async Task<SpreadBank> StartAsync()
    {
        SpreadBank bank = await SpreadBank.StartAsync(seed: 1, isReplicated: false);
        await UntilDirectAsync(bank);
        return bank;
    }

    private static async Task UntilDirectAsync(SpreadBank bank)
    {
        await Poll.UntilAsync(() => bank.TryDirectlyAsync(Table, Key, _ => default), "a permit comes", pauseMs: 1);
    }

    /// <summary>For the time of several permits.</summary>
    private static async Task NeverDirectAsync(SpreadBank bank, Func<Transaction, WriteResult>? body = null)
    {
        Task<bool> IsDirect() => bank.TryDirectlyAsync(Table, Key, body ?? (_ => default));
        Assert.False(await Poll.TryUntilAsync(IsDirect, (bank.PermitTime * 10).TotalSeconds, pauseMs: 1));
    }
}
