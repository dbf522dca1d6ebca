using System.Text;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

/// <summary><c>pico_create_restore_point</c> and <c>_pico_recovery_window</c>, <c>_pico_backup</c> (docs/internals/backup.md).</summary>
public sealed partial class SqlSession
{
    /// <summary>In UTF-8: the name stands in the header of a log.</summary>
    private const int LongestPointName = 200;

    IReadOnlyCollection<RecoverySpan> ISystemAccess.RecoveryWindow => engine.Options.RecoveryWindow?.Invoke() ?? [];

    BackupProgress? ISystemAccess.BackupProgress => engine.Options.BackupProgress?.Invoke();

    IReadOnlyCollection<BackupEntry> ISystemAccess.Backups => engine.Options.Backups?.Invoke() ?? [];

    void ISystemAccess.WriteLog(string text)
    {
        Gate.RequireAdmin(AccessCommand.WriteLog, "Log");
        if (text.Any(char.IsControl))
        {
            throw new DbException(SqlStates.InvalidParameterValue, "a log message must not contain control characters");
        }

        engine.Log.LogInformation("message from user {User}: {Text}", LoginName, text);
    }

    bool ISystemAccess.Reload()
    {
        Gate.RequireAdmin(AccessCommand.ReloadFiles, "Reload");
        return engine.Options.Reload?.Invoke() ?? true;
    }

    /// <summary>A commit of its own, whatever becomes of the statement's; the answer waits for it.</summary>
    long ISystemAccess.MarkRestorePoint(string name)
    {
        Gate.RequireAdmin(AccessCommand.RestorePoint, "Restore point");
        if (engine.IsStandby)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, "cannot create a restore point in a read-only transaction", hint: StandbySession.Hint);
        }

        if (engine.Options.RecoveryWindow is null)
        {
            throw new DbException(SqlStates.ObjectNotInPrerequisiteState, "the log is not archived: a restore point needs an archive", hint: "set instance.archive_dir on all instances that hold rows");
        }

        if (name.Length == 0 || name.Any(char.IsControl) || name != name.Trim() || Encoding.UTF8.GetByteCount(name) > LongestPointName)
        {
            throw new DbException(SqlStates.InvalidParameterValue, $"the name of a restore point must be 1 to {LongestPointName} bytes long, without control characters or leading or trailing spaces");
        }

        if (engine.Options.RestorePointProblem() is { } problem)
        {
            AddNotice(NoticeSeverity.Warning, SqlStates.ObjectNotInPrerequisiteState, $"this restore point cannot be restored at present: restorable points in time end {problem}");
        }

        (long lsn, long number) = engine.Database.MarkRestorePoint(name);
        transaction.AwaitToo(number);
        transaction.HasRestorePoint = true;
        return lsn;
    }
}
