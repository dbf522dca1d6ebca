using Picodata.Sql.Parsing;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Names of relations and schemas for regclass and regnamespace, from one catalog.</summary>
public sealed class CatalogNames(CatalogSnapshot catalog) : IObjectNames
{
    internal CatalogSnapshot Catalog => catalog;

    public uint? FindRelation(string name)
    {
        List<string> parts = Identifiers.Split(name);
        string? schema = parts.Count > 1 ? parts[^2] : null;
        string last = parts[^1];
        if (catalog.FindRelation(schema, last) is Relation relation)
        {
            return relation.Oid;
        }

        return catalog.FindIndex(schema, last)?.Index.Oid;
    }

    public string? RelationName(uint oid) =>
        catalog.FindRelation(oid) is Relation relation ? catalog.Written(relation)
        : catalog.FindIndex(oid) is (TableDef table, TableIndex index) ? catalog.Written(table.SchemaOid, index.Name)
        : null;

    public uint? FindNamespace(string name) => Identifiers.Split(name) is [string single] ? catalog.FindSchema(single)?.Oid : null;

    public string? NamespaceName(uint oid) => catalog.FindSchema(oid) is { } schema ? Identifiers.Quote(schema.Name) : null;
}
