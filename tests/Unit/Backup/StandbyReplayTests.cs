using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>A standby of one replicaset, compared with the model of its source.</summary>
public sealed class StandbyReplayTests : IAsyncLifetime
{
    private const string Directory = "/standby";
    private static readonly CancellationToken Never = CancellationToken.None;

    private ArchivedHistory source = null!;
    private ModelledDisk disk = new();
    private Database? database;
    private StandbyReplay replay = null!;

    public async ValueTask InitializeAsync() => source = await ArchivedHistory.BeginAsync(new ModelledBucket(), leastPart: 1024);

    public async ValueTask DisposeAsync()
    {
        await CloseAsync();
        await source.DisposeAsync();
    }

    [Fact]
    public async Task A_commit_that_is_dated_in_the_future_is_reported()
    {
        await BeginAsync();
        DateTimeOffset now = source.Clock.GetUtcNow() + TimeSpan.FromMinutes(1);
        source.Clock.Advance(TimeSpan.FromDays(365));
        source.Name("with a wrong clock");
        source.Ship();
        replay.Renew();

        Assert.Contains("in the future", replay.WrongDate(RecoveryTarget.AtTime(now), now));
        Assert.Null(replay.WrongDate(RecoveryTarget.AtTime(now), source.Clock.GetUtcNow()));
    }

    [Theory]
    [InlineData("/archive", false)]
    [InlineData("/archive", true)]
    [InlineData("s3://safe/log", false)]
    [InlineData("s3://safe/log", true)]
    public async Task It_follows_a_growing_archive_through_failovers_and_power_losses(string archive, bool isSealed)
    {
        using var signer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var reader = ReaderKeys.Get();
        (source.Archive, source.Keys) = (archive, isSealed ? new BackupKeys { Signers = [signer], Readers = [reader] } : BackupKeys.None);
        await BeginAsync();
        var chance = new Random(1);
        for (int step = 0; step < 80; step++)
        {
            Action change = !source.HasTable ? source.Create : chance.Next(20) switch
            {
                0 => source.Drop,
                1 => source.Reign,
                _ => () => source.Put((chance.Next(9), step), (9, step)),
            };
            change();
            source.Ship(fileBytes: 1500);
            Assert.Equal(source.Moments[^1].LastLsn, Follow(RecoveryTarget.Newest));
            Assert.Null(replay.Obstacle());
            if (chance.Next(10) == 0)
            {
                await OpenAsync(disk.AfterPowerLoss(Survival.Nothing, step));
                Follow(RecoveryTarget.AtLsn(0));
            }
        }
    }

    [Theory]
    [InlineData(true, "has a gap after LSN")]
    [InlineData(false, "supply an intact copy")]
    public async Task It_waits_at_a_gap_or_at_damage_until_another_archive_has_the_rows(bool isGap, string expected)
    {
        await BeginAsync();
        Moment[] moments = [.. Enumerable.Range(1, 3).Select(PutInOwnRun)];
        ArchivedHistory.CopyFiles(source.Disk, source.Disk, source.Archive, "/kept");
        string log = ArchiveIndex.Read(source.Disk, [source.Archive], source.Uuid).Logs.Single(
            one => one.StartLsn == moments[0].LastLsn && one.NextStart is not null).Path;
        if (isGap)
        {
            source.Disk.Delete(log);
        }
        else
        {
            FileRot.Flip(source.Disk, log, source.Disk.Fetch(log).Length - 8);
        }

        Assert.Equal(moments[0].LastLsn, Follow(RecoveryTarget.Newest));
        Assert.Contains(expected, Target(RecoveryTarget.Newest).LeftOut());

        ArchivedHistory.CopyFiles(source.Disk, source.Disk, "/kept", "/second");
        Assert.Equal(moments[2].LastLsn, Follow(RecoveryTarget.Newest));
        Assert.Null(Target(RecoveryTarget.Newest).LeftOut());
    }

    [Fact]
    public async Task It_stops_at_each_kind_of_target_and_refuses_those_that_it_cannot_reach()
    {
        await BeginAsync();
        Moment[] moments = [.. Enumerable.Range(1, 4).Select(PutInOwnRun)];
        source.Name("named");
        Moment named = source.Moments[^1], last = PutInOwnRun(5);

        Refused(RecoveryTarget.AtTime(last.Time.AddDays(1)), "the archive ends");
        Refused(RecoveryTarget.AtLsn(last.LastLsn + 1), "the archive ends");
        Refused(RecoveryTarget.At("other"), "has no restore point");
        Reaches(RecoveryTarget.AtTime(moments[0].Time.AddSeconds(5)), moments[0]);
        Reaches(RecoveryTarget.AtLsn(moments[1].LastLsn), moments[1]);
        Reaches(RecoveryTarget.Before(moments[3].FirstLsn), moments[2]);
        Reaches(RecoveryTarget.At("named"), named);
        Reaches(RecoveryTarget.At("named"), named);
        Refused(RecoveryTarget.AtLsn(moments[3].LastLsn), "only `picodata restore` reaches an earlier point");

        replay.Promote(last.Time);
        Assert.Null(StandbyPosition.Of(database!));
        Assert.Equal([new FormerCluster(source.Uuid, named.LastLsn, last.Time)], FormerCluster.Of(database!));

        void Refused(RecoveryTarget target, string text) =>
            Assert.Contains(text, Assert.Throws<BackupException>(() => Target(target)).Message);

        void Reaches(RecoveryTarget wanted, Moment expected)
        {
            StandbyTarget target = Target(wanted);
            Assert.Equal(expected.LastLsn, Follow(target.Limit));
            Assert.Null(target.LeftOut());
        }
    }

    [Fact]
    public async Task It_does_not_continue_a_commit_that_the_source_has_discarded()
    {
        await BeginAsync();
        Moment kept = PutInOwnRun(1);
        ModelledDisk first = source.Disk, replica = new();
        ArchivedHistory.CopyFiles(first, replica, ArchivedHistory.Data);
        Moment lost = PutInOwnRun(2);
        Follow(RecoveryTarget.Newest);

        await source.GoOnAsync(replica, kept.LastLsn);
        PutInOwnRun(3);
        ArchivedHistory.CopyFiles(replica, first, source.Archive, "/second");
        await OpenAsync(disk);

        Assert.False(replay.Advance(RecoveryTarget.Newest));
        Assert.Contains($"has discarded the commit with LSN {lost.LastLsn}", replay.Obstacle());
    }

    [Theory]
    [InlineData("instance.standby.key")]
    [InlineData("instance.standby.signed_by")]
    public async Task A_wrong_key_is_not_called_damage(string setting)
    {
        using var signer = ECDsa.Create();
        using var reader = ReaderKeys.Get();
        await BeginAsync();
        source.Keys = new BackupKeys { Readers = [reader] };
        Moment sealedAway = PutInOwnRun(1);
        source.Keys = setting.EndsWith("key") ? BackupKeys.None : new BackupKeys { Readers = [reader], Signers = [signer] };

        Assert.True(Follow(RecoveryTarget.Newest) < sealedAway.FirstLsn);
        Assert.Contains($"`{setting}`", replay.Obstacle());
    }

    [Fact]
    public async Task It_stops_when_its_memory_is_full()
    {
        await BeginAsync();
        database!.Reconfigure(options => options with { MemtxMemory = 1 });
        PutInOwnRun(1);

        Assert.Contains("instance.memtx.memory", Assert.Throws<DbException>(() => Follow(RecoveryTarget.Newest)).Message);
    }

    private Moment PutInOwnRun(int value)
    {
        source.Clock.Advance(TimeSpan.FromSeconds(10));
        source.Put((1, value));
        source.Ship();
        source.EndRun(cleanly: true);
        return source.Moments[^1];
    }

    private StandbyTarget Target(RecoveryTarget wanted) => StandbyTarget.Find(replay, wanted, source.Clock.GetUtcNow());

    /// <summary>Returns the LSN that the standby reaches. Before and after each step, it must have the model's rows.</summary>
    private long Follow(RecoveryTarget limit)
    {
        replay.Renew();
        do
        {
            Moment expected = source.Moments.Single(moment => moment.LastLsn == replay.Position.Place.Lsn);
            bool hasTable = database!.Schema.Space(ArchivedHistory.Table) is not null;
            Assert.Equal(expected.Rows, hasTable ? TestTables.Read(database, ArchivedHistory.Table) : null);
        }
        while (replay.Advance(limit));
        return replay.Position.Place.Lsn;
    }

    private async Task BeginAsync()
    {
        source.BackUp();
        PointInTime cut = source.Search(ArchivedHistory.Shelf, []).Find(null);
        var storage = new StorageEnvironment(source.Disk) { Time = source.Clock };
        var restoration = new Restoration(storage, Guid.NewGuid, (_, _, _) => { }) { Keys = source.Keys };
        await restoration.RunAsync(new RestoreOrder(cut.Backup, Directory) { IsStandby = true }, cut, Never);
        ArchivedHistory.CopyFiles(source.Disk, disk, Directory);
        await OpenAsync(disk);
    }

    private async Task OpenAsync(ModelledDisk found)
    {
        await CloseAsync();
        var storage = new StorageEnvironment(disk = found) { Time = new QuietTime(), Random = new Random(1) };
        database = await Database.OpenAsync(new() { Directory = Directory, CheckpointInterval = TimeSpan.Zero }, storage, Never);
        OwnedRows unsharded = (_, _, _) => throw new NotSupportedException();
        var files = new TimeLimitedFiles(source.Through!, Timeout.InfiniteTimeSpan, TimeProvider.System, Never);
        replay = new StandbyReplay(database, new(files, [source.Archive, "/second"], () => source.Keys, unsharded), Never);
    }

    private ValueTask CloseAsync()
    {
        replay?.Dispose();
        return database?.DisposeAsync() ?? ValueTask.CompletedTask;
    }
}
