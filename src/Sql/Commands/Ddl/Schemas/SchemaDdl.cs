using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>CREATE, ALTER and DROP SCHEMA.</summary>
internal static class SchemaDdl
{
    private const string ByNameOnly = "all user objects are in schema public: other schemas exist by name only";

    public static void Create(DdlContext context, CreateSchemaStatement statement)
    {
        DatabaseDef database = context.Catalog.Database;
        string name = statement.Name ?? context.Role(statement.Owner!, statement.Position).Name;
        bool exists = context.Catalog.FindSchema(name) is not null;
        if (exists && (statement.IfNotExists || (context.KnowsSchemasByNameOnly && CatalogOids.Namespace(name) == 0)))
        {
            context.Notice(SqlStates.DuplicateSchema, $"schema \"{name}\" already exists, skipping");
            return;
        }

        if (!exists && (!context.MembersKnow(CatalogKind.Schema.Feature) || (context.KnowsSchemasByNameOnly && !context.Gate.MayCreateSchema(database))))
        {
            context.Notice(SqlStates.SuccessfulCompletion, ByNameOnly);
            return;
        }

        context.Gate.RequireCreateSchema(database);
        context.LockCatalog();
        uint owner = statement.Owner is null ? context.User.Id : context.NewOwner(statement.Owner, statement.Position);
        if (!statement.IsReserved)
        {
            CheckName(context, name);
        }

        // tables of the first public have the plainest names in the files, so it comes back as what it was
        bool isFirst = name == "public" && database.Oid == DatabaseDef.FirstOid && context.Catalog.FindSchema(CatalogOids.Public) is null;
        context.PutSchema(new SchemaDef(isFirst ? CatalogOids.Public : NextOid(context), name, owner, database.Oid));
        context.Audit(CatalogKind.Schema, "create", "created", name);
    }

    public static uint NextOid(DdlContext context) => context.NewId(
        IdRange.Schemas, catalog => catalog.Namespaces.Schemas.Where(schema => !schema.IsTemporary).Select(schema => schema.Oid));

    private static void CheckName(DdlContext context, string name)
    {
        if (name.StartsWith("pg_", StringComparison.Ordinal))
        {
            throw new DbException(SqlStates.ReservedName, $"unacceptable schema name \"{name}\"", "The prefix \"pg_\" is reserved for system schemas.");
        }

        if (context.Catalog.FindSchema(DdlContext.NewName(new ObjectName([name]))) is not null)
        {
            throw new DbException(SqlStates.DuplicateSchema, $"schema \"{name}\" already exists");
        }
    }

    public static void Alter(DdlContext context, AlterSchemaStatement statement)
    {
        if (statement.Action is PlacementAction)
        {
            PlacementDdl.RequireNewestCatalog(context);
        }

        context.LockCatalog();
        SchemaDef schema = Changed(context, statement.Name, AccessCommand.Alter);
        if (statement.Action is OwnerAction owner)
        {
            context.PutSchema(schema with { Owner = context.GiveAway(owner, AccessObject.Of(schema)) });
            return;
        }

        if (statement.Action is PlacementAction placement)
        {
            PlacementDdl.Place(context, schema, placement.Replicaset);
            return;
        }

        string name = ((RenameAction)statement.Action).NewName;
        context.Gate.RequireCreateSchema(context.Catalog.Database);
        CheckName(context, name);
        CatalogSnapshot before = context.Catalog.OfTexts;
        context.Reword(schema.Name == "public" ? "" : schema.Name, found => (found.Schema ?? TextNames.Resolve(before, found)?.Name) == schema.Name ? found with { Schema = name } : found);
        context.PutSchema(schema with { Name = name });
        RelationMembers.WriteNames(context, context.Catalog.Relations.Where(relation => relation.SchemaOid == schema.Oid));
        ProcedureMembers.WriteNames(context);
        context.AuditRename(CatalogKind.Schema, schema.Name, name);
    }

    public static void Comment(DdlContext context, CommentStatement statement) =>
        context.PutSchema(Changed(context, statement.Name.Name, AccessCommand.Comment) with { Comment = statement.Text });

    /// <summary>A schema that the user may change; 3F000, 42501.</summary>
    private static SchemaDef Changed(DdlContext context, string name, AccessCommand command)
    {
        SchemaDef schema = context.Catalog.GetSchema(name);
        context.Gate.Require(command, AccessObject.Of(schema));
        return !schema.IsSystem && !schema.IsTemporary ? schema
            : command == AccessCommand.Drop ? throw new DbException(SqlStates.DependentObjectsStillExist, $"cannot drop schema {name} because it is required by the database system")
            : throw new DbException(SqlStates.InsufficientPrivilege, $"permission denied for schema {name}", "It belongs to the database system.");
    }

    public static void Drop(DdlContext context, DropStatement statement)
    {
        context.LockCatalog();
        foreach (string name in statement.Names.Select(name => name.ToString()).Distinct())
        {
            if (context.Catalog.FindSchema(name) is null && (statement.IfExists || context.KnowsSchemasByNameOnly || !context.MembersKnow(CatalogKind.Schema.Feature)))
            {
                context.Notice(SqlStates.SuccessfulCompletion, $"schema \"{name}\" does not exist, skipping");
                continue;
            }

            SchemaDef schema = Changed(context, name, AccessCommand.Drop);
            string[] members = [.. KindRules.SchemaMembers.SelectMany(kind => kind.In(context.Catalog, schema.Oid)).Select(member => $"{member.Kind} {member.Name}")];
            if (members.Length > 0 && !statement.IsCascade)
            {
                throw new DbException(
                    SqlStates.DependentObjectsStillExist, $"cannot drop schema {name} because other objects depend on it",
                    string.Join('\n', members.Take(100).Select(member => $"{member} depends on schema {name}")), "Use DROP ... CASCADE to drop the dependent objects too.");
            }

            if (members.Length > 0)
            {
                context.Notice(SqlStates.SuccessfulCompletion, members is [var only] ? $"drop cascades to {only}" : $"drop cascades to {members.Length} other objects");
            }

            Delete(context, schema);
            context.Audit(CatalogKind.Schema, "drop", "dropped", name);
        }
    }

    /// <summary>Drops a schema with all that is in it or depends on that. The caller has asked for the right.</summary>
    public static void Delete(DdlContext context, SchemaDef schema)
    {
        context.LockCatalog();
        foreach (ISchemaMembers kind in KindRules.SchemaMembers)
        {
            // each may take others with it
            while (kind.In(context.Catalog, schema.Oid).FirstOrDefault() is { } member)
            {
                context.Evaluation.ThrowIfCancelled();
                kind.Drop(context, member);
                context.Reload();
            }
        }

        context.DeletePrivileges("schema", schema.Oid);
        DefaultPrivilegeDdl.DeleteIn(context, schema.Oid);
        if (schema.IsTemporary)
        {
            // nobody else has planned anything with it
            context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(SchemaDef.Key(schema.Oid)));
            context.Reload();
            return;
        }

        context.PutNamespace(SchemaDef.Key(schema.Oid), schema.Oid == CatalogOids.Public ? (schema with { Name = "" }).ToRow() : default);
    }
}
