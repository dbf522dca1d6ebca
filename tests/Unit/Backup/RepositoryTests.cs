using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Xunit;
using static Picodata.Unit.Backup.ArchivedHistory;

namespace Picodata.Unit.Backup;

/// <summary>Copies of backups and archives, parity, and restores from repositories that are all damaged.</summary>
[Trait("speed", "slow")]
public sealed class RepositoryTests
{
    private const string Second = "/second/backup", SecondArchive = "/second/archive";
    private static readonly CancellationToken Never = CancellationToken.None;

    [Fact]
    public Task Files_that_are_whole_somewhere_are_restored_and_repaired() => DamageAsync(60);

    [Fact]
    [Trait("speed", "long")]
    public Task So_they_are_under_ten_thousand_seeds() => DamageAsync(Soak.Count(10_000));

    [Fact]
    public async Task No_flipped_bit_in_the_header_of_one_copy_stops_the_restore()
    {
        await using ArchivedHistory history = await FillAsync();
        ModelledDisk disk = history.Disk;
        Assert.Empty(new ArchiveCopy(disk, _ => { }, Never).Run(history.Archive, SecondArchive));
        string log = Tree(disk, history.Archive).Last(path => path.EndsWith(".xlog"));
        for (int bit = 0, end = (disk.Fetch(log).AsSpan().IndexOf("\n\n"u8) + 2) * 8; bit < end; bit++)
        {
            FileRot.Flip(disk, log, bit / 8, bit % 8);
            var search = new PointInTimeSearch(disk, Shelf, [history.Archive, SecondArchive], (_, _, _) => { }, Never) { Verifies = false };
            Assert.Equal(history.Moments[^1].LastLsn, search.Find(RecoveryTarget.Newest).RequireAll($"bit {bit}").Place.Lsn);
            FileRot.Flip(disk, log, bit / 8, bit % 8);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task One_snapshot_is_put_together_from_two_damaged_copies(bool isEncrypted)
    {
        await using ArchivedHistory history = await FillAsync(isEncrypted);
        Assert.Empty(Copy(history.Disk, Shelf, Second));
        string snapshot = Tree(history.Disk, Shelf).Single(path => path.EndsWith(".snap"));
        FileRot.Flip(history.Disk, snapshot, 300);
        FileRot.Flip(history.Disk, "/second" + snapshot, -300);
        var mended = new List<string>();
        history.Through = RedundantShelf.Over(history.Disk, Shelf, [Second], mended.Add, Never);

        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);

        Assert.Equal([snapshot], mended);
        FileRot.Flip(history.Disk, "/second" + snapshot, 301);
        byte[] before = history.Disk.Fetch(snapshot);
        Assert.Contains("no copy or parity repairs it", Copy(history.Disk, Second, Shelf)[0]);
        Assert.Equal(before, history.Disk.Fetch(snapshot));
    }

    [Fact]
    public async Task One_log_is_read_from_two_copies_in_turn()
    {
        await using ArchivedHistory history = await FillAsync(logBytes: 1 << 20);
        Assert.Empty(new ArchiveCopy(history.Disk, _ => { }, Never).Run(history.Archive, SecondArchive));
        string log = Tree(history.Disk, history.Archive).First(path => path.EndsWith(".xlog"));
        ModelledDisk whole = history.Disk;
        for (int shift = 0; shift < 130; shift += 3)
        {
            history.Disk = Clone(whole);
            for (int i = 0; i < 4; i++)
            {
                FileRot.Flip(history.Disk, i % 2 == 0 ? log : "/second" + log, -70 - (200 * i) - shift);
            }

            await history.RestoreAsync(history.Find(RecoveryTarget.Newest, history.Archive, SecondArchive).RequireAll($"shift {shift}"));
            Assert.Equal(history.Moments[^1].Rows, await ReadAsync(history.Disk, Restored));
        }
    }

    [Theory]
    [InlineData(1, 0, 1)]
    [InlineData(70_000, 65_000, 4000)]
    [InlineData((16 << 20) + 100_001, 5 << 20, 1 << 20)]
    [InlineData((16 << 20) + 100_001, (16 << 20) + 99_000, 1001)]
    public void Parity_rebuilds_a_run_of_unreadable_sectors(int length, int from, int count)
    {
        var disk = new ModelledDisk();
        byte[] whole = new byte[length], read = new byte[length];
        new Random(length).NextBytes(whole);
        disk.CreateDirectory("/b");
        disk.Place("/b/f", whole);
        var sums = new RepairData("/b/f.sums", length, Convert.ToHexStringLower(SHA256.HashData(whole)), HasParity: true);
        sums.Write(disk, disk.OpenRead("/b/f"), Never);
        Assert.Equal((sums, true), (RepairData.Read(disk, sums.Path), sums.IsIntact(disk, Never)));
        Assert.InRange(disk.Fetch(sums.Path).Length, length / 16, (length * 0.064) + 4200);

        using var mended = new MendedFile(new BadSectors(disk, from, count), "/b/f", ["/b/f"], [sums], () => { });

        Assert.Equal(length, mended.Read(0, read));
        Assert.True(whole.AsSpan().SequenceEqual(read));
    }

    [Fact]
    public async Task Parity_repairs_every_file_of_a_single_repository()
    {
        await using ArchivedHistory history = await FillAsync(isEncrypted: true);
        Dictionary<string, byte[]> whole = Tree(history.Disk, Shelf).ToDictionary(path => path, history.Disk.Fetch);
        Assert.Empty(Copy(history.Disk, Shelf, Shelf, parity: true));
        whole.Keys.ToList().ForEach(path => FileRot.Flip(history.Disk, path, -20));
        history.Through = RedundantShelf.Over(history.Disk, Shelf, [], _ => { }, Never);

        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);

        Assert.Empty(Copy(history.Disk, Shelf, Shelf));
        Assert.All(whole, file => Assert.Equal(file.Value, history.Disk.Fetch(file.Key)));
    }

    [Fact]
    public async Task A_power_loss_at_any_step_of_a_copy_leaves_no_damaged_backup()
    {
        await using ArchivedHistory history = await FillAsync();
        for (int step = 1; ; step++)
        {
            ModelledDisk disk = Clone(history.Disk);
            disk.PowerLossAt = disk.Operations + step;
            if (Record.Exception(() => Copy(disk, Shelf, Second)) is null && !disk.IsDark)
            {
                Assert.True(step > 20);
                return;
            }

            disk = disk.AfterPowerLoss(Survival.Random, step);
            Assert.All(
                BackupShelf.List(disk, Second).Where(backup => backup.Manifest is not null),
                backup => Assert.Empty(BackupCheck.Run(disk, $"{Second}/{backup.Name}", (_, _) => { }, Never, replays: false).Damage));
            Assert.Empty(Copy(disk, Shelf, Second));
            Assert.Empty(new ShelfScrub(disk, Never).FindDamage(Second, ArchivedHistory.Cluster));
        }
    }

    [Fact]
    public async Task A_power_loss_at_any_step_of_a_prune_leaves_no_damage_and_the_next_one_ends_the_work()
    {
        await using ArchivedHistory history = await FillAsync();
        string newest = history.BackUp().Name;
        static void Prune(ModelledDisk disk) => new ArchiveRetention(disk, _ => { }, Never).Run(Shelf, new(1), []);
        for (int step = 1; ; step++)
        {
            ModelledDisk disk = Clone(history.Disk);
            disk.PowerLossAt = disk.Operations + step;
            if (Record.Exception(() => Prune(disk)) is null && !disk.IsDark)
            {
                Assert.True(step > 10);
                return;
            }

            disk = disk.AfterPowerLoss(Survival.Random, step);
            Assert.Empty(new ShelfScrub(disk, Never).FindDamage(Shelf, ArchivedHistory.Cluster));
            Prune(disk);
            Assert.Equal([newest], BackupShelf.Names(disk, Shelf).Where(name => disk.List($"{Shelf}/{name}").Count > 0));
        }
    }

    [Fact]
    public async Task A_copy_in_an_object_storage_follows_a_growing_archive_and_restores_alone()
    {
        await using ArchivedHistory history = await FillAsync(isEncrypted: true);
        var bucket = new ModelledBucket();
        history.Through = new ReachableFiles(history.Disk, _ => bucket, Never) { LeastPart = 4096 };
        Assert.Empty(Copy(history.Through, Shelf, "s3://b/backup", parity: true));
        for (int round = 0; round < 3; round++)
        {
            history.Put((1, round));
            history.Ship();
            Assert.Empty(new ArchiveCopy(history.Through, _ => { }, Never).Run(history.Archive, "s3://b/archive"));
        }

        (history.Place, history.Archive) = ("s3://b/backup", "s3://b/archive");
        await history.CheckAsync(RecoveryTarget.Newest, history.Moments[^1]);
    }

    [Fact]
    public async Task What_belongs_to_another_source_is_not_overwritten()
    {
        await using ArchivedHistory history = await FillAsync(), other = await FillAsync(isEncrypted: true);
        CopyFiles(other.Disk, history.Disk, Shelf, Second);
        CopyFiles(other.Disk, history.Disk, other.Archive, SecondArchive);

        Assert.Contains("different backup with the same name", Copy(history.Disk, Shelf, Second)[0]);
        Assert.Throws<BackupException>(() => new ArchiveCopy(history.Disk, _ => { }, Never).Run(history.Archive, SecondArchive));
        Assert.Empty(new ShelfScrub(history.Disk, Never).FindDamage(Second, ArchivedHistory.Cluster));
    }

    /// <summary>Every fourth seed damages one file in both places. A restore is then right, or says what it lacks.</summary>
    private static async Task DamageAsync(int seeds)
    {
        await using ArchivedHistory history = await FillAsync();
        history.NoteIdle();
        ModelledDisk whole = history.Disk;
        Assert.Empty(Copy(whole, Shelf, Second).Concat(new ArchiveCopy(whole, _ => { }, Never).Run(history.Archive, SecondArchive)));
        for (int seed = 1; seed <= seeds; seed++)
        {
            var chance = new Random(seed);
            ModelledDisk disk = history.Disk = Clone(whole);
            string[] files = [.. Tree(disk, Shelf), .. Tree(disk, history.Archive).Where(path => path.EndsWith(".xlog"))];
            chance.Shuffle(files);
            bool mayFail = seed % 4 == 0;
            string[] struck = mayFail ? [files[0], "/second" + files[0]]
                : [.. files[..4].Select(f => chance.Next(2) == 0 ? f : "/second" + f)];
            string done = $"seed {seed}: {string.Join(", ", struck.Select(path => FileRot.Strike(disk, path, chance)))}";
            history.Through = RedundantShelf.Over(disk, Shelf, [Second], _ => { }, Never);
            Exception? failure = await Record.ExceptionAsync(async () =>
            {
                await history.RestoreAsync(history.Find(RecoveryTarget.Newest, history.Archive, SecondArchive).RequireAll(""));
                Assert.Equal(history.Moments[^1].Rows, await ReadAsync(disk, Restored));
                bool isRepaired = Copy(disk, Shelf, Second).Length + Copy(disk, Second, Shelf).Length == 0;
                Assert.True(isRepaired ? Tree(whole, Shelf).All(path => disk.Fetch(path).SequenceEqual(whole.Fetch(path))) : mayFail);
            });
            Assert.True(failure is null || (mayFail && failure is BackupException), $"{done}: {failure}");
        }
    }

    private static ModelledDisk Clone(ModelledDisk disk)
    {
        var clone = new ModelledDisk();
        foreach (string root in ((string[])[Shelf, "/archive", "/second"]).Where(disk.DirectoryExists))
        {
            CopyFiles(disk, clone, root);
        }

        return clone;
    }

    private static string[] Copy(IFileSystem files, string from, string to, bool parity = false)
    {
        var copy = new BackupCopy(files, [from], to, _ => { }, Never) { AddsParity = parity };
        return [.. copy.Backups().Select(backup => copy.Run(backup.Name)).OfType<string>()];
    }

    private static IEnumerable<string> Tree(ModelledDisk disk, string root) =>
        disk.List(root).SelectMany(entry => entry.IsDirectory ? Tree(disk, $"{root}/{entry.Name}") : [$"{root}/{entry.Name}"]);

    /// <summary>A full backup of several chunks, an incremental one, and archived commits after both.</summary>
    private static async Task<ArchivedHistory> FillAsync(bool isEncrypted = false, int logBytes = 600)
    {
        ArchivedHistory history = await BeginAsync();
        history.Keys = isEncrypted ? new BackupKeys { Readers = [ReaderKeys.Get()], Signers = [ECDsa.Create()] } : BackupKeys.None;
        history.Create();
        history.Put([.. Enumerable.Range(0, 600).Select(key => ((long)key, new Random(key).NextInt64()))]);
        history.BackUp();
        history.Put((1, 1));
        history.Continue();
        for (int i = 0; i < 20; i++)
        {
            history.Put((i, i));
            history.Ship(fileBytes: logBytes);
        }

        return history;
    }

    private sealed class BadSectors(ModelledDisk disk, int from, int count) : ForwardingFiles
    {
        public override IFile OpenRead(string path) => path == "/b/f" ? new Failing(disk.Fetch(path), from, count) : disk.OpenRead(path);

        protected override IFileSystem Of(string path) => disk;
    }

    private sealed class Failing(byte[] bytes, int from, int count) : PiecedFile
    {
        public override string Path => "/b/f";

        public override long Length => bytes.Length;

        public override void Dispose()
        {
        }

        protected override ReadOnlySpan<byte> PieceFrom(long offset, int wanted) =>
            offset < from + count && offset + wanted > from ? throw new BadSectorException("I/O error") : bytes.AsSpan((int)offset);
    }
}
