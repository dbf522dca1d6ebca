using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>What the audit log hears of a session (docs/operate/audit.md): definitions and users when the transaction has committed, refusals and audited writes at once.</summary>
public sealed partial class SqlSession
{
    private void AuditDenial(Exception error)
    {
        if (error is DbException { Denial: { } denial } && engine.Options.Audit is { } audit)
        {
            audit.Tell(new AuditEvent("access_denied", AuditSeverity.Medium, LoginName, error.Message)
            {
                Fields = [("privilege", denial.Privilege), ("object_type", denial.ObjectType), ("object", denial.Object), ("user", denial.User)],
            });
        }
    }

    /// <summary>A statement has written rows; only those of users under <c>dml_default</c> are told.</summary>
    private void AuditWrite(CatalogState catalog)
    {
        if (transaction.Users.AreWritesAudited(identity.LoginId))
        {
            engine.Options.Audit?.Tell(new AuditEvent("dml", AuditSeverity.Medium, LoginName, $"user `{LoginName}` has changed rows")
            {
                Fields = [("sql", work.LastQuery), ("user", LoginName), ("remote_address", options.RemoteAddress ?? "")],
            });
        }
    }

    /// <summary><c>AUDIT POLICY dml_default BY user</c>; <c>EXCEPT</c> takes it from the user.</summary>
    private string SetAuditPolicy(DdlContext context, AuditPolicyStatement statement)
    {
        context.Gate.RequireAdmin(AccessCommand.AuditPolicy, "Audit policy");
        if (statement.Policy != UserCatalog.AuditPolicyName)
        {
            throw new DbException(SqlStates.UndefinedObject, $"audit policy \"{statement.Policy}\" does not exist", hint: $"the only audit policy is {UserCatalog.AuditPolicyName}", position: statement.Position);
        }

        UserEntry target = context.State.Users.Get(statement.User);
        if (target.IsRole)
        {
            throw new DbException(SqlStates.WrongObjectType, $"\"{target.Name}\" is a role: audit policies are for users");
        }

        UserRows.PutAuditPolicy(context.Transaction, target.Id, !statement.IsExcept);
        context.Audit(
            "audit_policy", AuditSeverity.High, $"audit policy `{statement.Policy}` for user `{target.Name}` was turned {(statement.IsExcept ? "off" : "on")}",
            ("policy", statement.Policy), ("user", target.Name));
        return "AUDIT POLICY";
    }
}
