using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>
/// Damages chains of backups in every way that disks, tools and people have, and asks for each whether it is found; and lets the disk lie while they are made and restored. Nothing that is
/// not whole may be restored.
/// </summary>
public sealed class DamageTests(ITestOutputHelper output)
{
    private enum Damage { Flip, Truncate, Append, Zero, Swap, Drop, Extra, StaleLink, EditedManifest }

    [Fact]
    public Task Damage_is_found() => DamageAsync(seed: 1, damages: 100);

    [Fact]
    [Trait("speed", "long")]
    public async Task Two_thousand_damages_are_found()
    {
        for (int seed = 2; seed < 12; seed++)
            await DamageAsync(seed, damages: 200);
    }

    [Fact]
    public Task A_disk_that_lies_is_found_out() => LieAsync(seed: 1, lies: 40);

    [Fact]
    [Trait("speed", "long")]
    public async Task A_thousand_lies_are_found_out()
    {
        for (int seed = 2; seed < 12; seed++)
            await LieAsync(seed, lies: 100);
    }

    /// <summary>One write of a backup, or of a restore, does not do what it says. Either it fails, or what it has made is found damaged, or it is right all the same.</summary>
    private async Task LieAsync(int seed, int lies)
    {
        var chance = new Random(seed);
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync(new ModelledDisk(seed));
        string whole = Fill(history)[^1];
        var ends = new SortedDictionary<string, int>();
        for (int i = 0; i < lies; i++)
        {
            bool isBackup = i % 2 == 0;
            var disk = new LyingDisk(history.Disk, (Lie)(i % 5), chance.Next(1, isBackup ? 8 : 4));
            history.Through = disk;
            string name = whole;
            Exception? failure = await Record.ExceptionAsync(async () =>
            {
                if (isBackup)
                    name = (i % 4 == 0 ? history.BackUp() : history.Continue()).Name;
                else
                    await history.RestoreAsync(whole);
            });
            history.Through = null;
            string end = disk.Victim is null ? "no lie" : failure is not null ? "refused" : isBackup && history.Verify(name).Damage.Count > 0 ? "found" : "harmless";
            if (end is "harmless" or "no lie")
                Assert.Equal(history.Moments[^1].Rows, isBackup ? await history.RestoreAsync(name) : await ArchivedHistory.ReadAsync(history.Disk, ArchivedHistory.Restored));
            if (isBackup && failure is null)
                BackupShelf.Delete(history.Disk, Path.Combine(ArchivedHistory.Shelf, name));
            end = $"{(isBackup ? "backup" : "restore")} {end}";
            ends[end] = ends.GetValueOrDefault(end) + 1;
        }
        output.WriteLine($"seed {seed}: {string.Join(", ", ends.Select(pair => $"{pair.Value} {pair.Key}"))}");
    }

    private async Task DamageAsync(int seed, int damages)
    {
        using var signer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var reader = ReaderKeys.Get();
        var chance = new Random(seed);
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync(new ModelledDisk(seed));
        bool isSigned = seed % 3 != 0;
        Damage[] kinds = [.. Enum.GetValues<Damage>().Where(kind => isSigned || kind != Damage.EditedManifest)];
        history.Keys = new BackupKeys { Signers = isSigned ? [signer] : [], Readers = seed % 2 == 0 ? [reader] : [] };
        string[] chain = Fill(history);
        var found = new SortedDictionary<Damage, int>();
        for (int i = 0; i < damages; i++)
        {
            Damage damage = kinds[i % kinds.Length];
            ModelledDisk whole = history.Disk;
            history.Disk = CopyOf(whole);
            string what = Break(history.Disk, damage, chain, chance);
            BackupCheck check = history.Verify(chain[^1]);
            Assert.True(check.Damage.Count > 0, $"seed {seed}, damage {i}: {damage} of {what} was not found");
            if (i % 20 == 0)
                await Assert.ThrowsAsync<BackupException>(() => history.RestoreAsync(chain[^1]));
            history.Disk = whole;
            found[damage] = found.GetValueOrDefault(damage) + 1;
        }
        Assert.Empty(history.Verify(chain[^1]).Damage);
        Assert.Equal(history.Moments[^1].Rows, await history.RestoreAsync(chain[^1]));
        output.WriteLine($"seed {seed}, {(isSigned ? "signed" : "unsigned")}{(seed % 2 == 0 ? ", encrypted" : "")}: {string.Join(", ", found.Select(pair => $"{pair.Key} {pair.Value}"))}, all found");
    }

    /// <summary>An older chain, and one of a full backup and three that continue it: gives the names of that one.</summary>
    private static string[] Fill(ArchivedHistory history)
    {
        history.Create();
        Put(1);
        history.BackUp();
        Put(2);
        history.Continue();
        var chain = new List<string> { history.BackUp().Name };
        for (int i = 3; i < 6; i++)
        {
            Put(i);
            if (i == 4)
                history.Reign();
            chain.Add(history.Continue().Name);
        }
        return [.. chain];

        void Put(int value) => history.Put([.. Enumerable.Range(0, 400).Select(key => ((long)key * value, (long)value * key))]);
    }

    private static string Break(ModelledDisk disk, Damage damage, string[] chain, Random chance)
    {
        string directory = Path.Combine(ArchivedHistory.Shelf, chain[chance.Next(chain.Length)]);
        string[] names = [.. disk.List(directory).Select(entry => entry.Name)];
        string path = Path.Combine(directory, names[chance.Next(names.Length)]);
        byte[] bytes = disk.Fetch(path);
        switch (damage)
        {
            case Damage.Flip:
                bytes[chance.Next(bytes.Length)] ^= (byte)(1 << chance.Next(8));
                disk.Place(path, bytes);
                break;
            case Damage.Truncate:
                disk.Place(path, bytes[..chance.Next(bytes.Length)]);
                break;
            case Damage.Append:
                disk.Place(path, [.. bytes, .. new byte[chance.Next(1, 600)]]);
                break;
            case Damage.Zero:
                int sector = chance.Next((bytes.Length + 511) / 512) * 512;
                bytes.AsSpan(sector, Math.Min(512, bytes.Length - sector)).Clear();
                disk.Place(path, bytes);
                break;
            case Damage.Swap:
                string other = Path.Combine(ArchivedHistory.Shelf, chain[chance.Next(chain.Length)], names[chance.Next(names.Length)]);
                other = other != path && disk.FileExists(other) ? other : Path.Combine(directory, names.First(name => Path.Combine(directory, name) != path));
                disk.Place(path, disk.Fetch(other));
                disk.Place(other, bytes);
                return $"{path} with {other}";
            case Damage.Drop:
                disk.Delete(path);
                break;
            case Damage.Extra:
                path = Path.Combine(directory, $"{chance.Next(1000):D20}{(chance.Next(2) == 0 ? ".xlog" : ".snap")}");
                disk.Place(path, bytes);
                break;
            case Damage.StaleLink:
                ReplaceByOlder(disk, directory, chance);
                return directory;
            default:
                return Edit(disk, directory, chance);
        }
        return path;
    }

    /// <summary>As after a copy of the shelf that was only half brought up to date.</summary>
    private static void ReplaceByOlder(ModelledDisk disk, string directory, Random chance)
    {
        string[] older = [.. disk.List(ArchivedHistory.Shelf).Select(entry => Path.Combine(ArchivedHistory.Shelf, entry.Name)).Where(other => string.CompareOrdinal(other, directory) < 0)];
        string source = older[chance.Next(older.Length)];
        foreach (FileEntry entry in disk.List(directory))
            disk.Delete(Path.Combine(directory, entry.Name));
        foreach (FileEntry entry in disk.List(source))
            disk.Place(Path.Combine(directory, entry.Name), disk.Fetch(Path.Combine(source, entry.Name)));
    }

    /// <summary>Somebody changes what the manifest says, and makes its own checksum right again.</summary>
    private static string Edit(ModelledDisk disk, string directory, Random chance)
    {
        BackupManifest manifest = BackupManifest.Read(disk, directory);
        BackupManifest edited = chance.Next(4) switch
        {
            0 => manifest with { Lsn = manifest.Lsn + chance.Next(1, 5) },
            1 => manifest with { Moment = manifest.Moment.AddHours(1) },
            2 => manifest with { Files = [.. manifest.Files.Skip(1)] },
            _ => manifest with { ClusterName = "another" },
        };
        disk.Place(Path.Combine(directory, BackupManifest.FileName), edited.Encode());
        return $"{directory}: {edited}";
    }

    private static ModelledDisk CopyOf(ModelledDisk disk)
    {
        var copy = new ModelledDisk();
        ArchivedHistory.CopyFiles(disk, copy, ArchivedHistory.Shelf);
        return copy;
    }
}
