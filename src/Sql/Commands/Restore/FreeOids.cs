namespace Picodata.Sql.Commands;

/// <summary>Gives out oids and names that the cluster does not use, as CREATE would. The caller holds the lock of the catalog.</summary>
internal sealed class FreeOids(DdlContext context)
{
    private readonly CatalogSnapshot present = context.Catalog;
    private readonly HashSet<(uint Schema, string Name)> claimed = [];

    /// <summary>For any object but a table, whose space is staged.</summary>
    public uint Next(CatalogObject one) => KindRules.Of(one).NextOid(context, one);

    /// <summary>Takes the name of a relation, an index or a type; false when it is in use.</summary>
    public bool TryClaim(SchemaDef schema, string name) =>
        !present.HasRelation(schema.Oid, name) && present.Types.Find(schema.Oid, name) is null
        && (schema.Oid != CatalogOids.Public || present.RelationIn(CatalogOids.PgCatalog, name) is not TableDef)
        && claimed.Add((schema.Oid, name));

    /// <summary>Takes the name, or the name with the first number that makes it free.</summary>
    public string Claim(SchemaDef schema, string name) =>
        Enumerable.Range(0, int.MaxValue).Select(number => number == 0 ? name : $"{name}{number}").First(free => TryClaim(schema, free));
}
