using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Damage;

/// <summary>Every kind of damage has its name and place, for a reader of the file and for a start on its directory; what is no damage hinders neither.</summary>
public sealed class DamageKindTests
{
    private const string Data = "/data/";

    private static readonly Lazy<Task<SortedDictionary<string, byte[]>>> Whole = new(MakeAsync);

    private static readonly DamageCase[][] Logs = [DamageCases.OfHeaders, DamageCases.OfBlocks, DamageCases.OfRows, DamageCases.OfEnds];

    public static TheoryData<int, string> Cases => [.. Logs.SelectMany((group, index) => group.Select(damage => (index, damage.What)))];

    public static TheoryData<string> Snapshots => [.. DamageCases.OfSnapshots.Select(damage => damage.What)];

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_log(int group, string what)
    {
        DamageCase damage = Logs[group].Single(damage => damage.What == what);
        SortedDictionary<string, byte[]> files = await Whole.Value;
        string[] names = [.. files.Keys];
        ModelledDisk disk = Damaged(files, names[1], damage);
        if (damage.HasNext)
        {
            disk.Place(Data + names[2], files[names[2]]);
        }

        string kind = damage.Start ?? damage.Kind;
        if (kind.Length == 0)
        {
            await using Database database = await OpenAsync(disk, forced: false);
            Assert.Equal(damage.HasNext ? damage.Kept + 1 : damage.Kept, TestTables.Read(database, DamageCases.Table).Keys.Count(key => key < 100));
            return;
        }

        CorruptionException refusal = await Assert.ThrowsAsync<CorruptionException>(() => OpenAsync(disk, forced: false));
        Assert.Equal(kind, refusal.Kind);
        Assert.NotEmpty(refusal.Hint);

        // what can be reached is reached by order, listed, and whole from then on
        await using (Database forced = await OpenAsync(disk, forced: true))
        {
            Assert.NotEmpty(forced.Recovery.Skipped);
            await CommitAsync(forced, transaction => TestTables.Create(transaction, DamageCases.Table + 1, withSecondary: false));
        }

        await using Database again = await OpenAsync(disk, forced: false);
        Assert.Empty(again.Recovery.Skipped);
    }

    [Theory]
    [MemberData(nameof(Snapshots))]
    public async Task A_snapshot(string what)
    {
        DamageCase damage = DamageCases.OfSnapshots.Single(damage => damage.What == what);
        SortedDictionary<string, byte[]> files = await Whole.Value;
        ModelledDisk disk = Damaged(files, files.Keys.First(), damage);
        foreach (bool forced in new[] { false, true })
        {
            CorruptionException refusal = await Assert.ThrowsAsync<CorruptionException>(() => OpenAsync(disk, forced));
            Assert.True(refusal.Kind == damage.Kind || forced || refusal.Kind == DamageKinds.NoSnapshot, refusal.Message);
        }
    }

    /// <summary>The directory's snapshot and first log, one of them damaged; the file itself is judged on the way.</summary>
    private static ModelledDisk Damaged(SortedDictionary<string, byte[]> files, string name, DamageCase damage)
    {
        var disk = new ModelledDisk();
        disk.CreateDirectory("/data");
        foreach (string each in files.Keys.Take(2))
        {
            disk.Place(Data + each, files[each]);
        }

        DamagedLog log = DamagedLog.Read(name, files[name]);
        damage.Change(log);
        disk.Place(Data + name, log.ToArray());
        long at = damage.At >= 0 ? log.OffsetOf(damage.At) : log.Header.Split('\n').Take(-damage.At - 1).Sum(line => line.Length + 1L);
        (string, long)[] expected = damage.Kind.Length == 0 ? [] : [(damage.Kind, damage.Kind == DamageKinds.MetaTruncated ? 0 : at)];
        Assert.Equal(expected, ErrorsOf(disk, Data + name).Take(1));
        return disk;
    }

    private static List<(string, long)> ErrorsOf(ModelledDisk disk, string path)
    {
        try
        {
            using LogFileReader reader = LogFileReader.Open(disk, path, new LogReadOptions { Damage = DamagePolicy.Stop });
            while (reader.TryReadTransaction(out _))
            {
                // all of them
            }

            return [.. reader.Problems.Where(problem => problem.IsError).Select(problem => (problem.Kind, problem.Offset))];
        }
        catch (CorruptionException damage)
        {
            return [(damage.Kind, damage.Offset)];
        }
    }

    /// <summary>A snapshot, a log with the rows 1, 2 ..., and the log behind it.</summary>
    private static async Task<SortedDictionary<string, byte[]>> MakeAsync()
    {
        var disk = new ModelledDisk();
        disk.CreateDirectory("/data");
        await using (Database database = await OpenAsync(disk, forced: false))
        {
            await CommitAsync(database, transaction => TestTables.Create(transaction, DamageCases.Table, withSecondary: false));
            await database.CheckpointAsync(CancellationToken.None);
            for (int number = 1; number <= DamageCases.Commits; number++)
            {
                await CommitAsync(database, transaction =>
                {
                    TestTables.Put(transaction, DamageCases.Table, number, number);
                    for (int more = 1; more < 3 && number == DamageCases.Wide + 1; more++)
                    {
                        TestTables.Put(transaction, DamageCases.Table, (100 * more) + number, number);
                    }
                });
            }
        }

        await using (Database database = await OpenAsync(disk, forced: false))
        {
            await CommitAsync(database, transaction => TestTables.Put(transaction, DamageCases.Table, 50, 50));
        }

        string newest = disk.List("/data").Select(entry => entry.Name).Where(name => name.EndsWith(".snap", StringComparison.Ordinal)).Max(StringComparer.Ordinal)!;
        return new SortedDictionary<string, byte[]>(
            disk.List("/data").Where(entry => string.CompareOrdinal(entry.Name, newest) >= 0).ToDictionary(entry => entry.Name, entry => disk.Fetch(Data + entry.Name)), StringComparer.Ordinal);
    }

    private static async Task CommitAsync(Database database, Action<Transaction> change)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        change(transaction);
        await database.WaitDurableAsync(transaction.Commit(), CancellationToken.None);
    }

    private static Task<Database> OpenAsync(ModelledDisk disk, bool forced) => Database.OpenAsync(
        new StorageOptions { Directory = "/data", ForceRecovery = forced }, new StorageEnvironment(disk) { Time = new QuietTime(), Random = new Random(1) }, CancellationToken.None);
}
