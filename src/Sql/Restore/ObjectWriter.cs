using Picodata.Core;
using Picodata.Sql.Routines;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Writes the rows of the catalog for restored objects. Each is the row of the past with other oids, owners and names; what this
/// class does not mention is copied. Parts that tie two objects together are left to <see cref="LinkedParts"/>.
/// </summary>
internal sealed class ObjectWriter(DdlContext context, Relocation places, RestoredRights rights, RestoreReport report)
{
    private readonly BodyNames bodies = new(places, report);

    public void Write()
    {
        // names in the files are made from the loaded databases and schemas, and views need their types loaded
        foreach (IGrouping<int, RestoredObject> stage in places.Restored.GroupBy(StageOf).OrderBy(stage => stage.Key))
        {
            foreach (RestoredObject one in stage)
            {
                context.Evaluation.ThrowIfCancelled();
                Write(one);
            }

            context.Reload();
        }

        Dictionary<uint, CatalogObject> written = CatalogListing.Of(context.State).Where(one => one.Kind.Scope == KindScope.Whole)
            .ToDictionary(one => one.Oid);
        foreach (RestoredObject one in places.Restored)
        {
            Tell(one.Past, written[one.Oid]);
        }
    }

    private static int StageOf(RestoredObject one) => one.Past.Definition switch
    {
        DatabaseDef => 0,
        SchemaDef => 1,
        TableDef => 3,
        ViewDef => 4,
        _ => 2,
    };

    private void Tell(CatalogObject past, CatalogObject now)
    {
        // the rows of a partition are counted with its topmost table
        uint space = (past.Definition as TableDef)?.SpaceId ?? 0;
        RestoreLine line = past.Kind == CatalogKind.Table
            ? new(RestoreLine.Table, past.Name, space, CatalogOids.SpaceOf(now.Oid))
            : new(RestoreLine.Object, past.Kind.Name, space);
        report.Add(line with { Name = now.Name });

        // as with CREATE, views and sequences are not audited
        if (past.Definition is not (ViewDef or SequenceDef))
        {
            context.Audit($"create_{(past.Definition is UserType ? "type" : past.Kind.Word.ToLowerInvariant())}", "created", now.OwnName);
        }
    }

    private void Write(RestoredObject one)
    {
        switch (one.Past.Definition)
        {
            case DatabaseDef database:
                WriteDatabase(one, database);
                break;
            case SchemaDef schema:
                context.PutSchema(
                    schema with { Oid = one.Oid, Name = one.Name, Owner = rights.Owner(schema.Owner), Database = places.Database });
                break;
            case UserType type:
                WriteType(one, type.Row);
                break;
            case TableDef table:
                new TableWriter(context, places, one, table).Write(rights.Owner(table.Owner), report);
                break;
            case SequenceDef sequence:
                WriteSequence(one, sequence);
                break;
            case ViewDef view:
                WriteView(one, view);
                break;
            case StoredFunction function:
                WriteFunction(one, function);
                break;
            case RoutineDef routine:
                RoutineDef moved = routine with { Oid = one.Oid, Id = one.Oid - CatalogOids.Routine(0), Schema = one.Schema! };
                RoutineDdl.Put(context, moved with { Owner = rights.Owner(routine.Owner), Body = bodies.Body(one.Past, routine.Body) });
                break;
            default:
                throw new DbException(SqlStates.FeatureNotSupported, $"{one.Past} cannot be restored into a running cluster");
        }
    }

    private void WriteDatabase(RestoredObject one, DatabaseDef past)
    {
        DatabaseDef first = context.Catalog.Namespaces.FindDatabase(DatabaseDef.FirstOid)!;
        DatabaseDef database = past with { Oid = one.Oid, Name = one.Name, Owner = rights.Owner(past.Owner), HasOthers = false };
        if (one.Oid == first.Oid)
        {
            context.PutDatabase(database with { HasOthers = first.HasOthers, AllowsConnections = true });
            return;
        }

        context.PutDatabase(first with { HasOthers = true });
        context.PutDatabase(database);
    }

    /// <summary>Labels keep their keys and attributes their positions: stored values depend on them.</summary>
    private void WriteType(RestoredObject one, TypeRow past)
    {
        uint id = (one.Oid - TypeRow.OidOf(0)) / (TypeRow.OidOf(1) - TypeRow.OidOf(0)), next = id;
        TypeRow row = past with
        {
            Id = id,
            SchemaOid = one.Schema!.Oid,
            Name = one.Name,
            Owner = rights.Owner(past.Owner),
            Labels = [.. past.Labels.Select(label => label with { Id = ++next })],
            Base = places.StoredType(past.Base),
            DefaultText = places.Text(past.DefaultText),
            Checks = [.. past.Checks.Select(check => new DomainCheck(++next, check.Check with { Text = places.Text(check.Check.Text) }))],
            Attributes = [.. past.Attributes.Select(attribute => attribute with { Type = places.StoredType(attribute.Type) })],
        };
        context.Writer.Insert(SystemSpaces.Schema, row.ToRow());
    }

    private void WriteSequence(RestoredObject one, SequenceDef past)
    {
        uint id = one.Oid - CatalogOids.Sequence(0);
        byte[] definition = places.Past.Row(SystemSpaces.Sequence, RowBuilder.Key(past.SequenceId))!;
        string stored = context.PutName(one.Oid, one.Name, one.Schema);
        context.Writer.Insert(SystemSpaces.Sequence, RowEdit.With(definition, (0, SystemRows.Of(id)), (2, SystemRows.Of(stored))));
        if (places.Past.Row(SystemSpaces.SequenceData, RowBuilder.Key(past.SequenceId)) is { } value)
        {
            context.Writer.Put(SystemSpaces.SequenceData, RowBuilder.Key(id), RowEdit.With(value, (0, SystemRows.Of(id))));
        }

        foreach (string prefix in (string[])[SequenceNotes.Prefix, SequenceDdl.RestartPrefix])
        {
            if (places.Past.Row(SystemSpaces.Schema, RowBuilder.Key($"{prefix}{past.SequenceId}")) is { } row)
            {
                Put($"{prefix}{id}", RowEdit.With(row, (0, SystemRows.Of($"{prefix}{id}"))));
            }
        }

        if (!past.IsOwnerUnknown)
        {
            Put(SequenceRow.CreatorKey(id), new RowBuilder(2).Text(SequenceRow.CreatorKey(id)).Number(rights.Owner(past.Owner)).Row());
        }

        if (places.Find(past.OwnerTableOid) is { } table)
        {
            Put(SequenceRow.OwnerKey(id), SequenceRow.WriteOwner(id, CatalogOids.SpaceOf(table.Oid), past.OwnerColumnNumber - 1));
        }
    }

    private void WriteView(RestoredObject one, ViewDef past)
    {
        ColumnDef[] columns =
        [
            .. past.Columns.Select(column =>
                column with { Type = context.Catalog.FindType(places.TypeOid(column.Type.Oid)) ?? column.Type }),
        ];
        string stored = context.PutName(one.Oid, one.Name, one.Schema);
        uint id = one.Oid - CatalogOids.View(0);
        context.Writer.Insert(
            SystemSpaces.Schema, ViewRow.Write(id, stored, rights.Owner(past.Owner), places.Text(past.Text), columns, past.Options));
    }

    private void WriteFunction(RestoredObject one, StoredFunction past) => FunctionDdl.Put(context, past with
    {
        Id = one.Oid - CatalogOids.Routine(0),
        SchemaOid = one.Schema!.Oid,
        Owner = rights.Owner(past.Owner),
        Body = bodies.Body(one.Past, past.Body),
        ResultOid = places.TypeOid(past.ResultOid),
        Parameters = [.. past.Parameters.Select(old =>
            old with { TypeOid = places.TypeOid(old.TypeOid), Default = places.Text(old.Default) })],
        Settings = [.. past.Settings.Select(old => old.Name == SessionPath.Setting ? (old.Name, bodies.Path(old.Value)) : old)],
    });

    private void Put(string key, ReadOnlyMemory<byte> row) => context.Writer.Put(SystemSpaces.Schema, RowBuilder.Key(key), row);
}
