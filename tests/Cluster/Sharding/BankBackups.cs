using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Harness.Scheduling;
using Picodata.Sharding;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>Backups and archives of a <see cref="SpreadBank"/>, written as the server writes them, on a disk of their own.</summary>
internal sealed class BankBackups(SpreadBank bank)
{
    public const string Shelf = "/backup", Archive = "/archive";

    private readonly Dictionary<Guid, (Database? Primary, ArchiveRun? Run)> runs = [];
    private int drawn;

    public ModelledDisk Disk { get; } = Surroundings.NewDisk();

    /// <summary>A log was replaced by a copy before it was archived.</summary>
    public bool HasGap { get; private set; }

    public BackupKeys Keys { get; set; } = BackupKeys.None;

    /// <summary>East shares the directory of the backups. The others send their parts to the home.</summary>
    public PartOptions PartsOf(string place, Database database) => new()
    {
        Maker = (image, order, send, cancel) =>
            new PartWriter(place == "east" ? Disk : Surroundings.NewDisk(), database, image, order, send).Write(Draw, cancel),
        Threads = Surroundings.Threads,
        ArchivedLsn = () => Reported?.GetValueOrDefault(place),
    };

    /// <summary>How far the places say that their archives reach. Null where they archive nothing.</summary>
    public IReadOnlyDictionary<string, long>? Reported { get; set; }

    /// <param name="whenCut">Called when the images are open.</param>
    public async Task<BackupManifest> BackUpAsync(CutOrder wish, bool isIncremental, Action whenCut, CancellationToken cancel)
    {
        Database home = bank.Home;
        (long second, long number) = home.TakeBackupSecond(0);
        await home.WaitDurableAsync(number, cancel);
        using ClusterCut cut = await bank.Coordinator.CutAsync(wish, cancel);
        whenCut();
        ClusterMark positions = await cut.ConfirmAsync();
        if (!cut.HasParts)
        {
            cut.MergeRows();
        }

        var order = new BackupOrder(Shelf, Describe(second, cut, positions.Home), home.InstanceUuid, [])
        {
            Parts = [.. positions.Parts.Select(part => new PartSource(
                part, cut.TablesOf(part.Replicaset), (sent, receive, stop) => cut.MakePartAsync(part.Replicaset, sent, receive, stop)))],
        };
        var writer = new BackupWriter(Disk, Draw) { Signer = Keys.Signers.FirstOrDefault(), Recipients = Keys.Readers };
        BackupLink? parent =
            isIncremental ? LogSince.FindParent(Disk, Shelf, TestOwner.Cluster, home.Reigns(), Keys, Keys.Readers, out _) : null;
        BackupManifest? made = null;
        await Surroundings.Threads.RunAsync("backup", () => made = parent is null
            ? writer.Write(order, cut.Image, cancel)
            : writer.Write(order, new LogSince(parent, OriginOf(home, TestOwner.Cluster), home.OpenCatchUp), cut.Image, cancel));
        return made!;
    }

    /// <summary>Archives what the replicasets have acknowledged. Nobody may be at work.</summary>
    public async Task ShipAsync(params string[] except)
    {
        await ShipAsync(bank.Home, Archive, TestOwner.Cluster);
        foreach (Database place in bank.Places.Where(place => !except.Contains(place.Key)).Select(place => place.Value.Database))
        {
            await ShipAsync(place, ArchiveRun.RootOfParts(Archive, TestOwner.Cluster), place.ReplicasetUuid);
        }
    }

    public PointInTimeSearch Search(string path = Shelf, bool hasArchive = true, bool verifies = true) =>
        new(Disk, path, hasArchive ? [Archive] : [], (_, _, _) => { }, CancellationToken.None)
        {
            AcceptsLess = true,
            Keys = Keys,
            Verifies = verifies,
            Time = Surroundings.Time,
        };

    /// <summary>The rows of a point, by table. A table that does not exist has none.</summary>
    public Func<uint, List<byte[]>> Read(PointInTime point)
    {
        var context = new ReplayContext(new UnsealedFiles(Disk, Keys), (_, _, _) => { }, CancellationToken.None);
        using ReplayedRows rows = BackupRows.Load(context, BackupChain.Read(Disk, point.Backup, Keys), point);
        using DatabaseImage image = rows.OpenImage();
        return Read(image);
    }

    /// <summary>Restores a backup into a directory, and returns the rows that a start finds there.</summary>
    public async Task<Func<uint, List<byte[]>>> RestoreAsync(string name)
    {
        string directory = $"/restored/{Draw()}";
        var storage = Surroundings.StorageOn(Disk) with { Time = new Harness.QuietTime(), Random = new Random(1) };
        var restoration = new Restoration(storage, Draw, (_, _, _) => { }) { Keys = Keys };
        await restoration.RunAsync(new RestoreOrder(Path.Combine(Shelf, name), directory), CancellationToken.None);
        var options = new StorageOptions { Directory = directory, CheckpointInterval = TimeSpan.Zero };
        await using Database found = await Database.OpenAsync(options, storage, CancellationToken.None);
        using DatabaseImage image = found.OpenImage();
        return Read(image);
    }

    /// <summary>Rows of two numbers, by the first.</summary>
    public static SortedDictionary<long, long> Pairs(List<byte[]> rows) =>
        new(rows.ToDictionary(row => Field(row, 0), row => Field(row, 1)));

    public static Func<uint, List<byte[]>> Read(DatabaseImage image)
    {
        var rows = new List<(uint Table, byte[] Row)>();
        image.Restrict(space => space >= SystemSpaces.FirstUserSpace);
        while (image.MoveNext())
        {
            rows.Add((image.SpaceId, image.Tuple.ToArray()));
        }

        ILookup<uint, byte[]> tables = rows.ToLookup(row => row.Table, row => row.Row);
        return table => [.. tables[table]];
    }

    private static long Field(byte[] row, int field)
    {
        var reader = new MsgPackReader(row);
        reader.ReadArrayHead();
        long first = reader.ReadInt64();
        return field == 0 ? first : reader.ReadInt64();
    }

    private static ArchiveOrigin OriginOf(Database database, Guid log) =>
        new(log, database.InstanceUuid, database.Reigns()[^1].Term, database.LogComponent, database.Reigns());

    private static BackupManifest Describe(long second, ClusterCut cut, LogPlace home) => new()
    {
        Name = BackupName.Of(second),
        Version = "1",
        Moment = cut.Time,
        ClusterName = "bank",
        ClusterUuid = TestOwner.Cluster,
        Instance = "home",
        Replicaset = "home",
        OtherReplicasets = cut.Owners,
        MissingReplicasets = cut.Absent,
        Term = home.Term,
        TermStart = home.TermStart,
    };

    private async Task ShipAsync(Database database, string root, Guid log)
    {
        long upTo = database.LogLsn;
        await database.WaitDurableAsync(database.AppliedLsn, CancellationToken.None);
        (Database? primary, ArchiveRun? run) = runs.GetValueOrDefault(log);
        if (run is null || primary != database)
        {
            run?.Dispose();
            long end = Math.Min(run?.Lsn ?? 0, database.Reigns()[^1].StartLsn - 1), oldest = database.OldestLogLsn() ?? 0;
            HasGap |= oldest > end;
            ArchiveSeal? seal = Keys.Readers.Count > 0 ? new ArchiveSeal(Keys.Signers.FirstOrDefault(), Keys.Readers) : null;
            run = ArchiveRun.Begin(Disk, root, OriginOf(database, log), Math.Max(end, oldest), fileBytes: 1, seal);
            runs[log] = (database, run);
        }

        using LogCatchUp rows = database.OpenCatchUp(run.Lsn, upTo)!;
        while (rows.TryRead(1 << 20, out ReadOnlyMemory<byte> read))
        {
            run.Append(read);
        }

        run.NoteMarks();
        run.NoteIdle(Surroundings.Time.GetUtcNow());
    }

    private Guid Draw() => new(Interlocked.Increment(ref drawn), 0, 0x4000, 0x80, 0, 0, 0, 0, 0, 0, 1);
}
