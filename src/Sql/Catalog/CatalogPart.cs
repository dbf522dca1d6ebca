using System.Globalization;

namespace Picodata.Sql;

/// <summary>What one of the <see cref="CatalogLocks"/> protects.</summary>
internal readonly record struct CatalogPart
{
    private readonly char kind;
    private readonly uint oid;
    private readonly string name;

    private CatalogPart(char kind, uint oid, string name = "") => (this.kind, this.oid, this.name) = (kind, oid, name);

    /// <summary>The whole catalog.</summary>
    public static CatalogPart Whole { get; } = new('w', 0);

    /// <summary>An object's definition, with its parts. Those who build on the object share it.</summary>
    public static CatalogPart Definition(uint oid) => new('d', oid);

    /// <summary>What a schema means for its objects: its existence, name and placement.</summary>
    public static CatalogPart Members(uint schema) => new('m', schema);

    /// <summary>A name of a relation, an index or a type in a schema, or of a schema in a database.</summary>
    public static CatalogPart Name(uint container, string name) => new('n', container, name);

    public static CatalogPart RoutineName(uint schema, string name) => new('r', schema, name);

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{kind}{oid}:{name}");
}
