using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>Who has logged in to a session, and to which database. Thread-safe.</summary>
internal interface ISessionLogin
{
    int ProcessId { get; }

    uint DatabaseOid { get; }

    uint UserId { get; }

    /// <summary>The user's current name.</summary>
    string Name { get; }

    /// <summary>The schema of the session's temporary objects.</summary>
    SchemaDef OwnSchema { get; }

    /// <summary>Completes when the session has closed.</summary>
    Task Closed { get; }

    /// <summary>Ends the session from outside: first its statement, then its connection.</summary>
    void End(DbException reason);
}
