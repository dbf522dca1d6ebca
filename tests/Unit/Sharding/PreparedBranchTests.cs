using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Storage;
using Xunit;

namespace Picodata.Unit.Sharding;

/// <summary>X1 to X4 of <c>PreparedRecord</c>: a prepared branch is never lost, never half, never applied twice.</summary>
public sealed class PreparedBranchTests
{
    private const uint Table = 2000, Other = 2001;
    private static readonly Guid Id = Guid.Parse("00000000-0000-0001-0000-000000000007");
    private static readonly string[] Before = ["1,1,a", "2,2,b", "3,3,c"], After = ["1,1,A", "4,3,c", "5,2,x"];

    /// <summary>Every kind of write: a change, keys that are given up and taken by another row, and a row that moves.</summary>
    private static readonly (BranchWrite Write, int Key, object?[] Tuple)[] Changes =
    [
        (BranchWrite.Update, 1, [1, 1, "A"]), (BranchWrite.Delete, 2, []), (BranchWrite.Update, 3, [4, 3, "c"]), (BranchWrite.Insert, 5, [5, 2, "X"]), (BranchWrite.Update, 5, [5, 2, "x"]),
    ];

    [Theory]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public async Task It_waits_for_its_end_with_its_locks_over_a_power_loss_too(bool losesPower, bool commits)
    {
        var disk = new ModelledDisk();
        Database database = await MakeAsync(disk);
        var prepared = new OwnerReign(database);
        await PrepareAsync(prepared);
        if (losesPower)
        {
            disk = disk.AfterPowerLoss(Survival.Nothing, 1);
            await prepared.DisposeAsync();
            await CloseAsync(database);
            database = await OpenAsync(disk);
            prepared = new OwnerReign(database);
        }
        await using Database open = database;
        await using OwnerReign reign = prepared;
        Assert.Equal(Before, Rows(database));
        Assert.Equal([Id], database.PreparedTransactions());
        (BranchWrite Write, int Key, object?[] Tuple)[] blocked =
            [(BranchWrite.Update, 1, [1, 1, "z"]), (BranchWrite.Insert, 9, [9, 2, "z"]), (BranchWrite.Insert, 4, [4, 9, "z"]), (BranchWrite.Delete, 3, []), (BranchWrite.Insert, 5, [5, 7, "z"])];
        var waiting = new List<(Branch Branch, Task<BranchAnswer> Answer)>();
        foreach ((BranchWrite write, int key, object?[] tuple) in blocked)
        {
            var branch = new Branch(prepared, IsolationLevel.ReadCommitted);
            await branch.BeginStatementAsync(opensView: false, CancellationToken.None);
            waiting.Add((branch, branch.WriteAsync(write, Table, TestEngine.Tuple(key), TestEngine.Tuple(tuple)).AsTask()));
        }
        Assert.DoesNotContain(waiting, wait => wait.Answer.IsCompleted);
        await prepared.Parts.SettleAsync(Id, commits);
        Assert.Equal(commits ? After : Before, Rows(database));
        Assert.Empty(database.PreparedTransactions());
        foreach ((Branch branch, Task<BranchAnswer> answer) in waiting)
        {
            await answer;
            await branch.DisposeAsync();
        }
        await prepared.Parts.SettleAsync(Id, commits: true);
        Assert.Equal(commits ? After : Before, Rows(database));
    }

    [Fact]
    public async Task A_full_disk_at_its_end_leaves_it_prepared_with_its_locks()
    {
        var disk = new ModelledDisk();
        await using Database database = await MakeAsync(disk);
        await using var prepared = new OwnerReign(database, time: new ManualTime()); // with a running clock it would retry by itself
        await PrepareAsync(prepared);
        disk.Faults = operation => operation.Kind == DiskOperationKind.Write ? DiskFault.Full : DiskFault.None;
        Assert.Equal(SqlStates.DiskFull, (await Assert.ThrowsAsync<DbException>(() => prepared.Parts.SettleAsync(Id, commits: true))).SqlState);
        disk.Faults = null;
        Assert.Equal(Before, Rows(database));
        await using Branch other = new(prepared, IsolationLevel.ReadCommitted);
        await other.BeginStatementAsync(opensView: false, CancellationToken.None);
        Task<BranchAnswer> waiting = other.LockAsync(Table, TestEngine.Tuple(1), asFound: false).AsTask();
        Assert.False(waiting.IsCompleted);
        await prepared.Parts.SettleAsync(Id, commits: true);
        Assert.Equal(After, Rows(database));
        Assert.Equal(TestEngine.Tuple(1, 1, "A"), (await waiting).Tuple.ToArray());
    }

    [Fact]
    public async Task A_rollback_that_a_full_disk_takes_back_is_repeated()
    {
        var disk = new ModelledDisk();
        await using Database database = await MakeAsync(disk);
        var time = new ManualTime();
        await using var prepared = new OwnerReign(database, time: time);
        await PrepareAsync(prepared);
        disk.Faults = operation => operation.Kind == DiskOperationKind.Write ? DiskFault.Full : DiskFault.None;
        Assert.True(prepared.Parts.Undo(Id));
        await Poll.UntilAsync(() => prepared.Parts.FindAll(_ => true).Count == 1, "the part is back");
        disk.Faults = null;

        await Poll.UntilAsync(
            () =>
            {
                time.Advance(TimeSpan.FromSeconds(1));
                return prepared.Parts.FindAll(_ => true).Count == 0 && database.PreparedTransactions().Count == 0;
            },
            "it has ended");
        Assert.Equal(Before, Rows(database));
    }

    [Fact]
    public async Task A_large_one_is_many_rows_and_still_one_commit()
    {
        var disk = new ModelledDisk();
        await using Database database = await MakeAsync(disk);
        await using var prepared = new OwnerReign(database);
        await using Branch branch = new(prepared, IsolationLevel.RepeatableRead);
        await branch.BeginStatementAsync(opensView: true, CancellationToken.None);
        string text = new('t', 900_000);
        for (int key = 10; key < 13; key++)
            Assert.Equal(WriteOutcome.Done, (await branch.WriteAsync(BranchWrite.Insert, Table, default, TestEngine.Tuple(key, key, text))).Outcome);
        await branch.PrepareAsync(new PartPromise(Id));
        long before = database.LogStatistics.Commits;
        await await branch.CommitPreparedAsync();
        Assert.Equal(before + 1, database.LogStatistics.Commits);
        Assert.Equal([.. Before, $"10,10,{text}", $"11,11,{text}", $"12,12,{text}"], Rows(database));
    }

    [Fact]
    public void Writes_are_read_back_wherever_the_parts_divide_them()
    {
        RecoveredRow[] writes =
        [
            new(RecoveredOperation.Replace, Table, TestEngine.Tuple(1, 70_000, "text")),
            new(RecoveredOperation.Delete, 100_000, Key: TestEngine.Tuple(-2)),
            new(RecoveredOperation.Replace, Other, TestEngine.Tuple(3, 3, new string('t', 40))),
        ];
        for (int length = 1; length < 100; length++)
        {
            var parts = new Queue<byte[]>(PreparedWrites.Encode(writes, length).Select(part => part.ToArray()));
            Assert.All(parts, part => Assert.InRange(part.Length, 1, length));

            IEnumerable<RecoveredRow> read = PreparedWrites.Decode(bytes =>
            {
                bytes.WriteRaw(parts.TryDequeue(out byte[]? part) ? part : []);
                return part is not null;
            });

            Assert.Equal(writes.Select(Text), read.Select(Text).ToList());
        }

        static string Text(RecoveredRow row) =>
            $"{row.Operation} {row.SpaceId} {Convert.ToHexString(row.Tuple.Span)} {Convert.ToHexString(row.Key.Span)}";
    }

    [Fact]
    public async Task A_large_one_is_prepared_locked_again_and_applied_without_a_copy_on_the_heap()
    {
        const int rows = 4000, width = 4000;
        await using Database database = await MakeAsync(new ModelledDisk());
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        transaction.BeginStatement();
        for (int key = 10; key < 10 + rows; key++)
            Assert.Equal(WriteOutcome.Done, transaction.Insert(Table, TestEngine.Tuple(key, key, new string('t', width))).Outcome);

        long before = GC.GetAllocatedBytesForCurrentThread();
        transaction.Prepare(Id);
        transaction.Rollback();
        using Transaction holder = database.LockPrepared(Id);
        database.EndPrepared(Id, commits: true);

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, rows * width / 2);
        Assert.Equal(Before.Length + rows, database.Statistics(Table).Rows);
    }

    /// <summary>The power goes at every operation of the disk, with everything that was not synced lost, or kept.</summary>
    [Theory]
    [InlineData(Survival.Nothing)]
    [InlineData(Survival.Everything)]
    public async Task At_any_power_loss_it_is_whole(Survival survival)
    {
        for (int at = 1; ; at++)
        {
            var disk = new ModelledDisk();
            Database database = await MakeAsync(disk);
            disk.PowerLossAt = disk.Operations + at;
            bool isPrepared = false, isCommitted = false;
            try
            {
                await using var prepared = new OwnerReign(database);
                await PrepareAsync(prepared);
                isPrepared = true;
                await prepared.Parts.SettleAsync(Id, commits: true);
                isCommitted = true;
            }
            catch (DbException)
            {
                // the power has gone
            }
            if (!disk.IsDark)
            {
                await database.DisposeAsync();
                Assert.True(at > 2);
                return;
            }
            ModelledDisk found = disk.AfterPowerLoss(survival, at);
            await CloseAsync(database);
            await using Database again = await OpenAsync(found);
            bool waits = again.PreparedTransactions().Count == 1;
            string[] rows = Rows(again);
            Assert.True(rows.SequenceEqual(After) ? isPrepared && !waits : rows.SequenceEqual(Before) && !isCommitted && (waits || !isPrepared), $"operation {at}: {string.Join("; ", rows)}; prepared {isPrepared}, waits {waits}");
            await using var next = new OwnerReign(again);
            await next.Parts.SettleAsync(Id, isPrepared);
            Assert.Equal(isPrepared ? After : Before, Rows(again));
        }
    }

    /// <summary>What the home's log brings to an owner waits for no locks there.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_it_writes_to_a_table_that_is_dropped_or_emptied_meanwhile_goes_with_it(bool drops)
    {
        var disk = new ModelledDisk();
        await using Database database = await MakeAsync(disk);
        await using var prepared = new OwnerReign(database);
        await using Branch open = await WriteAsync(prepared), branch = new(prepared, IsolationLevel.ReadCommitted);
        await branch.BeginStatementAsync(opensView: false, CancellationToken.None);
        await branch.WriteAsync(BranchWrite.Insert, Table, default, TestEngine.Tuple(7, 7, "g"));
        await branch.WriteAsync(BranchWrite.Insert, Other, default, TestEngine.Tuple(7, 7, "g"));
        await branch.PrepareAsync(new PartPromise(Id));
        database.ContinueGlobalCopy().Apply(FromHome(drops
            ? [(SystemSpaces.Index, TestEngine.Tuple(Table, 1), false), (SystemSpaces.Index, TestEngine.Tuple(Table, 0), false), (SystemSpaces.Space, TestEngine.Tuple(Table), false)]
            : [(SystemSpaces.Truncate, TestEngine.Tuple(Table, 1), true)]), term: 1);

        Assert.Equal(SqlStates.SerializationFailure, (await Assert.ThrowsAsync<DbException>(async () => await open.CommitAsync())).SqlState);
        await using var next = new OwnerReign(database);
        await next.Parts.SettleAsync(Id, commits: true);
        Assert.Equal(["7,7,g"], Rows(database, Other));
        if (!drops)
            Assert.Empty(Rows(database));
    }

    /// <summary>One transaction as the home's log has it.</summary>
    private static ReadOnlyMemory<byte> FromHome((uint Space, byte[] Row, bool IsPut)[] rows)
    {
        var log = new MsgPackWriter();
        for (int i = 0; i < rows.Length; i++)
        {
            var header = new RowHeader(rows[i].IsPut ? RequestType.Replace : RequestType.Delete, 1, 0, 100 + i, 0, 100, i + 1 == rows.Length);
            if (rows[i].IsPut)
                RowEncoder.WriteTuple(log, header, rows[i].Space, rows[i].Row);
            else
                RowEncoder.WriteDelete(log, header, rows[i].Space, rows[i].Row);
        }
        return log.ToArray();
    }

    [Theory]
    [InlineData(50_000, true)]
    [InlineData(200_000, false)]
    public async Task Writes_are_prepared_only_if_their_commit_fits_into_the_log(int rows, bool fits)
    {
        await using Database database = await MakeAsync(new ModelledDisk());
        database.Engine.Room.LongestCommit = 5 << 20;
        using Transaction part = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        part.BeginStatement();
        for (int key = 0; key < rows; key++)
        {
            TestEngine.Done(part.Insert(Other, TestEngine.Tuple(key, key, "")));
        }

        Exception? refusal = Record.Exception(() => part.Prepare(Id));
        database.EndPrepared(Id, commits: true);

        Assert.Equal(fits ? null : SqlStates.ProgramLimitExceeded, (refusal as DbException)?.SqlState);
        Assert.Equal(fits ? rows : 0, database.Statistics(Other).Rows);
    }

    private static async Task PrepareAsync(OwnerReign prepared)
    {
        Branch branch = await WriteAsync(prepared);
        await branch.PrepareAsync(new PartPromise(Id));
        await branch.DisposeAsync();
    }

    private static async Task<Branch> WriteAsync(OwnerReign prepared)
    {
        var branch = new Branch(prepared, IsolationLevel.ReadCommitted);
        await branch.BeginStatementAsync(opensView: false, CancellationToken.None);
        foreach ((BranchWrite write, int key, object?[] tuple) in Changes)
            Assert.Equal(WriteOutcome.Done, (await branch.WriteAsync(write, Table, TestEngine.Tuple(key), TestEngine.Tuple(tuple))).Outcome);
        return branch;
    }

    private static async Task<Database> MakeAsync(ModelledDisk disk)
    {
        Database database = await OpenAsync(disk);
        using Transaction setup = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        setup.BeginStatement();
        foreach (uint table in (uint[])[Table, Other])
        {
            TestEngine.Done(setup.Insert(SystemSpaces.Space, TestEngine.SpaceRow(table, $"t{table}", "id integer", "u integer", "s string")));
            TestEngine.Done(setup.Insert(SystemSpaces.Index, TestEngine.IndexRow(table, 0, true, "0 integer")));
            TestEngine.Done(setup.Insert(SystemSpaces.Index, TestEngine.IndexRow(table, 1, true, "1 integer")));
        }
        TestEngine.Done(setup.Insert(Table, TestEngine.Tuple(1, 1, "a")));
        TestEngine.Done(setup.Insert(Table, TestEngine.Tuple(2, 2, "b")));
        TestEngine.Done(setup.Insert(Table, TestEngine.Tuple(3, 3, "c")));
        await database.WaitDurableAsync(setup.Commit(), CancellationToken.None);
        return database;
    }

    private static Task<Database> OpenAsync(ModelledDisk disk) =>
        Database.OpenAsync(new StorageOptions { Directory = "/data" }, new StorageEnvironment(disk), CancellationToken.None);

    private static async Task CloseAsync(Database dark)
    {
        try
        {
            await dark.DisposeAsync();
        }
        catch (Exception lost) when (lost is IOException or DbException)
        {
            // the power has gone
        }
    }

    private static string[] Rows(Database database, uint table = Table)
    {
        using Transaction reading = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: true);
        reading.BeginStatement();
        return [.. TestEngine.Rows(reading, table)];
    }
}
