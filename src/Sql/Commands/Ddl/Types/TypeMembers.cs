namespace Picodata.Sql.Commands;

/// <summary>Types and domains as objects of schemas.</summary>
internal sealed class TypeMembers : ISchemaMembers
{
    public IEnumerable<SchemaMember> In(CatalogSnapshot catalog, uint schemaOid) =>
        catalog.Types.All.Where(type => type.Row.SchemaOid == schemaOid).Select(type => new SchemaMember("type", type.Type.Oid, catalog.Written(type.Type)));

    public void Drop(DdlContext context, SchemaMember member) => TypeDdl.Drop(context, UserType.Of(context.Catalog.FindType(member.Oid)!)!, isCascade: true);

    public void Reword(DdlContext context, Func<string, string> reword)
    {
        foreach (TypeRow row in context.Catalog.UserTypes.OfType<DomainType>().Select(domain => domain.Row).ToArray())
        {
            string? value = row.DefaultText is null ? null : reword(row.DefaultText);
            DomainCheck[] checks = [.. row.Checks.Select(one => one with { Check = one.Check with { Text = reword(one.Check.Text) } })];
            if (value != row.DefaultText || !checks.SequenceEqual(row.Checks))
            {
                TypeDdl.Put(context, row with { DefaultText = value, Checks = checks });
            }
        }
    }
}
