using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>REASSIGN OWNED: gives away the roles' objects in the current database, their databases, and the users that they own.</summary>
internal static class ReassignOwned
{
    public static string Run(DdlContext context, UserStatementContext users, ReassignOwnedStatement statement)
    {
        HashSet<uint> roles = RolesOf(context, statement.Roles, "reassign ownership of");
        var action = new OwnerAction(statement.NewOwner);
        uint heir = context.NewOwner(statement.NewOwner, statement.Position);
        context.LockWholeCatalog();
        foreach (CatalogObject one in CatalogListing.In(context.State, context.Catalog.Database).ToArray())
        {
            if (one.Kind.Scope == KindScope.Whole && roles.Contains(one.Owner!.Value))
            {
                context.Evaluation.ThrowIfCancelled();
                GiveAway(context, one, action);
                context.Reload();
            }
        }

        foreach (SchemaDef schema in context.Catalog.Schemas.Where(one => one.Extensions.Any(own => roles.Contains(own.Owner))).ToArray())
        {
            CreatedExtension[] given = [.. schema.Extensions.Select(own => roles.Contains(own.Owner) ? own with { Owner = heir } : own)];
            context.PutSchema(schema with { Extensions = given });
            context.Reload();
        }

        LargeObjectOwners.Reassign(context, roles, heir);
        foreach (DatabaseDef database in context.Catalog.Namespaces.Databases.Where(database => roles.Contains(database.Owner)).ToArray())
        {
            DatabaseDdl.Alter(context, new AlterDatabaseStatement(database.Name, action));
        }

        foreach (UserEntry user in users.Users.Users.Where(user => roles.Contains(user.Owner) && user.Id != user.Owner))
        {
            context.GiveAway(action, AccessObject.Of(user));
            UserRows.Put(context.Transaction, user with { Owner = heir }, users.SchemaVersion);
        }

        return "REASSIGN OWNED";
    }

    /// <summary>The roles of REASSIGN OWNED or DROP OWNED. The user needs their rights, and none may be built in.</summary>
    public static HashSet<uint> RolesOf(DdlContext context, IEnumerable<string> names, string verb)
    {
        context.Gate.RequireNothing();
        UserEntry[] roles = [.. names.Select(name => context.Role(name, 0))];
        foreach (UserEntry role in roles)
        {
            if (!context.Gate.Users.HasRightsOf(context.User.Id, role.Id))
            {
                throw new DbException(SqlStates.InsufficientPrivilege, $"permission denied to {verb} objects");
            }

            if (role.Id is UserCatalog.Admin or UserCatalog.Public or UserCatalog.PicoService)
            {
                throw new DbException(
                    SqlStates.DependentObjectsStillExist,
                    $"cannot {verb} objects owned by role {role.Name} because they are required by the database system");
            }
        }

        return [.. roles.Select(role => role.Id)];
    }

    private static void GiveAway(DdlContext context, CatalogObject one, OwnerAction action)
    {
        switch (one.Definition)
        {
            case SchemaDef schema:
                SchemaDdl.Alter(context, new AlterSchemaStatement(schema.Name, action));
                break;
            case Relation relation and not SequenceDef { OwnerTableOid: not 0 }:
                var name = new ObjectName([relation.Schema, relation.Name]);
                AlterTable.Run(context, new AlterTableStatement(ObjectKind.Table, name, false, [action]));
                break;
            case StoredFunction function:
                FunctionChanges.GiveAway(context, function, action);
                break;
            case RoutineDef procedure:
                RoutineDdl.GiveAway(context, procedure, action);
                break;
            case UserType type:
                TypeDdl.Alter(context, type, action);
                break;
        }
    }
}
