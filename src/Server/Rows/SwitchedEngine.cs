using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// The SQL engine of an instance whose role changes: it is there while the instance is primary. Without one, log-ins are refused with 57P03.
/// The engine stays its owner's to dispose of.
/// </summary>
internal sealed class SwitchedEngine : ISqlEngine
{
    private volatile Serving? current;
    private volatile int formerLoginsAtOnce;

    /// <summary>The engine in charge, or null.</summary>
    public ISqlEngine? Current => current?.Engine;

    /// <summary>Connections wait during a change of the role, so the last engine's number holds until the next one serves.</summary>
    public int LoginsAtOnce => Current?.LoginsAtOnce ?? formerLoginsAtOnce;

    /// <summary>The limit of log-ins in progress, for the other ports that accept connections without a password.</summary>
    public int UnprovedConnections => Math.Max(PgWire.PgWireOptions.LeastPendingLogins, LoginsAtOnce);

    private Serving Now => current ?? throw new DbException(
        SqlStates.CannotConnectNow, "the instance cannot run SQL sessions right now",
        hint: "it is starting or changing its role; connect again");

    private ISqlEngine Engine => Now.Engine;

    public void Serve(ISqlEngine engine, bool isReplica) => current = new Serving(engine, isReplica);

    public void Stop()
    {
        formerLoginsAtOnce = LoginsAtOnce;
        current = null;
    }

    public AuthenticationRequirement GetAuthentication(string user, LoginOrigin origin = default) => Engine.GetAuthentication(user, origin);

    public ValueTask<bool> ProveAsync(string user, string password, LoginOrigin origin) => Engine.ProveAsync(user, password, origin);

    public ValueTask<bool> JudgeAsync(string user, Func<bool> fits, LoginOrigin origin = default) => Engine.JudgeAsync(user, fits, origin);

    /// <summary>The role can change between the routing of a connection and the end of its log-in.</summary>
    public ISqlSession OpenSession(SessionOptions options)
    {
        Serving now = Now;
        return now.IsReplica && options.NeedsPrimary
            ? throw new DbException(SqlStates.ConnectionFailure, "the primary has changed during the log-in", hint: "connect again")
            : now.Engine.OpenSession(options);
    }

    public void CancelSession(int processId) => Current?.CancelSession(processId);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private sealed record Serving(ISqlEngine Engine, bool IsReplica);
}
