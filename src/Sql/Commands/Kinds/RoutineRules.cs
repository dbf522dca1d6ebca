namespace Picodata.Sql.Commands;

/// <summary>Every kind of <see cref="StoredFunction"/>.</summary>
internal sealed class FunctionKindRules : KindRules<StoredFunction>
{
    protected override ISchemaMembers Members { get; } = new FunctionMembers();

    public override void List(CatalogSnapshot catalog, CatalogListing listing)
    {
        foreach (StoredFunction function in catalog.StoredRoutines.Functions.Where(one => listing.Wants(one.Oid, one.SchemaOid)))
        {
            CatalogObject member = listing.Member(function.Kind, function.Oid, function.SchemaOid, function.Name, function);
            IEnumerable<uint> types = function is StoredCast ? function.InputOids.Append(function.ResultOid) : function.InputOids;
            listing.Add(member with
            {
                Name = $"{member.Name}({string.Join(", ", types.Select(oid => catalog.FindType(oid)?.DisplayName))})",
                Texts = [.. function.Parameters.Select(parameter => parameter.Default)],
                Uses = [.. function.References.Select(oid => catalog.FindType(oid) is { } type ? CatalogListing.OwnerOf(type) : oid)],
            });
        }
    }

    public override uint NextOid(DdlContext context, CatalogObject one) => CatalogOids.Routine(FunctionDdl.NextId(context));

    public override uint? Match(CatalogSnapshot present, SchemaDef schema, CatalogObject one, Relocation places, RestoreReport report)
    {
        StoredFunction past = DefinitionOf(one);
        uint[] inputs = [.. past.InputOids.Select(places.TypeOid)];
        StoredFunction? now = past is StoredCast
            ? present.OfTextsIn(schema.Database).FindCast(inputs[0], places.TypeOid(past.ResultOid))
            : present.StoredRoutines.Named(past is StoredOperator ? NameKind.Operator : NameKind.Function, schema.Oid, past.Name)
                .FirstOrDefault(other => other.InputOids.SequenceEqual(inputs));
        if (now is not null && now.Body != past.Body)
        {
            report.Note($"{one} has changed since: the stored values are the old ones, and new rows use the current function. "
                + "Run REINDEX on each restored table whose indexes call it");
        }

        return now?.Oid;
    }

    public override void Restore(RestoreOutput target, RestoredObject one)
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

    protected override IEnumerable<(string Kinds, string Name)> OwnedBy(CatalogSnapshot catalog, uint user) =>
        catalog.StoredRoutines.Functions.Where(function => function.Owner == user)
            .Select(one => one is StoredNotation ? (one.Kind.Name + "s", one.Signature(catalog)) : ("functions", one.Name));
}

/// <summary>Picodata's procedures.</summary>
internal sealed class ProcedureKindRules : KindRules<RoutineDef>
{
    protected override ISchemaMembers Members { get; } = new ProcedureMembers();

    public override void List(CatalogSnapshot catalog, CatalogListing listing)
    {
        foreach (RoutineDef routine in catalog.AllRoutines.Where(routine => listing.Wants(routine.Oid, routine.Schema.Oid)))
        {
            listing.Add(listing.Member(CatalogKind.Procedure, routine.Oid, routine.Schema.Oid, routine.Name, routine));
        }
    }

    public override uint NextOid(DdlContext context, CatalogObject one) => CatalogOids.Routine(RoutineDdl.NextId(context));

    public override uint? Match(CatalogSnapshot present, SchemaDef schema, CatalogObject one, Relocation places, RestoreReport report) =>
        present.RoutineIn(schema.Oid, one.OwnName)?.Oid;

    public override void Restore(RestoreOutput target, RestoredObject one)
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

    protected override IEnumerable<(string Kinds, string Name)> OwnedBy(CatalogSnapshot catalog, uint user) =>
        catalog.AllRoutines.Where(routine => routine.Owner == user).Select(routine => ("procedures", routine.Name));
}
