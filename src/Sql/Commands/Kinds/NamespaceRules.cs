namespace Picodata.Sql.Commands;

/// <summary>Databases. <see cref="NamespacePlan"/> decides whether a restore fills an existing one.</summary>
internal sealed class DatabaseKindRules : KindRules<DatabaseDef>
{
    public override RestoreStage Stage => RestoreStage.Databases;

    protected override ISchemaMembers? Members => null;

    protected override int DropRank => 3;

    public override void List(CatalogSnapshot catalog, CatalogListing listing)
    {
        foreach (DatabaseDef database in catalog.Namespaces.Databases.Where(listing.Wants))
        {
            string name = CatalogLoader.Quote(database.Name);
            listing.Add(new(CatalogKind.Database, name) { Oid = database.Oid, OwnName = database.Name, Definition = database });
        }
    }

    public override uint NextOid(DdlContext context, CatalogObject one) => DatabaseDdl.NextOid(context);

    public override void Restore(RestoreOutput target, RestoredObject one)
    {
        (DdlContext context, DatabaseDef past) = (target.Context, DefinitionOf(one.Past));
        DatabaseDef first = context.Catalog.Namespaces.FindDatabase(DatabaseDef.FirstOid)!;
        DatabaseDef database = past with { Oid = one.Oid, Name = one.Name, Owner = target.Rights.Owner(past.Owner), HasOthers = false };
        string? placed = context.Catalog.Namespaces.FindDatabase(one.Oid)?.Replicaset;
        database = database with { Replicaset = target.Rights.Placement(one, placed, past.Replicaset) };
        if (one.Oid == first.Oid)
        {
            context.PutDatabase(database with { HasOthers = first.HasOthers, AllowsConnections = true });
            return;
        }

        context.PutDatabase(first with { HasOthers = true });
        context.PutDatabase(database);
    }

    protected override IEnumerable<(string Kinds, string Name)> OwnedBy(CatalogSnapshot catalog, uint user) =>
        catalog.Namespaces.Databases.Where(database => database.Owner == user).Select(database => ("databases", database.Name));
}

/// <summary>Schemas. <see cref="NamespacePlan"/> decides whether a restore fills an existing one.</summary>
internal sealed class SchemaKindRules : KindRules<SchemaDef>
{
    public override RestoreStage Stage => RestoreStage.Schemas;

    protected override ISchemaMembers? Members => null;

    protected override int DropRank => 2;

    public override void List(CatalogSnapshot catalog, CatalogListing listing)
    {
        foreach (SchemaDef schema in catalog.Namespaces.Schemas.Where(listing.Wants))
        {
            string name = CatalogListing.NameOf(catalog.Namespaces, schema);
            listing.Add(new(CatalogKind.Schema, name) { Oid = schema.Oid, OwnName = schema.Name, Definition = schema });
        }
    }

    public override uint NextOid(DdlContext context, CatalogObject one) => SchemaDdl.NextOid(context);

    public override void Restore(RestoreOutput target, RestoredObject one)
    {
        SchemaDef past = DefinitionOf(one.Past);
        uint owner = target.Rights.Owner(past.Owner);
        SchemaDef schema = past with { Oid = one.Oid, Name = one.Name, Owner = owner, Database = target.Places.Database };
        string? placed = target.Context.Catalog.FindSchema(one.Oid)?.Replicaset;
        target.Context.PutSchema(schema with
        {
            Replicaset = target.Rights.Placement(one, placed, past.Replicaset),
            Extensions = Extensions(target, one.Oid, past),
        });
    }

    /// <summary>A database has each extension once. One that it has now stays where it is.</summary>
    private static CreatedExtension[] Extensions(RestoreOutput target, uint oid, SchemaDef past)
    {
        CatalogSnapshot present = target.Context.Catalog.OfTextsIn(target.Places.Database);
        return
        [
            .. present.FindSchema(oid)?.Extensions ?? [],
            .. past.Extensions.Where(extension => present.SchemaOfExtension(extension.Name) is null)
                .Select(extension => extension with { Owner = target.Rights.Owner(extension.Owner) }),
        ];
    }

    protected override IEnumerable<(string Kinds, string Name)> OwnedBy(CatalogSnapshot catalog, uint user) =>
        catalog.Namespaces.Schemas.Where(schema => schema.Owner == user).Select(schema => ("schemas", schema.Name));
}
