using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Tells functions who runs a statement, and where.</summary>
internal sealed class SessionFacts(
    SessionLogin login, SessionTransaction transaction, EvaluationContext evaluation, SessionIdentity identity, StatementRights rights,
    RoundTransaction? round) : ISessionFacts
{
    public int ProcessId
    {
        get
        {
            evaluation.RequireHome();
            return login.ProcessId;
        }
    }

    public string User => rights.Actor.Name;

    public string SessionUser => identity.Authorized.Name;

    public string? RestrictedObject => identity.Code.RestrictedObject;

    public string Database => login.Options.Database;

    public long TransactionId
    {
        get
        {
            evaluation.RequireHome();
            return transaction.Identity.Id;
        }
    }

    public bool NeedsTransactionId
    {
        get
        {
            evaluation.RequireHome();
            return transaction.Identity.HasId || transaction.Storage?.HasWrites == true || transaction.Elsewhere?.HasWrites == true;
        }
    }

    public string? RemoteAddress => round is null ? login.Options.RemoteAddress : round.Client.Address;
}
