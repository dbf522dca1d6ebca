using Picodata.Sql.Commands;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// The command families of one session, among which <see cref="CommandTable"/> chooses. Some change the catalog, or need the client's
/// connection or own session. A rented session that asks for one of these leaves its round to the home.
/// </summary>
internal sealed class SessionCommands(EvaluationContext evaluation)
{
    public required DdlCommands Ddl { get => AtHome(field); init; }

    public required SessionSnapshots Snapshots { get => AtHome(field); init; }

    public required CopyCommand Copy { get; init; }

    public required ExplainCommand Explain { get => AtHome(field); init; }

    public required BackupFamily Backups { get => AtHome(field); init; }

    public required PluginCommands Plugins { get => AtHome(field); init; }

    public required TwoPhaseCommands TwoPhase { get => AtHome(field); init; }

    public required TransactionalBlocks Blocks { get; init; }

    public required ProcedureCalls Calls { get; init; }

    public required CursorCommands Cursors { get; init; }

    public required LockCommand Locks { get => AtHome(field); init; }

    public required DiscardCommands Discard { get; init; }

    public required ChannelCommands Channels { get => AtHome(field); init; }

    /// <summary>The same, for NOTIFY alone.</summary>
    public required ChannelCommands Notifier { get; init; }

    public required PreparedStatements Prepared { get => AtHome(field); init; }

    public required SettingCommands Settings { get; init; }

    public required ConstraintChecks Constraints { get => AtHome(field); init; }

    public required PendingNotices Notices { get; init; }

    private T AtHome<T>(T family)
    {
        evaluation.RequireHome();
        return family;
    }
}

/// <summary>The commands that make and restore backups.</summary>
internal sealed record BackupFamily(BackupCommands OfCluster, OwnerBackupCommands OfOwner, RestoreCommand Restore);
