using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Backup;
using Picodata.ClusterUnit.Replication;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Replication;
using Picodata.Server;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>
/// A replicaset whose primaries lose their power one after the other, and archive into one directory: no row is missing there, and each moment is what it was.
/// </summary>
public sealed class ArchiveFailoverTests
{
    private const string Shelf = "/backup", Archive = "/archive", Restored = "/restored";
    private static readonly CancellationToken Never = CancellationToken.None;

    [Fact]
    public Task The_archive_goes_on_over_failovers() => RunAsync(seed: 1, reigns: 3);

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [Trait("speed", "long")]
    public Task The_archive_goes_on_over_many_failovers(int seed) => RunAsync(seed, reigns: 15);

    private static async Task RunAsync(int seed, int reigns)
    {
        var chance = new Random(seed);
        var shared = new ModelledDisk(seed);
        shared.CreateDirectory("/data");
        await using TestReplicaset set = await TestReplicaset.StartAsync(3, seed);
        using var over = new CancellationTokenSource();
        Task[] archiving = [.. set.All.Select(member => ArchiveAsync(member, shared, over.Token))];
        set["a"].CreateTable();
        var moments = new List<(long Lsn, long Last)>();
        BackupManifest backup = await BackUpAsync(set["a"], shared);
        long last = 0;
        for (int reign = 0; reign < reigns; reign++)
        {
            TestMember primary = set[set.Authority.Current.Primary];
            for (int i = chance.Next(1, 40); i > 0; i--)
            {
                await primary.PutAcknowledgedAsync(++last, last);
                moments.Add((primary.Database.LogLsn, last));
            }

            await primary.CrashAsync((Survival)chance.Next(4), seed + reign);
            await set.FailOverAsync();
            await primary.OpenAsync();
            await set.PublishAsync();
            await Poll.UntilAsync(() => set.Authority.Current.InSync.Count == 3 || primary.Node!.CopyNeeded.IsCompleted, $"reign {reign}: {set.Describe()}");
            if (primary.Node!.CopyNeeded.IsCompleted)
            {
                await primary.ReplaceByCopyAsync();
                await set.WaitInSyncAsync(3);
            }
        }

        TestMember newest = set[set.Authority.Current.Primary];
        await newest.PutAcknowledgedAsync(++last, last);
        moments.Add((newest.Database.LogLsn, last));
        await Poll.UntilAsync(() => ArchiveIndex.Read(shared, [Archive], TestReplicaset.Cluster).Follow(backup.Place).Place.Lsn == newest.Node!.CommitLsn, "everything is archived");
        await over.CancelAsync();
        await Task.WhenAll(archiving);
        foreach ((long lsn, long keys) in moments.Where((_, i) => i % (moments.Count / 8 + 1) == 0).Append(moments[^1]))
            Assert.Equal(keys, await RestoreAsync(shared, lsn));
    }

    /// <summary>As an instance does: archives while it is primary.</summary>
    private static async Task ArchiveAsync(TestMember member, ModelledDisk shared, CancellationToken over)
    {
        var archiver = new LogArchiver(shared, Archive, TimeProvider.System, NullLogger.Instance);
        while (!over.IsCancellationRequested)
        {
            if (member.Node is { Role: ReplicationRole.Primary } node && member.Database is { } database)
            {
                try
                {
                    await node.ReadCommittedAsync((committed, ended) => archiver.RunAsync(database, committed, TestReplicaset.Cluster, ended), over);
                }
                catch (Exception ended) when (ended is OperationCanceledException or PeerException)
                {
                    // the term has ended
                }

                await archiver.EndAsync(isLast: over.IsCancellationRequested);
                Assert.Equal(0, archiver.Gaps);
            }

            await Task.WhenAny(Task.Delay(5, over));
        }
    }

    private static async Task<BackupManifest> BackUpAsync(TestMember primary, ModelledDisk shared)
    {
        using DatabaseImage image = primary.Database.OpenImage();
        await primary.Database.WaitDurableAsync(image.Number, Never);
        var about = new BackupManifest
        {
            Name = "20260101T000000", Version = "1", Moment = DateTimeOffset.UnixEpoch, ClusterName = "demo", ClusterUuid = TestReplicaset.Cluster, Instance = "a", Replicaset = "r", Term = 1, TermStart = primary.Database.Reigns()[^1].StartLsn,
        };
        return new BackupWriter(shared, Guid.NewGuid).Write(new BackupOrder(Shelf, about, primary.Uuid, []), image, Never);
    }

    /// <summary>Number of rows at an LSN; they must be those that were written one after the other.</summary>
    private static async Task<long> RestoreAsync(ModelledDisk shared, long lsn)
    {
        PointInTime point = new PointInTimeSearch(shared, Shelf, [Archive], (_, _, _) => { }, Never).Find(RecoveryTarget.AtLsn(lsn));
        await Replacement.RunAsync(shared, Restored, point.Backup, place => new Restoration(new StorageEnvironment(shared), Guid.NewGuid, (_, _, _) => { }).RunAsync(new RestoreOrder(point.Backup, place), point, Never));
        await using Database found = await Database.OpenAsync(new StorageOptions { Directory = Restored, CheckpointInterval = TimeSpan.Zero }, new StorageEnvironment(shared), Never);
        SortedDictionary<long, long> rows = TestTables.Read(found, TestReplicaset.Table);
        Assert.Equal(Enumerable.Range(1, rows.Count).Select(key => (long)key), rows.Keys);
        return rows.Count;
    }
}
