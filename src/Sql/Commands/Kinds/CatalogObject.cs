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

    /// <summary>Null for a part that belongs to its object's owner. A kind that is not listed here counts as admin's.</summary>
    internal uint? Owner => Definition switch
    {
        PrivilegeEntry entry when DefaultPrivileges.Is(entry) => DefaultPrivileges.OwnerOf(entry),
        _ when Kind.Scope != KindScope.Whole => null,
        DatabaseDef database => database.Owner,
        SchemaDef schema => schema.Owner,
        Relation relation => relation.Owner,
        StoredFunction function => function.Owner,
        RoutineDef procedure => procedure.Owner,
        UserType type => type.Row.Owner,
        _ => UserCatalog.Admin,
    };

    public override string ToString() => $"{Kind} {Name}";
}
