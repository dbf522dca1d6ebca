using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Sharding;

/// <summary>A branch on a database whose in-sync set is the test: what the coordinator is told, and when.</summary>
public sealed class BranchTests : IAsyncLifetime
{
    private const uint Table = 2000;
    private Database database = null!;

    public async ValueTask InitializeAsync()
    {
        database = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, new StorageEnvironment(new ModelledDisk()), CancellationToken.None);
        using Transaction setup = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        TestTables.Create(setup, Table, withSecondary: true);
        await database.WaitDurableAsync(setup.Commit(), CancellationToken.None);
    }

    public ValueTask DisposeAsync() => database.DisposeAsync();

    [Fact]
    public async Task Rows_are_given_when_the_in_sync_set_has_them()
    {
        database.SetCommitGate(database.LogLsn);
        await using Branch branch = await BeginAsync();
        await WriteAsync(branch, BranchWrite.Insert, 1, 10);
        await WriteAsync(branch, BranchWrite.Insert, 2, 20);
        Task durable = await branch.CommitAsync();

        await using Branch reading = await BeginAsync();
        Task<ReadOnlyMemory<byte>> row = reading.GetAsync(Table, 0, TestTables.Tuple(1), isLatest: false).AsTask();
        await using Branch scanning = await BeginAsync();
        Task<BranchRows> rows = scanning.ScanAsync(Table, 0, KeyRange.All, descending: false).AsTask();
        await using Branch locking = await BeginAsync();
        Task<BranchAnswer> locked = locking.LockAsync(Table, TestTables.Tuple(1), asFound: false).AsTask();
        await using Branch inserting = await BeginAsync();
        Task<BranchAnswer> refused = inserting.WriteAsync(BranchWrite.Insert, Table, default, TestTables.Tuple(2, 21)).AsTask();
        await database.WaitSyncedAsync(database.AppliedLsn, CancellationToken.None);
        Assert.False(durable.IsCompleted || row.IsCompleted || rows.IsCompleted || locked.IsCompleted || refused.IsCompleted);

        database.ReleaseCommitsUpTo(database.LogLsn);
        await durable;
        Assert.Equal(TestTables.Tuple(1, 10), (await row).ToArray());
        Assert.Equal<byte>((byte[])[.. TestTables.Tuple(1, 10), .. TestTables.Tuple(2, 20)], (await rows).Rows.ToArray());
        Assert.Equal(TestTables.Tuple(1, 10), (await locked).Tuple.ToArray());
        Assert.Equal((WriteOutcome.Duplicate, 0u), ((await refused).Outcome, (await refused).IndexId));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Scans_come_in_pages_with_own_rows_of_earlier_statements(bool descending)
    {
        const int Count = 10_000;
        await using (Branch filling = await BeginAsync())
        {
            for (int key = 0; key < Count; key += 2)
                await WriteAsync(filling, BranchWrite.Insert, key, 1_000_000);
            await await filling.CommitAsync();
        }
        await using Branch branch = await BeginAsync();
        for (int key = 1; key < Count; key += 2)
            await WriteAsync(branch, BranchWrite.Insert, key, 1_000_000);
        await branch.EndStatementAsync(takesBack: false);
        await branch.BeginStatementAsync(opensView: true, CancellationToken.None);
        await WriteAsync(branch, BranchWrite.Insert, Count, 0);

        var keys = new List<long>();
        int pages = 0;
        for (BranchRows page = await branch.ScanAsync(Table, 0, KeyRange.All, descending); ; page = await branch.ContinueAsync(page.Scan), pages++)
        {
            Assert.InRange(page.Rows.Length, 0, 70_000);
            ReadKeys(page.Rows.Span, keys);
            if (page.Scan == 0)
                break;
        }
        Assert.Equal(descending ? Enumerable.Range(0, Count).Reverse().Select(key => (long)key) : Enumerable.Range(0, Count).Select(key => (long)key), keys);
        Assert.True(pages > 0);
    }

    [Fact]
    public async Task A_lock_in_the_way_is_waited_for_and_the_newest_row_given()
    {
        await using Branch first = await BeginAsync(), second = await BeginAsync();
        await WriteAsync(first, BranchWrite.Insert, 1, 10);
        Task<BranchAnswer> waiting = second.LockAsync(Table, TestTables.Tuple(1), asFound: false).AsTask();
        Assert.False(waiting.IsCompleted);
        await await first.CommitAsync();
        Assert.Equal(TestTables.Tuple(1, 10), (await waiting).Tuple.ToArray());
        Assert.Equal(WriteOutcome.Done, (await second.WriteAsync(BranchWrite.Delete, Table, TestTables.Tuple(1), default)).Outcome);
        await await second.CommitAsync();
        Assert.Empty(TestTables.Read(database, Table));

        await using Branch holding = await BeginAsync(), cancelled = new(new OwnerReign(database), IsolationLevel.ReadCommitted);
        await WriteAsync(holding, BranchWrite.Insert, 2, 20);
        using var cancel = new CancellationTokenSource();
        await cancelled.BeginStatementAsync(opensView: false, cancel.Token);
        Task<BranchAnswer> given = cancelled.LockAsync(Table, TestTables.Tuple(2), asFound: false).AsTask();
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => given);
    }

    [Fact]
    public async Task A_row_that_was_found_is_locked_only_as_it_was()
    {
        await using Branch filling = await BeginAsync(), finding = await BeginAsync(), changing = await BeginAsync();
        await WriteAsync(filling, BranchWrite.Insert, 1, 10);
        await WriteAsync(filling, BranchWrite.Insert, 2, 20);
        await await filling.CommitAsync();
        await finding.BeginStatementAsync(opensView: true, CancellationToken.None);
        await WriteAsync(changing, BranchWrite.Update, 1, 11);
        await await changing.CommitAsync();
        Assert.Equal(WriteOutcome.Gone, (await finding.LockAsync(Table, TestTables.Tuple(1), asFound: true)).Outcome);
        Assert.Equal(TestTables.Tuple(2, 20), (await finding.LockAsync(Table, TestTables.Tuple(2), asFound: true)).Tuple.ToArray());
    }

    [Fact]
    public async Task Rows_move_by_their_buckets_and_many_at_once()
    {
        var table = new SpreadTable(Table, 30, [0], [0]);
        await using Branch branch = await BeginAsync();
        var rows = new MsgPackWriter();
        for (int key = 0; key < 100; key++)
            rows.WriteRaw(TestTables.Tuple(key, key));
        Assert.Equal(WriteOutcome.Done, (await branch.WriteAllAsync(BranchWrite.Insert, Table, rows.WrittenMemory)).Outcome);
        Assert.Equal(WriteOutcome.Duplicate, (await branch.WriteAllAsync(BranchWrite.Insert, Table, rows.WrittenMemory)).Outcome);
        await branch.BeginStatementAsync(opensView: true, CancellationToken.None);
        BranchRows found = await branch.FindAsync(table, [3, 7]);
        var keys = new List<long>();
        ReadKeys(found.Rows.Span, keys);
        Assert.Equal(0, found.Scan);
        Assert.Equal(Enumerable.Range(0, 100).Select(key => (long)key).Where(key => BucketHash.Of(TestTables.Tuple(key), [0], 30) is 3 or 7), keys);
        Assert.NotEmpty(keys);

        rows.Clear();
        keys.ForEach(key => rows.WriteRaw(TestTables.Tuple(key)));
        Assert.Equal(WriteOutcome.Done, (await branch.WriteAllAsync(BranchWrite.Delete, Table, rows.WrittenMemory)).Outcome);
        await await branch.CommitAsync();
        Assert.Equal(100 - keys.Count, TestTables.Read(database, Table).Count);
    }

    [Fact]
    public async Task What_a_statement_or_a_savepoint_takes_back_is_gone_and_the_rest_stays()
    {
        await using Branch branch = await BeginAsync();
        await WriteAsync(branch, BranchWrite.Insert, 1, 10);
        int savepoint = await branch.SavepointAsync();
        await WriteAsync(branch, BranchWrite.Insert, 2, 20);
        await branch.RollbackToAsync(savepoint);
        await branch.EndStatementAsync(takesBack: false);
        await branch.BeginStatementAsync(opensView: false, CancellationToken.None);
        await WriteAsync(branch, BranchWrite.Update, 1, 11);
        await branch.EndStatementAsync(takesBack: true);
        await await branch.CommitAsync();
        Assert.Equal([new(1, 10)], TestTables.Read(database, Table));
    }

    [Fact]
    public async Task In_repeatable_read_a_row_that_has_changed_since_the_view_is_a_conflict()
    {
        await using (Branch filling = await BeginAsync())
        {
            await WriteAsync(filling, BranchWrite.Insert, 1, 10);
            await await filling.CommitAsync();
        }
        await using Branch branch = new(new OwnerReign(database), IsolationLevel.RepeatableRead), other = await BeginAsync();
        await branch.BeginStatementAsync(opensView: true, CancellationToken.None);
        await WriteAsync(other, BranchWrite.Update, 1, 11);
        await await other.CommitAsync();
        Assert.Equal(TestTables.Tuple(1, 10), (await branch.GetAsync(Table, 0, TestTables.Tuple(1), isLatest: false)).ToArray());
        Assert.Equal(WriteOutcome.Conflict, (await branch.LockAsync(Table, TestTables.Tuple(1), asFound: false)).Outcome);
    }

    [Fact]
    public async Task A_statement_does_not_see_its_own_rows_after_a_trimmed_batch()
    {
        await using Branch branch = await BeginAsync();
        await branch.UseTicketAsync(1, seizes: false);
        await branch.WriteAllAsync(BranchWrite.Insert, Table, (byte[])[.. TestTables.Tuple(1, 10), .. TestTables.Tuple(2, 20)]);

        await branch.TrimBatchAsync(1);

        Assert.True((await branch.GetAsync(Table, 0, TestTables.Tuple(1), isLatest: false)).IsEmpty);
        await await branch.CommitAsync();
        Assert.Equal([1L], TestTables.Read(database, Table).Select(row => row.Key));
    }

    private async Task<Branch> BeginAsync()
    {
        var branch = new Branch(new OwnerReign(database), IsolationLevel.ReadCommitted);
        await branch.BeginStatementAsync(opensView: true, CancellationToken.None);
        return branch;
    }

    private static async Task WriteAsync(Branch branch, BranchWrite write, long key, long value) =>
        Assert.Equal(WriteOutcome.Done, (await branch.WriteAsync(write, Table, TestTables.Tuple(key), TestTables.Tuple(key, value))).Outcome);

    private static void ReadKeys(ReadOnlySpan<byte> rows, List<long> keys)
    {
        var reader = new MsgPackReader(rows);
        while (!reader.AtEnd)
        {
            int fields = reader.ReadArrayHead();
            keys.Add(reader.ReadInt64());
            for (; fields > 1; fields--)
                reader.ReadInt64();
        }
    }
}
