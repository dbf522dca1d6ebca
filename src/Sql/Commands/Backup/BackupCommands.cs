using System.Text;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>Runs <c>BACKUP</c> and <c>pico_create_restore_point</c> (docs/internals/backup.md).</summary>
internal sealed class BackupCommands(
    IInstance instance, ICommandTransaction transaction, PendingNotices notices, IStatementRights rights, IStatementRunner runner,
    string initiator)
{
    public static readonly ResultColumn[] BackupColumns = [new("backup_dir_name", SqlType.Text)];

    /// <summary>In bytes of UTF-8. The name is stored in the header of a log file.</summary>
    private const int LongestPointName = 200;

    public async ValueTask<UtilityResult> BackupAsync(BackupStatement backup)
    {
        rights.Gate.RequireAdmin(AccessCommand.Backup, "Backup");
        if (backup.Root is not null)
        {
            // A user who chooses the place could read the rows there.
            rights.Gate.RequireAdmin(AccessCommand.BackupTo, "BACKUP TO");
        }

        if (transaction.InBlock)
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, "BACKUP cannot run inside a transaction block");
        }

        if (instance.IsStandby)
        {
            throw new DbException(
                SqlStates.ReadOnlySqlTransaction, "cannot execute BACKUP in a read-only transaction", hint: instance.ReadOnlyHint());
        }

        if (backup.Root is { Length: 0 })
        {
            throw new DbException(
                SqlStates.InvalidParameterValue, "BACKUP TO needs the name of a directory",
                hint: "without TO the backup goes to the directory set by instance.backup_dir", position: backup.Position);
        }

        BackupMaker make = instance.MakeBackup ?? throw Refusals.Unsupported("BACKUP", null);
        (TimeSpan? longest, bool withProgram, bool isPartial) = OptionsOf(backup);
        using CancellationTokenSource limit = longest is { } most
            ? new CancellationTokenSource(most, instance.Time)
            : new CancellationTokenSource();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(runner.Token, limit.Token);
        try
        {
            var wish = new BackupWish(backup.Root, backup.IsIncremental, withProgram)
            {
                IsPartial = isPartial,
                Verified = backup.Verified,
                User = initiator,
            };
            BackupAnswer made = await make(wish, either.Token).ConfigureAwait(false);
            foreach (string remark in made.Remarks)
            {
                notices.Tell(remark);
            }

            notices.Tell($"the backup is in {made.Place}");
            return new UtilityResult("BACKUP", BackupColumns, [[Datum.Text(made.Name)]]);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested && !runner.Token.IsCancellationRequested)
        {
            throw new DbException(SqlStates.QueryCanceled, "BACKUP did not finish within its TIMEOUT: the partial files were removed");
        }
    }

    /// <summary>Commits the restore point at once, whatever happens to the statement. The answer waits for that commit.</summary>
    public long MarkRestorePoint(string name)
    {
        rights.Gate.RequireAdmin(AccessCommand.RestorePoint, "Restore point");
        if (instance.IsStandby)
        {
            throw new DbException(
                SqlStates.ReadOnlySqlTransaction, "cannot create a restore point in a read-only transaction",
                hint: instance.ReadOnlyHint());
        }

        if (!instance.HasArchive)
        {
            throw new DbException(
                SqlStates.ObjectNotInPrerequisiteState, "the log is not archived: a restore point needs an archive",
                hint: "set instance.archive_dir on all instances that hold rows");
        }

        if (name.Length == 0 || name.Any(char.IsControl) || name != name.Trim() || Encoding.UTF8.GetByteCount(name) > LongestPointName)
        {
            throw new DbException(
                SqlStates.InvalidParameterValue,
                $"the name of a restore point must be 1 to {LongestPointName} bytes long, without control characters or leading or "
                    + "trailing spaces");
        }

        if (instance.RestorePointProblem is { } problem)
        {
            notices.Add(NoticeSeverity.Warning, SqlStates.ObjectNotInPrerequisiteState,
                $"this restore point cannot be restored at present: restorable points in time end {problem}");
        }

        (long lsn, long number) = instance.Database.MarkRestorePoint(name);
        transaction.AwaitToo(number);
        transaction.HasRestorePoint = true;
        return lsn;
    }

    private static (TimeSpan? Limit, bool WithProgram, bool IsPartial) OptionsOf(BackupStatement backup)
    {
        if (backup is { Verified: not null, OptionClause.Count: > 0 })
        {
            throw Refusals.Unsupported("an option of BACKUP VERIFY", "statement_timeout limits its time");
        }

        TimeSpan? limit = null;
        bool withProgram = false, isPartial = false;
        foreach (StatementOption option in backup.OptionClause)
        {
            if (option is { Name: "include_program", Value: ColumnExpr { Parts: ["true" or "false"] } word })
            {
                withProgram = word.Parts[0] == "true";
                continue;
            }

            if (option is { Name: "allow_partial", Value: ColumnExpr { Parts: ["true" or "false"] } allowed })
            {
                isPartial = allowed.Parts[0] == "true";
                continue;
            }

            limit = (option.Name == "timeout" ? StatementOptions.DurationOf(option) : null)
                ?? throw new DbException(
                    SqlStates.InvalidParameterValue,
                    $"BACKUP accepts only the options TIMEOUT = seconds (up to {StatementOptions.MostSeconds}), INCLUDE_PROGRAM = true and "
                        + "ALLOW_PARTIAL = true", position: option.Position);
        }

        return (limit, withProgram, isPartial);
    }
}
