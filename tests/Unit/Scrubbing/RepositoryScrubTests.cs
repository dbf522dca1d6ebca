using Picodata.Backup;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Unit.Backup;
using Xunit;

namespace Picodata.Unit.Scrubbing;

/// <summary>Backups and archives are checked without their keys.</summary>
[Trait("speed", "slow")]
public sealed class RepositoryScrubTests
{
    private static readonly string Logs = $"/archive/{ArchivedHistory.Cluster:D}";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_changed_cut_or_missing_log_is_named_and_an_open_one_is_whole(bool isEncrypted)
    {
        await using ArchivedHistory history = await FillAsync(isEncrypted);
        ModelledDisk disk = history.Disk;
        string run = $"{Logs}/{disk.List(Logs)[0].Name}";
        string[] logs = [.. disk.List(run).Select(entry => $"{run}/{entry.Name}").Where(path => path.EndsWith(".xlog"))];
        disk.Place(logs[^1], disk.Fetch(logs[^1])[..^7]);
        Assert.Empty(new ArchiveScrub(disk).FindDamage(Logs));

        FileRot.Flip(disk, logs[0], isEncrypted ? -120 : -10);
        disk.Place(logs[1], disk.Fetch(logs[1])[..^100]);
        disk.Delete(logs[3]);

        List<ArchiveFinding> found = new ArchiveScrub(disk).FindDamage(Logs);
        Assert.Equal([logs[0], logs[1], logs[3]], found.Select(finding => finding.Text.Split(':')[0]));
        Assert.DoesNotContain(found, new ArchiveRepair(disk, ["/archive"], history.Uuid, CancellationToken.None).TryRepair);
        Assert.Equal(found, new ArchiveScrub(disk).FindDamage(Logs));
    }

    [Fact]
    public async Task A_log_before_a_missing_one_is_pruned_like_any_other()
    {
        await using ArchivedHistory history = await FillAsync(isEncrypted: false);
        string run = $"{Logs}/{history.Disk.List(Logs)[0].Name}";
        history.Disk.Delete($"{run}/{history.Disk.List(run).Where(entry => entry.Name.EndsWith(".xlog")).ElementAt(1).Name}");
        history.BackUp();

        new ArchiveRetention(history.Disk, _ => { }, CancellationToken.None).Run(ArchivedHistory.Shelf, new(1), ["/archive"]);

        Assert.Empty(new ArchiveScrub(history.Disk).FindDamage(Logs));
    }

    [Fact]
    public Task An_archive_is_repaired_from_one_with_other_logs() => RepairAsync(seeds: 100);

    [Fact]
    public Task A_flipped_PrevVClock_does_not_hide_a_missing_log() => RepairAsync(seeds: 1, first: 8992);

    [Fact]
    [Trait("speed", "long")]
    public Task So_it_is_under_ten_thousand_seeds() => RepairAsync(Soak.Count(10_000));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Any_damage_to_a_backup_is_named(bool isEncrypted)
    {
        await using ArchivedHistory history = await FillAsync(isEncrypted);
        history.Continue();
        var scrub = new ShelfScrub(history.Disk, CancellationToken.None);
        var chance = new Random(1);
        foreach (string backup in history.Disk.List(ArchivedHistory.Shelf).Select(entry => $"{ArchivedHistory.Shelf}/{entry.Name}"))
        {
            foreach (string path in history.Disk.List(backup).SelectMany(entry => Enumerable.Repeat($"{backup}/{entry.Name}", 10)))
            {
                Assert.Empty(scrub.FindDamage(ArchivedHistory.Shelf, ArchivedHistory.Cluster));
                byte[] whole = history.Disk.Fetch(path);
                string done = FileRot.Strike(history.Disk, path, chance);
                Assert.True(scrub.FindDamage(ArchivedHistory.Shelf, ArchivedHistory.Cluster).Any(one => one.Directory == backup), done);
                history.Disk.Place(path, whole);
            }
        }
    }

    /// <summary>Every other seed loses the power during the first repair. In the end the repaired archive must do alone.</summary>
    private static async Task RepairAsync(int seeds, int first = 1)
    {
        await using ArchivedHistory history = await FillAsync(isEncrypted: false);
        history.Name("named");
        history.Put((1, 0));
        history.Ship();
        history.EndRun(cleanly: true);
        history.Archive = "/second";
        history.Ship(bytes: 200, fileBytes: 1100);
        (ModelledDisk whole, history.Archive) = (history.Disk, "/archive");
        string[] logs = [.. ArchiveIndex.Read(whole, ["/archive"], history.Uuid).Logs.Select(log => log.Path)];
        for (int seed = first; seed < first + seeds; seed++)
        {
            var chance = new Random(seed);
            var disk = new ModelledDisk();
            Array.ForEach([ArchivedHistory.Shelf, "/archive", "/second"], root => ArchivedHistory.CopyFiles(whole, disk, root));
            string done = string.Join(", ", chance.GetItems(logs[1..^1], 3).Distinct().Select(log => FileRot.Strike(disk, log, chance)));
            if (seed % 2 == 0)
            {
                disk.PowerLossAt = disk.Operations + chance.Next(1, 16);
                Assert.True(Record.Exception(() => Repair(disk)) is null or PowerLossException, $"seed {seed}: {done}");
                disk = disk.AfterPowerLoss(Survival.Random, seed);
            }

            Assert.True(Repair(history.Disk = disk) && new ArchiveScrub(disk).FindDamage(Logs).Count == 0, $"seed {seed}: {done}");
            Assert.Equal(history.Moments[^1].LastLsn, history.Find(RecoveryTarget.Newest).RequireAll($"seed {seed}: {done}").Place.Lsn);
            await history.CheckAsync(RecoveryTarget.At("named"), history.Moments[^2]);
        }

        bool Repair(ModelledDisk disk) => new ArchiveScrub(disk).FindDamage(Logs)
            .All(new ArchiveRepair(disk, ["/archive", "/second"], history.Uuid, CancellationToken.None).TryRepair);
    }

    private static async Task<ArchivedHistory> FillAsync(bool isEncrypted)
    {
        ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Keys = isEncrypted ? new BackupKeys { Readers = [ReaderKeys.Get()] } : BackupKeys.None;
        history.Create();
        history.BackUp();
        for (int i = 0; i < 60; i++)
        {
            history.Put((i, i));
            history.Ship(fileBytes: 600);
        }

        return history;
    }
}
