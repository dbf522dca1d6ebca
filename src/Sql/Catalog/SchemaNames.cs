namespace Picodata.Sql;

/// <summary>Looks up the names of a schema's objects.</summary>
internal static class SchemaNames
{
    /// <summary>Whether the schema has an object that a text can mean by this name. Most types are functions too.</summary>
    public static bool Has(CatalogSnapshot catalog, NameKind kind, uint schemaOid, string name) => kind switch
    {
        NameKind.Function =>
            HasFunction(catalog, schemaOid, name) || catalog.Types.Find(schemaOid, name) is EnumType or DomainType or UserRange,
        NameKind.Type => catalog.HasRelation(schemaOid, name) || catalog.Types.Find(schemaOid, name) is not null
            || (name.StartsWith('_') && catalog.Types.Find(schemaOid, name[1..]) is not null),
        NameKind.Operator => catalog.StoredRoutines.Named(kind, schemaOid, name).Any(),
        _ => catalog.HasRelation(schemaOid, name),
    };

    public static bool HasFunction(CatalogSnapshot catalog, uint schemaOid, string name) =>
        catalog.StoredRoutines.Named(schemaOid, name).Any();
}
