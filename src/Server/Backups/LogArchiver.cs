using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Sql.SystemViews;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>
/// Ships the log of a replicaset's primary into the archive while it is primary (docs/internals/backup.md).
///
/// Z1 Whatever the archive's disk does, also when it hangs, nothing of the database waits for it: it is touched only by tasks that hold nothing but their own buffers.
/// Z2 After a failure it goes on from where the archive ends durably, as long as the database's logs reach back there.
/// Z3 Where they do not, there is a gap: it is told in the log, counted, and seen in <c>_pico_recovery_window</c> until a backup comes behind it.
/// Z4 An archive that holds rows of its own term, or a later one, that it has not written itself is of another history: it writes nothing there.
/// One task at a time runs it; what it tells of itself may be read by all.
/// </summary>
internal sealed class LogArchiver(IFileSystem files, string root, TimeProvider time, ILogger log)
{
    /// <summary>An exposure above this is told in the log.</summary>
    private static readonly TimeSpan Alarm = TimeSpan.FromSeconds(5);

    /// <summary>So often it notes that nothing was committed: each time costs a storage that counts its calls one.</summary>
    private readonly TimeSpan idlePace = BackupPath.IsInBucket(root) ? TimeSpan.FromMinutes(1) : TimeSpan.FromSeconds(1);

    /// <summary>So often at most it notes the newest marks beside the logs.</summary>
    private readonly TimeSpan marksPace = TimeSpan.FromMilliseconds(BackupPath.IsInBucket(root) ? 10_000 : 400);

    private static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1), EndLimit = TimeSpan.FromSeconds(1);

    private const int PieceBytes = 4 << 20;

    /// <summary>Nothing is archived while a run cannot get its keys.</summary>
    public ArchiveKeys Keys { get; init; } = new(static () => null, time);

    /// <summary>Each time costs the disk a sync, and a storage that counts its calls several of them.</summary>
    private readonly TimeSpan pace = TimeSpan.FromMilliseconds(BackupPath.IsInBucket(root) ? 500 : 150);

    private IArchiveWriter? run;
    private volatile ArchiveFigures figures = new(0, null, null, 0, null);
    private int begun;
    private Task working = Task.CompletedTask;
    private string problem = "the archive is being scanned";
    private long archived = -1;
    private long term;
    private long owesSince;
    private bool isAlarmed;
    private bool hasWarned;

    /// <summary>Everything up to here is archived; null while that is not known, and when this instance does not archive.</summary>
    public long? ArchivedLsn => Volatile.Read(ref archived) is >= 0 and var lsn ? lsn : null;

    /// <summary>How old the oldest commit is, at most, that is not archived; zero when all are.</summary>
    public TimeSpan Exposure => Volatile.Read(ref owesSince) is > 0 and var since ? time.GetElapsedTime(since) : TimeSpan.Zero;

    public string Root => root;

    public long Gaps { get; private set; }

    public long Failures { get; private set; }

    /// <summary>What pg_stat_archiver shows.</summary>
    public ArchiveFigures Figures => figures with { Lsn = ArchivedLsn, Failures = Failures };

    /// <summary>Archives until the term ends. <see cref="EndAsync"/> must follow.</summary>
    public async Task RunAsync(Database database, CommittedLog committed, Guid cluster, CancellationToken cancel)
    {
        Volatile.Write(ref owesSince, time.GetTimestamp());
        var origin = new ArchiveOrigin(cluster, database.InstanceUuid, committed.Term, database.LogComponent, await committed.WaitReignsAsync(cancel)) { Continues = FormerCluster.Of(database) };
        while (true)
        {
            try
            {
                if (ArchivedLsn is null)
                {
                    await FindPlaceAsync(database, origin, cancel);
                }

                await ShipAsync(database, committed, origin, cancel);
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or CorruptionException)
            {
                problem = failure.Message;
                Failures++;
                figures = figures with { LastFailure = time.GetUtcNow() };
                Abandon();
                LookAtExposure();
                await Task.Delay(RetryAfter, time, cancel);
            }
        }
    }

    /// <summary>This instance archives no more for now: its log is closed, if its disk lets it.</summary>
    /// <param name="isLast">The replicaset stops with this instance. The archive then counts as complete until its next run.</param>
    public async Task EndAsync(bool isLast)
    {
        IArchiveWriter? last = run;
        run = null;
        Volatile.Write(ref archived, -1);
        Volatile.Write(ref owesSince, 0);
        Task end = working.ContinueWith(
            written =>
            {
                using (last)
                {
                    if (written.IsCompletedSuccessfully)
                    {
                        last?.Finish(isLast);
                        last?.NoteMarks();
                    }
                }
            }, TaskScheduler.Default);
        try
        {
            await end.WaitAsync(EndLimit, time);
        }
        catch (Exception left) when (left is TimeoutException or IOException or UnauthorizedAccessException)
        {
            log.LogInformation("the last log file in the archive was left unfinished: {Reason}", left.Message);
        }
    }

    private async Task FindPlaceAsync(Database database, ArchiveOrigin origin, CancellationToken cancel)
    {
        long oldest = database.OldestLogLsn() ?? database.SyncedLogLsn;
        bool isNew = term != origin.Term;
        (long place, long end, bool wasSealed) = await OnTargetAsync(
            () =>
            {
                ArchiveIndex archive = ArchiveIndex.Read(files, [root], origin.Cluster, origin.Reigns, from: oldest);
                return archive.Logs.FirstOrDefault(log => log.Term > origin.Term || (isNew && log.Term == origin.Term)) is { } later
                    ? throw new IOException(
                        $"{later.Path} is from term {later.Term}, and the current term is {origin.Term}: either there is a newer primary already, "
                        + "or this instance was restored from a disk image; in that case set a new archive_dir and run BACKUP")
                    : (archive.WhereToGoOn(oldest), archive.End, archive.Logs.Count > 0 && archive.Logs[^1].IsSealed && Keys.Take() is null);
            }, cancel);
        term = origin.Term;
        if (end > 0 && end < place)
        {
            TellGap(end, place);
        }

        if (wasSealed)
        {
            log.LogWarning("the archive {Root} is neither signed nor encrypted starting at LSN {Lsn}, unlike its earlier files: this instance has no backup_signing_key and no backup_encryption_key", root, place + 1);
        }

        Volatile.Write(ref archived, place);
        log.LogInformation("archiving the log in {Root} starting at LSN {Lsn}", root, place);
    }

    private async Task ShipAsync(Database database, CommittedLog committed, ArchiveOrigin origin, CancellationToken cancel)
    {
        string data = database.Options.Directory;
        long noted = 0, notedMarks = 0, notedUpTo = -1;
        while (true)
        {
            DateTimeOffset now = time.GetUtcNow();

            // Without a lease, a successor may have committed before this moment.
            bool isCurrent = committed.IsCurrent;
            long place = archived, looked = time.GetTimestamp(), commit = committed.CommitLsn;
            if (commit > place && owesSince == 0)
            {
                Volatile.Write(ref owesSince, looked);
            }

            long? last = committed.Read(place, PieceBytes, out ReadOnlyMemory<byte> rows);
            if (last is null)
            {
                SkipGap(database, place);
                continue;
            }

            if (last > place)
            {
                await FollowKeysAsync(cancel);
                run ??= await OnTargetAsync(() => Begin(data, origin, place), cancel);
                IArchiveWriter writing = run;
                await OnTargetAsync(() => { writing.Append(rows); return 0; }, cancel);
                Volatile.Write(ref archived, last.Value);
                figures = figures with { Writes = figures.Writes + 1, LastWrite = time.GetUtcNow() };
                problem = "archiving cannot keep up with the writes";
                rows = default; // A large transaction must not stay in memory during the wait below.
            }

            if (last == place && isCurrent && run is { } idle && time.GetElapsedTime(noted) >= idlePace)
            {
                await OnTargetAsync(() => { idle.NoteIdle(now); return 0; }, cancel);
                noted = looked;
            }

            if (run is { } marked && time.GetElapsedTime(notedMarks) >= marksPace && notedUpTo != archived)
            {
                await OnTargetAsync(() => { marked.NoteMarks(); return 0; }, cancel);
                (notedMarks, notedUpTo) = (looked, archived);
            }

            if (last >= commit)
            {
                // what came after the look is owed since then
                Volatile.Write(ref owesSince, committed.CommitLsn > last ? looked : 0);
                LookAtExposure();
                do
                {
                    await committed.WaitAsync(cancel);
                }
                while (time.GetElapsedTime(looked) < pace);
            }
        }
    }

    /// <summary>Ends the run if a key file was replaced, because a run has one set of keys.</summary>
    private async Task FollowKeysAsync(CancellationToken cancel)
    {
        if (run is { } old && Keys.AreDue && await OnTargetAsync(Keys.WereReplaced, cancel))
        {
            await OnTargetAsync(() => { old.Finish(isLast: false); old.NoteMarks(); return 0; }, cancel);
            Abandon();
            log.LogInformation("the archive {Root} uses the new keys after LSN {Lsn}", root, archived);
        }
    }

    private IArchiveWriter Begin(string data, ArchiveOrigin origin, long place)
    {
        ArchiveSeal? seal = Keys.Take();
        IArchiveWriter writer = BackupPath.IsInBucket(root)
            ? new BucketArchive(files, root, origin, place, begun++, seal: seal)
            : ArchiveRun.Begin(files, root, origin, place, seal: seal);
        if (!hasWarned && files.Identify(root).Device == files.Identify(data).Device)
        {
            hasWarned = true;
            log.LogWarning("the archive {Root} is on the same file system as the data: one disk failure would destroy both", root);
        }

        return writer;
    }

    /// <summary>Z3. Throws when the log reaches back, and cannot be read all the same.</summary>
    private void SkipGap(Database database, long place)
    {
        long oldest = database.OldestLogLsn() ?? database.SyncedLogLsn;
        if (oldest <= place)
        {
            throw new IOException(
                $"the log after LSN {place} cannot be read right now; if it is damaged, make a replica the primary, "
                + "or run `picodata scrub` and then BACKUP");
        }

        TellGap(place, oldest);
        Abandon();
        Volatile.Write(ref archived, oldest);
    }

    private void TellGap(long from, long to)
    {
        Gaps++;
        log.LogError(
            "GAP in the archive {Root}: the log from LSN {From} to {To} was removed before it could be archived; run BACKUP now: points in time after the gap can be restored only from a new backup", root, from + 1, to);
    }

    /// <summary>The next run begins where this one ended durably.</summary>
    private void Abandon()
    {
        IArchiveWriter? failed = run;
        run = null;
        if (failed is not null)
        {
            Volatile.Write(ref archived, failed.Lsn);
            _ = Task.Run(failed.Dispose);
        }
    }

    /// <summary>Z1: who hangs there is left alone when the term ends.</summary>
    private async Task<T> OnTargetAsync<T>(Func<T> act, CancellationToken cancel)
    {
        Task<T> work = Task.Run(act, CancellationToken.None);
        working = work;
        while (true)
        {
            try
            {
                return await work.WaitAsync(RetryAfter, time, cancel);
            }
            catch (TimeoutException) when (!work.IsCompleted)
            {
                problem = "the archive's disk does not respond";
                LookAtExposure();
            }
        }
    }

    private void LookAtExposure()
    {
        if (isAlarmed && owesSince == 0)
        {
            isAlarmed = false;
            log.LogInformation("the archive {Root} has caught up", root);
        }
        else if (!isAlarmed && Exposure > Alarm)
        {
            isAlarmed = true;
            log.LogError("the archive {Root} is {Seconds:F0} s behind: {Problem}; the database keeps running, and archiving resumes as soon as possible", root, Exposure.TotalSeconds, problem);
        }
    }
}
