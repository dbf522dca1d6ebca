using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Enums, domains, ranges and composite types.</summary>
internal sealed class TypeKindRules : KindRules<UserType>
{
    protected override ISchemaMembers Members { get; } = new TypeMembers();

    protected override int DropRank => 1;

    public override void List(CatalogSnapshot catalog, CatalogListing listing)
    {
        foreach (UserType type in catalog.Types.All.Where(type => listing.Wants(type.Type.Oid, type.Row.SchemaOid)))
        {
            TypeRow row = type.Row;
            CatalogObject whole = listing.Add(listing.Member(row.CatalogKind, type.Type.Oid, row.SchemaOid, row.Name, type) with
            {
                Uses = [.. type.Parts.Select(CatalogListing.OwnerOf)],
            });
            if (row.DefaultText is not null)
            {
                listing.AddPart(whole, CatalogKind.Default, "value", row, [row.DefaultText]);
            }

            foreach (DomainCheck check in row.Checks)
            {
                listing.AddPart(whole, CatalogKind.Check, check.Check.Name, check, [check.Check.Text]);
            }

            listing.AddColumns(whole, (type as CompositeType)?.Fields ?? []);
        }
    }

    /// <summary>Labels and checks take the ids after that of their type.</summary>
    public override uint NextOid(DdlContext context, CatalogObject one)
    {
        TypeRow past = DefinitionOf(one).Row;
        return TypeRow.OidOf(TypeDdl.NewIds(context, 1 + past.Labels.Count + past.Checks.Count));
    }

    public override uint? Match(CatalogSnapshot present, SchemaDef schema, CatalogObject one, Relocation places, RestoreReport report) =>
        present.Types.Find(schema.Oid, one.OwnName) is { } now && TypeFit.Fits(DefinitionOf(one).Row, now.Row, places)
            ? now.Type.Oid
            : null;

    /// <summary>Labels keep their keys and attributes their positions: stored values depend on them.</summary>
    public override void Restore(RestoreOutput target, RestoredObject one)
    {
        (Relocation places, TypeRow past) = (target.Places, DefinitionOf(one.Past).Row);
        uint id = (one.Oid - TypeRow.OidOf(0)) / (TypeRow.OidOf(1) - TypeRow.OidOf(0)), next = id;
        TypeRow row = past with
        {
            Id = id,
            SchemaOid = one.Schema!.Oid,
            Name = one.Name,
            Owner = target.Rights.Owner(past.Owner),
            Labels = [.. past.Labels.Select(label => label with { Id = ++next })],
            Multirange = past.MultirangeFor(one.Name),
            Base = places.StoredType(past.Base),
            DefaultText = places.Text(past.DefaultText),
            Checks = [.. past.Checks.Select(check => new DomainCheck(++next, check.Check with { Text = places.Text(check.Check.Text) }))],
            Attributes = [.. past.Attributes.Select(attribute => attribute with { Type = places.StoredType(attribute.Type) })],
        };
        target.Context.Writer.Insert(SystemSpaces.Schema, row.ToRow());
    }

    protected override IEnumerable<(string Kinds, string Name)> OwnedBy(CatalogSnapshot catalog, uint user) =>
        catalog.Types.All.Where(type => type.Row.Owner == user).Select(type => ("types", type.DisplayName));
}
