using Picodata.Core;

namespace Picodata.Sql;

/// <summary>Who the session is: asked with each statement, for users and their rights change meanwhile.</summary>
public sealed partial class SqlSession
{
    /// <summary>By these users the session may go on, at any time; null when it has to be asked again.</summary>
    private UserCatalog? recognized;

    private RowPolicies? reader;

    internal uint LoginId => identity.LoginId;

    /// <summary>Why the session has to end; null while its user may be logged in. May be asked from any thread.</summary>
    internal DbException? Refusal => engine.Refusal(identity.LoginId, options.IsAdminSocket)
        ?? (engine.State.Catalog.Namespaces.FindDatabase(DatabaseOid) is null ? new DbException(SqlStates.AdminShutdown, "terminating connection because its database was dropped") : null);

    /// <summary>For whom statements are planned.</summary>
    private RowPolicies Reader
    {
        get
        {
            UserCatalog users = transaction.Users;
            uint actor = identity.ActorId;
            return reader is { } kept && ReferenceEquals(kept.Users, users) && kept.Actor == actor ? kept : reader = new RowPolicies(users, actor);
        }
    }

    /// <summary>Asks for the rights of this moment.</summary>
    private AccessGate Gate => new(transaction.Users, Actor);

    /// <summary>Name of who has logged in, for others and for logs.</summary>
    private string LoginName => engine.State.Users.Find(identity.LoginId)?.Name ?? options.User;

    /// <summary>Ends the session from outside: its statement at once, its connection behind that.</summary>
    internal void End(DbException reason)
    {
        work.Cancel(CancelReason.Terminated);
        terminate?.Invoke(reason);
    }

    /// <summary>Puts in what ALTER USER or ALTER DATABASE ... SET has kept.</summary>
    internal void Begin(IReadOnlyDictionary<string, string> settingsOfUser)
    {
        foreach ((string name, string value) in settingsOfUser)
        {
            settings.SetStartup(name, value);
        }
    }

    /// <summary>To be asked before anything is done for the client: 57P01, and the end of the connection, when its user may not be logged in any more.</summary>
    private void Recognize()
    {
        UserCatalog users = engine.State.Users;
        if (ReferenceEquals(users, recognized))
        {
            return;
        }

        if (Refusal is { } reason)
        {
            terminate?.Invoke(reason);
            throw reason;
        }

        recognized = users.Find(identity.LoginId) is { Attributes.ValidUntil: null } ? users : null;
    }
}
