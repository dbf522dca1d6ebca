using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Storage;
using Picodata.Storage.Scrubbing;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Scrubbing;

/// <summary>A running database finds damage in its files, and replaces them from memory.</summary>
[Trait("speed", "slow")]
public sealed class FileScrubTests
{
    private const uint Table = 2000, Local = 2001;
    private static readonly CancellationToken Never = CancellationToken.None;

    [Fact]
    public Task After_any_damage_and_a_scrub_the_directory_starts_with_all_rows() => DamageAsync(1, 200);

    [Fact]
    [Trait("speed", "long")]
    public Task So_it_is_under_ten_thousand_seeds() => DamageAsync(1, Soak.Count(10_000));

    [Fact]
    public Task A_hole_is_found_although_the_next_header_has_lost_its_link() => DamageAsync(4906, 1);

    [Fact]
    public async Task A_damaged_log_is_kept_and_the_remaining_log_begins_after_it()
    {
        var disk = new ModelledDisk();
        await using Database database = await FillAsync(disk, new Random(1), checkpoints: false);
        database.PinLogForArchive(() => 0);
        string[] logs = [.. Files(disk).Where(path => path.EndsWith(".xlog"))];
        FileRot.Flip(disk, logs[1], -10);
        byte[] damaged = disk.Fetch(logs[1]);

        Assert.Contains("BLOCK_BAD_CRC", Assert.Single(await ScrubAsync(database)).Text);

        Assert.Equal(damaged, disk.Fetch(logs[1] + ".corrupted"));
        Assert.Equal(logs[2], Files(disk).First(path => path.EndsWith(".xlog")));
    }

    [Fact]
    public async Task A_damaged_snapshot_is_kept_and_costs_no_log()
    {
        var disk = new ModelledDisk();
        await using Database database = await FillAsync(disk, new Random(1), checkpoints: false);
        database.Reconfigure(options => options with { CopyGrace = TimeSpan.Zero });
        string snapshot = Files(disk).Single(path => path.EndsWith(".snap"));
        FileRot.Flip(disk, snapshot, -10);

        Assert.Single(await ScrubAsync(database));

        Assert.True(disk.FileExists(snapshot + ".corrupted"));
        Assert.Equal(0, database.OldestLogLsn());
    }

    [Fact]
    public async Task A_repair_that_cannot_write_its_snapshot_moves_no_file()
    {
        var disk = new ModelledDisk();
        await using Database database = await FillAsync(disk, new Random(1), checkpoints: false);
        string[] before = Files(disk);
        FileRot.Flip(disk, before[2], -10);
        disk.Faults = operation => operation is { Kind: DiskOperationKind.Write } && operation.Path.Contains(".snap")
            ? DiskFault.Full
            : DiskFault.None;

        Assert.Equal(SqlStates.DiskFull, (await Assert.ThrowsAsync<DbException>(() => ScrubAsync(database))).SqlState);

        Assert.Empty(before.Except(Files(disk)));
    }

    [Fact]
    public async Task Commits_checkpoints_and_removals_beside_a_scrub_are_no_damage()
    {
        await using Database database = await FillAsync(new ModelledDisk(), new Random(1), checkpoints: true);
        database.Reconfigure(options => options with { CopyGrace = TimeSpan.Zero });
        Task writing = Task.Run(() => WriteAsync(database, new Random(2), 1500, checkpoints: true));
        while (!writing.IsCompleted)
        {
            Assert.Empty(await database.Scrub.FindDamageAsync(0, Never));
        }

        await writing;
    }

    [Fact]
    public async Task A_scrub_keeps_to_its_rate_and_ends_with_the_database()
    {
        var disk = new ModelledDisk();
        Database database = await FillAsync(disk, new Random(1), checkpoints: false, TimeProvider.System);
        long bytes = Files(disk).Sum(path => disk.Fetch(path).Length), began = TimeProvider.System.GetTimestamp();
        await database.Scrub.FindDamageAsync(bytes * 5, Never);
        Assert.True(TimeProvider.System.GetElapsedTime(began) >= TimeSpan.FromSeconds(0.19));

        Task slow = database.Scrub.FindDamageAsync(1, Never);
        await database.DisposeAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => slow);
    }

    /// <summary>Every third seed loses power during the repair. The start then gives all rows, or names the damage.</summary>
    private static async Task DamageAsync(int firstSeed, int seeds)
    {
        int repaired = 0;
        for (int seed = firstSeed; seed < firstSeed + seeds; seed++)
        {
            var chance = new Random(seed);
            var disk = new ModelledDisk(seed);
            await using Database database = await FillAsync(disk, chance, checkpoints: true);
            SortedDictionary<long, long> rows = TestTables.Read(database, Table);
            bool losesPower = seed % 3 == 0;
            if (losesPower)
            {
                // Finishes the open log. A start cannot tell its lost end from a write that was never acknowledged.
                Assert.Empty(await ScrubAsync(database));
            }

            string[] files = Files(disk);
            chance.Shuffle(files);
            string done = $"seed {seed}: " + string.Join(", ", files.Take(chance.Next(1, 4)).Select(f => FileRot.Strike(disk, f, chance)));
            disk.PowerLossAt = losesPower ? disk.Operations + chance.Next(1, 40) : 0;
            Exception? failure = await Record.ExceptionAsync(async () => repaired += (await ScrubAsync(database)).Count > 0 ? 1 : 0);
            bool isInterrupted = disk.IsDark;
            Assert.True(failure is null || isInterrupted, $"{done}: {failure}");
            failure = await Record.ExceptionAsync(async () =>
            {
                await using Database again = await OpenAsync(disk.AfterPowerLoss(Survival.Random, seed));
                Assert.Equal(rows, TestTables.Read(again, Table));
            });
            Assert.True(failure is null || (isInterrupted && failure is CorruptionException), $"{done}: {failure}");
        }

        Assert.InRange(repaired, seeds / 2, seeds);
    }

    private static async Task<List<FileDamage>> ScrubAsync(Database database)
    {
        var all = new List<FileDamage>();
        for (int round = 0; await database.Scrub.FindDamageAsync(0, Never) is { Count: > 0 } damage; round++)
        {
            Assert.True(round < 2, damage[0].Text);
            await database.Scrub.RepairAsync(damage, Local, TestTables.Tuple(1, round), Never);
            all.AddRange(damage);
        }

        return all;
    }

    private static string[] Files(ModelledDisk disk) =>
        [.. disk.List("/data").Select(entry => $"/data/{entry.Name}").Where(path => Path.GetExtension(path) is ".snap" or ".xlog")];

    private static Task<Database> OpenAsync(ModelledDisk disk, TimeProvider? time = null) => Database.OpenAsync(
        new StorageOptions { Directory = "/data", WalMaxSize = 600 },
        new StorageEnvironment(disk) { Time = time ?? new QuietTime(), Random = new Random(1) }, Never);

    private static async Task<Database> FillAsync(ModelledDisk disk, Random chance, bool checkpoints, TimeProvider? time = null)
    {
        Database database = await OpenAsync(disk, time);
        using (Transaction setup = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            TestTables.Create(setup, Table, withSecondary: false);
            TestTables.Create(setup, Local, withSecondary: false, isLocal: true);
            await database.WaitDurableAsync(setup.Commit(), Never);
        }

        await WriteAsync(database, chance, 30, checkpoints);
        return database;
    }

    private static async Task WriteAsync(Database database, Random chance, int commits, bool checkpoints)
    {
        for (int i = 0; i < commits; i++)
        {
            using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            TestTables.Put(transaction, Table, chance.Next(100), i);
            await database.WaitDurableAsync(transaction.Commit(), Never);
            if (checkpoints && chance.Next(15) == 0)
            {
                await database.CheckpointAsync(Never);
            }
        }
    }
}
