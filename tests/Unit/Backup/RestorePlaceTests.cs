using System.Text;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>Invariants P1-P4 of <see cref="RestorePlace"/>: the old data or the new ones, at every moment, and each can come back.</summary>
public sealed class RestorePlaceTests
{
    private const string Place = "/i1";
    private const string WholeOld = "old: 00000000000000000010.snap 00000000000000000010.xlog identity", WholeNew = "new: 00000000000000000007.snap 00000000000000000007.xlog";

    [Fact]
    public void What_was_there_is_kept_and_comes_back()
    {
        ModelledDisk disk = Begin();
        Assert.Contains("--replace", Assert.Throws<BackupException>(() => Restore(disk, replaces: false)).Message, StringComparison.Ordinal);
        using (RestorePlace.Open(disk, Place, null, true, Replacement.Identity))
            Assert.Throws<DirectoryLockedException>(() => Restore(disk));
        Assert.Equal(WholeOld, Look(disk, Place));
        Restore(disk);
        Assert.Equal(WholeNew, Look(disk, Place));
        Assert.Equal(WholeOld, Look(disk, Path.Combine(Place, RestorePlace.Kept)));
        Assert.Equal("mine", Encoding.UTF8.GetString(disk.Fetch(Path.Combine(Place, "picodata.yaml"))));
        Assert.Contains("--undo", Assert.Throws<BackupException>(() => Restore(disk)).Message, StringComparison.Ordinal);
        RestorePlace.Undo(disk, Place, Replacement.Identity);
        Assert.Equal(WholeOld, Look(disk, Place));
        RestorePlace.Undo(disk, Place, Replacement.Identity);
        Assert.Equal(WholeNew, Look(disk, Place));
        Assert.Throws<BackupException>(() => RestorePlace.Open(disk, Place, Place, true, Replacement.Identity));
    }

    [Fact]
    public void An_undo_that_is_repeated_after_an_interruption_does_not_undo_itself()
    {
        int interrupted = 0;
        for (int at = 1; at <= 60; at++)
        {
            ModelledDisk disk = Begin();
            Restore(disk);
            disk.PowerLossAt = disk.Operations + at;
            _ = Record.Exception(() => RestorePlace.Undo(disk, Place, Replacement.Identity));
            ModelledDisk found = disk.AfterPowerLoss((Survival)(at % 4), at);
            if (found.List(Place).Any(entry => entry.Name.StartsWith("restore.step", StringComparison.Ordinal)))
            {
                RestorePlace.Undo(found, Place, Replacement.Identity);
                Assert.Equal(WholeOld, Look(found, Place));
                interrupted++;
            }
        }

        Assert.InRange(interrupted, 3, 60);
    }

    [Fact]
    public void When_the_power_goes_a_start_finds_the_one_or_the_other_whole()
    {
        var seen = new HashSet<string>();
        foreach (bool undoes in new[] { false, true })
        {
            for (int at = 1; at <= 60; at++)
            {
                ModelledDisk disk = Begin();
                if (undoes)
                    Restore(disk);
                disk.PowerLossAt = disk.Operations + at;
                Exception? dark = Record.Exception(() =>
                {
                    if (undoes)
                        RestorePlace.Undo(disk, Place, Replacement.Identity);
                    else
                        Restore(disk);
                });
                ModelledDisk found = disk.AfterPowerLoss((Survival)(at % 4), at);
                RestorePlace.FinishInterrupted(found, Place, Replacement.Identity);
                string content = Look(found, Place), changed = undoes ? WholeOld : WholeNew, before = undoes ? WholeNew : WholeOld;
                Assert.Contains(content, dark is null ? [changed] : new[] { changed, before });
                Assert.False(found.DirectoryExists(Path.Combine(Place, RestorePlace.Working)));
                if (content == changed)
                    Assert.Equal(before, Look(found, Path.Combine(Place, RestorePlace.Kept)));
                seen.Add($"{undoes} {content} {dark is null}");
            }
        }
        Assert.Equal(6, seen.Count); // before, behind, and not at all; for both
    }

    [Fact]
    public async Task A_copy_of_a_directory_is_a_backup()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.Put([.. Enumerable.Range(0, 300).Select(i => ((long)i, (long)i))]);
        await history.Database.CheckpointAsync(CancellationToken.None);
        history.Put((1, 11), (2, 22));
        var disk = new ModelledDisk();
        ArchivedHistory.CopyFiles(history.Disk, disk, ArchivedHistory.Data);
        Assert.True(Restoration.IsCopy(disk, ArchivedHistory.Data));
        string newest = Path.Combine(ArchivedHistory.Data, disk.List(ArchivedHistory.Data).Last(entry => entry.Name.EndsWith(".xlog", StringComparison.Ordinal)).Name);
        byte[] log = disk.Fetch(newest);
        disk.Place(newest, log[..^3]); // the tool was there while it was written
        RestoredCopy copy = await RestoreAsync("/restored");
        Assert.Equal(history.Moments[^2].Rows, await ArchivedHistory.ReadAsync(disk, "/restored"));
        Assert.Equal(log[..^3], disk.Fetch(newest));
        Assert.Equal(history.Moments[^2].LastLsn, copy.Lsn);
        string snapshot = Path.Combine(ArchivedHistory.Data, disk.List(ArchivedHistory.Data).Last(entry => entry.Name.EndsWith(".snap", StringComparison.Ordinal)).Name);
        byte[] damaged = disk.Fetch(snapshot);
        damaged[damaged.Length / 2] ^= 1;
        disk.Place(snapshot, damaged);
        await Assert.ThrowsAsync<CorruptionException>(() => RestoreAsync("/other"));

        Task<RestoredCopy> RestoreAsync(string target) =>
            new Restoration(new StorageEnvironment(disk), Guid.NewGuid, (_, _, _) => { }).RunCopyAsync(new RestoreOrder(ArchivedHistory.Data, target), CancellationToken.None);
    }

    private static ModelledDisk Begin()
    {
        var disk = new ModelledDisk();
        disk.CreateDirectory(Place);
        disk.SyncDirectory("/");
        foreach (string name in Names(WholeOld))
            Write(disk, Path.Combine(Place, name), "old");
        Write(disk, Path.Combine(Place, "picodata.yaml"), "mine");
        disk.SyncDirectory(Place);
        return disk;
    }

    private static void Restore(ModelledDisk disk, bool replaces = true)
    {
        using RestorePlace place = RestorePlace.Open(disk, Place, null, replaces, Replacement.Identity);
        foreach (string name in Names(WholeNew))
            Write(disk, Path.Combine(place.Path, name), "new");
        place.Complete();
    }

    private static void Write(ModelledDisk disk, string path, string text)
    {
        using IFile file = disk.Create(path);
        file.Write(0, Encoding.UTF8.GetBytes(text));
        file.Sync();
    }

    private static string[] Names(string whole) => whole.Split(' ')[1..];

    /// <summary>What is in the data there, and their names.</summary>
    private static string Look(ModelledDisk disk, string directory)
    {
        string[] names = [.. disk.List(directory).Where(entry => !entry.IsDirectory && entry.Name != "picodata.yaml").Select(entry => entry.Name)];
        return $"{string.Join(' ', names.Select(name => Encoding.UTF8.GetString(disk.Fetch(Path.Combine(directory, name)))).Distinct())}: {string.Join(' ', names)}";
    }
}
