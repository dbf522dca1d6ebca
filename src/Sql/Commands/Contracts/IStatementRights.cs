using Picodata.Sql.Execution;

namespace Picodata.Sql.Commands;

/// <summary>The rights with which the statements of a session run.</summary>
internal interface IStatementRights
{
    /// <summary>The user whose rights count.</summary>
    UserEntry Actor { get; }

    /// <summary>The user that <c>SESSION_USER</c> names.</summary>
    UserEntry Authorized { get; }

    /// <summary>Checks the actor's current rights.</summary>
    AccessGate Gate { get; }

    /// <summary>Throws unless the actor may run the plan in the current transaction.</summary>
    void Check(CachedPlan plan);

    /// <summary>42501 unless the actor may cancel or end the session.</summary>
    void CheckMayEnd(ISessionLogin other);

    /// <summary>Reports a write to the audit log, if the user's writes are audited.</summary>
    void AuditWrite();
}
