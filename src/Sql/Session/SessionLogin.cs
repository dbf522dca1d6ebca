using Picodata.Core;
using Picodata.Sql.Commands;

namespace Picodata.Sql;

/// <summary>
/// Who has logged in to a session, and whether that user may stay. Other sessions and the engine end a session through it.
/// </summary>
internal sealed class SessionLogin(SqlEngine engine, SessionWork work, SessionOptions options, uint userId, int processId, uint databaseOid)
    : ISessionLogin
{
    private readonly TaskCompletionSource closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>
    /// While this is the current user catalog, the session may continue without a check. Null when every call must check.
    /// </summary>
    private UserCatalog? recognized;

    public int ProcessId => processId;

    public uint DatabaseOid => databaseOid;

    public uint UserId => userId;

    public SessionOptions Options => options;

    public string Name => engine.State.Users.Find(userId)?.Name ?? options.User;

    public SchemaDef OwnSchema =>
        new(CatalogOids.TemporarySchema(ProcessId), $"{SchemaDef.TemporaryPrefix}{ProcessId}", UserCatalog.Admin, DatabaseOid);

    public Task Closed => closed.Task;

    /// <summary>Ends the client's connection with an error. Null until the connection sets it.</summary>
    public Action<DbException>? Terminate { get; set; }

    /// <summary>Why the session must end; null while its user may stay logged in. Any thread may ask.</summary>
    public DbException? Refusal => engine.Sessions.Refusal(userId, options.IsAdminSocket)
        ?? (engine.State.Catalog.Namespaces.FindDatabase(DatabaseOid) is null
            ? new DbException(SqlStates.AdminShutdown, "terminating connection because its database was dropped")
            : null);

    public void End(DbException reason)
    {
        work.Cancel(CancelReason.Terminated);
        Terminate?.Invoke(reason);
    }

    /// <summary>
    /// Ends the connection with 57P01 if its user may no longer be logged in. Every call of the client checks this first.
    /// </summary>
    public void Recognize()
    {
        UserCatalog users = engine.State.Users;
        if (ReferenceEquals(users, recognized))
        {
            return;
        }

        if (Refusal is { } reason)
        {
            Terminate?.Invoke(reason);
            throw reason;
        }

        recognized = users.Find(userId) is { Attributes.ValidUntil: null } ? users : null;
    }

    /// <summary>Reports an error to the audit log if it denies access.</summary>
    public void AuditDenial(Exception error)
    {
        if (error is DbException { Denial: { } denial } && engine.Options.Audit is { } audit)
        {
            audit.Tell(new AuditEvent("access_denied", AuditSeverity.Medium, Name, error.Message)
            {
                Fields =
                    [("privilege", denial.Privilege), ("object_type", denial.ObjectType), ("object", denial.Object), ("user", denial.User)],
            });
        }
    }

    public void MarkClosed() => closed.SetResult();
}
