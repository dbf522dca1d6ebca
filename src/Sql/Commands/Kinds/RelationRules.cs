using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>A table and a view can stand for each other in the objects that read them. A sequence stands only for a sequence.</summary>
internal abstract class RelationKindRules<T> : KindRules<T>
    where T : Relation
{
    protected override ISchemaMembers Members => RelationMembers.Instance;

    public override void List(CatalogSnapshot catalog, CatalogListing listing)
    {
        foreach (T relation in catalog.AllRelations.OfType<T>().Where(one => listing.Wants(one.Oid, one.SchemaOid)).OrderBy(one => one.Oid))
        {
            CatalogObject whole = Add(listing, relation);
            foreach (StoredTrigger trigger in catalog.StoredRoutines.TriggersOf(relation.Oid))
            {
                uint[] uses = BuiltInRoutines.FindTrigger(trigger.FunctionId) is null ? [trigger.Function.Oid] : [];
                listing.AddPart(whole, CatalogKind.Trigger, trigger.Name, trigger, [trigger.When], uses);
            }
        }
    }

    public override uint? Match(CatalogSnapshot present, SchemaDef schema, CatalogObject one, Relocation places, RestoreReport report) =>
        present.RelationIn(schema.Oid, one.OwnName) is { } now && (now is SequenceDef) == (one.Definition is SequenceDef) ? now.Oid : null;

    protected override IEnumerable<(string Kinds, string Name)> OwnedBy(CatalogSnapshot catalog, uint user) =>
        catalog.AllRelations.OfType<T>().Where(relation => relation.Owner == user).Select(relation => ("tables", relation.StoredName));

    /// <summary>Adds a relation with its parts, except triggers.</summary>
    protected abstract CatalogObject Add(CatalogListing listing, T relation);

    protected static CatalogObject Add(CatalogListing listing, T relation, CatalogKind kind, string?[] texts) =>
        listing.Add(listing.Member(kind, relation.Oid, relation.SchemaOid, relation.Name, relation) with
        {
            Texts = texts,
            Uses = [.. relation.Columns.Select(column => CatalogListing.OwnerOf(column.DeclaredType))],
        });
}

/// <summary>Tables and partitions. A restore writes them into staged spaces.</summary>
internal sealed class TableKindRules : RelationKindRules<TableDef>
{
    public override RestoreStage Stage => RestoreStage.Tables;

    public override uint NextOid(DdlContext context, CatalogObject one) =>
        throw new InvalidOperationException($"{one} gets the oid of its staged space");

    public override void Restore(RestoreOutput target, RestoredObject one)
    {
        TableDef past = DefinitionOf(one.Past);
        new TableWriter(target.Context, target.Places, one, past).Write(target.Rights.Owner(past.Owner), target.Report);
    }

    protected override IEnumerable<(string Kinds, string Name)> OwnedBy(CatalogSnapshot catalog, uint user) =>
        base.OwnedBy(catalog, user).Concat(
            from table in catalog.AllRelations.OfType<TableDef>()
            from policy in table.RowSecurity.Policies
            where policy.Roles.Contains(user)
            select ("policies", $"{policy.Name} on {table.StoredName}"));

    protected override CatalogObject Add(CatalogListing listing, TableDef table)
    {
        CatalogKind kind = table.PartitionLink is null ? CatalogKind.Table : CatalogKind.Partition;
        CatalogObject whole = Add(listing, table, kind, [.. table.PartitionKey?.Texts ?? [], table.Materialized?.Text]);
        listing.AddColumns(whole, table.Columns);
        foreach (TableIndex index in table.AllIndexes)
        {
            listing.AddPart(whole, CatalogKind.Index, index.Name, index, [.. index.Definition.Texts]);
        }

        foreach (CheckDef check in table.Checks)
        {
            listing.AddPart(whole, CatalogKind.Check, check.Name, check, [check.Text]);
        }

        foreach (ForeignKey key in table.ForeignKeys)
        {
            listing.AddPart(whole, CatalogKind.ForeignKey, key.Name, key, [], CatalogOids.Table(key.ParentSpace));
        }

        foreach (PolicyDef policy in table.RowSecurity.Policies)
        {
            listing.AddPart(whole, CatalogKind.Policy, policy.Name, policy, [policy.Using, policy.Check]);
        }

        return whole;
    }
}

/// <summary>Views.</summary>
internal sealed class ViewKindRules : RelationKindRules<ViewDef>
{
    public override RestoreStage Stage => RestoreStage.Views;

    public override bool IsAudited => false;

    public override uint NextOid(DdlContext context, CatalogObject one) => CatalogOids.View(ViewDdl.NextId(context));

    public override void Restore(RestoreOutput target, RestoredObject one)
    {
        (DdlContext context, Relocation places, ViewDef past) = (target.Context, target.Places, DefinitionOf(one.Past));
        ColumnDef[] columns =
        [
            .. past.Columns.Select(column =>
                column with { Type = context.Catalog.FindType(places.TypeOid(column.Type.Oid)) ?? column.Type }),
        ];
        string stored = context.PutName(one.Oid, one.Name, one.Schema);
        (uint id, uint owner) = (one.Oid - CatalogOids.View(0), target.Rights.Owner(past.Owner));
        context.Writer.Insert(SystemSpaces.Schema, ViewRow.Write(id, stored, owner, places.Text(past.Text), columns, past.Options));
    }

    protected override CatalogObject Add(CatalogListing listing, ViewDef view) => Add(listing, view, CatalogKind.View, [view.Text]);
}

/// <summary>Sequences. A restore brings back their values too.</summary>
internal sealed class SequenceKindRules : RelationKindRules<SequenceDef>
{
    public override uint NextOid(DdlContext context, CatalogObject one) => CatalogOids.Sequence(SequenceDdl.NextId(context));

    public override void Restore(RestoreOutput target, RestoredObject one)
    {
        (DdlContext context, Relocation places, SequenceDef past) = (target.Context, target.Places, DefinitionOf(one.Past));
        uint id = one.Oid - CatalogOids.Sequence(0);
        byte[] definition = places.Past.Row(SystemSpaces.Sequence, RowBuilder.Key(past.SequenceId))!;
        string stored = context.PutName(one.Oid, one.Name, one.Schema);
        context.Writer.Insert(SystemSpaces.Sequence, RowEdit.With(definition, (0, SystemRows.Of(id)), (2, SystemRows.Of(stored))));
        if (places.Past.Row(SystemSpaces.SequenceData, RowBuilder.Key(past.SequenceId)) is { } value)
        {
            context.Writer.Put(SystemSpaces.SequenceData, RowBuilder.Key(id), RowEdit.With(value, (0, SystemRows.Of(id))));
        }

        foreach (CatalogKey key in (CatalogKey[])[CatalogKey.SequenceNotes, CatalogKey.SequenceRestart])
        {
            if (places.Past.Row(SystemSpaces.Schema, RowBuilder.Key(key.With(past.SequenceId))) is { } row)
            {
                Put(key, RowEdit.With(row, (0, SystemRows.Of(key.With(id)))));
            }
        }

        if (!past.IsOwnerUnknown)
        {
            uint owner = target.Rights.Owner(past.Owner);
            Put(CatalogKey.SequenceOwner, new RowBuilder(2).Text(CatalogKey.SequenceOwner.With(id)).Number(owner).Row());
        }

        if (places.Find(past.OwnerTableOid) is { } table)
        {
            Put(CatalogKey.SequenceColumn, SequenceRow.WriteOwner(id, context.SpaceOf(table.Oid), past.OwnerColumnNumber - 1));
        }

        void Put(CatalogKey key, ReadOnlyMemory<byte> row) => context.Writer.Put(SystemSpaces.Schema, RowBuilder.Key(key.With(id)), row);
    }

    protected override IEnumerable<(string Kinds, string Name)> OwnedBy(CatalogSnapshot catalog, uint user) =>
        catalog.AllRelations.OfType<SequenceDef>().Where(sequence => sequence.Owner == user && sequence.OwnerTableOid == 0)
            .Select(sequence => ("sequences", sequence.StoredName));

    protected override CatalogObject Add(CatalogListing listing, SequenceDef sequence) => Add(listing, sequence, CatalogKind.Sequence, []);
}
