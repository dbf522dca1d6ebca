using System.Security.Cryptography;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Backup;
using Picodata.Harness.Cluster;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Replication;
using Picodata.Server;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>The loop that ships a primary's log, over a real data path: what the archive's disk does is no matter of the database's.</summary>
public sealed class LogArchiverTests : IAsyncLifetime
{
    private const string Data = "/data", Archive = "/archive";
    private const uint Table = 2000;
    private static readonly Guid Cluster = new("c0000000-0000-4000-8000-000000000001"), Owner = new("11111111-2222-4333-8444-555555555555");
    private static readonly CancellationToken Never = CancellationToken.None;

    private readonly ModelledDisk target = new();
    private readonly WatchedFileSystem watched;
    private readonly TurnClock clock = new();
    private readonly LogArchiver archiver;
    private volatile ArchiveSeal? seal;
    private volatile bool hasLease = true;
    private Database database = null!;
    private ReplicationNode node = null!;

    public LogArchiverTests()
    {
        target.CreateDirectory(Data);
        watched = new WatchedFileSystem(target);
        archiver = new LogArchiver(watched, Archive, clock, NullLogger.Instance) { Keys = new(() => seal, clock) };
    }

    public async ValueTask InitializeAsync()
    {
        var disk = new ModelledDisk();
        var options = new StorageOptions { Directory = Data, CheckpointInterval = TimeSpan.Zero, CopyGrace = TimeSpan.Zero, PinnedLogShare = 0, InstanceUuid = Owner };
        database = await Database.OpenAsync(options, new StorageEnvironment(disk), Never);
        node = new ReplicationNode(
            database, PromiseFile.Open(disk, Data), new ReplicationOptions { Name = "a", ClusterUuid = Cluster, RingBytes = 1, MayAcknowledge = () => hasLease }, new MemoryNetwork().From("a:1"), new NoAuthority(), new ReplicationEnvironment());
        await node.ApplyReignAsync(new Reign(1, 1, "a", ["a"], [new ReplicaMember("a", Owner, "a:1")]), Never);
        Change(transaction => TestTables.Create(transaction, Table, withSecondary: false));
    }

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        await database.DisposeAsync();
    }

    [Fact]
    public async Task A_hanging_archive_holds_neither_commits_nor_the_end()
    {
        using var hangs = new ManualResetEventSlim(true);
        watched.Before = _ => hangs.Wait();
        using var end = new CancellationTokenSource();
        Task running = RunAsync(end.Token);
        await UntilArchivedAsync();
        hangs.Reset();
        for (int i = 0; i < 20; i++)
            await PutAsync(i);
        await Poll.UntilAsync(() => archiver.Exposure > TimeSpan.FromMilliseconds(300));
        Assert.True(archiver.ArchivedLsn < node.CommitLsn);
        await end.CancelAsync();
        await running.WaitAsync(TimeSpan.FromSeconds(20));
        await archiver.EndAsync(isLast: true).WaitAsync(TimeSpan.FromSeconds(20));
        hangs.Set();
        using var again = new CancellationTokenSource();
        running = RunAsync(again.Token);
        await UntilArchivedAsync();
        await again.CancelAsync();
        await running;
        await archiver.EndAsync(isLast: true);
        Assert.Equal((0, node.CommitLsn), (archiver.Gaps, ArchiveIndex.Read(target, [Archive], Cluster).Follow(default).Place.Lsn));
    }

    [Fact]
    public async Task A_failing_archive_catches_up_from_the_files_and_tells_a_gap_where_these_are_gone()
    {
        using var end = new CancellationTokenSource();
        Task running = RunAsync(end.Token);
        await PutAsync(1);
        await UntilArchivedAsync();
        target.Faults = _ => DiskFault.Full;
        for (int i = 0; i < 10; i++)
            await PutAsync(i);
        await Poll.UntilAsync(() => archiver.Failures > 0);
        target.Faults = null;
        await UntilArchivedAsync();
        Assert.Equal(0, archiver.Gaps);
        long whole = node.CommitLsn;
        target.Faults = _ => DiskFault.IoError;
        long failures = archiver.Failures;
        await PutAsync(11);
        await Poll.UntilAsync(() => archiver.Failures > failures);
        for (int i = 0; i < 3; i++)
        {
            await PutAsync(i);
            await database.CheckpointAsync(Never);
        }

        Assert.True(database.OldestLogLsn() is not { } oldest || oldest > whole);
        target.Faults = null;
        await PutAsync(12);
        await UntilArchivedAsync();
        await end.CancelAsync();
        await running;
        await archiver.EndAsync(isLast: true);
        ArchiveIndex archive = ArchiveIndex.Read(target, [Archive], Cluster);
        Assert.Equal((1, whole, node.CommitLsn), (archiver.Gaps, archive.Follow(default).Place.Lsn, archive.End));
    }

    /// <summary>After a disk image was put back terms are given anew: the archive knows a future that this instance does not.</summary>
    [Fact]
    public async Task Nothing_is_written_beside_a_lost_future()
    {
        using var end = new CancellationTokenSource();
        Task running = RunAsync(end.Token);
        await UntilArchivedAsync();
        await end.CancelAsync();
        await running;
        await archiver.EndAsync(isLast: true);
        int operations = target.Operations;
        using var again = new CancellationTokenSource();
        var other = new LogArchiver(watched, Archive, TimeProvider.System, NullLogger.Instance);
        running = RunAsync(again.Token, other);
        await Poll.UntilAsync(() => other.Failures > 0);
        await again.CancelAsync();
        await running;
        Assert.Equal((operations, null), (target.Operations, other.ArchivedLsn));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Only_the_last_primary_leaves_an_archive_that_is_complete_from_then_on(bool isLast)
    {
        using var end = new CancellationTokenSource();
        Task running = RunAsync(end.Token);
        await UntilArchivedAsync();
        await end.CancelAsync();
        await running;

        await archiver.EndAsync(isLast);

        ArchiveIndex archive = ArchiveIndex.Read(target, [Archive], Cluster);
        Assert.Equal((node.CommitLsn, 0), (archive.Logs[^1].StartLsn, archive.Damage.Count));
        Assert.Equal(isLast, archive.CompleteUntil > DateTimeOffset.UtcNow.AddHours(1));
    }

    [Fact]
    public async Task A_primary_without_a_lease_does_not_note_that_nothing_was_committed()
    {
        DateTimeOffset? CompleteUntil() => ArchiveIndex.Read(target, [Archive], Cluster).CompleteUntil;
        using var end = new CancellationTokenSource();
        Task running = RunAsync(end.Token);
        await UntilArchivedAsync();
        hasLease = false;
        DateTimeOffset lost = DateTimeOffset.UtcNow;

        // The first turn may have begun with the lease. In the next one a note is due.
        await clock.PassTurnAsync();
        clock.Skip(TimeSpan.FromSeconds(2));
        await clock.PassTurnAsync();
        Assert.False(CompleteUntil() > lost);

        hasLease = true;
        await Poll.UntilAsync(() => CompleteUntil() > lost);
        await end.CancelAsync();
        await running;
    }

    [Fact]
    public async Task A_replaced_key_begins_another_run()
    {
        int Runs() => ArchiveIndex.Read(target, [Archive], Cluster).Logs.DistinctBy(log => Path.GetDirectoryName(log.Path)).Count();
        using ECDsa first = ECDsa.Create(ECCurve.NamedCurves.nistP256), second = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        seal = new ArchiveSeal(first, []);
        using var end = new CancellationTokenSource();
        Task running = RunAsync(end.Token);
        await UntilArchivedAsync();
        Assert.Equal(1, Runs());

        seal = new ArchiveSeal(second, []);
        await Poll.UntilAsync(async () =>
        {
            await PutAsync(1);
            await UntilArchivedAsync();
            return Runs() == 2;
        });
        DateTimeOffset idle = DateTimeOffset.UtcNow;
        await Poll.UntilAsync(() => ArchiveIndex.Read(target, [Archive], Cluster).CompleteUntil > idle);

        await end.CancelAsync();
        await running;
        await archiver.EndAsync(isLast: true);
        ArchiveIndex archive = ArchiveIndex.Read(target, [Archive], Cluster);
        Assert.Equal((0, 0, node.CommitLsn), (archiver.Gaps, archiver.Failures, archive.Follow(default).Place.Lsn));
    }

    private async Task RunAsync(CancellationToken end, LogArchiver? by = null)
    {
        try
        {
            await node.ReadCommittedAsync((committed, ended) => (by ?? archiver).RunAsync(database, committed, Cluster, ended), end);
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // as the test wants it
        }
    }

    private Task UntilArchivedAsync() => Poll.UntilAsync(() => archiver.ArchivedLsn == node.CommitLsn && archiver.Exposure == TimeSpan.Zero);

    private async Task PutAsync(long key) => await database.WaitDurableAsync(Change(transaction => TestTables.Put(transaction, Table, key, 1)), Never).AsTask().WaitAsync(TimeSpan.FromSeconds(20));

    private long Change(Action<Transaction> change)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, false);
        change(transaction);
        return transaction.Commit();
    }

    private sealed class NoAuthority : IReignAuthority
    {
        public ValueTask<Reign> RemoveFromInSyncAsync(Reign known, string member, string reason, CancellationToken cancel) => throw new InvalidOperationException();

        public ValueTask<Reign> AddToInSyncAsync(Reign known, string member, CancellationToken cancel) => throw new InvalidOperationException();
    }

    /// <summary>An idle archiver asks for the date once, at the start of each turn.</summary>
    private sealed class TurnClock : TimeProvider
    {
        private long turns, skipped;

        public override DateTimeOffset GetUtcNow()
        {
            Interlocked.Increment(ref turns);
            return base.GetUtcNow();
        }

        public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref skipped);

        public void Skip(TimeSpan time) => Interlocked.Add(ref skipped, (long)(time.TotalSeconds * TimestampFrequency));

        /// <summary>Waits until a turn has begun and ended. One more reading may belong to the last write.</summary>
        public Task PassTurnAsync()
        {
            long before = Interlocked.Read(ref turns);
            return Poll.UntilAsync(() => Interlocked.Read(ref turns) >= before + 3);
        }
    }
}
