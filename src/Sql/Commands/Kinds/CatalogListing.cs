using Picodata.Core;

namespace Picodata.Sql.Commands;

/// <summary>Lists the objects of a catalog in all databases, with what each depends on. Temporary objects are left out.</summary>
internal sealed class CatalogListing
{
    private readonly CatalogSnapshot catalog;
    private readonly IReadOnlySet<uint>? chosen;
    private readonly List<CatalogObject> objects = [];
    private readonly Dictionary<uint, CatalogObject> wholes = [];

    private CatalogListing(CatalogSnapshot catalog, IReadOnlySet<uint>? chosen)
    {
        (this.catalog, this.chosen) = (catalog, chosen);
        foreach (KindRules rules in KindRules.All)
        {
            rules.List(catalog, this);
        }
    }

    /// <summary>An object comes before its parts.</summary>
    public static IReadOnlyList<CatalogObject> Of(CatalogState state)
    {
        var listing = new CatalogListing(state.Catalog, null);
        listing.AddUsers(state.Users);
        return listing.objects;
    }

    /// <summary>Only the objects with these oids, temporary ones too, each before its parts. Privileges are left out.</summary>
    public static IReadOnlyList<CatalogObject> Of(CatalogSnapshot catalog, IReadOnlySet<uint> oids) =>
        new CatalogListing(catalog, oids).objects;

    /// <summary>A database, its schemas, their members, and the parts of all these.</summary>
    public static IEnumerable<CatalogObject> In(CatalogState state, DatabaseDef database)
    {
        IReadOnlyList<CatalogObject> all = Of(state);
        HashSet<uint> oids =
        [
            database.Oid, .. all.Where(one => (one.Schema ?? one.Definition as SchemaDef)?.Database == database.Oid).Select(one => one.Oid),
        ];
        return all.Where(one => one.Kind.Scope != KindScope.Cluster && oids.Contains(one.Oid));
    }

    /// <summary>
    /// The object that defines a type: an array has that of its elements, a row type its relation. 0 for a built-in type.
    /// </summary>
    public static uint OwnerOf(SqlType? type) => (type is null ? null : UserType.Of(type)) switch
    {
        null or DroppedType => 0,
        CompositeType { Relation: { } relation } => relation.Oid,
        var defined => defined.Whole.Type.Oid,
    };

    /// <summary>A schema's name, after that of its database unless that is the first one.</summary>
    public static string NameOf(Namespaces all, SchemaDef schema) =>
        (schema.Database == DatabaseDef.FirstOid ? "" : CatalogLoader.Quote(all.FindDatabase(schema.Database)!.Name) + ".")
        + CatalogLoader.Quote(schema.Name);

    public bool Wants(DatabaseDef database) => chosen?.Contains(database.Oid) ?? true;

    public bool Wants(SchemaDef schema) => !schema.IsSystem && (chosen?.Contains(schema.Oid) ?? !schema.IsTemporary);

    /// <summary>Whether to list an object of a schema. The schemas were listed first.</summary>
    public bool Wants(uint oid, uint schemaOid) =>
        chosen is null ? wholes.ContainsKey(schemaOid) : chosen.Contains(oid) && catalog.FindSchema(schemaOid) is { IsSystem: false };

    public CatalogObject Member(CatalogKind kind, uint oid, uint schemaOid, string name, object definition)
    {
        SchemaDef schema = catalog.FindSchema(schemaOid)!;
        string stored = catalog.Namespaces.StoredName(schema, name);
        return new(kind, stored) { Oid = oid, OwnName = name, Schema = schema, Definition = definition };
    }

    public CatalogObject Add(CatalogObject whole)
    {
        objects.Add(whole);
        return wholes[whole.Oid] = whole;
    }

    public void AddPart(CatalogObject whole, CatalogKind kind, string name, object definition, string?[] texts, params uint[] uses) =>
        objects.Add(whole with
        {
            Kind = kind,
            Name = $"{name} ON {whole.Name}",
            OwnName = name,
            Definition = definition,
            Texts = texts,
            Uses = uses,
        });

    public void AddColumns(CatalogObject whole, IEnumerable<ColumnDef> columns)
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

    private void AddUsers(UserCatalog users)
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
}
