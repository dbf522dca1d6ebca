using System.Collections.Immutable;
using Picodata.Core;
using Picodata.Sql.Types;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sql.Commands;

/// <summary>Gives a staged space the definition of its table. The rows and the trees of the space stay as they are.</summary>
internal sealed class TableWriter(DdlContext context, Relocation places, RestoredObject restored, TableDef past)
{
    private readonly uint space = context.SpaceOf(restored.Oid);

    public void Write(uint owner, RestoreReport report)
    {
        TableDef staged = context.Catalog.FindTableBySpace(space) is { AwaitedBackup: "" } found
            ? found
            : throw new DbException(SqlStates.UndefinedTable, $"the staged table for {restored.Past.Name} was dropped");
        context.CheckTableName(restored.Name);
        string stored = context.PutName(restored.Oid, restored.Name, restored.Schema);
        FieldWriter format = RowEdit.Format(past.Space.Tuple, (key, text) => key switch
        {
            "pg_type" => places.StoredType(text),
            "default_expr" => places.Text(text),
            "generated_expr" => OverColumns(text),
            _ => text,
        });
        byte[] definition = RowEdit.With(past.Space.Tuple, (0, SystemRows.Of(space)), (2, SystemRows.Of(stored)), (6, format));
        context.Writer.Put(SystemSpaces.Space, RowBuilder.Key(space), definition);
        Distribution distribution = past.Distribution with { Tier = staged.Distribution.Tier };
        context.Writer.Put(
            context.State.SystemSpace(PicoSystemTables.Table), RowBuilder.Key(space),
            PicoRows.Table(space, stored, distribution, past.Columns, owner, past.IsUnlogged));
        WriteIndexes();
        WriteSequenceLink();
        context.PutExtras(space, Extras());
        foreach (int ordinal in places.Past.State.WidenedKeys.Select(WidenedColumns.ColumnOf).Distinct()
            .Where(column => column.Space == past.SpaceId).Select(column => column.Ordinal))
        {
            WidenedColumns.Add(context.Transaction, space, ordinal);
        }

        Remark(distribution, report);
    }

    private void WriteIndexes()
    {
        foreach (TableIndex index in past.Indexes)
        {
            (uint id, string name) = (index.Storage.Id, restored.IndexNames[index.Storage.Id]);
            ReadOnlyMemory<byte> key = RowBuilder.Key(space, id);
            context.Writer.Put(
                SystemSpaces.Index, key, RowEdit.With(index.Storage.Tuple, (0, SystemRows.Of(space)), (2, SystemRows.Of(name))));
            string stored = StoredNames.Choose(context.Catalog, restored.Schema!, name, space);
            context.Writer.Put(
                context.State.SystemSpace(PicoSystemTables.Index), key,
                PicoRows.Index(space, id, stored, index.IsUnique, index.Parts, past.Columns));
        }
    }

    /// <summary>Tarantool ties a sequence to a table by a row of <c>_space_sequence</c>: [space, sequence, ...].</summary>
    private void WriteSequenceLink()
    {
        if (places.Past.Row(SystemSpaces.SpaceSequence, RowBuilder.Key(past.SpaceId)) is { } link
            && places.Oid(CatalogOids.Sequence(new MsgPackReader(new TupleReader(link).Raw(1)).ReadUInt32())) is not 0 and var oid)
        {
            FieldWriter sequence = SystemRows.Of(oid - CatalogOids.Sequence(0));
            context.Writer.Insert(SystemSpaces.SpaceSequence, RowEdit.With(link, (0, SystemRows.Of(space)), (1, sequence)));
        }
    }

    /// <summary>Foreign keys and policies follow in <see cref="LinkedParts"/>.</summary>
    private TableExtras Extras()
    {
        TableExtras extras = places.Past.State.ExtrasOf(past.SpaceId);
        return extras with
        {
            PrimaryKeyName = extras.PrimaryKeyName is null ? null : restored.IndexNames[0],
            Checks = [.. extras.Checks.Select(check => check with { Text = OverColumns(check.Text) })],
            Indexes = extras.Indexes.ToImmutableSortedDictionary(index => index.Key, index => Options(index.Key, index.Value)),
            Materialized = extras.Materialized is { } view ? view with { Text = places.Text(view.Text) } : null,
            ForeignKeys = [],
            Security = extras.Security with { Policies = [] },
            PartitionKey = extras.PartitionKey?.WithTexts(OverColumns),
            PartitionLink = extras.PartitionLink is { } link
                ? link with { ParentSpace = context.SpaceOf(places.Oid(CatalogOids.Table(link.ParentSpace))) }
                : null,
        };
    }

    private IndexOptions Options(uint id, IndexOptions options) => options.Definition is not { } definition ? options : options with
    {
        Definition = definition.WithTexts(OverColumns) with
        {
            UnbuiltName = definition.UnbuiltName is null ? null : restored.IndexNames[id],
        },
    };

    /// <summary>An expression may have the table's old name before its columns.</summary>
    private string OverColumns(string text) => places.Text(restored.IsCopy ? ColumnNames.Unqualified(text) : text);

    private void Remark(Distribution distribution, RestoreReport report)
    {
        if (past.IsUnlogged)
        {
            report.LeaveOut($"the rows of {restored.Past}: it is UNLOGGED, and backups do not hold the rows of such tables");
        }

        if (distribution.Tier != past.Distribution.Tier)
        {
            report.Note($"{restored.Past} is in tier {distribution.Tier}: tier {past.Distribution.Tier} cannot hold it here");
        }

        foreach (ColumnDef column in past.Columns.Where(column => !column.IsHidden
            && (column.Type.Element ?? column.Type).IsObjectReference))
        {
            report.Note($"column {column.Name} of {restored.Past} keeps its stored oids, but restored objects have new oids");
        }
    }
}
