namespace Picodata.Sql.Commands;

/// <summary>Restores a <see cref="StoredFunction"/> of any kind.</summary>
internal sealed class FunctionRestore : KindRestore<StoredFunction>
{
    public override uint NextOid(DdlContext context, CatalogObject one, uint? previous) =>
        previous + 1 ?? CatalogOids.Routine(context.Catalog.StoredRoutines.NextFunctionId);

    public override uint? Match(CatalogSnapshot present, SchemaDef schema, CatalogObject one, Relocation places, RestoreReport report)
    {
        StoredFunction past = DefinitionOf(one);
        StoredFunction? now = present.StoredRoutines.Find(schema.Oid, past.Name, [.. past.InputOids.Select(places.TypeOid)]);
        if (now is not null && now.Body != past.Body)
        {
            report.Note($"{one} has changed since: the stored values are the old ones, and new rows use the current function");
        }

        return now?.Oid;
    }

    public override void Write(RestoreOutput target, RestoredObject one)
    {
        StoredFunction past = DefinitionOf(one.Past).WithReferences(target.Places.Reference);
        FunctionDdl.Put(target.Context, past with
        {
            Id = one.Oid - CatalogOids.Routine(0),
            SchemaOid = one.Schema!.Oid,
            Owner = target.Rights.Owner(past.Owner),
            Body = target.Bodies.Body(one.Past, past.Body),
            Parameters = [.. past.Parameters.Select(old => old with { Default = target.Places.Text(old.Default) })],
            Settings = [.. past.Settings.Select(old => old.Name == SessionPath.Setting ? (old.Name, target.Bodies.Path(old.Value)) : old)],
        });
    }
}

/// <summary>Restores one of Picodata's procedures.</summary>
internal sealed class ProcedureRestore : KindRestore<RoutineDef>
{
    public override uint NextOid(DdlContext context, CatalogObject one, uint? previous) =>
        (previous ?? context.Catalog.AllRoutines.Select(routine => routine.Oid).Append(CatalogOids.Routine(0)).Max()) + 1;

    public override uint? Match(CatalogSnapshot present, SchemaDef schema, CatalogObject one, Relocation places, RestoreReport report) =>
        present.RoutineIn(schema.Oid, one.OwnName)?.Oid;

    public override void Write(RestoreOutput target, RestoredObject one)
    {
        RoutineDef past = DefinitionOf(one.Past);
        RoutineDdl.Put(target.Context, past with
        {
            Oid = one.Oid,
            Id = one.Oid - CatalogOids.Routine(0),
            Schema = one.Schema!,
            Owner = target.Rights.Owner(past.Owner),
            Body = target.Bodies.Body(one.Past, past.Body),
        });
    }
}
