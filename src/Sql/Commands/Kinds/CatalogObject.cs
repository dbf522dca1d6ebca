namespace Picodata.Sql.Commands;

/// <summary>An object of the catalog, or a part of one.</summary>
/// <param name="Name">Unique in the cluster among the objects of its kind.</param>
public sealed record CatalogObject(CatalogKind Kind, string Name)
{
    /// <summary>Its oid. A part has that of the object that it belongs to; a privilege on the cluster has 0.</summary>
    internal uint Oid { get; init; }

    /// <summary>Its name in its schema, or among the parts of its kind in its object.</summary>
    internal string OwnName { get; init; } = "";

    /// <summary>The schema that it is in; null for a schema, a database and an object of the cluster.</summary>
    internal SchemaDef? Schema { get; init; }

    /// <summary>What the catalog has loaded for it: a <see cref="TableDef"/>, a <see cref="PolicyDef"/>, and so on.</summary>
    internal object? Definition { get; init; }

    /// <summary>Its expressions or its query, which name other objects.</summary>
    internal IReadOnlyList<string?> Texts { get; init; } = [];

    /// <summary>The oids of the tables, types and functions that its definition holds.</summary>
    internal IReadOnlyList<uint> Uses { get; init; } = [];

    public override string ToString() => $"{Kind} {Name}";
}
