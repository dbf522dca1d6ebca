using Picodata.Backup;
using Picodata.Harness;
using Picodata.Harness.Scheduling;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A standby of a <see cref="SpreadBank"/>, from its oldest backup. A restore says which rows each step must have.</summary>
internal sealed class BankStandby(BankBackups backups) : IAsyncDisposable
{
    private const string Directory = "/standby";

    private Database? database;

    public StandbyReplay Replay { get; private set; } = null!;

    /// <summary>Applies what is archived. Returns the number of steps.</summary>
    /// <param name="restarts">The replay begins again from the stored position.</param>
    public async Task<int> FollowAsync(string when, bool restarts = false)
    {
        if (database is null || restarts)
        {
            Replay?.Dispose();
            var source = new StandbySource(backups.Disk, [BankBackups.Archive], () => backups.Keys, RowsOf);
            Replay = new StandbyReplay(database ??= await RestoreAsync(), source, CancellationToken.None);
        }

        int steps = 0;
        for (Replay.Renew(); Replay.Advance(RecoveryTarget.Newest); steps++)
        {
            Compare(when);
        }

        return steps;
    }

    public List<byte[]> Read(uint table)
    {
        using DatabaseImage image = database!.OpenImage();
        return BankBackups.Read(image)(table);
    }

    public ValueTask DisposeAsync()
    {
        Replay?.Dispose();
        return database?.DisposeAsync() ?? ValueTask.CompletedTask;
    }

    private static Func<ReadOnlySpan<byte>, bool> RowsOf(uint table, byte[] map, string replicaset) =>
        BucketOwnership.RowsOf(new SpreadTable(table, 30, [0], [0]), map, replicaset);

    private void Compare(string when)
    {
        PointInTime point = backups.Search(verifies: false).Find(RecoveryTarget.AtLsn(Replay.Position.Place.Lsn));

        // A backup can have the home's LSN of a mark, and other positions elsewhere.
        if (point.Manifest.Lsn == Replay.Position.Place.Lsn)
        {
            return;
        }

        using DatabaseImage image = database!.OpenImage();
        Func<uint, List<byte[]>> expected = backups.Read(point), found = BankBackups.Read(image);
        foreach (uint table in image.Schema.Spaces.Select(space => space.Id))
        {
            Assert.True(
                expected(table).Select(Convert.ToHexString).SequenceEqual(found(table).Select(Convert.ToHexString)),
                $"{when}: table {table} differs at {Replay.Position}, with {found(table).Count} rows of {expected(table).Count}");
        }
    }

    private async Task<Database> RestoreAsync()
    {
        string oldest = $"{BankBackups.Shelf}/{BackupShelf.List(backups.Disk, BankBackups.Shelf).Min(backup => backup.Manifest?.Name)}";
        var storage = Surroundings.StorageOn(backups.Disk) with { Time = new QuietTime(), Random = new Random(1) };
        var restoration = new Restoration(storage, Surroundings.NewGuid, (_, _, _) => { }) { Keys = backups.Keys };
        PointInTime cut = backups.Search(oldest, hasArchive: false).Find(null);
        await restoration.RunAsync(new RestoreOrder(oldest, Directory) { IsStandby = true }, cut, CancellationToken.None);
        var options = new StorageOptions { Directory = Directory, CheckpointInterval = TimeSpan.Zero };
        return await Database.OpenAsync(options, storage, CancellationToken.None);
    }
}
