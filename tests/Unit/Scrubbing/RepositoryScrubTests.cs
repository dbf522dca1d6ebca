using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Harness.Disk;
using Picodata.Unit.Backup;
using Xunit;

namespace Picodata.Unit.Scrubbing;

/// <summary>Backups and archives are checked without their keys.</summary>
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

        Assert.Equal([logs[0], logs[1], logs[3]], new ArchiveScrub(disk).FindDamage(Logs).Select(finding => finding.Split(':')[0]));
    }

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

    private static async Task<ArchivedHistory> FillAsync(bool isEncrypted)
    {
        ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Keys = isEncrypted ? new BackupKeys { Readers = [RSA.Create(2048)] } : BackupKeys.None;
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
