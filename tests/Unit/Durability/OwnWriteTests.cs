using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Durability;

/// <summary>A client that commits alone writes and syncs on its own thread. Nobody else is worse off for it.</summary>
public sealed class OwnWriteTests : IAsyncLifetime
{
    private const uint Table = 2000;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    /// <summary>This thread is in a commit.</summary>
    [ThreadStatic]
    private static bool isCommitting;

    private readonly TaskCompletionSource fatal = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly ModelledDisk disk = new(0, new QuietTime());
    private WatchedFileSystem files = null!;
    private Database database = null!;
    private long lastKey;

    public async ValueTask InitializeAsync()
    {
        disk.CreateDirectory("/data");
        files = new WatchedFileSystem(disk);
        database = await OpenAsync(files);
        using Transaction setup = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        TestTables.Create(setup, Table, withSecondary: false);
        await database.WaitDurableAsync(setup.Commit(), CancellationToken.None);
    }

    public ValueTask DisposeAsync() => database.DisposeAsync();

    [Fact]
    public async Task What_comes_during_an_own_sync_is_written_behind_it()
    {
        long other = 0;
        files.Before = operation =>
        {
            if (isCommitting && operation.Kind == DiskOperationKind.Sync)
            {
                var thread = new Thread(() => other = Commit());
                thread.Start();
                thread.Join();
            }
        };
        long own = await CommitUntilAsync(() => other != 0);
        Assert.True(database.MayAnswer(own) && other > own);
        await database.WaitDurableAsync(other, CancellationToken.None).AsTask().WaitAsync(Limit);
        await using Database found = await OpenAsync(disk.AfterPowerLoss(Survival.Nothing, 1));
        Assert.Equal(lastKey, TestTables.Read(found, Table).Count);
    }

    [Theory]
    [InlineData(DiskOperationKind.Write, DiskFault.Full, SqlStates.DiskFull)]
    [InlineData(DiskOperationKind.Sync, DiskFault.IoError, SqlStates.StatementCompletionUnknown)]
    public async Task An_own_write_fails_as_one_of_the_log_thread_does(DiskOperationKind kind, DiskFault fault, string state)
    {
        bool hasFailed = false;
        disk.Faults = operation => isCommitting && operation.Kind == kind && (hasFailed = true) ? fault : DiskFault.None;
        long own = await CommitUntilAsync(() => hasFailed);
        disk.Faults = null;
        Assert.Equal(state, (await Assert.ThrowsAsync<DbException>(async () => await database.WaitDurableAsync(own, CancellationToken.None))).SqlState);
        if (kind == DiskOperationKind.Sync)
        {
            await fatal.Task.WaitAsync(Limit);
            Assert.Equal(SqlStates.IoError, Assert.Throws<DbException>(() => Commit()).SqlState);
            return;
        }

        await database.WaitDurableAsync(Commit(), CancellationToken.None).AsTask().WaitAsync(Limit);
        Assert.Equal(lastKey - 1, TestTables.Read(database, Table).Count);
    }

    [Fact]
    public async Task Clients_that_are_sometimes_alone_lose_nothing_beside_checkpoints()
    {
        await Task.WhenAll(Enumerable.Range(1, 3).Select(client => Task.Run(async () =>
        {
            for (int i = 0; i < 300 * client; i++)
            {
                await database.WaitDurableAsync(Commit(), CancellationToken.None);
                await (i % 100 == client ? database.CheckpointAsync(CancellationToken.None) : Task.CompletedTask);
            }
        }))).WaitAsync(Limit);
        await using Database found = await OpenAsync(disk.AfterPowerLoss(Survival.Nothing, 1));
        Assert.Equal(1800, TestTables.Read(found, Table).Count);
    }

    /// <summary>Commits one row after the other. Gives the number of the commit that made the condition true, without waiting for it.</summary>
    private async Task<long> CommitUntilAsync(Func<bool> isDone)
    {
        for (int i = 0; i < 10_000; i++)
        {
            isCommitting = true;
            long lsn = Commit();
            isCommitting = false;
            if (isDone())
            {
                return lsn;
            }

            await database.WaitDurableAsync(lsn, CancellationToken.None);
        }

        throw new InvalidOperationException("no commit was written by its own thread");
    }

    private long Commit()
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        TestTables.Put(transaction, Table, Interlocked.Increment(ref lastKey), 0);
        return transaction.CommitOnOwnThread();
    }

    private Task<Database> OpenAsync(IFileSystem on) =>
        Database.OpenAsync(new StorageOptions { Directory = "/data" }, new StorageEnvironment(on) { OnFatal = _ => fatal.TrySetResult() }, CancellationToken.None);
}
