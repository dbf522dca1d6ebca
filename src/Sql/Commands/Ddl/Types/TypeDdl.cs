using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>CREATE, ALTER, DROP and COMMENT of types and domains: what all kinds have in common.</summary>
internal static class TypeDdl
{
    public static string Create(DdlContext context, CreateTypeStatement statement)
    {
        (SchemaDef schema, string name) = (context.SchemaForNew(statement.Name, CatalogKind.Enum), DdlContext.NewName(new ObjectName([statement.Name.Name])));
        context.LockCatalog();
        MemberVersions.Require(context.Transaction, CatalogKind.Enum.Feature);
        CheckFree(context, schema, name);
        var row = new TypeRow(NewIds(context, 1), TypeKind.Enum, schema.Oid, name, context.User.Id);
        Put(context, statement switch
        {
            { Labels: { } labels } => EnumDdl.Make(context, row, labels),
            { Domain: { } domain } => DomainDdl.Make(context, row, domain),
            { Range: { } range } => RangeDdl.Make(context, row, range),
            _ => CompositeDdl.Make(context, row, statement.Attributes!),
        });
        context.Audit(CatalogKind.Enum, "create", "created", name);
        return statement.Domain is null ? "CREATE TYPE" : "CREATE DOMAIN";
    }

    public static string Alter(DdlContext context, AlterTypeStatement statement)
    {
        context.LockCatalog();
        UserType type = Get(context, statement.Name, statement.IsDomain);
        context.Gate.Require(AccessCommand.Alter, AccessOf(type));
        foreach (AlterAction action in statement.Actions)
        {
            Alter(context, Current(context, type), action);
        }

        return statement.IsDomain ? "ALTER DOMAIN" : "ALTER TYPE";
    }

    /// <summary>DROP TYPE and DROP DOMAIN. What depends on one of the list, and is in the list, does not hinder.</summary>
    public static string Drop(DdlContext context, DropStatement statement)
    {
        context.LockCatalog();
        var types = new List<UserType>();
        foreach (ObjectName name in statement.Names)
        {
            if (statement.IfExists && !TypeNames.IsBuiltIn(name.Name) && TypeNames.FindUserType(name, context.Catalog) is null)
            {
                context.Notice(SqlStates.SuccessfulCompletion, $"type \"{name}\" does not exist, skipping");
                continue;
            }

            types.Add(Get(context, name, statement.Kind == ObjectKind.Domain, isDrop: true));
            context.Gate.Require(AccessCommand.Drop, AccessOf(types[^1]));
        }

        foreach (UserType type in types.OrderBy(type => types.Count(other => type.IsWithin(other.Type))))
        {
            Drop(context, type, statement.IsCascade);
        }

        return statement.Kind == ObjectKind.Domain ? "DROP DOMAIN" : "DROP TYPE";
    }

    /// <summary>Drops a type unless it is gone already; 2BP01 while something depends on it, unless that is to go too.</summary>
    public static void Drop(DdlContext context, UserType type, bool isCascade)
    {
        if (context.Catalog.FindType(type.Type.Oid) is null)
        {
            return;
        }

        TypeDependents.Drop(context, type.Type.Oid, isCascade);
        context.Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(type.Row.Key));
        context.Reload();
        context.Audit(CatalogKind.Enum, "drop", "dropped", type.Name);
    }

    /// <summary>COMMENT on a type, a domain, a domain's constraint or an attribute. False when the statement is about something else.</summary>
    public static bool TryComment(DdlContext context, CommentStatement statement)
    {
        bool isOfPart = statement.Kind is "column" or "domain constraint";
        ObjectName name = isOfPart && statement.Name.Parts.Count > 1 ? statement.Name with { Parts = [.. statement.Name.Parts.SkipLast(1)] } : statement.Name;
        bool isMeant = statement.Kind is "domain" or "domain constraint" || (statement.Kind == "type" && !TypeNames.IsBuiltIn(name.Name));
        if (!isMeant && (statement.Kind is not ("type" or "column") || TypeNames.FindUserType(name, context.Catalog)?.Definition is null or CompositeType { Relation: not null }))
        {
            return false;
        }

        UserType type = Get(context, name, statement.Kind.StartsWith("domain", StringComparison.Ordinal));
        context.Gate.Require(AccessCommand.Comment, AccessOf(type));
        Put(context, !isOfPart ? type.Row with { Comment = statement.Text }
            : type is DomainType domain ? DomainDdl.WithCheck(domain, statement.Name.Name, check => check with { Comment = statement.Text })
            : CompositeDdl.WithAttribute(type, statement.Name.Name, attribute => attribute with { Comment = statement.Text }));
        return true;
    }

    /// <summary>42710 or 42P07 when a type has the name that a relation is to get: a table's name is that of a type too.</summary>
    public static void CheckRelationName(CatalogSnapshot catalog, uint schemaOid, string name)
    {
        if (catalog.Types.Find(schemaOid, name) is { } type)
        {
            throw type is CompositeType
                ? new DbException(SqlStates.DuplicateTable, $"relation \"{name}\" already exists")
                : new DbException(SqlStates.DuplicateObject, $"type \"{name}\" already exists", hint: "A relation has an associated type of the same name, so choose a name that no type uses.");
        }
    }

    /// <summary>Gives a type another name or schema; texts that name it follow.</summary>
    private static void Move(DdlContext context, UserType type, SchemaDef schema, string name)
    {
        CheckFree(context, schema, name);
        if (type is RangeType { Multirange: var multirange } && schema.Oid != type.Row.SchemaOid)
        {
            CheckFree(context, schema, multirange.Name);
            FollowName(context, multirange, schema, multirange.Name);
        }

        FollowName(context, type, schema, name);
        Put(context, Current(context, type).Row with { SchemaOid = schema.Oid, Name = name });
    }

    private static void FollowName(DdlContext context, UserType type, SchemaDef schema, string name)
    {
        uint from = type.Row.SchemaOid;
        context.FollowName(NameKind.Type, from, type.Name, schema, name);
        if (context.Catalog.TypeIn(from, "_" + type.Name) is null)
        {
            context.FollowName(NameKind.Type, from, "_" + type.Name, schema, "_" + name);
        }

        // a cast can be written as a call, where no function has the name
        if (!SchemaNames.HasFunction(context.Catalog, from, type.Name))
        {
            context.FollowName(NameKind.Function, from, type.Name, schema, name);
        }
    }

    /// <summary>Writes a type, and loads the catalog anew.</summary>
    public static void Put(DdlContext context, TypeRow row)
    {
        context.Writer.Put(SystemSpaces.Schema, RowBuilder.Key(row.Key), row.ToRow());
        context.Reload();
    }

    /// <summary>The type as the catalog has it now.</summary>
    public static UserType Current(DdlContext context, UserType type) => UserType.Of(context.Catalog.FindType(type.Type.Oid)!)!;

    /// <summary>The first of so many new ids.</summary>
    public static uint NewIds(DdlContext context, int count)
    {
        uint first = context.NewCountedIds(IdKind.Type, CatalogKey.LastTypeId.Prefix, count);
        return first + count <= TypeRow.MostIds
            ? first
            : throw new DbException(SqlStates.ProgramLimitExceeded, "no oids are left for types");
    }

    /// <summary>The type for a column, an attribute or a domain. Its row is locked, which a transaction whose view is older than the type cannot do.</summary>
    public static (SqlType Type, int Modifier) ForDefinition(DdlContext context, TypeName written)
    {
        (SqlType type, int modifier) = TypeNames.Declared(written, context.Catalog);
        MemberVersions.RequireType(context.Transaction, DomainType.BaseOf(type));
        switch (UserType.Of(type))
        {
            case CompositeType { Relation: { } relation }:
                throw new DbException(
                    SqlStates.FeatureNotSupported, $"the row type of \"{relation.Name}\" is not supported in definitions of tables and types",
                    hint: "make a composite type with CREATE TYPE", position: written.Position);
            case { } defined:
                context.Locks.Share(CatalogPart.Definition(defined.Whole.Type.Oid));
                break;
        }

        return (type, modifier);
    }

    /// <summary>Keeps others from the tables with values of a type until the transaction ends.</summary>
    public static void LockTables(DdlContext context, UserType type)
    {
        foreach (TableDef table in TypeDependents.Columns(context.Catalog, type).Select(found => found.Table).Distinct())
        {
            context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        }
    }

    /// <summary>The type that GRANT names; 42704, 42809.</summary>
    public static AccessObject AccessOf(DdlContext context, ObjectName name, bool isDomain) => AccessOf(Get(context, name, isDomain));

    private static AccessObject AccessOf(UserType type) => new(AccessClass.Type, type.Type.Oid, type.DisplayName, type.Row.Owner);

    public static void Alter(DdlContext context, UserType type, AlterAction action)
    {
        switch (action)
        {
            case RenameAction rename:
                SchemaDef own = context.Catalog.FindSchema(type.Row.SchemaOid)!;
                context.Gate.RequireNameIn(own, AccessClass.Type);
                Move(context, type, own, DdlContext.NewName(new ObjectName([rename.NewName])));
                context.AuditRename(CatalogKind.Enum, type.Name, rename.NewName);
                break;
            case SetSchemaAction set:
                if (context.SchemaToMoveTo(set.Schema, AccessClass.Type) is var schema && schema.Oid != type.Row.SchemaOid)
                {
                    Move(context, type, schema, type.Name);
                }

                break;
            case OwnerAction owner:
                Put(context, type.Row with { Owner = context.NewOwner(owner, AccessOf(type)) });
                break;
            case AddLabelAction or RenameLabelAction:
                EnumDdl.Alter(context, type as EnumType ?? throw new DbException(SqlStates.WrongObjectType, $"{type.DisplayName} is not an enum"), action);
                break;
            case AddColumnAction or DropColumnAction or RenameColumnAction or AlterTypeAction:
                CompositeDdl.Alter(context, type as CompositeType ?? throw new DbException(SqlStates.UndefinedTable, $"relation \"{type.Name}\" does not exist", "Only a composite type has attributes."), action);
                break;
            default:
                DomainDdl.Alter(context, (DomainType)type, action);
                break;
        }
    }

    /// <summary>The type of CREATE TYPE or CREATE DOMAIN that a name means; 42704, and 42809 or 2BP01 for other types.</summary>
    private static UserType Get(DdlContext context, ObjectName name, bool isDomain, bool isDrop = false)
    {
        SqlType type = TypeNames.Declared(new TypeName(name, []) { Position = name.Position }, context.Catalog).Type;
        if (isDomain && type.Definition is not DomainType)
        {
            throw new DbException(SqlStates.WrongObjectType, isDrop ? $"\"{name}\" is not a domain" : $"{type.DisplayName} is not a domain");
        }

        if (type.Definition is UserType defined and not (CompositeType { Relation: not null } or MultirangeType))
        {
            return defined;
        }

        (string reason, string? instead) = type switch
        {
            { IsUserDefined: false } => ("it is required by the database system", null),
            { Element: { } element } => ($"type {element.DisplayName} requires it", $"type {element.DisplayName}"),
            { Definition: MultirangeType { Whole: var range } } => ($"type {range.DisplayName} requires it", $"type {range.DisplayName}"),
            { Definition: CompositeType { Relation.Word: var word } } =>
                ($"{word} {type.DisplayName} requires it", $"{word} {type.DisplayName}"),
            _ => ("it is required by the database system", null),
        };
        string verb = isDrop ? "drop" : "alter";
        throw new DbException(
            isDrop ? SqlStates.DependentObjectsStillExist : SqlStates.WrongObjectType, $"cannot {verb} type {type.DisplayName} because {reason}",
            hint: instead is null ? null : $"You can {verb} {instead} instead.");
    }

    public static void CheckFree(DdlContext context, SchemaDef schema, string name)
    {
        if (context.Catalog.TypeIn(schema.Oid, name) is not null)
        {
            throw new DbException(SqlStates.DuplicateObject, $"type \"{name}\" already exists");
        }
    }
}
