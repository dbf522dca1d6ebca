using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness.Disk;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>
/// Takes files of backups and archives away, cuts and changes them, some at a time, and asks for the newest moment: either it is all that was committed, or what is missing is told, and then it is a moment that there was.
/// Only the newest run's note of how far it came stays: without that and the end of the log nobody could know that there was more.
/// </summary>
public sealed class ArchiveDamageTests(ITestOutputHelper output)
{
    private enum Damage { Delete, Flip, Cut, Swap, Clear, DeleteDirectory }

    [Fact]
    public Task Nothing_short_passes_for_whole() => DamageAsync(seed: 1, damages: 150);

    [Fact]
    [Trait("speed", "long")]
    public async Task Nor_do_four_thousand_others()
    {
        for (int seed = 2; seed < 22; seed++)
        {
            await DamageAsync(seed, damages: 200);
        }
    }

    private async Task DamageAsync(int seed, int damages)
    {
        var chance = new Random(seed);
        await using ArchivedHistory history = await FillAsync(seed, chance);
        ModelledDisk whole = history.Disk;
        (int all, int less, int none) = (0, 0, 0);
        for (int i = 0; i < damages; i++)
        {
            history.Disk = CopyOf(whole);
            var done = new List<string>();
            for (int count = chance.Next(1, 4); count > 0; count--)
            {
                done.Add(Break(history.Disk, (Damage)(i % 6), chance));
            }

            string what = $"seed {seed}, damage {i}: {string.Join("; ", done)}";
            PointInTime found;
            try
            {
                found = history.Find(RecoveryTarget.Newest);
            }
            catch (BackupException)
            {
                none++;
                continue;
            }

            bool isNewest = found.Place.Lsn == history.Moments[^1].LastLsn;
            Assert.True(isNewest || found.LeftOut.Count > 0, $"{what}: LSN {found.Place.Lsn} of {history.Moments[^1].LastLsn} passes for whole");
            (all, less) = found.LeftOut.Count == 0 ? (all + 1, less) : (all, less + 1);
            if (i % 10 == 0)
            {
                await history.RestoreAsync(found);
                Assert.Equal(history.Moments.Single(moment => moment.LastLsn == found.Place.Lsn).Rows, await ArchivedHistory.ReadAsync(history.Disk, ArchivedHistory.Restored));
            }
        }

        history.Disk = whole;
        output.WriteLine($"seed {seed}: {all} times all was there, {less} times less and told, {none} times nothing");
        Assert.True(all > damages / 20 && less > damages / 20, $"{all} whole, {less} less, {none} none");
    }

    private static async Task<ArchivedHistory> FillAsync(int seed, Random chance)
    {
        ArchivedHistory history = await ArchivedHistory.BeginAsync(new ModelledDisk(seed));
        history.Create();
        for (int i = 0; i < 60; i++)
        {
            history.Put([.. Enumerable.Range(0, chance.Next(1, 9)).Select(_ => ((long)chance.Next(200), (long)i))]);
            if (i % 20 == 3)
            {
                history.BackUp();
            }
            else if (i % 20 == 13)
            {
                history.Continue();
            }

            history.Ship(fileBytes: chance.Next(300, 2000));
            if (i % 25 == 24)
            {
                history.Reign();
            }
        }

        // an archive that nobody has written to for a second
        history.Ship();
        history.NoteIdle();
        return history;
    }

    private static string Break(ModelledDisk disk, Damage damage, Random chance)
    {
        string[] directories = [.. Below(disk, "/archive").Concat(Below(disk, ArchivedHistory.Shelf))];
        if (directories.Length == 0)
        {
            return "nothing is left";
        }

        string directory = directories[chance.Next(directories.Length)];
        string[] files = [.. disk.List(directory).Where(file => file.Name != "idle").Select(file => Path.Combine(directory, file.Name))];
        if (files.Length == 0)
        {
            return "only the note is there";
        }

        string path = files[chance.Next(files.Length)], other = files[chance.Next(files.Length)];
        byte[] bytes = disk.Fetch(path);
        switch (damage)
        {
            case Damage.Flip when bytes.Length > 0:
                bytes[chance.Next(bytes.Length)] ^= (byte)(1 << chance.Next(8));
                disk.Place(path, bytes);
                break;
            case Damage.Cut:
                disk.Place(path, bytes[..chance.Next(bytes.Length + 1)]);
                break;
            case Damage.Swap:
                disk.Place(path, disk.Fetch(other));
                disk.Place(other, bytes);
                return $"{path} and {other} exchanged";
            case Damage.Clear:
                disk.Place(path, new byte[bytes.Length]);
                break;
            case Damage.DeleteDirectory:
                Array.ForEach(files, disk.Delete);
                return $"{directory} emptied";
            default:
                disk.Delete(path);
                break;
        }

        return $"{damage} {path}";
    }

    /// <summary>Directories with files.</summary>
    private static IEnumerable<string> Below(ModelledDisk disk, string root) => !disk.DirectoryExists(root) ? []
        : disk.List(root).Where(entry => entry.IsDirectory).SelectMany(entry => Below(disk, Path.Combine(root, entry.Name))).Concat(disk.List(root).Any(entry => !entry.IsDirectory) ? [root] : []);

    private static ModelledDisk CopyOf(ModelledDisk disk)
    {
        var copy = new ModelledDisk();
        ArchivedHistory.CopyFiles(disk, copy, ArchivedHistory.Shelf);
        ArchivedHistory.CopyFiles(disk, copy, "/archive");
        return copy;
    }
}
