using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>A table and a view can stand for each other in the objects that read them. A sequence stands only for a sequence.</summary>
internal abstract class RelationRestore<T> : KindRestore<T>
    where T : Relation
{
    public override uint? Match(CatalogSnapshot present, SchemaDef schema, CatalogObject one, Relocation places, RestoreReport report) =>
        present.RelationIn(schema.Oid, one.OwnName) is { } now && (now is SequenceDef) == (one.Definition is SequenceDef) ? now.Oid : null;
}

/// <summary>Restores a table or a partition into its staged space.</summary>
internal sealed class TableRestore : RelationRestore<TableDef>
{
    public override RestoreStage Stage => RestoreStage.Tables;

    public override uint NextOid(DdlContext context, CatalogObject one, uint? previous) =>
        throw new InvalidOperationException($"{one} gets the oid of its staged space");

    public override void Write(RestoreOutput target, RestoredObject one)
    {
        TableDef past = DefinitionOf(one.Past);
        new TableWriter(target.Context, target.Places, one, past).Write(target.Rights.Owner(past.Owner), target.Report);
    }
}

/// <summary>Restores a view.</summary>
internal sealed class ViewRestore : RelationRestore<ViewDef>
{
    public override RestoreStage Stage => RestoreStage.Views;

    public override bool IsAudited => false;

    public override uint NextOid(DdlContext context, CatalogObject one, uint? previous) =>
        (previous ?? context.Catalog.AllRelations.OfType<ViewDef>().Select(view => view.Oid).Append(CatalogOids.View(0)).Max()) + 1;

    public override void Write(RestoreOutput target, RestoredObject one)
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
}

/// <summary>Restores a sequence with its value.</summary>
internal sealed class SequenceRestore : RelationRestore<SequenceDef>
{
    public override uint NextOid(DdlContext context, CatalogObject one, uint? previous) =>
        previous + 1 ?? CatalogOids.Sequence(SequenceDdl.NextId(context));

    public override void Write(RestoreOutput target, RestoredObject one)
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
            Put(CatalogKey.SequenceColumn, SequenceRow.WriteOwner(id, CatalogOids.SpaceOf(table.Oid), past.OwnerColumnNumber - 1));
        }

        void Put(CatalogKey key, ReadOnlyMemory<byte> row) => context.Writer.Put(SystemSpaces.Schema, RowBuilder.Key(key.With(id)), row);
    }
}
