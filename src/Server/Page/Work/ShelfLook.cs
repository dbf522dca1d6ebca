using Picodata.Backup;
using Picodata.Core;
using Picodata.Sql.SystemViews;

namespace Picodata.Server;

/// <summary>A row of <c>_pico_backup</c>, and what became of its last verification.</summary>
/// <param name="Verified">When every byte of it was last read, also by a restore on trial; null: never, as far as was noted.</param>
/// <param name="Damage">What was found then; null: nothing.</param>
internal sealed record BackupAnswerRow(
    string Name, string? Cluster, DateTimeOffset? Moment, string? Continues, long? Rows, long? Bytes, DateTimeOffset? Verified, string? Damage, DateTimeOffset? Restored, double? RestoreSeconds, string? Problem);

/// <summary>A backup that is being made, whoever has asked for it.</summary>
internal sealed record ProgressAnswer(string Name, long BytesDone, long BytesTotal, double? SecondsLeft);

/// <param name="Instance">Whose directories these are.</param>
/// <param name="IsPrimary">False: the home's primary does not answer.</param>
/// <param name="Directory">For admin only, as <paramref name="Archive"/> and <paramref name="Job"/>.</param>
/// <param name="Window">Rows of <c>_pico_recovery_window</c>; null when the log is not archived.</param>
/// <param name="Problem">Why backups or archive cannot be read.</param>
/// <param name="Job">The last one that a page has ordered here.</param>
internal sealed record BackupsAnswer(
    string Instance, bool IsPrimary, DateTimeOffset At, string? Directory, string? Archive, bool IsEncrypted, BackupAnswerRow[] Backups, RecoverySpan[]? Window, string? Problem, ProgressAnswer? Progress, BackupJob? Job);

/// <summary>The backups and the archive's window, which every user may see in SQL too. A page asks often, and a bucket charges for each look, so one is kept for a while. Thread-safe.</summary>
internal sealed class ShelfLook(InstanceContext here, Membership member, InstanceBackups backups)
{
    private static readonly TimeSpan LifeOnDisk = TimeSpan.FromSeconds(2), LifeInBucket = TimeSpan.FromSeconds(20);

    private readonly Lock gate = new();
    private Task<Found>? newest;

    /// <summary>What is on the shelf has changed.</summary>
    public void Forget()
    {
        lock (gate)
        {
            newest = null;
        }
    }

    public async Task<BackupsAnswer> TellAsync(Visitor visitor, bool isPrimary, BackupJob? job, CancellationToken cancel)
    {
        ProgressAnswer? progress = backups.Progress is { } work ? new ProgressAnswer(work.Name, work.Done, work.Total, work.SecondsLeft) : null;
        Found found = await LookAsync().WaitAsync(cancel);
        InstanceConfig config = here.Config;
        var answer = new BackupsAnswer(member.Self.Name, isPrimary, here.Time.GetUtcNow(), null, null, config.BackupEncryptionKey is not null, found.Backups, found.Window, found.Problem, progress, null);
        return visitor.IsAdmin ? answer with { Directory = config.BackupDir, Archive = config.ArchiveDir, Job = job } : answer;
    }

    private Task<Found> LookAsync()
    {
        bool isFar = BackupPath.IsInBucket(here.Config.BackupDir) || (here.Config.ArchiveDir is { } archive && BackupPath.IsInBucket(archive));
        lock (gate)
        {
            bool isOld = newest is null or { IsFaulted: true } || (newest.IsCompletedSuccessfully && here.Time.GetElapsedTime(newest.Result.At) > (isFar ? LifeInBucket : LifeOnDisk));
            return newest = isOld ? Task.Run(Read) : newest!;
        }
    }

    private Found Read()
    {
        BackupAnswerRow[] rows = [];
        try
        {
            IFileSystem files = here.Reachable;
            rows = [.. backups.Shelf.List().Select(entry => Describe(files, entry))];
            return new Found(rows, here.Config.ArchiveDir is null ? null : [.. backups.Archive.TellWindow()], null, here.Time.GetTimestamp());
        }
        catch (Exception unreadable) when (unreadable is DbException or IOException or UnauthorizedAccessException or AggregateException)
        {
            return new Found(rows, here.Config.ArchiveDir is null ? null : [], unreadable.Message, here.Time.GetTimestamp());
        }
    }

    private BackupAnswerRow Describe(IFileSystem files, BackupEntry entry)
    {
        BackupProof? check = BackupProof.Read(files, Path.Combine(here.Config.BackupDir, entry.Name), BackupProof.Verified);
        (DateTimeOffset? verified, string? damage) = check is null || entry.Restored > check.At ? (entry.Restored, (string?)null) : ((DateTimeOffset?)check.At, check.Damage);
        return new BackupAnswerRow(entry.Name, entry.Cluster, entry.Moment, entry.Continues, entry.Rows, entry.Bytes, verified, damage, entry.Restored, entry.RestoreSeconds, entry.Problem);
    }

    private sealed record Found(BackupAnswerRow[] Backups, RecoverySpan[]? Window, string? Problem, long At);
}
