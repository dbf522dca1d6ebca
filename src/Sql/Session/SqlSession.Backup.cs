using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>What a BACKUP asks for.</summary>
/// <param name="Root">Directory to put it in; null for the configured one.</param>
/// <param name="IsIncremental">True when only what has changed since the newest one there is wanted.</param>
/// <param name="WithProgram">The program's files belong to it, too.</param>
public sealed record BackupWish(string? Root, bool IsIncremental, bool WithProgram)
{
    /// <summary>Replicasets that cannot be reached are left out.</summary>
    public bool IsPartial { get; init; }
}

/// <summary>Makes backups for <c>BACKUP</c>.</summary>
public delegate ValueTask<BackupAnswer> BackupMaker(BackupWish wish, CancellationToken cancel);

/// <summary>A backup that was made.</summary>
/// <param name="Place">Where it is, for a person.</param>
/// <param name="Remarks">What about it is not as somebody might expect.</param>
public sealed record BackupAnswer(string Name, string Place, IReadOnlyList<string> Remarks);

/// <summary><c>BACKUP [TO 'dir'] [INCREMENTAL] [WAIT APPLIED ...] [OPTION (TIMEOUT = seconds, INCLUDE_PROGRAM = true, ALLOW_PARTIAL = true)]</c>.</summary>
public sealed partial class SqlSession
{
    private static readonly ResultColumn[] BackupColumns = [new("backup_dir_name", SqlType.Text)];

    private async ValueTask<UtilityResult> BackupAsync(BackupStatement backup)
    {
        Gate.RequireAdmin(AccessCommand.Backup, "Backup");
        if (transaction.InBlock)
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, "BACKUP cannot run inside a transaction block");
        }

        if (engine.IsStandby)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, "cannot execute BACKUP in a read-only transaction", hint: StandbySession.Hint);
        }

        if (backup.Root is { Length: 0 })
        {
            throw new DbException(SqlStates.InvalidParameterValue, "BACKUP TO needs the name of a directory", hint: "without TO the backup goes to the directory set by instance.backup_dir", position: backup.Position);
        }

        BackupMaker make = engine.Options.MakeBackup ?? throw Unsupported("BACKUP", null);
        (TimeSpan? longest, bool withProgram, bool isPartial) = OptionsOf(backup);
        using CancellationTokenSource limit = longest is { } most ? new CancellationTokenSource(most, engine.Time) : new CancellationTokenSource();
        using var either = CancellationTokenSource.CreateLinkedTokenSource(work.Token, limit.Token);
        try
        {
            BackupAnswer made = await make(new BackupWish(backup.Root, backup.IsIncremental, withProgram) { IsPartial = isPartial }, either.Token).ConfigureAwait(false);
            foreach (string remark in made.Remarks)
            {
                AddNotice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, remark);
            }

            AddNotice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, $"the backup is in {made.Place}");
            return new UtilityResult("BACKUP", BackupColumns, [[Datum.Text(made.Name)]]);
        }
        catch (OperationCanceledException) when (limit.IsCancellationRequested && !work.Token.IsCancellationRequested)
        {
            throw new DbException(SqlStates.QueryCanceled, "BACKUP did not finish within its TIMEOUT: the partial files were removed");
        }
    }

    private static (TimeSpan? Limit, bool WithProgram, bool IsPartial) OptionsOf(BackupStatement backup)
    {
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

            double seconds = (option.Name, option.Value) switch
            {
                ("timeout", LiteralExpr { Value: { Kind: DatumKind.Int } whole }) => whole.AsInt,
                ("timeout", LiteralExpr { Value: { Kind: DatumKind.Numeric } exact }) => double.Parse(exact.ToString(), System.Globalization.CultureInfo.InvariantCulture),
                _ => 0,
            };
            limit = seconds is > 0 and <= int.MaxValue / 1000
                ? TimeSpan.FromSeconds(seconds)
                : throw new DbException(SqlStates.InvalidParameterValue, $"BACKUP accepts only the options TIMEOUT = seconds (up to {int.MaxValue / 1000}), INCLUDE_PROGRAM = true and ALLOW_PARTIAL = true", position: option.Position);
        }

        return (limit, withProgram, isPartial);
    }
}
