namespace Picodata.Sql.Commands;

/// <summary>An object in a schema.</summary>
/// <param name="Kind">As messages call it: <c>table</c>, <c>function</c>, <c>type</c>.</param>
/// <param name="Name">As messages write it (<see cref="CatalogSnapshot.Written(uint, string, Func{uint, bool})"/>).</param>
internal sealed record SchemaMember(string Kind, uint Oid, string Name);

/// <summary>A kind of objects that live in schemas. Each is listed in <see cref="KindRules.SchemaMembers"/>.</summary>
internal interface ISchemaMembers
{
    /// <summary>Those in a schema, but for parts of others that go with them.</summary>
    IEnumerable<SchemaMember> In(CatalogSnapshot catalog, uint schemaOid);

    /// <summary>Drops one as CASCADE does, without asking for a right. It is there, and the catalog is loaded anew behind the call.</summary>
    void Drop(DdlContext context, SchemaMember member);

    /// <summary>Writes anew those of the database whose texts change, as when a schema gets another name.</summary>
    /// <param name="reword">Gives the new text for that of an expression or a query.</param>
    void Reword(DdlContext context, Func<string, string> reword);
}
