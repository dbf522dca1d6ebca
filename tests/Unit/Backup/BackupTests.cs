using System.Text;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>docs/internals/backup.md on the modelled disk: round trip, damage, power losses at every operation, full disks, and what Picodata's backup can go wrong by.</summary>
public sealed class BackupTests
{
    private const string Data = "/data", Root = "/data/backup", Restored = "/restored";
    private const uint Table = 2000, Sequel = 2001;
    private static readonly Guid Owner = Guid.Parse("11111111-2222-4333-8444-555555555555");
    private static readonly CancellationToken Never = CancellationToken.None;

    private int drawn;

    [Fact]
    public async Task What_is_restored_is_what_was_there_when_the_backup_began()
    {
        var disk = new ModelledDisk();
        BackupManifest manifest;
        await using (Database database = await FilledAsync(disk))
        {
            using DatabaseImage image = database.OpenImage();
            Change(database, transaction => TestTables.Put(transaction, Table, 1, 999));
            Change(database, transaction => TestTables.Create(transaction, Sequel, withSecondary: false));
            manifest = Write(disk, image, "20261217T070000");
        }
        Assert.Equal((Table, $"t{Table}", 300L), manifest.Tables.Where(table => table.Id == Table).Select(table => (table.Id, table.Name, table.Rows)).Single());
        Assert.Empty(Verify(disk, manifest.Name).Damage);
        await RestoreAsync(disk, manifest.Name);
        await using Database found = await OpenAsync(disk, Restored);
        Assert.Equal(Enumerable.Range(1, 300).Select(key => ((long)key, key * 7L)), TestTables.Read(found, Table).Select(pair => (pair.Key, pair.Value)));
        Assert.Null(found.Schema.Space(Sequel));
        Assert.NotEqual(Owner, found.InstanceUuid);
        Assert.Empty(found.Reigns());
    }

    [Theory]
    [InlineData("a bit flipped in the snapshot", ".snap: its contents have changed since it was written")]
    [InlineData("the snapshot cut off", ".snap: ")]
    [InlineData("a sector of zeros", ".snap: its contents have changed since it was written")]
    [InlineData("the snapshot missing", ".snap: it is missing")]
    [InlineData("a configuration missing", ".yaml: it is missing")]
    [InlineData("another file beside", "stranger.snap: it is not part of the backup")]
    [InlineData("the snapshot of another backup", ".snap: ")]
    [InlineData("a number changed in the manifest", "manifest.json: it was changed after it was written")]
    [InlineData("the manifest cut off", "manifest.json: it does not end with its own checksum")]
    [InlineData("the manifest missing", "manifest.json is missing")]
    public async Task Damage_is_named_and_nothing_of_it_is_restored(string damage, string finding)
    {
        var disk = new ModelledDisk();
        string name = "20261217T070000", other = "20261217T070001";
        await using (Database database = await FilledAsync(disk))
        {
            using (DatabaseImage image = database.OpenImage())
                Write(disk, image, name);
            Change(database, transaction => TestTables.Put(transaction, Table, 1, 999));
            using DatabaseImage later = database.OpenImage();
            Write(disk, later, other);
        }
        Break(disk, damage, Path.Combine(Root, name), Path.Combine(Root, other));
        Assert.Contains(Verify(disk, name).Damage, line => line.Contains(finding, StringComparison.Ordinal));
        await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(disk, name));
        Assert.Empty(disk.List(Restored));
        Assert.Empty(Verify(disk, other).Damage);
    }

    [Fact]
    public Task A_backup_is_whole_or_none_whenever_the_power_goes() => LosePowerBackingUpAsync(step: 4);

    [Fact]
    public Task A_directory_holds_the_old_rows_or_the_restored_ones_whenever_the_power_goes() => LosePowerRestoringAsync(step: 3);

    [Fact]
    [Trait("speed", "long")]
    public async Task So_it_is_at_every_operation()
    {
        await LosePowerBackingUpAsync(step: 1);
        await LosePowerRestoringAsync(step: 1);
    }

    private async Task LosePowerBackingUpAsync(int step)
    {
        int whole = 0, none = 0;
        for (int at = 1; at <= 60; at += step)
        {
            foreach (Survival mode in new[] { Survival.Nothing, Survival.Everything, Survival.Random })
            {
                var disk = new ModelledDisk(at);
                ModelledDisk found;
                await using (Database database = await FilledAsync(disk))
                {
                    using DatabaseImage image = database.OpenImage();
                    disk.PowerLossAt = disk.Operations + at;
                    try
                    {
                        Write(disk, image, "20261217T070000");
                    }
                    catch (IOException)
                    {
                        Assert.True(disk.IsDark);
                    }
                    found = disk.AfterPowerLoss(mode, at);
                }
                ShelvedBackup? backup = BackupShelf.List(found, Root).SingleOrDefault();
                if (backup?.Manifest is not null)
                    Assert.Empty(Verify(found, backup.Name).Damage);
                (whole, none) = backup?.Manifest is null ? (whole, none + 1) : (whole + 1, none);
                await using Database again = await OpenAsync(found, Data);
                using DatabaseImage next = again.OpenImage();
                Write(found, next, "20261217T070001");
                Assert.DoesNotContain(BackupShelf.List(found, Root), left => left.Manifest is null && found.List(Path.Combine(Root, left.Name)).Any(entry => entry.Name.EndsWith(".snap", StringComparison.Ordinal)));
            }
        }
        Assert.True(whole > 10 / step && none > 10 / step, $"{whole} whole, {none} none");
    }

    [Fact]
    public async Task A_full_disk_or_a_cancellation_leaves_nothing()
    {
        var disk = new ModelledDisk();
        await using Database database = await FilledAsync(disk);
        for (int fails = 1; fails <= 12; fails++)
        {
            int left = fails;
            disk.Faults = operation => operation.Path.StartsWith(Root, StringComparison.Ordinal) && operation.Kind is DiskOperationKind.Write or DiskOperationKind.Sync && --left == 0 ? DiskFault.Full : DiskFault.None;
            using DatabaseImage image = database.OpenImage();
            if (left > 0 && Record.Exception(() => Write(disk, image, "20261217T070000")) is { } failure)
                Assert.IsAssignableFrom<IOException>(failure);
            else
                BackupShelf.Delete(disk, Path.Combine(Root, "20261217T070000"));
            Assert.Empty(BackupShelf.List(disk, Root));
        }
        disk.Faults = null;
        using var cancelled = new CancellationTokenSource();
        cancelled.Cancel();
        using DatabaseImage last = database.OpenImage();
        Assert.Throws<OperationCanceledException>(() => Write(disk, last, "20261217T070000", cancelled.Token));
        Assert.Empty(BackupShelf.List(disk, Root));
        Change(database, transaction => TestTables.Put(transaction, Table, 1, 2));
    }

    private async Task LosePowerRestoringAsync(int step)
    {
        int old = 0, restored = 0;
        for (int at = 1; at <= 40; at += step)
        {
            var disk = new ModelledDisk(at);
            await using (Database database = await FilledAsync(disk))
            {
                using DatabaseImage image = database.OpenImage();
                Write(disk, image, "20261217T070000");
                Change(database, transaction => TestTables.Put(transaction, Table, 1, 999));
                await database.WaitDurableAsync(database.Engine.AppliedLsn, Never);
            }
            disk.PowerLossAt = disk.Operations + at;
            await Record.ExceptionAsync(() => RestoreAsync(disk, "20261217T070000", Data));
            ModelledDisk found = disk.AfterPowerLoss(at % 2 == 0 ? Survival.Random : Survival.Nothing, at);
            RestorePlace.FinishInterrupted(found, Data, Replacement.Identity);
            await using Database after = await OpenAsync(found, Data);
            SortedDictionary<long, long> rows = TestTables.Read(after, Table);
            Assert.Equal(300, rows.Count);
            Assert.Contains(rows[1], new[] { 7L, 999L });
            (old, restored) = rows[1] == 7 ? (old, restored + 1) : (old + 1, restored);
        }
        Assert.True(old > 3 / step && restored > 3 / step, $"{old} times the old rows, {restored} times the restored ones");
    }

    // ---- holes of Picodata's backup that a design with one log and one image still could have

    /// <summary>Hole 6: a name is never given twice, also when clocks go back and when the rows are restored.</summary>
    [Fact]
    public async Task Names_increase_when_the_clock_goes_back_and_after_a_restore()
    {
        var disk = new ModelledDisk();
        string name;
        await using (Database database = await FilledAsync(disk))
        {
            long first = database.TakeBackupSecond(1_800_000_000).Second, second = database.TakeBackupSecond(1_700_000_000).Second;
            Assert.Equal((1_800_000_000, 1_800_000_001), (first, second));
            using DatabaseImage image = database.OpenImage();
            name = Write(disk, image, BackupName.Of(second)).Name;
        }
        await RestoreAsync(disk, name);
        await using Database found = await OpenAsync(disk, Restored);
        Assert.Equal(1_800_000_002, found.TakeBackupSecond(1_700_000_000).Second);
    }

    /// <summary>Hole 7: a directory that an instance works in is not touched.</summary>
    [Fact]
    public async Task A_running_instance_keeps_its_directory()
    {
        var disk = new ModelledDisk();
        await using Database database = await FilledAsync(disk);
        using (DatabaseImage image = database.OpenImage())
            Write(disk, image, "20261217T070000");
        await database.WaitDurableAsync(database.AppliedLsn, Never); // its log's thread may be behind
        int operations = disk.Operations;
        await Assert.ThrowsAsync<DirectoryLockedException>(() => RestoreAsync(disk, "20261217T070000", Data));
        Assert.Equal(operations, disk.Operations);
    }

    /// <summary>Hole 8: what no BACKUP has made is not taken for one (and data are not replaced unless told: <see cref="RestorePlaceTests"/>).</summary>
    [Fact]
    public async Task Only_a_backup_is_restored()
    {
        var disk = new ModelledDisk();
        await using (await OpenAsync(disk, "/other"))
        {
        }
        BackupException refused = await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(disk, "/other"));
        Assert.Contains("manifest.json is missing", refused.Message, StringComparison.Ordinal);
    }

    /// <summary>Hole 9: the backup's directory is told from the instance's by what it is, not by its name.</summary>
    [Fact]
    public async Task A_backup_is_not_restored_onto_itself()
    {
        var disk = new ModelledDisk();
        await using (Database database = await FilledAsync(disk))
        {
            using DatabaseImage image = database.OpenImage();
            Write(disk, image, "20261217T070000");
        }
        string itself = Path.Combine(Root, "20261217T070000");
        Assert.Contains("itself", (await Assert.ThrowsAsync<BackupException>(() => RestoreAsync(disk, "20261217T070000", itself))).Message, StringComparison.Ordinal);
    }

    private static void Break(ModelledDisk disk, string damage, string directory, string other)
    {
        string snapshot = Path.Combine(directory, disk.List(directory).Single(entry => entry.Name.EndsWith(".snap", StringComparison.Ordinal)).Name);
        string manifest = Path.Combine(directory, BackupManifest.FileName);
        byte[] Changed(string path, Action<byte[]> change)
        {
            byte[] bytes = Bytes(disk, path);
            change(bytes);
            return bytes;
        }
        switch (damage)
        {
            case "a bit flipped in the snapshot":
                disk.Place(snapshot, Changed(snapshot, bytes => bytes[bytes.Length / 2] ^= 4));
                break;
            case "the snapshot cut off":
                disk.Place(snapshot, Bytes(disk, snapshot)[..^700]);
                break;
            case "a sector of zeros":
                disk.Place(snapshot, Changed(snapshot, bytes => bytes.AsSpan(1024, 512).Clear()));
                break;
            case "the snapshot missing":
                disk.Delete(snapshot);
                break;
            case "a configuration missing":
                disk.Delete(Path.Combine(directory, disk.List(directory).Single(entry => entry.Name.EndsWith(".yaml", StringComparison.Ordinal)).Name));
                break;
            case "another file beside":
                disk.Place(Path.Combine(directory, "stranger.snap"), [1]);
                break;
            case "the snapshot of another backup":
                disk.Place(snapshot, Bytes(disk, Path.Combine(other, disk.List(other).Single(entry => entry.Name.EndsWith(".snap", StringComparison.Ordinal)).Name)));
                break;
            case "a number changed in the manifest":
                disk.Place(manifest, Encoding.UTF8.GetBytes(Encoding.UTF8.GetString(Bytes(disk, manifest)).Replace("\"rows\": 300", "\"rows\": 301", StringComparison.Ordinal)));
                break;
            case "the manifest cut off":
                disk.Place(manifest, Bytes(disk, manifest)[..^20]);
                break;
            default:
                disk.Delete(manifest);
                break;
        }
    }

    private static byte[] Bytes(ModelledDisk disk, string path)
    {
        using IFile file = disk.OpenRead(path);
        byte[] bytes = new byte[file.Length];
        file.Read(0, bytes);
        return bytes;
    }

    private static Task<Database> OpenAsync(ModelledDisk disk, string directory) => Database.OpenAsync(
        new StorageOptions { Directory = directory, CheckpointInterval = TimeSpan.Zero }, new StorageEnvironment(disk) { Time = new QuietTime(), Random = new Random(1) }, Never);

    private static async Task<Database> FilledAsync(ModelledDisk disk)
    {
        Database database = await OpenAsync(disk, Data);
        Change(database, transaction => TestTables.Create(transaction, Table, withSecondary: true));
        Change(database, transaction =>
        {
            for (int key = 1; key <= 300; key++)
                TestTables.Put(transaction, Table, key, key * 7);
        });
        return database;
    }

    private static void Change(Database database, Action<Transaction> change)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, false);
        change(transaction);
        transaction.Commit();
    }

    private Guid Draw() => new(++drawn, 0, 0x4000, 0x80, 0, 0, 0, 0, 0, 0, 1);

    private BackupManifest Write(ModelledDisk disk, DatabaseImage image, string name, CancellationToken cancel = default)
    {
        var about = new BackupManifest
        {
            Name = name, Version = "1", Moment = DateTimeOffset.UnixEpoch, ClusterName = "demo", ClusterUuid = Owner, Instance = "default_1_1", Replicaset = "default_1",
        };
        var instance = new InstanceConfiguration(new BackedInstance("default_1_1", Owner, "default_1", "default", null), "cluster:\n  name: \"demo\"\n");
        return new BackupWriter(disk, Draw).Write(new BackupOrder(Root, about, Owner, [instance]), image, cancel);
    }

    private static BackupCheck Verify(ModelledDisk disk, string name) => BackupCheck.Run(disk, Path.Combine(Root, name), (_, _) => { }, Never);

    private Task RestoreAsync(ModelledDisk disk, string name, string directory = Restored)
    {
        string backup = Path.Combine(Root, name);
        return Replacement.RunAsync(disk, directory, backup, place => new Restoration(new StorageEnvironment(disk) { Time = new QuietTime() }, Draw, (_, _, _) => { }).RunAsync(new RestoreOrder(backup, place), Never));
    }
}
