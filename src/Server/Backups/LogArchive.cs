using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>The archive of the log (docs/internals/backup.md): the primary of each replicaset that may hold rows writes its own.</summary>
internal sealed class LogArchive(InstanceContext here, Membership member, InstanceRows rows, MarkReport marks)
{
    private static readonly TimeSpan LastShipment = TimeSpan.FromSeconds(2), ShipmentBeforeFence = TimeSpan.FromMilliseconds(750);

    private readonly CancellationTokenSource archiveEnds = new();

    /// <summary>The archiver of <c>archive_dir</c>, and then one for each further repository. None waits for another.</summary>
    private volatile LogArchiver[] archivers = [];

    private LogArchiver? First => archivers.FirstOrDefault();

    public SharedArchive Shared { get; } = new(here, member);

    /// <summary>All zero where the log is not archived.</summary>
    public ArchiveFigures Figures => First?.Figures ?? new(0, null, null, 0, null);

    /// <inheritdoc cref="LogArchiver.ArchivedLsn"/>
    public long? ArchivedLsn => First is null ? null : First.ArchivedLsn ?? 0;

    /// <summary>The archives that this instance writes as a primary, and the UUID of its log there; otherwise null.</summary>
    public (string[] Roots, Guid Log)? Written => archivers.Length > 0 && Archived is { } path
        ? ([.. archivers.Select(target => target.Root)], LogOf(path))
        : null;

    /// <summary>The rows whose log this instance archives. The archive of a standby begins at its promotion.</summary>
    private DataPath? Archived => rows.Data is { Node.Role: ReplicationRole.Primary } path && !path.IsStandby ? path : null;

    private Task archiving = Task.CompletedTask;

    public void Begin()
    {
        if (!member.IsHome && !BackupParts.MayHoldRows(member.Model, member.Self))
        {
            return;
        }

        if (here.Config.ArchiveDir is { } directory)
        {
            archiving = Start(directory);
        }
        else if (!member.IsHome)
        {
            archiving = Task.Run(async () => await (await Shared.FindAsync(archiveEnds.Token) is { } shared ? Start(shared) : Task.CompletedTask));
        }
    }

    private Task Start(string directory)
    {
        archivers = [.. here.Config.Repositories.Select(repository => repository.ArchiveDir).Prepend(directory).Select(ArchiverOf)];
        return Task.WhenAll(archivers.Select(target => Task.Run(() => ArchiveAsync(target, archiveEnds.Token))));
    }

    private LogArchiver ArchiverOf(string directory)
    {
        string root = member.IsHome ? directory : ArchiveRun.RootOfParts(directory, member.Identity.ClusterUuid);
        return new LogArchiver(BackupPath.IsInBucket(root) ? here.Reachable : here.Files.Disk, root, here.Time, here.Loggers.CreateLogger("Archive")) { Keys = new(ReadArchiveSeal, here.Time) };
    }

    private Guid LogOf(DataPath path) => member.IsHome ? member.Identity.ClusterUuid : path.Database.ReplicasetUuid;

    /// <summary>The keys of backups are those of the archive.</summary>
    private ArchiveSeal? ReadArchiveSeal()
    {
        try
        {
            return here.Config.BackupSigningKey is null && here.Config.BackupEncryptionKey is null ? null
                : new ArchiveSeal(BackupKeyFiles.Read(here.Config.BackupSigningKey, BackupKeys.ReadSigner), BackupKeyFiles.Read(here.Config.BackupEncryptionKey, BackupKeys.ReadRecipients) ?? []);
        }
        catch (DbException unusable)
        {
            throw new IOException(unusable.Message, unusable);
        }
    }

    /// <summary>An archive leads nowhere without a backup. On the side: the disk with the backups may hang. A cluster that goes on from another one gets its first by itself (<see cref="BackupPolicy.WantsFirst"/>).</summary>
    private void AdviseBackup(Database database)
    {
        try
        {
            if (FormerCluster.Of(database).Count == 0 && !BackupShelf.List(here.Reachable, here.Config.BackupDir).Any(backup => backup.Manifest?.ClusterUuid == member.Identity.ClusterUuid))
            {
                here.Log.LogWarning("the log is archived, but {Directory} has no backup of this cluster: the archive cannot be restored without a backup; run BACKUP unless you have one elsewhere", here.Config.BackupDir);
            }
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            here.Log.LogWarning("the backups in {Directory} cannot be listed: {Reason}", here.Config.BackupDir, unreadable.Message);
        }
    }

    /// <summary>True when the instance has been asked to stop.</summary>
    public bool IsStopping { get; set; }

    /// <summary>The successor of a stopping primary may be stopping too, so that nobody would archive the last commits.</summary>
    public Task ShipBeforeFenceAsync() => IsStopping ? WaitShippedAsync(ShipmentBeforeFence) : Task.CompletedTask;

    /// <summary>When no session writes any more: waits a moment for the rest to be archived.</summary>
    public async Task EndAsync()
    {
        await WaitShippedAsync(LastShipment);
        foreach (LogArchiver late in Owing())
        {
            here.Log.LogWarning(
                "the archive {Root} lacks the last commits; if this replicaset does not start again, run BACKUP", late.Root);
        }

        await archiveEnds.CancelAsync();
        await archiving;
        archiveEnds.Dispose();
    }

    private async Task WaitShippedAsync(TimeSpan limit)
    {
        for (long begun = here.Time.GetTimestamp(); Owing().Any() && here.Time.GetElapsedTime(begun) < limit;)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(10), here.Time);
        }
    }

    /// <summary>Also when the archiver does not know yet how far the archive reaches.</summary>
    private IEnumerable<LogArchiver> Owing() =>
        Archived is { Node: var node } ? archivers.Where(target => (target.ArchivedLsn ?? -1) < node.CommitLsn) : [];

    private async Task ArchiveAsync(LogArchiver target, CancellationToken cancel)
    {
        while (!cancel.IsCancellationRequested)
        {
            Task next = here.Changes.Next;
            if (Archived is { } path)
            {
                await ArchiveAsync(target, path, cancel);
            }

            await Task.WhenAny(next, Task.Delay(rows.UntilLook(), here.Time, cancel));
        }
    }

    /// <summary>Until the term ends.</summary>
    private async Task ArchiveAsync(LogArchiver target, DataPath path, CancellationToken cancel)
    {
        path.Database.PinLogForArchive(() => path.Node.Role == ReplicationRole.Primary ? archivers.Min(one => one.ArchivedLsn ?? 0) : null);
        _ = member.IsHome && target == First ? Task.Run(() => AdviseBackup(path.Database), cancel) : null;
        Guid log = LogOf(path);
        try
        {
            await path.Node.ReadCommittedAsync((committed, ended) => target.RunAsync(path.Database, committed, log, ended), cancel);
        }
        catch (Exception ended)
        {
            // the root of the archiving: whatever it was, the database goes on, and the archive from where it ends
            bool isExpected = ended is OperationCanceledException or PeerException;
            here.Log.Log(isExpected ? LogLevel.Debug : LogLevel.Error, ended, "archiving has stopped for now");
            await Task.WhenAny(Task.Delay(isExpected ? TimeSpan.Zero : TimeSpan.FromSeconds(10), here.Time, cancel));
        }

        await target.EndAsync(isLast: cancel.IsCancellationRequested && path.Node is { Role: ReplicationRole.Primary, IsCutOff: false }
            && target.ArchivedLsn >= path.Node.CommitLsn);
    }

    public void Measure(Scrape scrape)
    {
        if (First is { } target && Archived is not null)
        {
            scrape.Set("pico_archive_lsn", target.ArchivedLsn ?? 0);
            scrape.Set("pico_archive_lag_seconds", Math.Max(target.Exposure.TotalSeconds, marks.Exposure.TotalSeconds));
            scrape.Set("pico_archive_gaps_total", archivers.Sum(one => one.Gaps));
            scrape.Set("pico_archive_failures_total", target.Failures);
            foreach (LogArchiver further in archivers.Skip(1))
            {
                scrape.Set("pico_repository_lag_seconds", further.Exposure.TotalSeconds, further.Root);
            }
        }
    }

    private IReadOnlyList<RecoveryStretch> FindWindow(IFileSystem reachable, string root, Guid cluster)
    {
        var clusters = ShelfClusters.Read(reachable, here.Config.BackupDir, [root]);
        return clusters.Find(cluster) is { } own
            ? RecoveryWindow.Of(reachable, here.Config.BackupDir, [root], clusters, own)
            : RecoveryWindow.Of(reachable, here.Config.BackupDir, [root], cluster);
    }

    /// <summary>Rows of <c>_pico_recovery_window</c>. Not from the archive's disk for longer than some seconds: it may hang.</summary>
    public IReadOnlyList<RecoverySpan> TellWindow()
    {
        string root = here.Config.ArchiveDir!;
        Guid cluster = member.Identity.ClusterUuid;
        Task<IReadOnlyList<RecoveryStretch>> looking = Task.Run(() => FindWindow(here.Reachable, root, cluster));
        try
        {
            if (!looking.Wait(BackupShelfView.Limit))
            {
                throw new DbException(SqlStates.IoError, $"the archive {root} does not respond");
            }
        }
        catch (AggregateException failed) when (failed.InnerException is IOException or UnauthorizedAccessException)
        {
            throw new DbException(SqlStates.IoError, $"the archive {root} cannot be read: {failed.InnerException.Message}", cause: failed.InnerException);
        }

        List<RecoverySpan> spans = [.. looking.Result.Select(stretch => new RecoverySpan(
            stretch.Backup is null ? "gap" : "reachable", stretch.FromLsn, stretch.ToLsn, stretch.From, stretch.To, stretch.Backup, stretch.Note.Length > 0 ? stretch.Note : null))];
        if (marks.Pending() is { } unmarked)
        {
            spans.Add(unmarked);
        }
        else if (member.IsHome && Archived is { Node: var node })
        {
            long? archived = First?.ArchivedLsn;
            if (archived is null || archived < node.CommitLsn)
            {
                DateTimeOffset now = here.Time.GetUtcNow();
                TimeSpan exposure = First?.Exposure ?? TimeSpan.Zero;
                spans.Add(new RecoverySpan("pending", archived + 1, node.CommitLsn, now - exposure, now, null, $"not archived yet, for {exposure.TotalSeconds:F1} s"));
            }
        }

        return spans;
    }
}
