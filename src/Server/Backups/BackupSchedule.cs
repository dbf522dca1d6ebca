using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>What <c>ALTER SYSTEM</c> says of scheduled backups.</summary>
/// <param name="Slots">When to make one, in UTC; null: never.</param>
internal sealed record BackupPolicy(BackupSlots? Slots, RetentionRule Keep, bool TestsRestore)
{
    /// <summary>There must be one backup at least, although there is no schedule: the cluster goes on from another one, and nothing leads to what is archived of it.</summary>
    public bool WantsFirst { get; init; }
}

/// <summary>What a schedule has done for it. All may throw what their disks and processes throw.</summary>
internal interface IScheduledBackups
{
    /// <summary>When the whole backups of this cluster were begun.</summary>
    Task<IReadOnlyList<DateTimeOffset>> FindAsync(CancellationToken cancel);

    /// <summary>Makes one; gives its directory, or null when somebody else is making one now.</summary>
    Task<string?> MakeAsync(CancellationToken cancel);

    /// <summary>Reads it again from the disk, and restores it on trial where that is wanted.</summary>
    Task ProveAsync(string directory, bool restores, CancellationToken cancel);

    /// <summary>Removes those that the rule does not keep.</summary>
    Task PruneAsync(RetentionRule keep, CancellationToken cancel);

    /// <summary>For the audit log.</summary>
    void Tell(AuditEvent what);
}

/// <summary>
/// Makes backups by the clock (docs/internals/backup.md). Asked every second by the instance that is the home's primary. Used by one thread; what it tells is for any.
///
/// V1 A slot is done when a whole backup was begun at it or later. So what a failover, a halt or a failure has missed is made up, and once for however many slots, by whoever is primary then.
/// V2 A backup that could not be proved does not count, and no older one is removed for it.
/// V4 A backup that is dated in the future, because a clock was wrong, is told and does not count: else nothing would be made until then.
/// V3 A failure is an error in the log and counted, and tried again after a pause, until it is done or the next slot has come.
///    The pause doubles with each backup that could not be proved, because these stay on the disk. No pause skips a slot.
/// </summary>
internal sealed class BackupSchedule(IScheduledBackups work, TimeProvider time, ILogger log)
{
    /// <summary>The longest pause is about 21 hours.</summary>
    private const int MostDoublings = 8;

    public static readonly TimeSpan Pause = TimeSpan.FromMinutes(5);

    /// <summary>Clocks of machines differ.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    private (long Since, TimeSpan Length) pause;
    private bool isKnown;
    private int unproved;
    private long newest, failures, due;

    /// <summary>Since the start of this instance.</summary>
    public long Failures => Volatile.Read(ref failures);

    /// <summary>How late the backup is that is due; zero when none is.</summary>
    public TimeSpan Overdue => Volatile.Read(ref due) is > 0 and var ticks && ticks < time.GetUtcNow().UtcTicks ? new TimeSpan(time.GetUtcNow().UtcTicks - ticks) : TimeSpan.Zero;

    /// <summary>For ALTER SYSTEM: 22023 for a schedule that cannot be read, or that never comes.</summary>
    public static void Check(string parameter, Datum value)
    {
        if (parameter == "backup_schedule" && value.Kind == DatumKind.Text && value.AsText.Length > 0 && BackupSlots.Parse(value.AsText)?.After(DateTimeOffset.UtcNow) is null)
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"'{value.AsText}' is not a valid schedule", hint: "use cron syntax, in UTC: '30 2 * * *' is half past two every night, '0 */6 * * *' every six hours, '' never");
        }
    }

    /// <summary>Somebody else has to care: what is known of the shelf will be old.</summary>
    public void Forget()
    {
        isKnown = false;
        pause = default;
        unproved = 0;
        Volatile.Write(ref due, 0);
    }

    /// <summary>Makes the backup that is due, if one is, and it is time to try.</summary>
    public async Task LookAsync(BackupPolicy policy, CancellationToken cancel)
    {
        DateTimeOffset now = time.GetUtcNow();
        if (policy is { Slots: null, WantsFirst: false })
        {
            Forget();
            return;
        }

        if (pause.Length > TimeSpan.Zero && time.GetElapsedTime(pause.Since) < pause.Length)
        {
            return;
        }

        try
        {
            if (!isKnown || newest > now.UtcTicks)
            {
                newest = NewestOf(await work.FindAsync(cancel), now);
                isKnown = true;
            }

            DateTimeOffset? next = newest == 0 ? now : policy.Slots?.After(new DateTimeOffset(newest, TimeSpan.Zero));
            Volatile.Write(ref due, next?.UtcTicks ?? 0);
            if (next <= now)
            {
                await MakeAsync(policy, now, cancel);
            }
        }
        catch (Exception failed) when (!cancel.IsCancellationRequested)
        {
            // the root of the schedule: whatever it was, it is told, counted and tried again
            Interlocked.Increment(ref failures);
            pause = (time.GetTimestamp(), PauseAfterFailure(policy));
            work.Tell(new AuditEvent("scheduled_backup_failed", AuditSeverity.High, "admin", "the scheduled backup FAILED") { Fields = [("error", failed.Message)] });
            log.LogError("the scheduled backup FAILED, and will be tried again in {Minutes} minutes: {Reason}", Math.Round(pause.Length.TotalMinutes), failed.Message);
        }
    }

    /// <summary>V3.</summary>
    private TimeSpan PauseAfterFailure(BackupPolicy policy)
    {
        DateTimeOffset now = time.GetUtcNow();
        TimeSpan doubled = Pause * (1 << Math.Clamp(unproved - 1, 0, MostDoublings));
        TimeSpan untilSlot = policy.Slots?.After(now) - now ?? doubled;
        return TimeSpan.FromTicks(Math.Clamp(untilSlot.Ticks, Pause.Ticks, doubled.Ticks));
    }

    /// <summary>V4.</summary>
    private long NewestOf(IReadOnlyList<DateTimeOffset> backups, DateTimeOffset now)
    {
        if (backups.Any(backup => backup > now + Tolerance))
        {
            log.LogWarning("a backup is dated in the future ({Future:u}; it is now {Now:u}): check the clocks of this machine and the one that made it; the schedule ignores that backup", backups.Max(), now);
        }

        return backups.Where(backup => backup <= now + Tolerance).Select(backup => Math.Min(backup.UtcTicks, now.UtcTicks)).DefaultIfEmpty(0).Max();
    }

    private async Task MakeAsync(BackupPolicy policy, DateTimeOffset begun, CancellationToken cancel)
    {
        if (await work.MakeAsync(cancel) is not { } directory)
        {
            return; // looks again when that one is done
        }

        unproved++;
        await work.ProveAsync(directory, policy.TestsRestore, cancel);
        unproved = 0;
        newest = begun.UtcTicks;
        Volatile.Write(ref due, 0);
        if (!policy.Keep.KeepsAll)
        {
            await work.PruneAsync(policy.Keep, cancel);
        }

        work.Tell(new AuditEvent("scheduled_backup_finished", AuditSeverity.Medium, "admin", "the scheduled backup was made and verified") { Fields = [("backup", directory)] });
    }
}
