using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>Backups by the clock: made by a session, proved by processes of their own.</summary>
internal sealed class ScheduledBackups(InstanceContext here, Membership member, SqlInRole sql, InstanceSessions sessions, TrialRestore trial) : IScheduledBackups
{
    private static readonly TimeSpan ScheduleInterval = TimeSpan.FromSeconds(1);

    private BackupSchedule? schedule;
    private bool? isOneOfALine;

    /// <summary>Who makes them, too, when sessions ask.</summary>
    public required BackupMaker Maker { get; init; }

    /// <summary>Knows whether the cluster goes on from another one.</summary>
    public required MissingBackup Missing { get; init; }

    public async Task FollowAsync(CancellationToken cancel)
    {
        schedule = new BackupSchedule(this, here.Time, here.Loggers.CreateLogger("Backup"));
        while (true)
        {
            try
            {
                if (sql.Writes && sql.Parameter("backup_schedule") is { } text)
                {
                    BackupSlots? slots = BackupSlots.Parse(text.AsText);
                    RetentionRule keep = slots is null ? new(0)
                        : new(Count("backup_keep"), Count("backup_keep_days"), Count("backup_keep_weeks"), Count("backup_keep_months"));
                    isOneOfALine ??= Missing.Former.Count > 0;
                    await schedule.LookAsync(new BackupPolicy(slots, keep, slots is not null && sql.Parameter("backup_test_restore")?.AsBool != false) { WantsFirst = here.Config.ArchiveDir is not null && isOneOfALine == true }, cancel);
                }
                else
                {
                    schedule.Forget();
                    isOneOfALine = null;
                }
            }
            catch (Exception gone) when (gone is not OperationCanceledException)
            {
                // the root of the loop: the engine may go while it is asked, when the instance loses its role or stops
                here.Log.LogWarning("the backup schedule could not be checked: {Reason}", gone.Message);
            }

            await Task.Delay(here.Time.UntilTick(ScheduleInterval), here.Time, cancel);
        }
    }

    Task<IReadOnlyList<DateTimeOffset>> IScheduledBackups.FindAsync(CancellationToken cancel) => Task.Run(() => UsableMoments(cancel), cancel);

    private IReadOnlyList<DateTimeOffset> UsableMoments(CancellationToken cancel)
    {
        IFileSystem files = here.Config.Buckets.Files(cancel);
        return
        [
            .. from backup in KnownDamage.Restorable(files, here.Config.BackupDir, BackupShelf.List(files, here.Config.BackupDir))
               where backup.Manifest!.ClusterUuid == member.Identity.ClusterUuid
               select backup.Manifest!.Moment,
        ];
    }

    /// <summary>How many backups the newest one is made of. Where it cannot be continued, the next is a full one by itself.</summary>
    private int LengthOfChain()
    {
        IFileSystem reachable = here.Reachable;
        return BackupShelf.Newest(reachable, here.Config.BackupDir, member.Identity.ClusterUuid) is { } newest ? BackupChain.Read(reachable, newest.Directory).Links.Count : 0;
    }

    /// <summary>By a session of its own, as anybody would: it ends with the reign.</summary>
    async Task<string?> IScheduledBackups.MakeAsync(CancellationToken cancel)
    {
        long every = sql.Parameter("backup_full_every")?.AsInt ?? 1;
        string kind = every > 1 && await Task.Run(LengthOfChain, cancel) < every ? " INCREMENTAL" : "";
        string option = sql.Parameter("backup_include_program")?.AsBool == true ? " OPTION (INCLUDE_PROGRAM = true)" : "";
        using PgClient session = await PgClient.BeginAsync(new LocalStream(sessions.Trusted), cancel);
        await session.QueryAsync(NeutralSettings.All, cancel);
        try
        {
            Maker.IsUnasked = true;
            return Path.Combine(here.Config.BackupDir, (await session.ScalarAsync("BACKUP" + kind + option, cancel))!);
        }
        catch (PgServerException busy) when (busy.SqlState == SqlStates.ObjectInUse)
        {
            return null;
        }
        finally
        {
            Maker.IsUnasked = false;
        }
    }

    /// <summary>By processes of their own: what they need of memory and processor they lose first.</summary>
    async Task IScheduledBackups.ProveAsync(string directory, bool restores, CancellationToken cancel)
    {
        if (restores && trial.WhyNot(directory) is { } reason)
        {
            here.Log.LogWarning("backup {Backup} is verified, but its test restore was skipped: {Reason}", directory, reason);
            restores = false;
        }

        await AuditedWork.RunAsync(
            here.Audit, restores ? "restore_on_trial" : "backup_verify", InstanceAudit.Admin, [("backup", directory)], () => restores ? trial.RunAsync(directory, cancel) : trial.VerifyAsync(directory, null, cancel));
    }

    Task IScheduledBackups.PruneAsync(RetentionRule keep, CancellationToken cancel) =>
        new Pruning(here, member, trial).RunAsync(here.Config.BackupDir, here.Config.ArchiveDir, keep, cancel);

    private int Count(string parameter) =>
        int.CreateSaturating(sql.Parameter(parameter)?.AsInt ?? throw new IOException("this instance is no longer primary"));

    void IScheduledBackups.Tell(AuditEvent what) => here.Audit.Tell(what);

    public void Measure(Scrape scrape)
    {
        if (schedule is { } slots)
        {
            scrape.Set("pico_backup_overdue_seconds", slots.Overdue.TotalSeconds);
            scrape.Set("pico_backup_schedule_failures_total", slots.Failures);
        }
    }
}
