using System.Runtime.InteropServices;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Log;
using Picodata.Unit.Durability;
using Xunit;
using static Picodata.Unit.Storage.TestEngine;

namespace Picodata.Unit.Storage;

/// <summary>A large transaction keeps its locks privately, counts its memory, and is written to the log in pieces.</summary>
public sealed class LargeTransactionTests
{
    private const uint Table = 2000, Local = 2001;
    private const long Apart = 5_000_000;

    private readonly MemoryShare work = new("this instance", 8 << 20);

    /// <summary>The model is a list of steps. Another transaction's requests turn some private locks into listed ones on the way.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Private_locks_block_and_go_with_savepoints_as_listed_ones_do(int seed)
    {
        const int keys = 30_000;
        var random = new Random(seed);
        using var world = new TestEngine();
        world.CreateTable(Table);
        using Transaction large = world.Begin();
        List<(int Key, RowLockMode Mode)> steps = [];
        Stack<(TransactionMark Mark, int Steps)> marks = [];
        int mostPrivate = 0;
        for (int round = 0; round < 30; round++)
        {
            if (marks.Count > 0 && random.Next(3) == 0)
            {
                (TransactionMark mark, int kept) = marks.Pop();
                large.RollbackTo(mark, keepsLocks: false);
                steps.RemoveRange(kept, steps.Count - kept);
            }
            else
            {
                marks.Push((large.Mark(), steps.Count));
                for (int left = random.Next(4000); left > 0; left--)
                {
                    steps.Add((random.Next(keys), (RowLockMode)random.Next(1, 5)));
                    Done(large.LockRow(Table, Tuple(steps[^1].Key), steps[^1].Mode));
                }
            }

            Dictionary<int,
            RowLockMode> held = steps.GroupBy(step => step.Key).ToDictionary(key => key.Key, key => key.Max(step => step.Mode));
            for (int probe = 0; probe < 500; probe++)
            {
                (int key, RowLockMode wanted) = (random.Next(keys), (RowLockMode)random.Next(1, 5));
                using Transaction other = world.Begin();
                bool conflicts = held.TryGetValue(key, out RowLockMode mode) && (int)mode + (int)wanted >= 5;
                Assert.Equal(conflicts ? WriteOutcome.MustWait : WriteOutcome.Done, other.LockRow(Table, Tuple(key), wanted).Outcome);
            }

            mostPrivate = Math.Max(mostPrivate, large.HeldRows.PrivateCount);
        }

        Assert.InRange(mostPrivate, 5000, keys * 2);
        large.Rollback();
        Assert.Equal(0, world.Engine.Locks.RowCount);
    }

    [Fact]
    public async Task Two_large_transactions_wait_for_each_other_and_a_circle_is_found()
    {
        using var world = new TestEngine();
        world.CreateTable(Table);
        using Transaction first = world.Begin(), second = world.Begin();
        for (int key = 0; key < 6000; key++)
        {
            Done(first.Insert(Table, Tuple(key, 1, null)));
            Done(second.Insert(Table, Tuple(-1 - key, 2, null)));
        }

        Task waiting = first.Insert(Table, Tuple(-6000, 1, null)).Wait!;
        DbException circle = await Assert.ThrowsAsync<DbException>(() => second.Insert(Table, Tuple(5999, 2, null)).Wait!);
        Assert.Equal(SqlStates.DeadlockDetected, circle.SqlState);
        Assert.False(waiting.IsCompleted);
        second.Rollback();
        await waiting;
        Done(first.Insert(Table, Tuple(-6000, 1, null)));
        first.Commit();
        Assert.Equal((6001, 0), (world.Rows(Table).Count, world.Engine.Locks.RowCount));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Writes_and_locks_count_against_the_work_memory_until_the_transaction_ends(bool writes)
    {
        await using Database database = await OpenAsync(new ModelledDisk());
        using (Transaction large = Begin(database))
        {
            DbException refused = Assert.Throws<DbException>(() =>
            {
                for (long key = 0; key < 1_000_000; key++)
                {
                    Done(writes ? large.Insert(Table, TestTables.Tuple(key, key)) : large.LockRow(Table, TestTables.Tuple(key)));
                }
            });
            Assert.Equal((SqlStates.OutOfMemory, work.Limit), (refused.SqlState, work.Used));

            using Transaction small = Begin(database);
            TestTables.Put(small, Table, Apart, 1);
            await database.WaitDurableAsync(small.Commit(), CancellationToken.None);
        }

        Assert.Equal(0, work.Used);
        Assert.Equal([Apart], TestTables.Read(database, Table).Keys);
    }

    [Fact]
    public async Task A_commit_in_pieces_is_recovered_between_its_neighbours_and_shipped_without_local_rows()
    {
        var disk = new ModelledDisk();
        var listener = new Listener();
        await using Database database = await OpenAsync(disk, MemoryShare.Free);
        database.SetLogListener(listener);
        Commit(database, rows => TestTables.Put(rows, Table, Apart, 1));
        Commit(database, rows =>
        {
            TestTables.Put(rows, Local, 1, 1);
            Fill(rows);
            TestTables.Remove(rows, Table, Apart);
        });
        await database.WaitDurableAsync(Commit(database, rows => TestTables.Put(rows, Table, 7, 77)), CancellationToken.None);

        Assert.Empty(listener.Failures);
        (long after, long last, ReadOnlyMemory<byte> rows) = Assert.Single(listener.Large);
        var shipped = new ShippedTransactions(rows, component: 1, after);
        Assert.True(shipped.MoveNext());
        Assert.Equal((last, rows.Length, 80_002), (shipped.LastLsn, shipped.Bytes.Length, shipped.Rows.Length));

        await using Database again = await OpenAsync(disk.AfterPowerLoss(Survival.Nothing, 1), create: false);
        Assert.Equal(TestTables.Read(database, Table), TestTables.Read(again, Table));
        Assert.Equal(
            (80_000, 77, 1), (TestTables.Read(again, Table).Count, TestTables.Read(again, Table)[7], TestTables.Read(again, Local).Count));
    }

    [Fact]
    public async Task The_device_writes_a_large_commit_while_later_pieces_are_encoded()
    {
        var files = new WatchedFileSystem(new ModelledDisk());
        await using Database database = await OpenAsync(files, MemoryShare.Free);
        List<string> events = [];
        files.Before = operation => events.Add(operation.Kind.ToString());
        files.OnWriteback = (_, _) => events.Add("Writeback");
        await database.WaitDurableAsync(Commit(database, Fill), CancellationToken.None);
        Assert.Matches("Write Writeback (Write )+Sync$", string.Join(' ', events));
    }

    [Fact]
    public async Task A_commit_whose_third_piece_cannot_be_written_leaves_nothing()
    {
        var disk = new ModelledDisk();
        var files = new WatchedFileSystem(disk);
        await using Database database = await OpenAsync(files, MemoryShare.Free);
        int writes = 0;
        files.Before = operation =>
        {
            if (operation.Kind == DiskOperationKind.Write && ++writes == 4)
            {
                throw new IOException("the disk refuses");
            }
        };

        long number = Commit(database, Fill);
        await Assert.ThrowsAsync<DbException>(() => database.WaitDurableAsync(number, CancellationToken.None).AsTask());
        await database.WaitDurableAsync(Commit(database, rows => TestTables.Put(rows, Table, 7, 7)), CancellationToken.None);
        await using Database again = await OpenAsync(disk.AfterPowerLoss(Survival.Nothing, 1), create: false);
        Assert.Equal([7], TestTables.Read(database, Table).Keys);
        Assert.Equal([7], TestTables.Read(again, Table).Keys);
    }

    /// <param name="isListenedTo">The first holder is the log's listener, as on a primary. Otherwise it is a reader of the files.</param>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Readers_of_a_large_commit_share_one_buffer(bool isListenedTo)
    {
        const int rowBytes = 512 << 10, rows = (BlockFormat.LargePayload / rowBytes) + 1;
        var listener = new Listener();
        await using Database database = await OpenAsync(new ModelledDisk(), MemoryShare.Free);
        database.Reconfigure(options => options with { MemtxMemory = 256 << 20 });
        database.SetLogListener(isListenedTo ? listener : null);
        long before = database.LogLsn;
        foreach (int first in (int[])[0, rows])
        {
            byte[] RowOf(int key) => Tuple(key, 1, new string('x', rowBytes));
            Commit(database, large => Assert.All(Enumerable.Range(first + 1000, rows), key => Done(large.Insert(Table, RowOf(key)))));
        }

        await database.WaitDurableAsync(Commit(database, small => TestTables.Put(small, Table, 7, 7)), CancellationToken.None);
        (byte[] Buffer, long LastLsn)[] Read()
        {
            using LogCatchUp log = database.OpenCatchUp(before)!;
            var pieces = new List<(byte[], long)>();
            while (log.TryRead(1 << 20, out ReadOnlyMemory<byte> piece))
            {
                pieces.Add((BufferOf(piece), log.LastLsn));
            }

            return [.. pieces];
        }

        (byte[] Buffer, long LastLsn)[][] readers = await Task.WhenAll(Task.Run(Read), Task.Run(Read), Task.Run(Read));
        byte[][] held = isListenedTo
            ? [.. listener.Large.Select(one => BufferOf(one.Rows))]
            : [readers[0][0].Buffer, readers[0][1].Buffer];
        Assert.NotSame(held[0], held[1]);
        Assert.All(readers, pieces =>
        {
            Assert.Equal([rows, 2 * rows, (2 * rows) + 1], pieces.Select(piece => piece.LastLsn - before));
            Assert.Same(held[0], pieces[0].Buffer);
            Assert.Same(held[1], pieces[1].Buffer);
        });
    }

    private static byte[] BufferOf(ReadOnlyMemory<byte> rows) =>
        MemoryMarshal.TryGetArray(rows, out ArraySegment<byte> part) ? part.Array! : [];

    private static void Fill(Transaction rows)
    {
        for (long key = 0; key < 80_000; key++)
        {
            Done(rows.Insert(Table, TestTables.Tuple(key, key << 40)));
        }
    }

    private static Transaction Begin(Database database)
    {
        Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        transaction.BeginStatement();
        return transaction;
    }

    private static long Commit(Database database, Action<Transaction> write)
    {
        using Transaction transaction = Begin(database);
        write(transaction);
        return transaction.Commit();
    }

    private async Task<Database> OpenAsync(IFileSystem files, MemoryShare? share = null, bool create = true)
    {
        var environment = new StorageEnvironment(files) { Time = new QuietTime(), WorkMemory = share ?? work };
        Database database = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, environment, CancellationToken.None);
        if (create)
        {
            Commit(database, rows => TestTables.Create(rows, Table, withSecondary: false));
            long number = Commit(database, rows => TestTables.Create(rows, Local, withSecondary: false, isLocal: true));
            await database.WaitDurableAsync(number, CancellationToken.None);
        }

        return database;
    }

    private sealed class Listener : ILogListener
    {
        public List<string> Failures { get; } = [];

        public List<(long After, long Last, ReadOnlyMemory<byte> Rows)> Large { get; } = [];

        public void WrittenLarge(long afterLsn, long lastLsn, Func<ReadOnlyMemory<byte>> copy) => Large.Add((afterLsn, lastLsn, copy()));

        public void Written(long afterLsn, long lastLsn, ReadOnlySpan<byte> rows)
        {
        }

        public void Synced(long lsn)
        {
        }

        public void TakenBack(long lsn, string reason) => Failures.Add(reason);

        public void Stopped(string reason) => Failures.Add(reason);
    }
}
