namespace Picodata.Sql.Commands;

/// <summary>Restores a database. <see cref="NamespacePlan"/> decides whether an existing one is filled.</summary>
internal sealed class DatabaseRestore : KindRestore<DatabaseDef>
{
    public override RestoreStage Stage => RestoreStage.Databases;

    public override uint NextOid(DdlContext context, CatalogObject one, uint? previous) =>
        (previous ?? context.Catalog.Namespaces.Databases.Select(database => database.Oid).Append(CatalogOids.Database(0)).Max()) + 1;

    public override void Write(RestoreOutput target, RestoredObject one)
    {
        (DdlContext context, DatabaseDef past) = (target.Context, DefinitionOf(one.Past));
        DatabaseDef first = context.Catalog.Namespaces.FindDatabase(DatabaseDef.FirstOid)!;
        DatabaseDef database = past with { Oid = one.Oid, Name = one.Name, Owner = target.Rights.Owner(past.Owner), HasOthers = false };
        if (one.Oid == first.Oid)
        {
            context.PutDatabase(database with { HasOthers = first.HasOthers, AllowsConnections = true });
            return;
        }

        context.PutDatabase(first with { HasOthers = true });
        context.PutDatabase(database);
    }
}

/// <summary>Restores a schema. <see cref="NamespacePlan"/> decides whether an existing one is filled.</summary>
internal sealed class SchemaRestore : KindRestore<SchemaDef>
{
    public override RestoreStage Stage => RestoreStage.Schemas;

    public override uint NextOid(DdlContext context, CatalogObject one, uint? previous) => previous + 1 ?? SchemaDdl.NextOid(context);

    public override void Write(RestoreOutput target, RestoredObject one)
    {
        SchemaDef past = DefinitionOf(one.Past);
        uint owner = target.Rights.Owner(past.Owner);
        target.Context.PutSchema(past with { Oid = one.Oid, Name = one.Name, Owner = owner, Database = target.Places.Database });
    }
}
