using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>Runs ALTER DEFAULT PRIVILEGES, and grants <see cref="DefaultPrivileges"/> on new objects.</summary>
internal static class DefaultPrivilegeDdl
{
    /// <summary>Runs the statement; gives its command tag.</summary>
    public static string Alter(DdlContext ddl, UserStatementContext context, DefaultPrivilegesStatement statement)
    {
        GrantStatement grant = statement.Grant;
        UserStatements.CheckDone(grant);
        MemberVersions.Require(context.Transaction, CatalogKind.DefaultPrivilege.Feature);
        if (grant.Kind == ObjectKind.Schema && statement.Schemas.Count > 0)
        {
            throw new DbException(SqlStates.InvalidGrantOperation, "cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS");
        }

        uint[] owners =
            statement.Owners.Count == 0 ? [context.ActorId] : [.. statement.Owners.Select(name => ddl.NewOwner(name, statement.Position))];
        uint[] places = statement.Schemas.Count == 0 ? [ddl.Catalog.Database.Oid] : [.. statement.Schemas.Select(
            name => ddl.Catalog.GetSchema(name, statement.Position).Oid)];
        UserEntry[] grantees = [.. grant.Grantees.Select(name => ddl.Role(name, statement.Position))];
        (string type, string[] privileges) = Stored(context, grant);

        // as with OWNER TO, who has the owner's role decides
        context.Gate.RequireNothing();
        IEnumerable<(PrivilegeEntry, UserEntry)> changes =
            from owner in owners
            from place in places
            from grantee in grantees
            from privilege in privileges
            select (new PrivilegeEntry(context.ActorId, grantee.Id, privilege, type, ((long)owner << 32) | place), grantee);
        foreach ((PrivilegeEntry entry, UserEntry grantee) in changes)
        {
            ddl.Evaluation.ThrowIfCancelled();

            // PUBLIC has these without a row
            bool isBuiltIn = statement.Schemas.Count == 0
                && grantee.Id == UserCatalog.Public && type is DefaultPrivileges.Routines or DefaultPrivileges.Types;
            if (!isBuiltIn || type == DefaultPrivileges.Routines)
            {
                UserStatements.Change(context, grant.IsRevoke != isBuiltIn,
                    isBuiltIn ? entry with { Privilege = DefaultPrivileges.NoExecute } : entry, grantee, null);
            }
            else if (grant.IsRevoke)
            {
                throw UserStatements.TypesAreOpen(grant);
            }
        }

        return "ALTER DEFAULT PRIVILEGES";
    }

    /// <summary>Grants on all that a statement has made; false when no right was changed.</summary>
    /// <param name="before">The catalog that the statement began with.</param>
    public static bool Apply(DdlContext context, CatalogSnapshot before)
    {
        context.Reload();
        bool hasChanged = false;
        foreach ((string type, uint schema, AccessObject made) in Made(before, context.Catalog, context.Locks.Changed(context.State)))
        {
            foreach (PrivilegeEntry entry in context.State.Users.Defaults.Where(
                entry => entry.ObjectType == type && DefaultPrivileges.OwnerOf(entry) == made.Owner)
                .Where(entry => DefaultPrivileges.PlaceOf(entry) == schema || DefaultPrivileges.PlaceOf(entry) == before.Database.Oid)
                    .OrderBy(entry => entry.Privilege != DefaultPrivileges.NoExecute))
            {
                Grant(context, entry, made);
                hasChanged = true;
            }
        }

        return hasChanged;
    }

    /// <summary>Removes what was said of a schema or a database that is dropped.</summary>
    public static void DeleteIn(DdlContext context, uint place)
    {
        foreach (PrivilegeEntry entry in context.State.Users.Defaults.Where(entry => DefaultPrivileges.PlaceOf(entry) == place))
        {
            UserRows.Delete(context.Transaction, entry);
        }
    }

    private static void Grant(DdlContext context, PrivilegeEntry entry, AccessObject made)
    {
        PrivilegeEntry granted = entry with { GrantorId = made.Owner, ObjectType = made.Type, ObjectId = made.Id };
        if (entry.Privilege == DefaultPrivileges.NoExecute)
        {
            UserRows.Delete(context.Transaction, granted with { Privilege = "execute" });
        }
        else if (entry is { ObjectType: DefaultPrivileges.Schemas, GranteeId: UserCatalog.Public, Privilege: "usage" })
        {
            context.PutSchema(context.Catalog.FindSchema((uint)made.Id)! with { IsOpen = true });
        }
        else
        {
            PrivilegeRows.Change(context.Transaction, granted, isRevoke: false, 1);
        }
    }

    /// <param name="own">What the statement has written. Other sessions may have created objects meanwhile.</param>
    private static IEnumerable<(string Type, uint Schema, AccessObject Made)> Made(
        CatalogSnapshot before, CatalogSnapshot now, HashSet<uint> own) =>
    [
        .. now.Relations.Where(one => own.Contains(one.Oid) && before.FindRelation(one.Oid) is null && !NumbersHidden(now, one))
            .Where(one => one.Schema != LargeObjectEntry.Schema)
            .Select(relation => (relation is SequenceDef ? DefaultPrivileges.Sequences : DefaultPrivileges.Tables, relation.SchemaOid,
                AccessObject.Of(relation))),
        .. now.StoredFunctions.Where(function => own.Contains(function.Oid) && before.StoredRoutines.Find(function.Oid) is null).Select(
            function => (DefaultPrivileges.Routines, function.SchemaOid, function.AsObject)),
        .. now.Routines.Where(routine => own.Contains(routine.Oid) && before.RoutineIn(routine.Schema.Oid, routine.Name) is null).Select(
            routine => (DefaultPrivileges.Routines, routine.Schema.Oid, AccessObject.Of(routine))),
        .. now.Schemas.Where(schema => own.Contains(schema.Oid) && !schema.IsTemporary && before.FindSchema(schema.Oid) is null)
            .Where(schema => schema.Name != LargeObjectEntry.Schema)
            .Select(schema => (DefaultPrivileges.Schemas, 0u, AccessObject.Of(schema))),
    ];

    private static bool NumbersHidden(CatalogSnapshot catalog, Relation relation) =>
        relation is SequenceDef sequence && sequence.OwnerColumnIn(catalog) is { IsHidden: true };

    /// <summary>The type and the privileges of the rows. Nothing follows from those about types: everybody may use them.</summary>
    private static (string Type, string[] Privileges) Stored(UserStatementContext context, GrantStatement grant)
    {
        (string type, string noun, string[] words) = grant.Kind switch
        {
            ObjectKind.Table => (DefaultPrivileges.Tables, "relation",
                (string[])["select", "insert", "update", "delete", "truncate", "references", "trigger", "read", "write"]),
            ObjectKind.Sequence => (DefaultPrivileges.Sequences, "sequence", ["usage", "select", "update"]),
            ObjectKind.Schema => (DefaultPrivileges.Schemas, "schema", ["usage", "create"]),
            ObjectKind.Type => (DefaultPrivileges.Types, "type", ["usage"]),
            _ => (DefaultPrivileges.Routines, "function", ["execute"]),
        };
        if (grant.Privileges.FirstOrDefault(word => word != "all" && !words.Contains(word)) is { } other)
        {
            throw new DbException(SqlStates.InvalidGrantOperation, $"invalid privilege type {other.ToUpperInvariant()} for {noun}");
        }

        return (type, type is DefaultPrivileges.Tables or DefaultPrivileges.Sequences ? UserStatements.Stored(
            context, grant) : grant.Privileges.Contains("all") ? words : [.. grant.Privileges]);
    }
}
