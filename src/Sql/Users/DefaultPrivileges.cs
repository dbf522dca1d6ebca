using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// ALTER DEFAULT PRIVILEGES: what is granted on an object when it is made. Kept as rows of <c>_pico_privilege</c> of the types <c>new table</c>, <c>new sequence</c>, <c>new routine</c>,
/// <c>new schema</c> and <c>new type</c>. The upper half of <c>object_id</c> is the owner of the future objects; the lower half is the oid of their schema, or of their database for all its schemas.
/// </summary>
internal static class DefaultPrivileges
{
    public const string Tables = Prefix + "table", Sequences = Prefix + "sequence", Routines = Prefix + "routine", Schemas = Prefix + "schema", Types = Prefix + "type";

    /// <summary>A privilege of PUBLIC that stands for the lack of one: new functions are not for everybody to execute.</summary>
    public const string NoExecute = "no execute";

    private const string Prefix = "new ";

    public static bool Is(PrivilegeEntry entry) => entry.ObjectType.StartsWith(Prefix, StringComparison.Ordinal);

    public static uint OwnerOf(PrivilegeEntry entry) => (uint)(entry.ObjectId >> 32);

    /// <summary>The oid of the schema or database.</summary>
    public static uint PlaceOf(PrivilegeEntry entry) => (uint)entry.ObjectId;

    /// <summary>Runs the statement; gives its command tag.</summary>
    public static string Alter(DdlContext ddl, UserStatementContext context, DefaultPrivilegesStatement statement)
    {
        GrantStatement grant = statement.Grant;
        UserStatements.CheckDone(grant);
        MemberVersions.Require(context.Transaction, "ALTER DEFAULT PRIVILEGES");
        if (grant.Kind == ObjectKind.Schema && statement.Schemas.Count > 0)
        {
            throw new DbException(SqlStates.InvalidGrantOperation, "cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS");
        }

        uint[] owners = statement.Owners.Count == 0 ? [context.ActorId] : [.. statement.Owners.Select(name => ddl.NewOwner(name, statement.Position))];
        uint[] places = statement.Schemas.Count == 0 ? [ddl.Catalog.Database.Oid] : [.. statement.Schemas.Select(name => ddl.Catalog.GetSchema(name, statement.Position).Oid)];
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
            bool isBuiltIn = statement.Schemas.Count == 0 && grantee.Id == UserCatalog.Public && type is Routines or Types;
            if (!isBuiltIn || type == Routines)
            {
                UserStatements.Change(context, grant.IsRevoke != isBuiltIn, isBuiltIn ? entry with { Privilege = NoExecute } : entry, grantee, null);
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
        foreach ((string type, uint schema, AccessObject made) in MadeSince(before, context.Catalog).ToArray())
        {
            foreach (PrivilegeEntry entry in context.State.Users.Defaults.Where(entry => entry.ObjectType == type && OwnerOf(entry) == made.Owner)
                .Where(entry => PlaceOf(entry) == schema || PlaceOf(entry) == before.Database.Oid).OrderBy(entry => entry.Privilege != NoExecute))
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
        foreach (PrivilegeEntry entry in context.State.Users.Defaults.Where(entry => PlaceOf(entry) == place))
        {
            UserRows.Delete(context.Transaction, entry);
        }
    }

    private static void Grant(DdlContext context, PrivilegeEntry entry, AccessObject made)
    {
        PrivilegeEntry granted = entry with { GrantorId = made.Owner, ObjectType = made.Type, ObjectId = made.Id };
        if (entry.Privilege == NoExecute)
        {
            UserRows.Delete(context.Transaction, granted with { Privilege = "execute" });
        }
        else if (entry is { ObjectType: Schemas, GranteeId: UserCatalog.Public, Privilege: "usage" })
        {
            context.PutSchema(context.Catalog.FindSchema((uint)made.Id)! with { IsOpen = true });
        }
        else
        {
            PrivilegeRows.Change(context.Transaction, granted, isRevoke: false, 1);
        }
    }

    private static IEnumerable<(string Type, uint Schema, AccessObject Made)> MadeSince(CatalogSnapshot before, CatalogSnapshot now) =>
    [
        .. now.Relations.Where(relation => before.FindRelation(relation.Oid) is null && !NumbersHidden(now, relation))
            .Select(relation => (relation is SequenceDef ? Sequences : Tables, relation.SchemaOid, AccessObject.Of(relation))),
        .. now.StoredFunctions.Where(function => before.StoredRoutines.Find(function.Oid) is null).Select(function => (Routines, function.SchemaOid, function.AsObject)),
        .. now.Routines.Where(routine => before.RoutineIn(routine.Schema.Oid, routine.Name) is null).Select(routine => (Routines, routine.Schema.Oid, AccessObject.Of(routine))),
        .. now.Schemas.Where(schema => !schema.IsTemporary && before.FindSchema(schema.Oid) is null).Select(schema => (Schemas, 0u, AccessObject.Of(schema))),
    ];

    private static bool NumbersHidden(CatalogSnapshot catalog, Relation relation) => relation is SequenceDef sequence && sequence.OwnerColumnIn(catalog) is { IsHidden: true };

    /// <summary>The type and the privileges of the rows. Nothing follows from those about types: everybody may use them.</summary>
    private static (string Type, string[] Privileges) Stored(UserStatementContext context, GrantStatement grant)
    {
        (string type, string noun, string[] words) = grant.Kind switch
        {
            ObjectKind.Table => (Tables, "relation", (string[])["select", "insert", "update", "delete", "truncate", "references", "trigger", "read", "write"]),
            ObjectKind.Sequence => (Sequences, "sequence", ["usage", "select", "update"]),
            ObjectKind.Schema => (Schemas, "schema", ["usage", "create"]),
            ObjectKind.Type => (Types, "type", ["usage"]),
            _ => (Routines, "function", ["execute"]),
        };
        if (grant.Privileges.FirstOrDefault(word => word != "all" && !words.Contains(word)) is { } other)
        {
            throw new DbException(SqlStates.InvalidGrantOperation, $"invalid privilege type {other.ToUpperInvariant()} for {noun}");
        }

        return (type, type is Tables or Sequences ? UserStatements.Stored(context, grant) : grant.Privileges.Contains("all") ? words : [.. grant.Privileges]);
    }
}
