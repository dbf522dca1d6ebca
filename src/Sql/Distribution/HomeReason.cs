using System.Text.Json;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Why a transaction runs at the home. A metric shows these names, and docs/operate/sharding.md explains them.</summary>
public enum HomeReason
{
    /// <summary>The owner has no lease, is away, or has lost the block. A reply that says nothing means this.</summary>
    Unavailable,
    Session,
    Command,
    HomeTable,
    GlobalWrite,
    NoTable,
    HomeBucket,
    OtherRows,
    Function,
    Error,
    LockWait,
    TooLong,
    Idle,
    Repeated,
}

/// <summary>Names a <see cref="HomeReason"/> for users, and finds the one for an error.</summary>
public static class HomeReasons
{
    public static string NameOf(HomeReason reason) => JsonNamingPolicy.SnakeCaseLower.ConvertName(reason.ToString());

    /// <summary>Null for an internal error.</summary>
    internal static HomeReason? Of(Exception error) => error switch
    {
        OperationCanceledException or DbException { SqlState: SqlStates.QueryCanceled or SqlStates.ProgramLimitExceeded } =>
            HomeReason.TooLong,
        DbException { SqlState: SqlStates.LockNotAvailable or SqlStates.DeadlockDetected } => HomeReason.LockWait,
        DbException { SqlState: SqlStates.ConnectionFailure } => HomeReason.Unavailable,
        DbException or InsufficientExecutionStackException or OutOfMemoryException => HomeReason.Error,
        _ => null,
    };
}
