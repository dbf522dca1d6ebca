using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>DROP OWNED: drops the roles' objects in the current database, and takes the roles out of its privileges and policies.</summary>
internal static class DropOwned
{
    public static string Run(DdlContext context, UserStatementContext users, DropOwnedStatement statement)
    {
        HashSet<uint> roles = ReassignOwned.RolesOf(context, statement.Roles, "drop");
        context.LockWholeCatalog();
        Revoke(context, users, roles);
        LargeObjectOwners.Revoke(context, roles);
        PolicyDdl.RemoveRoles(context, roles);
        context.Reload();
        CatalogObject[] before = Definitions(context);
        HashSet<uint> owned =
        [
            .. before.Where(one => one.Definition is not DatabaseDef && one.Owner is { } owner && roles.Contains(owner))
                .Select(one => one.Oid),
        ];
        Drop(context, owned);
        if (!statement.IsCascade)
        {
            // The objects depend on each other in any order, so they were dropped with CASCADE. An error undoes that.
            HashSet<(CatalogKind, uint, string)> left = [.. Definitions(context).Select(Identity)];
            CatalogObject[] lost = [.. before.Where(one => !owned.Contains(one.Oid) && !left.Contains(Identity(one)))];
            if (lost.Length > 0)
            {
                throw new DbException(
                    SqlStates.DependentObjectsStillExist, "cannot drop desired object(s) because other objects depend on them",
                    string.Join('\n', lost.Take(100).Select(one => $"{one} depends on them")),
                    "Use DROP ... CASCADE to drop the dependent objects too.");
            }
        }

        return "DROP OWNED";
    }

    private static (CatalogKind, uint, string) Identity(CatalogObject one) => (one.Kind, one.Oid, one.OwnName);

    private static CatalogObject[] Definitions(DdlContext context) =>
        [.. CatalogListing.In(context.State, context.Catalog.Database).Where(one => one.Definition is not PrivilegeEntry)];

    private static void Drop(DdlContext context, HashSet<uint> owned)
    {
        SchemaDef[] schemas =
            [.. context.Catalog.Namespaces.Schemas.Where(schema => schema.Database == context.Catalog.Database.Oid && !schema.IsSystem)];
        foreach (ISchemaMembers kind in KindRules.SchemaMembers)
        {
            // Each drop may take others with it.
            while (schemas.SelectMany(schema => kind.In(context.Catalog, schema.Oid)).FirstOrDefault(one => owned.Contains(one.Oid))
                is { } member)
            {
                context.Evaluation.ThrowIfCancelled();
                kind.Drop(context, member);
                context.Reload();
            }
        }

        foreach (SchemaDef schema in schemas.Where(schema => owned.Contains(schema.Oid)))
        {
            SchemaDdl.Delete(context, schema);
            context.Audit(CatalogKind.Schema, "drop", "dropped", schema.Name);
        }
    }

    /// <summary>Memberships in roles and attributes such as LOGIN stay.</summary>
    private static void Revoke(DdlContext context, UserStatementContext users, HashSet<uint> roles)
    {
        IEnumerable<PrivilegeEntry> here =
            CatalogListing.In(context.State, context.Catalog.Database).Select(one => one.Definition).OfType<PrivilegeEntry>();
        IEnumerable<PrivilegeEntry> shared = users.Users.Privileges.Where(entry => !DefaultPrivileges.Is(entry)
            && (entry.ObjectType == "database" || entry is { ObjectType: "table" or "routine", ObjectId: UserCatalog.AllObjects }));
        foreach (PrivilegeEntry entry in here.Union(shared))
        {
            if (DefaultPrivileges.Is(entry) && (roles.Contains(entry.GranteeId) || roles.Contains(DefaultPrivileges.OwnerOf(entry))))
            {
                UserRows.Delete(context.Transaction, entry);
            }
            else if (roles.Contains(entry.GranteeId))
            {
                UserStatements.Change(users, isRevoke: true, entry, users.Users.Find(entry.GranteeId)!, null);
                users.RevokedOptions.AddRange(entry.IsOption ? [entry] : []);
            }
        }

        GrantOptions.RevokeDependents(users, cascades: true);
    }
}
