using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Log;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>One transaction of a history, and what a model says that was there behind it.</summary>
/// <param name="Rows">Of the table; null while there is none.</param>
internal sealed record Moment(long FirstLsn, long LastLsn, DateTimeOffset Time, string? Name, SortedDictionary<long, long>? Rows);

/// <summary>A database on the modelled disk whose log is archived, with all its moments remembered by a model.</summary>
internal sealed class ArchivedHistory(ModelledDisk disk) : IAsyncDisposable
{
    public const string Data = "/data", Shelf = "/backup", Restored = "/restored";
    public const uint Table = 2000;
    public static readonly Guid Cluster = Guid.Parse("c0000000-0000-4000-8000-000000000001"), Owner = Guid.Parse("11111111-2222-4333-8444-555555555555");
    private static readonly CancellationToken Never = CancellationToken.None;

    private QuietTime time = new();
    private SortedDictionary<long, long>? rows;
    private IArchiveWriter? run;
    private int drawn, begun;

    public ModelledDisk Disk { get; set; } = disk;

    /// <summary>Whose backups and logs these are.</summary>
    public Guid Uuid { get; set; } = Cluster;

    public string ClusterName { get; set; } = "demo";

    /// <summary>The instance's directory.</summary>
    public string Home { get; init; } = Data;

    public Database Database { get; private set; } = null!;

    public List<Moment> Moments { get; } = [];

    public string Archive { get; set; } = "/archive";

    public long Term { get; private set; }

    /// <summary>Backups and logs are signed with the first of them, encrypted for and read with all.</summary>
    public BackupKeys Keys { get; set; } = BackupKeys.None;

    /// <summary>What backups are written to and restored through, when that is not the disk itself.</summary>
    public IFileSystem? Through { get; set; }

    /// <summary>Where backups stand.</summary>
    public string Place { get; set; } = Shelf;

    public long ArchivedLsn => run?.Lsn ?? 0;

    public static async Task<ArchivedHistory> BeginAsync(ModelledDisk? disk = null, string home = Data)
    {
        var history = new ArchivedHistory(disk ?? new ModelledDisk()) { Home = home };
        await history.OpenAsync();
        history.Reign();
        return history;
    }

    /// <summary>With the table, and buckets beside the disk.</summary>
    /// <param name="leastPart">Bytes from which on a file is sent in parts.</param>
    public static async Task<ArchivedHistory> BeginAsync(ModelledBucket bucket, int leastPart)
    {
        ArchivedHistory history = await BeginAsync();
        history.Through = new ReachableFiles(history.Disk, _ => bucket, Never) { LeastPart = leastPart };
        history.Create();
        return history;
    }

    /// <summary>Another cluster begins in a directory on the same disk: in one that was restored, or in a copy.</summary>
    /// <param name="from">The moment whose rows are there.</param>
    public async Task<ArchivedHistory> BeginOtherAsync(string home, Guid uuid, Moment from, bool isCopy = false)
    {
        var other = new ArchivedHistory(Disk) { Home = home, Uuid = uuid, ClusterName = ClusterName, Archive = Archive, time = time, rows = from.Rows, Term = isCopy ? Term : 0 };
        other.Moments.Add(from);
        RestorePlace.FinishInterrupted(Disk, home, Replacement.Identity);
        await other.OpenAsync();
        if (isCopy)
            FormerCluster.Note(other.Database, new FormerCluster(Uuid, other.Database.LogLsn, time.GetUtcNow()));
        other.Reign();
        return other;
    }

    /// <summary>The clock that all of this goes by.</summary>
    public QuietTime Clock => time;

    public async Task OpenAsync() => Database = await Database.OpenAsync(
        new StorageOptions { Directory = Home, CheckpointInterval = TimeSpan.Zero, WalMaxSize = 20_000, InstanceUuid = Disk.DirectoryExists(Home) ? null : Owner }, new StorageEnvironment(Disk) { Time = time, Random = new Random(1) }, Never);

    /// <summary>The disk is another one now, as after a loss of power or on a copy; what was committed up to an LSN is known to be there.</summary>
    public async Task GoOnAsync(ModelledDisk found, long upTo = long.MaxValue)
    {
        EndRun();
        await Database.DisposeAsync();
        Disk = found;
        Moments.RemoveAll(moment => moment.LastLsn > upTo);
        rows = Moments[^1].Rows;
        await OpenAsync();
        Reign();
    }

    /// <summary>A new term begins, as after a failover; somebody else archives it.</summary>
    public void Reign()
    {
        run?.Dispose();
        run = null;
        Take(() => Database.BeginReign(++Term));
    }

    public void Put(params (long Key, long Value)[] pairs) => Change(transaction =>
    {
        foreach ((long key, long value) in pairs)
            TestTables.Put(transaction, Table, key, value);
    }, present => Array.ForEach(pairs, pair => present![pair.Key] = pair.Value));

    public void Create()
    {
        Change(transaction => TestTables.Create(transaction, Table, withSecondary: true), _ => rows = []);
    }

    public void Drop() => Change(transaction => TestTables.Drop(transaction, Table), _ => rows = null);

    public bool HasTable => rows is not null;

    public void Name(string name) => Take(() => Database.MarkRestorePoint(name), name);

    /// <summary>Any transaction, with what it does to the model's rows.</summary>
    public void Change(Action<Transaction> change, Action<SortedDictionary<long, long>?> note)
    {
        rows = rows is null ? null : new SortedDictionary<long, long>(rows);
        Take(() =>
        {
            using Transaction transaction = Database.BeginTransaction(IsolationLevel.ReadCommitted, false);
            change(transaction);
            transaction.Commit();
        }, after: () => note(rows));
    }

    /// <summary>A transaction of the storage's own rows, which the model does not know.</summary>
    public void Write(Action<Transaction> change) => Change(change, _ => { });

    /// <summary>Archives what is there, as a primary does that begins or goes on; the reader gives pieces of so many bytes.</summary>
    /// <param name="from">Where a new run begins, when it is not to find that out: a gap.</param>
    public void Ship(int bytes = 1 << 20, long? upTo = null, long fileBytes = 64 << 20, long? from = null)
    {
        IReadOnlyList<ReignRow> reigns = Database.Reigns();
        run ??= Begin(new ArchiveOrigin(Uuid, Database.InstanceUuid, Term, Database.LogComponent, reigns) { Continues = FormerCluster.Of(Database) }, from, fileBytes);
        using LogCatchUp log = Database.OpenCatchUp(run.Lsn, upTo ?? long.MaxValue)!;
        while (log.TryRead(bytes, out ReadOnlyMemory<byte> read))
            run.Append(read);
    }

    private IArchiveWriter Begin(ArchiveOrigin origin, long? from, long fileBytes)
    {
        bool isInBucket = BackupPath.IsInBucket(Archive);
        IFileSystem files = isInBucket ? Through! : Disk;
        long place = from ?? ArchiveIndex.Read(files, [Archive], Uuid, origin.Reigns, from: Database.OldestLogLsn()!.Value).WhereToGoOn(Database.OldestLogLsn()!.Value);
        ArchiveSeal? seal = Keys.Signers.Count + Keys.Readers.Count > 0 ? new ArchiveSeal(Keys.Signers.FirstOrDefault(), Keys.Readers) : null;
        return isInBucket ? new BucketArchive(files, Archive, origin, place, begun++, fileBytes, seal) : ArchiveRun.Begin(files, Archive, origin, place, fileBytes, seal);
    }

    /// <summary>The archiver has nothing to do.</summary>
    public void NoteIdle() => run!.NoteIdle(time.GetUtcNow());

    /// <summary>The archiver ends: cleanly, or as if it was killed.</summary>
    public void EndRun(bool cleanly = false)
    {
        if (cleanly)
            run?.Finish();
        run?.Dispose();
        run = null;
    }

    public BackupManifest BackUp(params string[] others) => BackUp(isIncremental: false, others);

    /// <summary>An incremental backup on the newest one; an <see cref="InvalidOperationException"/> tells why there cannot be one.</summary>
    public BackupManifest Continue(CancellationToken cancel = default) => BackUp(isIncremental: true, [], cancel);

    private BackupManifest BackUp(bool isIncremental, string[] others, CancellationToken cancel = default)
    {
        long second = Database.TakeBackupSecond(time.GetUtcNow().ToUnixTimeSeconds()).Second;
        Remember(null);
        using DatabaseImage image = Database.OpenImage();
        IReadOnlyList<ReignRow> reigns = Database.Reigns();
        var about = new BackupManifest
        {
            Name = BackupName.Of(second), Version = "1", Moment = time.GetUtcNow(), ClusterName = ClusterName, ClusterUuid = Uuid, Instance = "i", Replicaset = "r", OtherReplicasets = others, Term = Term, TermStart = reigns[^1].StartLsn,
        };
        var order = new BackupOrder(Place, about, Database.InstanceUuid, []);
        var writer = new BackupWriter(Through ?? Disk, Draw) { Signer = Keys.Signers.FirstOrDefault(), Recipients = Keys.Readers };
        BackupManifest made = !isIncremental ? writer.Write(order, image, cancel)
            : LogSince.FindParent(Through ?? Disk, Place, Uuid, reigns, Keys, Keys.Readers, out string reason) is not { } parent ? throw new InvalidOperationException(reason)
            : writer.Write(order, new LogSince(parent, new ArchiveOrigin(Uuid, Database.InstanceUuid, Term, Database.LogComponent, reigns) { Continues = FormerCluster.Of(Database) }, Database.OpenCatchUp), image, cancel);
        Database.KeepLogForBackups(made.Lsn, isIncremental);
        Remember(null);
        time.Advance(TimeSpan.FromMilliseconds(5));
        return made;
    }

    public BackupCheck Verify(string name) => BackupCheck.Run(Through ?? Disk, Path.Combine(Place, name), (_, _) => { }, Never, keys: Keys);

    /// <summary>Restores a backup, and gives what a start finds.</summary>
    public async Task<SortedDictionary<long, long>?> RestoreAsync(string name)
    {
        string backup = Path.Combine(Place, name);
        await Replacement.RunAsync(Through ?? Disk, Restored, backup, place => Restoration().RunAsync(new RestoreOrder(backup, place), Never));
        return await ReadAsync(Disk, Restored);
    }

    public PointInTime Find(RecoveryTarget target, params string[] archives) => Search(Place, archives.Length > 0 ? archives : [Archive]).Find(target);

    public PointInTimeSearch Search(string path, string[] archives, ClusterWish? whose = null, bool acceptsLess = false) =>
        new(Through ?? Disk, path, archives, (_, _, _) => { }, Never) { Keys = Keys, Time = time, Whose = whose ?? ClusterWish.Any, AcceptsLess = acceptsLess };

    public Task RestoreAsync(PointInTime point, string directory = Restored) =>
        Replacement.RunAsync(Through ?? Disk, directory, point.Backup, place => Restoration().RunAsync(new RestoreOrder(point.Backup, place), point, Never));

    /// <summary>Restores a moment, and compares what a start finds with what the model says.</summary>
    public async Task CheckAsync(RecoveryTarget target, Moment expected)
    {
        PointInTime point = Find(target);
        Assert.Equal((expected.LastLsn, target), (point.Place.Lsn, target));
        await RestoreAsync(point);
        Assert.Equal(expected.Rows, await ReadAsync(Disk, Restored));
    }

    /// <summary>The table as a start finds it; null when there is none.</summary>
    public static async Task<SortedDictionary<long, long>?> ReadAsync(ModelledDisk disk, string directory)
    {
        RestorePlace.FinishInterrupted(disk, directory, Replacement.Identity);
        await using Database found = await Database.OpenAsync(
            new StorageOptions { Directory = directory, CheckpointInterval = TimeSpan.Zero }, new StorageEnvironment(disk) { Time = new QuietTime(), Random = new Random(1) }, Never);
        return found.Schema.Space(Table) is null ? null : TestTables.Read(found, Table);
    }

    private Restoration Restoration() => new(new StorageEnvironment(Through ?? Disk) { Time = time }, Draw, (_, _, _) => { }) { Keys = Keys };

    public static void CopyFiles(ModelledDisk from, ModelledDisk to, string directory) => CopyFiles(from, to, directory, directory);

    public static void CopyFiles(ModelledDisk from, ModelledDisk to, string directory, string target)
    {
        to.CreateDirectory(target);
        foreach (FileEntry entry in from.List(directory))
        {
            (string path, string copy) = (Path.Combine(directory, entry.Name), Path.Combine(target, entry.Name));
            if (entry.IsDirectory)
                CopyFiles(from, to, path, copy);
            else
                to.Place(copy, from.Fetch(path));
        }
    }

    public async ValueTask DisposeAsync()
    {
        run?.Dispose();
        await Database.DisposeAsync();
    }

    private Guid Draw() => new(++drawn, 0, 0x4000, 0x80, 0, 0, 0, 0, 0, 0, 1);

    private void Take(Action commit, string? name = null, Action? after = null)
    {
        commit();
        after?.Invoke();
        Remember(name);
        time.Advance(TimeSpan.FromMilliseconds(Moments.Count % 3 * 4));
    }

    private void Remember(string? name)
    {
        if (Moments.Count > 0 && Database.LogLsn == Moments[^1].LastLsn)
            return;
        Database.WaitDurableAsync(Database.AppliedLsn, Never).AsTask().Wait();
        long first = Moments.Count == 0 ? 1 : Moments[^1].LastLsn + 1;
        Moments.Add(new Moment(first, Database.LogLsn, Database.NewestSharedTime()!.Value, name, rows));
    }
}
