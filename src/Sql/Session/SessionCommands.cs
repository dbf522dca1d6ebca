using Picodata.Sql.Commands;

namespace Picodata.Sql;

/// <summary>The command families of one session, among which <see cref="CommandTable"/> chooses.</summary>
internal sealed class SessionCommands
{
    public required DdlCommands Ddl { get; init; }

    public required CopyCommand Copy { get; init; }

    public required ExplainCommand Explain { get; init; }

    public required BackupCommands Backup { get; init; }

    public required OwnerBackupCommands OwnerBackups { get; init; }

    public required RestoreCommand Restore { get; init; }

    public required TwoPhaseCommands TwoPhase { get; init; }

    public required TransactionalBlocks Blocks { get; init; }

    public required ProcedureCalls Calls { get; init; }

    public required CursorCommands Cursors { get; init; }

    public required LockCommand Locks { get; init; }

    public required DiscardCommand Discard { get; init; }

    public required ChannelCommands Channels { get; init; }

    public required PreparedStatements Prepared { get; init; }

    public required SettingCommands Settings { get; init; }

    public required ConstraintChecks Constraints { get; init; }

    public required PendingNotices Notices { get; init; }
}
