using Picodata.Core;
using Picodata.Sql.Deparsing;

namespace Picodata.Sql.Commands;

/// <summary>An object of the past with the oid and the name that it gets.</summary>
/// <param name="Schema">The schema that it goes to; null for a database and for a schema.</param>
internal sealed record RestoredObject(CatalogObject Past, uint Oid, SchemaDef? Schema, string Name)
{
    /// <summary>Of a table: the names of its indexes, by their ids.</summary>
    public IReadOnlyDictionary<uint, string> IndexNames { get; init; } = new Dictionary<uint, string>();

    /// <summary>The user has asked for another name or place, so the original may still be in use.</summary>
    public bool IsCopy { get; init; }
}

/// <summary>
/// What the objects of the past are in the present: each is restored under a new oid, or linked to an existing object of its name.
/// Translates the oids and the names that definitions hold.
/// </summary>
/// <param name="followsTables">False when tables are restored one by one: a text then keeps reading the table of the old name.</param>
internal sealed class Relocation(PastCatalog past, DatabaseDef database, bool followsTables)
{
    private readonly Dictionary<uint, RestoredObject> restored = [];
    private readonly Dictionary<uint, uint> linked = [];
    private readonly CatalogSnapshot texts = past.Catalog.OfTextsIn(database.Oid);

    public PastCatalog Past => past;

    public IEnumerable<RestoredObject> Restored => restored.Values;

    /// <summary>The oid of the database that the objects go to.</summary>
    public uint Database => Oid(database.Oid);

    public void Add(RestoredObject one) => restored.Add(one.Past.Oid, one);

    public void Link(uint oid, uint present) => linked[oid] = present;

    public bool IsRestored(uint oid) => restored.ContainsKey(oid);

    public RestoredObject? Find(uint oid) => restored.GetValueOrDefault(oid);

    /// <summary>0 for an object that is neither restored nor linked.</summary>
    public uint Oid(uint oid) => Find(oid)?.Oid ?? linked.GetValueOrDefault(oid);

    /// <summary>The same for any type: also a built-in one, an array, or the row type of a relation.</summary>
    public uint TypeOid(uint oid)
    {
        SqlType? type = past.Catalog.FindType(oid);
        uint owner = Oid(CatalogListing.OwnerOf(type));
        return type is not null && UserType.Of(type) is null ? oid
            : owner == 0 ? 0
            : UserType.Of(type!) is CompositeType { Relation: not null }
                ? (type!.IsArray ? CompositeType.RowArrayOid(owner) : CatalogOids.RowType(owner))
            : owner + (oid - CatalogListing.OwnerOf(type));
    }

    /// <summary>The same for an oid that a definition holds, whether it is that of a type or of another object.</summary>
    public uint Reference(uint oid) => past.Catalog.FindType(oid) is null ? Oid(oid) : TypeOid(oid);

    /// <summary>The same for a <see cref="SqlType.StoredName"/>.</summary>
    public string StoredType(string stored) =>
        stored.StartsWith('#') && uint.TryParse(stored.AsSpan(1), out uint oid) ? $"#{TypeOid(oid)}" : stored;

    /// <summary>The oids of the objects that an object of the past needs.</summary>
    public IEnumerable<uint> Needs(CatalogObject one) =>
        one.Uses.Concat(one.Texts.OfType<string>().SelectMany(TextNames.In).SelectMany(Meanings)).Concat(CastsOf(one))
            .Where(oid => oid != 0 && oid != one.Oid).Distinct();

    /// <summary>A kept text with the names that its objects get.</summary>
    [return: System.Diagnostics.CodeAnalysis.NotNullIfNotNull(nameof(text))]
    public string? Text(string? text) => text is null ? null : TextNames.Exchange(text, Follow);

    /// <summary>No text names a cast, so the casts of a type come with it.</summary>
    private IEnumerable<uint> CastsOf(CatalogObject one) => one.Definition is not UserType type ? []
        : texts.StoredNotations.OfType<StoredCast>().Where(cast => cast.References.Contains(type.Type.Oid)).Select(cast => cast.Oid);

    private TextName Follow(TextName name)
    {
        if (Meanings(name).Select(Find).FirstOrDefault(one => one is not null) is not { } moved
            || (!followsTables && moved.Past.Definition is TableDef)
            || (moved.Schema!.Name, moved.Name) == (moved.Past.Schema!.Name, moved.Past.OwnName))
        {
            return name;
        }

        // the name of an array type is that of its elements after an underscore
        (string was, string now) = moved.Past.Definition is RangeType { Row: var range }
            && (name.Name == range.Multirange || name.Name == "_" + range.Multirange)
                ? (range.Multirange, range.MultirangeFor(moved.Name))
                : (moved.Past.OwnName, moved.Name);
        string prefix = name.Name == was ? "" : "_";
        bool isBare = name.Schema is null && moved.Schema.Name == "public";
        return name with { Schema = isBare ? null : moved.Schema.Name, Name = prefix + now };
    }

    /// <summary>A function's name stands for all its overloads, and for a cast to the type of that name.</summary>
    private IEnumerable<uint> Meanings(TextName name)
    {
        if (TextNames.Resolve(texts, name) is not { IsSystem: false } schema)
        {
            return [];
        }

        return name.Kind switch
        {
            NameKind.Relation => [texts.RelationIn(schema.Oid, name.Name)?.Oid ?? 0],
            NameKind.Type => [CatalogListing.OwnerOf(texts.TypeIn(schema.Oid, name.Name) ?? texts.TypeIn(schema.Oid, name.Name[1..]))],
            _ => texts.StoredRoutines.Named(name.Kind, schema.Oid, name.Name).Select(function => function.Oid)
                .DefaultIfEmpty(texts.Types.Find(schema.Oid, name.Name)?.Whole.Type.Oid ?? 0),
        };
    }
}
