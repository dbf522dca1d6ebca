using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>What to restore, and where.</summary>
/// <param name="Backup">Directory of the backup.</param>
/// <param name="Directory">The caller's own, and without data (<see cref="RestorePlace"/> has one where there are data); made when missing.</param>
public sealed record RestoreOrder(string Backup, string Directory)
{
    public string Backup { get; } = Path.TrimEndingDirectorySeparator(Backup);

    /// <summary>Whose rows they are, for the cluster that will begin with them; null where nobody knows.</summary>
    public Guid? Cluster { get; init; }

    /// <summary>All that it needs was read and found good just before (<see cref="PointInTimeSearch"/>).</summary>
    public bool IsVerified { get; init; }

    /// <summary>Learns the tables whose rows stay in the backup for now; null: all rows are wanted.</summary>
    public LaterTables? Later { get; init; }

    /// <summary>The directory starts a standby cluster, at the cut of a backup that is given as a point in time.</summary>
    public bool IsStandby { get; init; }
}

/// <summary>
/// Lays a backup down as the directory of one instance, which then begins a cluster of its own.
///
/// N1 Nothing is written before every byte of the backup, and of all that it is built on, was read and found good.
/// N2 The directory holds nothing that a start would take for data before they are whole and synced.
/// N3 It succeeds only when the rows, loaded as a start loads them, are those of the manifest.
/// The rows of an incremental backup, and of a point in time, are made in memory first, and laid down from there as a backup's are: so the same holds.
/// With <see cref="RestoreOrder.Later"/> the rows of sharded tables are left out of all this; <see cref="BackedRows"/> gives them.
/// </summary>
public sealed partial class Restoration(StorageEnvironment environment, Func<Guid> newUuid, Action<string, long, long> progress)
{
    /// <summary>What is asked of the backup, and opens it.</summary>
    public BackupKeys Keys { get; init; } = BackupKeys.None;

    /// <summary>Reads <see cref="BackupOmissions.AwaitedBackups"/> from the SQL catalog.</summary>
    public Func<DatabaseImage, IReadOnlyList<string>> AwaitedIn { get; init; } = _ => [];

    /// <summary>What the restored directory lacks. Null until its rows were compared.</summary>
    public BackupOmissions? Omitted { get; private set; }

    private IFileSystem Files => environment.Files;

    /// <summary>Where backups are read from.</summary>
    private UnsealedFiles Source => new(Files, Keys);

    /// <summary>Throws <see cref="BackupException"/> when it cannot be done, with all that the check found.</summary>
    public async Task<BackupManifest> RunAsync(RestoreOrder order, CancellationToken cancel)
    {
        // Rows that are restored now are compared when they are loaded, so they need no pass of their own.
        bool areRowsVerified = order.IsVerified || order.Later is not null;
        BackupManifest manifest = order.IsVerified ? BackupManifest.Read(Files, order.Backup, Keys)
            : Verify(order.Backup, areRowsVerified, cancel);
        if (order.Later is not null && manifest.Parent is not null)
            throw new BackupException($"{manifest.Name} is an incremental backup: rows can be loaded later only from a full backup; nothing was changed");
        try
        {
            IReadOnlyList<BackedTable> wanted = LayDown(order with { Cluster = manifest.ClusterUuid }, manifest, cancel);
            await CompareAsync(order.Directory, wanted, manifest.Omitted?.Cookie == true, cancel).ConfigureAwait(false);
            return manifest;
        }
        catch (Exception wrong) when (wrong is CorruptionException or BackupException && !areRowsVerified)
        {
            // Either the backup or the directory's disk is at fault. If it is the backup, this says what is damaged.
            Verify(order.Backup, withRows: true, cancel);
            throw;
        }
    }

    private BackupManifest Verify(string backup, bool withRows, CancellationToken cancel)
    {
        void Report(long done, long total) => progress("verifying", done, total);
        BackupCheck check = withRows
            ? BackupCheck.Run(Files, backup, Report, cancel, replays: false, Keys)
            : BackupCheck.RunOnBytes(Files, backup, Report, Keys, cancel);
        return check.Manifest is not { } manifest || check.Damage.Count > 0 ? throw new BackupException($"{backup} cannot be restored, and nothing was changed:\n  {string.Join("\n  ", check.Damage)}")
            : check.Unread is not null ? throw new BackupException($"{check.Unread}; nothing was changed")
            : manifest;
    }

    /// <summary>Lays a point in time down, as <see cref="PointInTimeSearch"/> has found it. Returns the number of its rows.</summary>
    public async Task<long> RunAsync(RestoreOrder order, PointInTime point, CancellationToken cancel)
    {
        BackupChain chain = BackupChain.Read(Files, point.Backup, Keys);
        IReadOnlyList<BackedTable> tables;
        using (ReplayedRows rows = BackupRows.Load(Replays(cancel), chain, point))
        {
            if (order.IsStandby)
                StandbyRows.Begin(rows, point.Manifest);
            Files.CreateDirectory(order.Directory);
            RequireRoom(order.Directory, chain.Bytes);
            tables = LayDown(order with { Cluster = point.Cluster }, rows, point.Place.Lsn, cancel);
        }
        await CompareAsync(order.Directory, tables, point.Manifest.Omitted?.Cookie == true, cancel).ConfigureAwait(false);
        return tables.Sum(table => table.Rows);
    }

    /// <summary>Lays down what is left of a cluster without its home. Returns the number of its rows.</summary>
    public async Task<long> RunAsync(RestoreOrder order, Salvage salvage, CancellationToken cancel)
    {
        Files.CreateDirectory(order.Directory);
        IReadOnlyList<BackedTable> tables = LayDown(order with { Cluster = salvage.Point.Cluster }, salvage.Rows, salvage.Lsn, cancel);
        salvage.Dispose();
        await CompareAsync(order.Directory, tables, salvage.Point.Manifest.Omitted?.Cookie == true, cancel).ConfigureAwait(false);
        return tables.Sum(table => table.Rows);
    }

    private ReplayContext Replays(CancellationToken cancel) => new(Source, progress, cancel);

    private static void Compare(string what, IEnumerable<BackedTable> wanted, IEnumerable<BackedTable> found)
    {
        string[] differences = [.. BackupCheck.Differences(wanted.Where(table => !StandaloneRows.TellWhoSomebodyIs(table.Id)), found)];
        if (differences.Length > 0)
            throw new BackupException($"{what} does not hold the expected rows: do not use it\n  {string.Join("\n  ", differences)}");
    }

    private void RequireRoom(string directory, long bytes)
    {
        long free = Files.AvailableBytes(directory);
        if (free < bytes)
            throw new BackupException($"{directory}: {free} bytes are free, and {bytes} are needed; nothing was changed");
    }

    /// <summary>Lays the rows at a backup's cut down. Gives the census that they must have.</summary>
    private IReadOnlyList<BackedTable> LayDown(RestoreOrder order, BackupManifest manifest, CancellationToken cancel)
    {
        BackupChain chain = BackupChain.Read(Files, order.Backup, Keys);
        using ReplayedRows? rows = manifest.Parent is null ? null : BackupRows.Load(Replays(cancel), chain);
        Files.CreateDirectory(order.Directory);
        RequireRoom(order.Directory, order.Later is null ? chain.Bytes : 0); // how much of it is definitions nobody knows yet
        return rows is null ? LayDown(order, chain.Links[0], cancel) : LayDown(order, rows, manifest.Lsn, cancel);
    }

    /// <summary>A full backup is copied block by block if it is one snapshot and all of it is wanted, otherwise row by row.</summary>
    private IReadOnlyList<BackedTable> LayDown(RestoreOrder order, BackupLink backup, CancellationToken cancel)
    {
        var snapshot = new RestoredSnapshot(environment, newUuid, order);
        if (order.Later is null && backup.Manifest.Parts.Count == 0)
            snapshot.Copy(Source, backup.SnapshotPath, Report, cancel);
        else
            snapshot.Write(LogFileReader.ReadHeader(Source, backup.SnapshotPath).VClock, ReadRows);
        if (snapshot.HeadDifferences(backup.Manifest.Tables).FirstOrDefault() is { } difference)
            throw new BackupException($"{backup.Directory} does not match its manifest: {difference}");
        return snapshot.Expect(backup.Manifest.Tables.Except(order.Later?.Of(backup.Manifest) ?? []));

        void Report(long done, long total) => progress("writing", done, total);

        void ReadRows(RowTaker add) => SnapshotRows.Read(Source, backup, Take(add), Report, cancel);

        RowTaker Take(RowTaker add) => order.Later is not { } later ? add : (spaceId, tuple) =>
        {
            if (!later.Has(spaceId, tuple))
                add(spaceId, tuple);
        };
    }

    /// <summary>Rows that were made in memory. Gives their census.</summary>
    private IReadOnlyList<BackedTable> LayDown(RestoreOrder order, ReplayedRows rows, long lsn, CancellationToken cancel)
    {
        using DatabaseImage image = rows.OpenImage();
        return LayDown(order, image, lsn, cancel);
    }

    private IReadOnlyList<BackedTable> LayDown(RestoreOrder order, DatabaseImage image, long lsn, CancellationToken cancel)
    {
        var census = new TableCensus();
        var snapshot = new RestoredSnapshot(environment, newUuid, order);
        snapshot.Write(VClock.Of(1, lsn), add =>
        {
            progress("writing", 0, 100);
            while (image.MoveNext())
            {
                cancel.ThrowIfCancellationRequested();
                add(image.SpaceId, image.Tuple);
                census.Add(image.SpaceId, image.Tuple);
            }
        });
        return snapshot.Expect(census.Tables());
    }

    /// <summary>For a directory that is opened to be looked at: whatever was in it has room.</summary>
    private static StorageOptions OptionsOf(string directory, WalMode mode) =>
        new() { Directory = directory, WalMode = mode, MemtxMemory = long.MaxValue / 4, MaxTupleSize = int.MaxValue / 4, CheckpointInterval = TimeSpan.Zero };

    /// <summary>Opens the directory as a start does, and counts what came into memory (N3).</summary>
    private async Task CompareAsync(string directory, IReadOnlyList<BackedTable> wanted, bool hadCookie, CancellationToken cancel)
    {
        Database database = await Database.OpenAsync(OptionsOf(directory, WalMode.Fsync), environment with { OnRecoveryProgress = (done, total) => progress("loading", done, total) }, cancel).ConfigureAwait(false);
        await using (database.ConfigureAwait(false))
        {
            using DatabaseImage image = database.OpenImage();
            Compare(directory, wanted, TableCensus.OfShared(image, cancel));
            Omitted = BackupOmissions.Of(database.Schema, hadCookie) with { AwaitedBackups = AwaitedIn(image) };
        }
    }
}
