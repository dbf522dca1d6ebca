using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Tells functions who runs a statement, and where.</summary>
internal sealed class SessionFacts(
    SessionLogin login, SessionTransaction transaction, SessionIdentity identity, StatementRights rights) : ISessionFacts
{
    public int ProcessId => login.ProcessId;

    public string User => rights.Actor.Name;

    public string SessionUser => identity.Authorized.Name;

    public string Database => login.Options.Database;

    public long TransactionId => (login.ProcessId * 1_000_000L) + transaction.Number;

    public string? RemoteAddress => login.Options.RemoteAddress;
}
