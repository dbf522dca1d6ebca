using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Checks what the user of a session may do. It asks for each statement, because users and rights change at any time.</summary>
internal sealed class StatementRights(
    SqlEngine engine, SessionLogin login, SessionTransaction transaction, SessionSettings settings, SessionIdentity identity,
    OwnerRights ownerRights, SessionWork work, RoundAudit? audit) : IStatementRights
{
    private RowPolicies? reader;

    /// <summary>The last check of the right to execute that has passed.</summary>
    private (UserCatalog? Users, uint Actor, uint Function) mayExecute;

    public UserEntry Actor => identity.Actor;

    public UserEntry Authorized => identity.Authorized;

    /// <summary>The user whom the catalog's views and functions answer.</summary>
    public UserEntry Viewer => transaction.Users.Find(identity.ViewerId) ?? Actor;

    public AccessGate Gate => new(transaction.Users, Actor);

    /// <summary>The user whose row policies apply to new plans.</summary>
    public RowPolicies Reader
    {
        get
        {
            UserCatalog users = transaction.Users;
            uint actor = identity.ActorId;
            return reader is { } kept && ReferenceEquals(kept.Users, users) && kept.Actor == actor
                ? kept
                : reader = new RowPolicies(users, actor);
        }
    }

    public static bool IsPublic(StoredFunction function, UserCatalog users) =>
        users.Holds(UserCatalog.Public, "execute", "routine", function.Id);

    public static bool IsOpenToAdministrators(Relation relation) => relation.Name is "_pico_replicaset" or "_pico_tier";

    /// <summary>Decides the rights for one run of a statement. After a wait, the statement may have another plan.</summary>
    public void Admit(PlannedStatement planned, CachedPlan plan)
    {
        if (!planned.IsOfKey)
        {
            Check(plan);
        }

        if (planned.IsOfView)
        {
            ownerRights.AdmitRefresh(plan.Bound.HasTextOfUsers);
        }
    }

    public void Check(CachedPlan plan)
    {
        IReadOnlyList<RelationAccess> accesses = plan.Bound.Accesses;
        UserEntry actor = Actor;
        if (plan.Guarded is { } guarded && !settings.GetBool("row_security"))
        {
            throw new DbException(
                SqlStates.InsufficientPrivilege, $"query would be affected by row-level security policy for table \"{guarded.Name}\"");
        }

        if (engine.IsStandby && !transaction.IsDirect)
        {
            RequireHere(plan);
        }

        for (int i = 0; i < accesses.Count; i++)
        {
            RelationAccess access = accesses[i];
            if (access.Locks && transaction.IsReadOnly)
            {
                throw new DbException(SqlStates.ReadOnlySqlTransaction, "cannot execute SELECT FOR UPDATE in a read-only transaction");
            }

            if (access.Writes)
            {
                CheckWritable(access.Relation, plan.Tag);
                if (plan.ClusterTable is { } table && engine.Options.ClusterRows is not null)
                {
                    CheckAlone(table, transaction.Ensure());
                }
            }

            RequirePrivileges(actor, access, plan.Bound);
        }
    }

    /// <summary>True when the actor has the privileges that the plan needs on its relations.</summary>
    public bool HasPrivileges(CachedPlan plan)
    {
        try
        {
            foreach (RelationAccess access in plan.Bound.Accesses)
            {
                RequirePrivileges(Actor, access, plan.Bound);
            }

            return true;
        }
        catch (DbException denied) when (denied.SqlState == SqlStates.InsufficientPrivilege)
        {
            return false;
        }
    }

    /// <summary>42501 unless the user may execute the function.</summary>
    public void CheckExecute(StoredFunction function, uint user)
    {
        if (mayExecute != (transaction.Users, user, function.Id))
        {
            // The public right on a new function reaches the shared users only with the commit.
            if (!IsPublic(function, transaction.Users) && !(transaction.HasDdl && IsPublic(function, transaction.Catalog.Users)))
            {
                UserEntry caller = transaction.Users.Find(user) ?? throw SessionIdentity.Gone();
                new AccessGate(transaction.Users, caller).Require(AccessCommand.Call, function.AsObject);
            }

            mayExecute = transaction.HasDdl ? default : (transaction.Users, user, function.Id);
        }
    }

    public void CheckMayEnd(ISessionLogin other)
    {
        bool maySignal = other.UserId != UserCatalog.Admin && transaction.Users.HasRightsOf(Actor.Id, PredefinedRoles.SignalBackend);
        if (Actor.Id != UserCatalog.Admin && other.UserId != Actor.Id && !maySignal)
        {
            throw new DbException(
                SqlStates.InsufficientPrivilege, "must be admin or the same user to end another session's work",
                hint: "members of pg_signal_backend may end the work of every user but admin");
        }
    }

    public void AuditWrite()
    {
        if (transaction.Users.AreWritesAudited(identity.LoginId))
        {
            string? address = audit is null ? login.Options.RemoteAddress : audit.Address;
            var write = new AuditEvent("dml", AuditSeverity.Medium, login.Name, $"user `{login.Name}` has changed rows")
            {
                Fields = [("sql", work.LastQuery), ("user", login.Name), ("remote_address", address ?? "")],
            };
            if (audit is null)
            {
                engine.Options.Audit?.Tell(write);
            }
            else
            {
                audit.Add(write);
            }
        }
    }

    /// <summary>A view reads with the rights that its owner has now.</summary>
    public AccessGate GateOf(RelationAccess access)
    {
        UserCatalog users = transaction.Users;
        return new AccessGate(users, access.ViewOwner is not { } owner ? Actor : users.Find(owner) ?? throw new DbException(
            SqlStates.InsufficientPrivilege, $"the owner of the view that reads \"{access.Relation.Name}\" was dropped"));
    }

    private void RequireHere(CachedPlan plan)
    {
        foreach (RelationAccess access in plan.Bound.AllAccesses)
        {
            StandbySession.RequireHere(engine, access.Relation, !engine.Options.HoldsGlobalRowsOnly,
                id => transaction.Ensure().TryGet(SystemSpaces.Schema, 0, SpreadStatements.MapKey(id).Span, out _));
        }
    }

    private void RequirePrivileges(UserEntry actor, RelationAccess access, BoundStatement statement)
    {
        // Admin and the relation's owner may do everything.
        uint by = access.ViewOwner ?? actor.Id;
        if (by != UserCatalog.Admin && by != access.Relation.Owner && access.Relation is not VirtualTableDef)
        {
            RelationRights.Require(GateOf(access), access, statement);
        }
    }

    private void CheckWritable(Relation relation, string tag)
    {
        if (transaction.IsReadOnly)
        {
            throw new DbException(SqlStates.ReadOnlySqlTransaction, $"cannot execute {tag.Split(' ')[0]} in a read-only transaction");
        }

        if (relation is TableDef { IsSystem: true } && !IsOpenToAdministrators(relation))
        {
            throw new DbException(SqlStates.InsufficientPrivilege, $"Write access to table '{relation.Name}' is denied for all users");
        }
    }

    private void CheckAlone(TableDef table, Transaction current)
    {
        if (transaction.InBlock || current.HasWrites)
        {
            throw new DbException(SqlStates.ActiveSqlTransaction, $"UPDATE of {table.Name} cannot run inside a transaction block");
        }
    }
}
