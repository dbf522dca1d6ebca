namespace Picodata.Sql.SystemViews;

/// <summary>Answers questions about the privileges on a relation, which PostgreSQL's words name.</summary>
internal static class RelationPrivileges
{
    /// <summary>True when the role may do this to the relation, and always without a session.</summary>
    /// <param name="privilege">SELECT, INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES, TRIGGER or USAGE.</param>
    /// <param name="columns">Attribute numbers; empty for any one column; null for the whole relation.</param>
    public static bool HasPrivilege(this ISessionCatalog session, string role, uint relationOid, string privilege, int[]? columns = null)
    {
        if (session.Users is not { } users)
        {
            return true;
        }

        if (users.Find(role) is not { } entry || session.Catalog.FindRelation(relationOid) is not { } relation)
        {
            return false;
        }

        if (relation is VirtualTableDef)
        {
            return privilege == "SELECT" || entry.Id == UserCatalog.Admin;
        }

        AccessCommand command = (privilege.ToUpperInvariant(), relation) switch
        {
            ("SELECT", _) => AccessCommand.Select,
            ("USAGE", SequenceDef) => AccessCommand.NextValue,
            (_, SequenceDef) => AccessCommand.SetValue,
            ("TRIGGER", _) => AccessCommand.CreateTrigger,
            ("REFERENCES", _) => AccessCommand.Reference,
            ("TRUNCATE", _) => AccessCommand.Truncate,
            ("UPDATE", _) => AccessCommand.Update,
            ("DELETE", _) => AccessCommand.Delete,
            _ => AccessCommand.Insert,
        };

        // A view has the privileges of a table, though some of them allow nothing.
        var target = AccessObject.Of(relation);
        return AccessGate.MayColumns(
            users, entry.Id, command, relation is ViewDef ? target with { Class = AccessClass.Table } : target, columns ?? [0]);
    }
}
