using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>CREATE, ALTER and DROP DATABASE. The session sees to it that nobody is connected to one that is dropped or gets another name.</summary>
internal static class DatabaseDdl
{
    /// <summary>The database that a statement names: the first one answers to all the names that lead to it. 3D000.</summary>
    public static DatabaseDef Get(DdlContext context, string name) => context.Catalog.Namespaces.Reached(name, context.State.Users) ?? throw Namespaces.NoDatabase(name);

    public static void Create(DdlContext context, CreateDatabaseStatement statement)
    {
        context.LockWholeCatalog();
        CheckName(context, statement.Name);
        Namespaces all = context.Catalog.Namespaces;
        uint oid = NextOid(context);
        uint owner = statement.Options.TryGetValue("owner", out string? named) ? context.NewOwner(named, statement.Position) : context.User.Id;
        var made = new DatabaseDef(oid, statement.Name, owner)
        {
            Collation = CollationDdl.OfDatabase(context, statement.Options, statement.Position),
        };
        foreach ((string name, string value) in statement.Options)
        {
            made = name == "replicaset" || IsAsAll(context, name, value) ? made : WithOption(made, name, value);
        }

        context.PutDatabase(all.FindDatabase(DatabaseDef.FirstOid)! with { HasOthers = true });
        context.PutDatabase(made);
        context.PutSchema(SchemaDef.Public with { Oid = SchemaDdl.NextOid(context), Owner = owner, Database = oid });
        context.Audit(CatalogKind.Database, "create", "created", made.Name);
        if (statement.Options.TryGetValue("replicaset", out string? replicaset))
        {
            PlacementDdl.PlaceNew(context, made, replicaset);
        }
    }

    /// <summary>
    /// A dropped database's OID is not given again. A replica may apply the DROP together with the next CREATE, and its sessions would
    /// go on in the new database.
    /// </summary>
    public static uint NextOid(DdlContext context)
    {
        uint dropped = context.Transaction.ReadCounter(CatalogKey.DroppedDatabase.Prefix);
        return context.NewId(IdRange.Databases, catalog => catalog.Namespaces.Databases.Select(database => database.Oid).Append(dropped));
    }

    private static void CheckName(DdlContext context, string name)
    {
        if (DdlContext.NewName(new ObjectName([name])) is "postgres" or "template0" or "template1" || context.Catalog.Namespaces.FindDatabase(name) is not null)
        {
            throw new DbException(SqlStates.DuplicateDatabase, $"database \"{name}\" already exists");
        }
    }

    /// <summary>True for an option of CREATE DATABASE that is read elsewhere or is the same for all; 0A000 when it asks for something else.</summary>
    private static bool IsAsAll(DdlContext context, string name, string value)
    {
        switch (name)
        {
            case "template" when value is not ("template0" or "template1"):
                Get(context, value);
                throw new DbException(SqlStates.FeatureNotSupported, "a copy of a database (TEMPLATE) is not supported", hint: "create an empty database, and load the output of pg_dump into it");
            case "encoding" when value != "6" && Types.ClientEncoding.Find(value) != Types.ClientEncoding.Utf8:
                throw new DbException(SqlStates.FeatureNotSupported, $"encoding \"{value}\" of a database is not supported", hint: "text is kept as UTF8; clients choose client_encoding");
            default:
                return name is "owner" or "template" or "encoding" or "locale" or "lc_collate" or "lc_ctype" or "icu_locale" or "locale_provider" or "collation_version" or "strategy";
        }
    }

    private static DatabaseDef WithOption(DatabaseDef database, string name, string value) => name switch
    {
        "connection_limit" => int.TryParse(value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int limit) && limit >= -1
            ? database with { ConnectionLimit = limit }
            : throw new DbException(SqlStates.InvalidParameterValue, $"invalid connection limit: {value}"),
        "allow_connections" => database with { AllowsConnections = IsTrue(name, value) },
        "tablespace" => database,
        "is_template" when !IsTrue(name, value) => database,
        "is_template" or "oid" => throw new DbException(SqlStates.FeatureNotSupported, $"{name.ToUpperInvariant()} of a database is not supported"),
        _ => throw new DbException(
            SqlStates.SyntaxError, $"option \"{name}\" not recognized", hint: name == "replicaset" ? "write SET REPLICASET" : null),
    };

    private static bool IsTrue(string name, string value) => value.ToLowerInvariant() switch
    {
        "true" or "on" or "1" => true,
        "false" or "off" or "0" => false,
        _ => throw new DbException(SqlStates.SyntaxError, $"{name} requires a Boolean value"),
    };

    public static void Alter(DdlContext context, AlterDatabaseStatement statement)
    {
        context.LockWholeCatalog();
        DatabaseDef database = Get(context, statement.Name);
        context.Gate.Require(AccessCommand.Alter, AccessObject.Of(database));
        switch (statement.Action)
        {
            case RenameAction rename:
                CheckName(context, rename.NewName);
                context.PutDatabase(database with { Name = rename.NewName });
                context.Visit(database.Oid);
                RelationMembers.WriteNames(context, context.Catalog.Relations.Where(relation => !context.Catalog.SchemaOf(relation).IsSystem));
                ProcedureMembers.WriteNames(context);
                context.AuditRename(CatalogKind.Database, database.Name, rename.NewName);
                break;
            case OwnerAction owner:
                GiveTo(context, database, context.GiveAway(owner, AccessObject.Of(database)));
                break;
            case PlacementAction placement:
                PlacementDdl.Place(context, database, placement.Replicaset);
                break;
            case DatabaseSettingAction setting:
                SystemParameter.RequireKnown(context.Transaction, setting.Name);
                context.PutDatabase(WithSetting(database, setting, context.User.Id));
                context.Audit(CatalogKind.Database, "change", "changed", database.Name);
                break;
            case DatabaseOptionsAction change:
                DatabaseDef changed = change.Options.Aggregate(database, (so, option) => WithOption(so, option.Key, option.Value));
                if (!changed.AllowsConnections && (database.Oid == context.Catalog.Path.Database || database.Oid == DatabaseDef.FirstOid))
                {
                    throw new DbException(SqlStates.InvalidParameterValue, $"cannot disallow connections for {(database.Oid == DatabaseDef.FirstOid ? "the first" : "current")} database");
                }

                context.PutDatabase(changed);
                context.Audit(CatalogKind.Database, "change", "changed", database.Name);
                break;
        }
    }

    /// <summary>Its public goes along, unless that was given to somebody else.</summary>
    private static void GiveTo(DdlContext context, DatabaseDef database, uint owner)
    {
        context.PutDatabase(database with { Owner = owner });
        if (context.Catalog.Namespaces.FindSchema(database.Oid, "public") is { } schema && schema.Owner == database.Owner)
        {
            context.PutSchema(schema with { Owner = owner });
        }
    }

    private static DatabaseDef WithSetting(DatabaseDef database, DatabaseSettingAction setting, uint actor)
    {
        string name = SettingDef.TryFind(setting.Name)?.Name ?? setting.Name;
        return database with
        {
            Settings = setting.Values.Count > 0 ? database.Settings.SetItem(name, RoleOptions.KeptValue(name, SettingLists.Join(name, setting.Values), "a database", actor))
                : name == "all" ? database.Settings.Clear()
                : database.Settings.Remove(name),
        };
    }

    public static void Comment(DdlContext context, CommentStatement statement)
    {
        DatabaseDef database = Get(context, statement.Name.Name);
        context.Gate.Require(AccessCommand.Comment, AccessObject.Of(database));
        context.PutDatabase(database with { Comment = statement.Text });
    }

    public static void Drop(DdlContext context, string name)
    {
        context.LockWholeCatalog();
        DatabaseDef database = context.Catalog.Namespaces.FindDatabase(name) ?? throw Namespaces.NoDatabase(name);
        context.Gate.Require(AccessCommand.Drop, AccessObject.Of(database));
        context.Visit(database.Oid);
        foreach (SchemaDef schema in context.Catalog.Schemas.Where(schema => !schema.IsSystem).ToArray())
        {
            SchemaDdl.Delete(context, schema);
        }

        context.DeletePrivileges("database", database.Oid);
        DefaultPrivilegeDdl.DeleteIn(context, database.Oid);
        context.PutNamespace(DatabaseDef.Key(database.Oid), default);
        if (MemberVersions.Know(context.Transaction, ClusterFeature.DroppedDatabases))
        {
            SystemWriter.Check(context.Transaction.RaiseCounter(CatalogKey.DroppedDatabase.Prefix, database.Oid));
        }

        context.Audit(CatalogKind.Database, "drop", "dropped", name);
    }
}
