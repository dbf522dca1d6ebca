using Picodata.Core;

namespace Picodata.Sql;

// Rights on schemas and databases. Whoever makes or moves an object needs one, so no statement lists them.
internal sealed partial class AccessGate
{
    public static readonly AccessObject Universe = new(AccessClass.Universe, 0, "", UserCatalog.Admin);

    /// <summary>USAGE: the user may look names up in the schema.</summary>
    public static bool MayUse(UserCatalog users, uint userId, SchemaDef schema) => schema.IsOpen || Has(users, userId, "usage", AccessObject.Of(schema));

    public static bool MayConnect(UserCatalog users, uint userId, DatabaseDef database) => database.IsOpen || Has(users, userId, "connect", AccessObject.Of(database));

    /// <summary>Picodata's right to create objects of a class counts in the public that a cluster begins with.</summary>
    public static bool MayCreateIn(UserCatalog users, uint userId, SchemaDef schema, AccessClass kind) =>
        !schema.IsSystem && (Has(users, userId, "create", AccessObject.Of(schema)) || (schema.Oid == CatalogOids.Public && MayCreateAll(users, userId, kind)));

    /// <summary>In the first database also who may create tables.</summary>
    public static bool MayCreateSchema(UserCatalog users, uint userId, DatabaseDef database) =>
        Has(users, userId, "create", AccessObject.Of(database)) || (database.Oid == DatabaseDef.FirstOid && MayCreateAll(users, userId, AccessClass.Table));

    /// <summary>Temporary rows take the memory of all, so it is for who was granted it, or may create in some schema anyway.</summary>
    public static bool MayCreateTemporary(UserCatalog users, uint userId, Namespaces all, DatabaseDef database, AccessClass kind) =>
        Has(users, userId, "temporary", AccessObject.Of(database)) || MayCreateSchema(users, userId, database)
        || all.Schemas.Any(schema => schema.Database == database.Oid && !schema.IsTemporary && MayCreateIn(users, userId, schema, kind));

    public bool MayCreateSchema(DatabaseDef database) => MayCreateSchema(users, actor.Id, database);

    /// <summary>Refuses unless the user may make an object of a class in a schema.</summary>
    public void RequireCreateIn(SchemaDef schema, AccessClass kind, string name) => Require(
        MayCreateIn(users, actor.Id, schema, kind),
        schema.Oid == CatalogOids.Public ? new AccessObject(kind, UserCatalog.AllObjects, name, UserCatalog.Admin) : AccessObject.Of(schema));

    /// <summary>
    /// For a rename. The new name can hide another object from all who search the schema, and so run its owner's code as them.
    /// </summary>
    /// <param name="isOfPicodata">Picodata has this kind of object, so its ALTER is enough in the first database's public.</param>
    public void RequireNameIn(SchemaDef schema, AccessClass kind, bool isOfPicodata = false) => Require(
        schema.IsTemporary || (isOfPicodata && schema.Oid == CatalogOids.Public) || MayCreateIn(users, actor.Id, schema, kind),
        AccessObject.Of(schema));

    public void RequireCreateSchema(DatabaseDef database) => Require(MayCreateSchema(database), AccessObject.Of(database));

    public void RequireCreateTemporary(CatalogSnapshot catalog, AccessClass kind, string name) => Require(
        MayCreateTemporary(users, actor.Id, catalog.Namespaces, catalog.Database, kind), new AccessObject(kind, UserCatalog.AllObjects, name, UserCatalog.Admin));

    /// <summary>CREATEDB.</summary>
    public void RequireCreateDatabase()
    {
        if (!May(AccessCommand.CreateDatabase, Universe))
        {
            throw new DbException(SqlStates.InsufficientPrivilege, "permission denied to create database", hint: "admin can ALTER USER ... CREATEDB")
            {
                Denial = new AccessDenial("create", "universe", "database", actor.Name),
            };
        }
    }

    /// <summary>What is done needs no right: it is the session's own, or nobody's any more.</summary>
    public void RequireNothing() => WasAsked = true;

    private void Require(bool mayCreate, AccessObject target)
    {
        WasAsked = true;
        if (!mayCreate)
        {
            throw target.Class is not (AccessClass.Schema or AccessClass.Database) ? Denied(actor.Name, AccessCommand.Create, target)
                : new DbException(SqlStates.InsufficientPrivilege, $"permission denied for {target.Type} {target.Name}") { Denial = new AccessDenial("create", target.Type, target.Name, actor.Name) };
        }
    }

    private static bool Has(UserCatalog users, uint userId, string privilege, AccessObject target) => Owns(users, userId, target) || Holds(users, userId, privilege, target);

    private static bool MayCreateAll(UserCatalog users, uint userId, AccessClass kind) =>
        May(users, userId, AccessCommand.Create, new AccessObject(kind, UserCatalog.AllObjects, "", UserCatalog.Admin));
}
