using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// The SQL engine of an instance whose role changes: it is there while the instance is primary. Without one, log-ins are refused with 57P03.
/// The engine stays its owner's to dispose of.
/// </summary>
internal sealed class SwitchedEngine : ISqlEngine
{
    private volatile ISqlEngine? current;

    /// <summary>The engine in charge, or null.</summary>
    public ISqlEngine? Current
    {
        get => current;
        set => current = value;
    }

    private ISqlEngine Engine => current ?? throw new DbException(SqlStates.CannotConnectNow, "the instance cannot run SQL sessions right now", hint: "it is starting or changing its role; connect again");

    public AuthenticationRequirement GetAuthentication(string user, LoginOrigin origin = default) => Engine.GetAuthentication(user, origin);

    public ValueTask<bool> ProveAsync(string user, string password, LoginOrigin origin) => Engine.ProveAsync(user, password, origin);

    public ValueTask<bool> JudgeAsync(string user, Func<bool> fits, LoginOrigin origin = default) => Engine.JudgeAsync(user, fits, origin);

    public ISqlSession OpenSession(SessionOptions options) => Engine.OpenSession(options);

    public void CancelSession(int processId) => current?.CancelSession(processId);

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
