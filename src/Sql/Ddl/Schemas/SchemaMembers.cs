namespace Picodata.Sql;

/// <summary>All kinds of objects that live in schemas.</summary>
internal static class SchemaMembers
{
    /// <summary>In the order in which DROP SCHEMA takes them.</summary>
    public static readonly IReadOnlyList<ISchemaMembers> Kinds =
    [
        new RelationMembers(),
        new FunctionMembers(),
        new ProcedureMembers(),
        new TypeMembers(),
    ];

    /// <summary>Whether a schema has anything that a text can mean by this name.</summary>
    public static bool Has(CatalogSnapshot catalog, NameKind kind, uint schemaOid, string name) =>
        (kind != NameKind.Function && catalog.HasRelation(schemaOid, name)) || Kinds.Any(members => members.Has(catalog, kind, schemaOid, name));
}
