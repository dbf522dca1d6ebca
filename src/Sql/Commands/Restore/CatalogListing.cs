using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>Lists the objects of a catalog in all databases, with what each depends on. Temporary objects are left out.</summary>
internal sealed class CatalogListing
{
    private readonly CatalogSnapshot catalog;
    private readonly UserCatalog users;
    private readonly List<CatalogObject> objects = [];
    private readonly Dictionary<uint, CatalogObject> wholes = [];

    private CatalogListing(CatalogState state) => (catalog, users) = (state.Catalog, state.Users);

    /// <summary>An object comes before its parts.</summary>
    public static IReadOnlyList<CatalogObject> Of(CatalogState state)
    {
        var listing = new CatalogListing(state);
        listing.AddNamespaces();
        listing.AddTypes();
        listing.AddRelations();
        listing.AddRoutines();
        listing.AddUsers();
        return listing.objects;
    }

    /// <summary>
    /// The object that defines a type: an array has that of its elements, a row type its relation. 0 for a built-in type.
    /// </summary>
    public static uint OwnerOf(SqlType? type) => (type is null ? null : UserType.Of(type)) switch
    {
        null or DroppedType => 0,
        CompositeType { Relation: { } relation } => relation.Oid,
        var defined => defined.Type.Oid,
    };

    /// <summary>A schema's name, after that of its database unless that is the first one.</summary>
    public static string NameOf(Namespaces all, SchemaDef schema) =>
        (schema.Database == DatabaseDef.FirstOid ? "" : CatalogLoader.Quote(all.FindDatabase(schema.Database)!.Name) + ".")
        + CatalogLoader.Quote(schema.Name);

    /// <summary>The oid of the object that a privilege is about; 0 for a privilege on the cluster, a user or all objects.</summary>
    private static uint TargetOf(PrivilegeEntry entry) => entry switch
    {
        _ when DefaultPrivileges.Is(entry) => DefaultPrivileges.PlaceOf(entry),
        { ObjectId: UserCatalog.AllObjects } => 0,
        { ObjectType: "table" } =>
            entry.ObjectId < CatalogOids.Sequence(0) ? CatalogOids.Table((uint)entry.ObjectId) : (uint)entry.ObjectId,
        { ObjectType: "routine" } => CatalogOids.Routine((uint)entry.ObjectId),
        { ObjectType: "schema" or "database" } => (uint)entry.ObjectId,
        _ => 0,
    };

    private void AddNamespaces()
    {
        foreach (DatabaseDef database in catalog.Namespaces.Databases)
        {
            string name = CatalogLoader.Quote(database.Name);
            Add(new(CatalogKind.Database, name) { Oid = database.Oid, OwnName = database.Name, Definition = database });
        }

        foreach (SchemaDef schema in catalog.Namespaces.Schemas.Where(schema => !schema.IsSystem && !schema.IsTemporary))
        {
            string name = NameOf(catalog.Namespaces, schema);
            Add(new(CatalogKind.Schema, name) { Oid = schema.Oid, OwnName = schema.Name, Definition = schema });
        }
    }

    private void AddTypes()
    {
        foreach (UserType type in catalog.Types.All.Where(type => wholes.ContainsKey(type.Row.SchemaOid)))
        {
            TypeRow row = type.Row;
            CatalogObject whole =
                Add(Member(row.CatalogKind, type.Type.Oid, row.SchemaOid, row.Name, type) with { Uses = [.. type.Parts.Select(OwnerOf)] });
            if (row.DefaultText is not null)
            {
                AddPart(whole, CatalogKind.Default, "value", row, [row.DefaultText]);
            }

            foreach (DomainCheck check in row.Checks)
            {
                AddPart(whole, CatalogKind.Check, check.Check.Name, check, [check.Check.Text]);
            }

            AddColumns(whole, (type as CompositeType)?.Fields ?? []);
        }
    }

    private void AddRelations()
    {
        foreach (Relation relation in catalog.AllRelations.Where(relation => wholes.ContainsKey(relation.SchemaOid))
            .OrderBy(one => one.Oid))
        {
            CatalogKind kind = relation switch
            {
                TableDef { PartitionLink: not null } => CatalogKind.Partition,
                TableDef => CatalogKind.Table,
                ViewDef => CatalogKind.View,
                _ => CatalogKind.Sequence,
            };
            CatalogObject whole = Add(Member(kind, relation.Oid, relation.SchemaOid, relation.Name, relation) with
            {
                Texts = relation is ViewDef view ? [view.Text] : [.. (relation as TableDef)?.PartitionKey?.Texts ?? []],
                Uses = [.. relation.Columns.Select(column => OwnerOf(column.DeclaredType))],
            });
            if (relation is TableDef table)
            {
                AddParts(whole, table);
            }

            foreach (StoredTrigger trigger in catalog.StoredRoutines.TriggersOf(relation.Oid))
            {
                AddPart(whole, CatalogKind.Trigger, trigger.Name, trigger, [trigger.When], CatalogOids.Routine(trigger.FunctionId));
            }
        }
    }

    private void AddParts(CatalogObject whole, TableDef table)
    {
        AddColumns(whole, table.Columns);
        foreach (TableIndex index in table.AllIndexes)
        {
            AddPart(whole, CatalogKind.Index, index.Name, index, [.. index.Definition.Texts]);
        }

        foreach (CheckDef check in table.Checks)
        {
            AddPart(whole, CatalogKind.Check, check.Name, check, [check.Text]);
        }

        foreach (ForeignKey key in table.ForeignKeys)
        {
            AddPart(whole, CatalogKind.ForeignKey, key.Name, key, [], CatalogOids.Table(key.ParentSpace));
        }

        foreach (PolicyDef policy in table.RowSecurity.Policies)
        {
            AddPart(whole, CatalogKind.Policy, policy.Name, policy, [policy.Using, policy.Check]);
        }
    }

    private void AddColumns(CatalogObject whole, IEnumerable<ColumnDef> columns)
    {
        foreach (ColumnDef column in columns)
        {
            if (!column.IsHidden)
            {
                AddPart(whole, CatalogKind.Column, column.Name, column, [column.GeneratedText], OwnerOf(column.DeclaredType));
            }

            if (column.DefaultText is not null)
            {
                AddPart(whole, CatalogKind.Default, column.Name, column, [column.DefaultText]);
            }
        }
    }

    private void AddRoutines()
    {
        foreach (StoredFunction function in catalog.StoredRoutines.Functions.Where(function => wholes.ContainsKey(function.SchemaOid)))
        {
            CatalogObject member = Member(function.Kind, function.Oid, function.SchemaOid, function.Name, function);
            Add(member with
            {
                Name = $"{member.Name}({string.Join(", ", function.InputOids.Select(oid => catalog.FindType(oid)?.DisplayName))})",
                Texts = [.. function.Parameters.Select(parameter => parameter.Default)],
                Uses = [.. function.References.Select(oid => catalog.FindType(oid) is { } type ? OwnerOf(type) : oid)],
            });
        }

        foreach (RoutineDef routine in catalog.AllRoutines.Where(routine => wholes.ContainsKey(routine.Schema.Oid)))
        {
            Add(Member(CatalogKind.Procedure, routine.Oid, routine.Schema.Oid, routine.Name, routine));
        }
    }

    private void AddUsers()
    {
        foreach (UserEntry user in users.Users)
        {
            CatalogKind kind = user.IsRole ? CatalogKind.Role : CatalogKind.User;
            objects.Add(new(kind, user.Name) { Oid = CatalogOids.Role(user.Id), Definition = user });
        }

        foreach (PrivilegeEntry entry in users.Privileges)
        {
            uint target = TargetOf(entry);
            if (target != 0 && !wholes.ContainsKey(target))
            {
                continue;
            }

            bool isDefault = DefaultPrivileges.Is(entry);
            string on = isDefault ? $"{entry.ObjectType}s of {users.Find(DefaultPrivileges.OwnerOf(entry))?.Name} in {wholes[target]}"
                : target != 0 ? wholes[target].ToString()
                : entry.ObjectId == UserCatalog.AllObjects ? $"every {entry.ObjectType}"
                : entry.ObjectType == "universe" ? "the cluster"
                : $"{entry.ObjectType} {users.Find((uint)entry.ObjectId)?.Name}";
            string? column =
                entry.Column == 0 ? null : (wholes[target].Definition as Relation)?.Columns.ElementAtOrDefault(entry.Column - 1)?.Name;
            on = column is null ? on : $"column {column} of {on}";
            string name = $"{entry.Privilege}{(entry.IsOption ? " (grant option)" : "")} ON {on} FOR {users.Find(entry.GranteeId)?.Name}";
            objects.Add(new(isDefault ? CatalogKind.DefaultPrivilege : CatalogKind.Privilege, name)
            {
                Oid = target,
                OwnName = $"{entry.Word} {entry.ObjectType} {entry.ObjectId} {entry.GranteeId}",
                Definition = entry,
            });
        }
    }

    private CatalogObject Member(CatalogKind kind, uint oid, uint schemaOid, string name, object definition)
    {
        SchemaDef schema = catalog.FindSchema(schemaOid)!;
        string stored = catalog.Namespaces.StoredName(schema, name);
        return new(kind, stored) { Oid = oid, OwnName = name, Schema = schema, Definition = definition };
    }

    private CatalogObject Add(CatalogObject whole)
    {
        objects.Add(whole);
        return wholes[whole.Oid] = whole;
    }

    private void AddPart(CatalogObject whole, CatalogKind kind, string name, object definition, string?[] texts, params uint[] uses) =>
        objects.Add(whole with
        {
            Kind = kind,
            Name = $"{name} ON {whole.Name}",
            OwnName = name,
            Definition = definition,
            Texts = texts,
            Uses = uses,
        });
}
