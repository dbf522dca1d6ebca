using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>
/// GRANT and REVOKE on schemas (USAGE, CREATE) and databases (CONNECT, CREATE, TEMPORARY): rows of <c>_pico_privilege</c> of the types <c>schema</c> and <c>database</c>.
/// What PUBLIC has from the beginning needs no row, and is kept as <c>IsOpen</c>.
/// </summary>
internal static class NamespaceGrants
{
    /// <summary>False, and nothing is done, where schemas are known by name only.</summary>
    public static bool TryRun(DdlContext ddl, UserStatementContext context, GrantStatement grant)
    {
        bool isSchema = grant.Kind == ObjectKind.Schema;
        if (!ddl.MembersKnow(CatalogKind.Schema.Feature) || (isSchema && ddl.KnowsSchemasByNameOnly && grant.Objects.Any(name => ddl.Catalog.FindSchema(name.Name) is null)))
        {
            return false;
        }

        string[] privileges = [.. grant.Privileges.SelectMany(word => Stored(word, isSchema)).Distinct()];
        foreach (string name in grant.Objects.Select(name => name.Name))
        {
            AccessObject target = isSchema ? AccessObject.Of(ddl.Catalog.GetSchema(name)) : AccessObject.Of(DatabaseDdl.Get(ddl, name));
            context.Gate.Require(AccessCommand.Grant, target);
            foreach (UserEntry grantee in grant.Grantees.Select(one => ddl.Role(one, grant.Position)))
            {
                Array.ForEach(privileges, privilege => Change(ddl, context, grant.IsRevoke, target, grantee, privilege));
            }
        }

        return true;
    }

    private static string[] Stored(string word, bool isSchema) => (word, isSchema) switch
    {
        ("all", true) => ["usage", "create"],
        ("all", false) => ["connect", "create", "temporary"],
        ("temp", false) => ["temporary"],
        ("create", _) or ("usage", true) or ("connect" or "temporary", false) => [word],
        _ => throw new DbException(SqlStates.InvalidGrantOperation, $"invalid privilege type {word.ToUpperInvariant()} for {(isSchema ? "schema" : "database")}"),
    };

    private static void Change(DdlContext ddl, UserStatementContext context, bool isRevoke, AccessObject target, UserEntry grantee, string privilege)
    {
        if (privilege == "create" && target is { Class: AccessClass.Schema, Id: CatalogOids.Public } && context.ActorId == UserCatalog.Admin
            && (isRevoke || !context.HasPostgresRules))
        {
            // Picodata's right to create tables and procedures is that to create in public
            UserStatements.Change(context, isRevoke, new PrivilegeEntry(context.ActorId, grantee.Id, privilege, "table", UserCatalog.AllObjects), grantee, null);
            UserStatements.Change(context, isRevoke, new PrivilegeEntry(context.ActorId, grantee.Id, privilege, "routine", UserCatalog.AllObjects), grantee, null);
            if (!isRevoke)
            {
                return;
            }
        }

        if (grantee.Id != UserCatalog.Public || privilege is not ("usage" or "connect"))
        {
            UserStatements.Change(context, isRevoke, new PrivilegeEntry(context.ActorId, grantee.Id, privilege, target.Type, target.Id), grantee, target.Name);
            return;
        }

        if (target.Class == AccessClass.Database)
        {
            ddl.PutDatabase(ddl.Catalog.Namespaces.FindDatabase((uint)target.Id)! with { IsOpen = !isRevoke });
        }
        else if (ddl.Catalog.FindSchema((uint)target.Id) is { IsSystem: false } schema)
        {
            ddl.PutSchema(schema with { IsOpen = !isRevoke });
        }
        else if (isRevoke)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"USAGE on the schema {target.Name} is always granted to every user who may log in");
        }

        ddl.Audit(
            isRevoke ? "revoke_privilege" : "grant_privilege", AuditSeverity.High,
            $"{(isRevoke ? "revoked" : "granted")} privilege {privilege} on {target.Type} `{target.Name}` {(isRevoke ? "from" : "to")} role `public`",
            ("privilege", privilege), ("object", target.Name), ("object_type", target.Type), ("grantee", grantee.Name), ("grantee_type", "role"));
    }
}
