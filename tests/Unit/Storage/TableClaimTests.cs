using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Storage;

/// <summary>Table locks across databases: at the home they wait for their claims, which are locks at each holder.</summary>
public sealed class TableClaimTests : IAsyncLifetime, ITableClaimer
{
    private const uint Table = 3000;
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly List<TestClaim> claims = [];
    private Database database = null!;
    private bool isSpread = true;

    public async ValueTask InitializeAsync()
    {
        var storage = new StorageEnvironment(new Harness.Disk.ModelledDisk());
        database = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, storage, CancellationToken.None);
        using Transaction setup = Begin();
        TestTables.Create(setup, Table, withSecondary: false);
        setup.Commit();
        database.ClaimTablesThrough(this);
    }

    public ValueTask DisposeAsync() => database.DisposeAsync();

    bool ITableClaimer.IsSpread(uint spaceId) => isSpread;

    ITableClaim? ITableClaimer.Claim(uint spaceId, TableLockMode mode)
    {
        claims.AddRange(isSpread ? [new TestClaim()] : []);
        return isSpread ? claims[^1] : null;
    }

    [Fact]
    public async Task A_lock_that_has_waited_while_its_table_was_spread_needs_a_claim_too()
    {
        isSpread = false;
        using Transaction mover = Begin(), locker = Begin();
        Assert.Null(mover.LockTable(Table, TableLockMode.Exclusive).Wait);
        Task wait = locker.LockTable(Table, TableLockMode.Exclusive).Wait!;

        isSpread = true;
        mover.Rollback();

        Assert.False(wait.IsCompleted);
        Assert.Single(claims).Confirm();
        await wait.WaitAsync(Patience);
    }

    [Theory]
    [InlineData(TableLockMode.ShareWrite)]
    [InlineData(TableLockMode.Exclusive)]
    [InlineData(TableLockMode.LocalRows)]
    public async Task A_strong_lock_is_granted_when_its_claim_is_confirmed_and_ends_it(TableLockMode mode)
    {
        using Transaction locker = Begin();
        TransactionMark before = locker.Mark();
        Task wait = locker.LockTable(Table, mode).Wait!;
        Task served = locker.WaitForServerAlone(wait)!;
        Assert.False(wait.IsCompleted || served.IsCompleted);

        Assert.Single(claims).Confirm();

        await served.WaitAsync(Patience);
        Assert.True(wait.IsCompletedSuccessfully && !claims[0].HasEnded);
        locker.RollbackTo(before, keepsLocks: false);
        Assert.True(claims[0].HasEnded);
    }

    [Theory]
    [InlineData(TableLockMode.ShareWrite, TableLockMode.Write, TableLockMode.Exclusive)]
    [InlineData(TableLockMode.Write, TableLockMode.Exclusive, TableLockMode.LocalRows)]
    public async Task A_holder_that_needs_a_new_claim_stays_ahead_of_those_who_wait_for_it(
        TableLockMode held, TableLockMode wanted, TableLockMode stronger)
    {
        using Transaction holder = Begin(), waiter = Begin();
        await LockAsync(holder, held);
        Task waiting = waiter.LockTable(Table, wanted).Wait!;

        await LockAsync(holder, stronger);

        Assert.False(waiting.IsCompleted);
    }

    [Fact]
    public void A_request_that_replaces_another_still_waits_for_its_own_claim()
    {
        using Transaction locker = Begin();
        Assert.NotNull(locker.LockTable(Table, TableLockMode.ShareWrite).Wait);

        Assert.False(locker.LockTable(Table, TableLockMode.Exclusive).Wait!.IsCompleted);

        Assert.Equal([true, false], claims.Select(claim => claim.HasEnded));
    }

    [Fact]
    public void A_claim_stands_as_long_as_any_transaction_wants_its_lock()
    {
        using Transaction reader = Begin(), first = Begin(), second = Begin();
        Assert.Null(reader.LockTable(Table, TableLockMode.Shared).Wait);
        Assert.Null(first.WaitForServerAlone(first.LockTable(Table, TableLockMode.Exclusive).Wait!));
        Assert.NotNull(second.LockTable(Table, TableLockMode.Exclusive).Wait);

        first.StopWaiting();
        Assert.False(Assert.Single(claims).HasEnded);

        second.Rollback();
        Assert.True(claims[0].HasEnded);
    }

    [Fact]
    public void A_claimed_table_stops_local_transactions_but_no_branches()
    {
        using Transaction branch = database.BeginBranch(IsolationLevel.ReadCommitted);
        using Transaction later = database.BeginBranch(IsolationLevel.ReadCommitted);
        using Transaction block = Begin(), claim = Begin(), reader = Begin();
        Assert.Null(branch.LockTable(Table, TableLockMode.Write).Wait);
        Assert.Null(block.LockTable(Table, TableLockMode.Write).Wait);

        Task claimed = claim.LockTable(Table, TableLockMode.ClaimedWhole).Wait!;

        Assert.Equal([block], claim.Blockers());
        Assert.NotNull(reader.LockTable(Table, TableLockMode.Shared).Wait);
        block.MakeBranch();
        Assert.True(claimed.IsCompletedSuccessfully);
        Assert.Null(later.LockTable(Table, TableLockMode.Write).Wait);
        Assert.Equal([claim], reader.Blockers());
    }

    [Fact]
    public void A_claim_does_not_queue_behind_a_transaction_that_waits_for_an_earlier_claim()
    {
        using Transaction reader = Begin(), writes = Begin(), writer = Begin(), whole = Begin();
        Assert.Null(reader.LockTable(Table, TableLockMode.Shared).Wait);
        Assert.Null(writes.LockTable(Table, TableLockMode.ClaimedWrites).Wait);
        Task writing = writer.LockTable(Table, TableLockMode.Write).Wait!;
        Task claimed = whole.LockTable(Table, TableLockMode.ClaimedWhole).Wait!;

        reader.Rollback();

        Assert.True(claimed.IsCompletedSuccessfully);
        Assert.False(writing.IsCompleted);
    }

    private Transaction Begin() => database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);

    private async Task LockAsync(Transaction transaction, TableLockMode mode)
    {
        Task wait = transaction.LockTable(Table, mode).Wait ?? Task.CompletedTask;
        claims.ForEach(claim => claim.Confirm());
        await wait.WaitAsync(Patience);
    }

    private sealed class TestClaim : ITableClaim
    {
        private readonly TaskCompletionSource confirmed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Confirmed => confirmed.Task;

        public bool HasEnded { get; private set; }

        public void Confirm() => confirmed.TrySetResult();

        public void Dispose() => HasEnded = true;
    }
}
