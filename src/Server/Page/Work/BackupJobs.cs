using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>Work on backups that a page has ordered.</summary>
/// <param name="Kind"><c>backup</c>, <c>verify</c> or <c>trial</c>.</param>
/// <param name="Backup">Null while it has no name yet.</param>
/// <param name="Percent">Of a verification; null when it is not known.</param>
/// <param name="Ended">Null while it runs.</param>
/// <param name="Error">Why it has failed.</param>
/// <param name="Notes">The notices of <c>BACKUP</c>.</param>
internal sealed record BackupJob(Guid Id, string Kind, string? Backup, DateTimeOffset Begun, int? Percent, DateTimeOffset? Ended, string? Error, string[] Notes);

/// <summary>Runs one <see cref="BackupJob"/> at a time. It goes on when the page is closed, and ends with the instance. Thread-safe.</summary>
internal sealed class BackupJobs(InstanceContext here, TrialRestore trial, ShelfLook shelf)
{
    private readonly Lock gate = new();
    private volatile BackupJob? last;

    /// <summary>The one that runs, or ran last.</summary>
    public BackupJob? Last => last;

    /// <param name="connect">Opens a session of the visitor.</param>
    public BackupJob BackUp(HomeOrder order, Func<CancellationToken, Task<PgClient>> connect)
    {
        RequireAdmin(order.Visitor);
        return Begin("backup", null, async cancel =>
        {
            using PgClient session = await connect(cancel);

            // an administrator's limit for statements is not meant for this
            await session.QueryAsync(NeutralSettings.ForOwnPath, cancel);
            string? name = await session.ScalarAsync(order.Work == HomeWork.BackUp ? "BACKUP" : "BACKUP INCREMENTAL", cancel);
            last = last! with { Backup = name, Notes = [.. session.Notices] };
        });
    }

    /// <summary>404 for a name that is no backup of the shelf, 409 when this machine cannot restore it on trial.</summary>
    public BackupJob Verify(HomeOrder order)
    {
        RequireAdmin(order.Visitor);
        if (order.Backup is not { } name || !BackupName.IsName(name) || !here.Reachable.DirectoryExists(Path.Combine(here.Config.BackupDir, name)))
        {
            throw HttpRefusal.NotFound($"there is no backup \"{order.Backup}\" in {here.Config.BackupDir}");
        }

        bool restores = order.Work == HomeWork.RestoreOnTrial;
        string directory = Path.Combine(here.Config.BackupDir, name);
        if (restores && trial.WhyNot(directory) is { } reason)
        {
            throw new HttpRefusal(409, "conflict", $"a test restore of backup {name} cannot run here: {reason}");
        }

        return Begin(restores ? "trial" : "verify", name, async cancel =>
        {
            (string, string)[] about = [("backup", directory)];
            await AuditedWork.RunAsync(here.Audit, "backup_verify", order.Visitor.User, about, () => trial.VerifyAsync(directory, percent => last = last! with { Percent = percent }, cancel));
            if (restores)
            {
                last = last! with { Percent = null };
                await AuditedWork.RunAsync(here.Audit, "restore_on_trial", order.Visitor.User, about, () => trial.RunAsync(directory, cancel));
            }
        });
    }

    /// <summary>The rule of <c>BACKUP</c>, asked before a job can take the one place.</summary>
    private static void RequireAdmin(Visitor visitor)
    {
        if (!visitor.IsAdmin)
        {
            throw HttpRefusal.Forbidden($"Backup access is denied for user '{visitor.User}'");
        }
    }

    private BackupJob Begin(string kind, string? backup, Func<CancellationToken, Task> work)
    {
        lock (gate)
        {
            if (last is { Ended: null } running)
            {
                throw new HttpRefusal(409, "conflict", $"a {running.Kind} job is running: wait until it finishes");
            }

            BackupJob job = last = new BackupJob(here.Chance.NextUuid(), kind, backup, here.Time.GetUtcNow(), null, null, null, []);
            _ = Task.Run(() => RunAsync(kind, work));
            return job;
        }
    }

    private async Task RunAsync(string kind, Func<CancellationToken, Task> work)
    {
        string? error = null;
        try
        {
            await work(here.Ending);
        }
        catch (Exception failed)
        {
            // the root of the job: whatever it was, the page tells it
            error = (failed.InnerException as PgServerException ?? failed).Message;
            here.Log.LogError("the {Kind} job started from the web UI FAILED: {Reason}", kind, error);
        }

        shelf.Forget();
        last = last! with { Ended = here.Time.GetUtcNow(), Error = error };
    }
}
