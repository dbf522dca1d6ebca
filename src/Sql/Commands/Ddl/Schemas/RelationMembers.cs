using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Tables, views and sequences in their schemas.</summary>
internal sealed class RelationMembers : ISchemaMembers
{
    public static RelationMembers Instance { get; } = new();

    public IEnumerable<SchemaMember> In(CatalogSnapshot catalog, uint schemaOid) =>
        catalog.Relations.Where(relation => relation.SchemaOid == schemaOid && relation is not SequenceDef { OwnerTableOid: not 0 })
            .OrderBy(relation => relation.Oid)
            .Select(relation => new SchemaMember(relation.Word, relation.Oid, catalog.Written(relation)));

    public void Drop(DdlContext context, SchemaMember member) => DropDdl.Cascade(context, context.Catalog.FindRelation(member.Oid)!);

    public void Reword(DdlContext context, Func<string, string> reword)
    {
        foreach (Relation relation in context.Catalog.Relations)
        {
            if (relation is ViewDef view && reword(view.Text) is var text && text != view.Text)
            {
                ViewDdl.PutText(context, view, text);
            }
            else if (relation is TableDef { IsSystem: false } table)
            {
                Reword(context, table, reword);
            }
        }
    }

    /// <summary>ALTER ... SET SCHEMA. A table takes its indexes and sequences along. The caller has asked for the right to change it.</summary>
    public static void Move(DdlContext context, Relation relation, string schemaName)
    {
        if (context.Catalog.GetSchema(schemaName == "pg_temp" ? relation.Schema : schemaName).Oid == relation.SchemaOid && schemaName != "pg_temp")
        {
            return;
        }

        SchemaDef schema = context.SchemaToMoveTo(context.Catalog.SchemaOf(relation).IsTemporary ? "pg_temp" : schemaName, AccessObject.Of(relation).Class);
        if (relation is SequenceDef { OwnerTableOid: not 0 } owned)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "cannot move an owned sequence into another schema",
                $"Sequence \"{owned.Name}\" is linked to table \"{context.Catalog.FindRelation(owned.OwnerTableOid)?.Name}\".");
        }

        relation = WithFreeRowIdIndex(context, relation, schema);
        Relation[] moved = relation is TableDef table ? [table, .. DropDdl.OwnedBy(context, table)] : [relation];
        IEnumerable<string> names = moved.Select(NameThere).Concat((relation as TableDef)?.Indexes.Select(index => index.Name) ?? []);
        if (names.FirstOrDefault(name => context.Catalog.HasRelation(schema.Oid, name)) is { } taken)
        {
            throw new DbException(SqlStates.DuplicateTable, $"relation \"{taken}\" already exists in schema \"{schema.Name}\"");
        }

        TypeDdl.CheckRelationName(context.Catalog, schema.Oid, relation.Name);
        PlacementDdl.Prepare(context, moved.OfType<TableDef>(), context.Catalog.Namespaces.ReplicasetOf(schema));
        foreach (Relation one in moved)
        {
            context.FollowName(NameKind.Relation, one.SchemaOid, one.Name, schema, NameThere(one));
        }

        Array.ForEach(moved, one => context.PutName(one.Oid, schema, NameThere(one)));
        context.Reload();
        WriteNames(context, moved.Select(one => context.Catalog.FindRelation(one.Oid)!));
        context.Schema = schema;

        // the user does not know the sequence of a hidden column, so its name must not be in the way
        string NameThere(Relation one) =>
            one is SequenceDef { OwnerColumnNumber: > 0 and var number } && relation.Columns[number - 1].IsHidden
                ? FreeInBoth(context.Catalog, one.Name, one.SchemaOid, schema.Oid)
                : one.Name;
    }

    /// <summary>The same for the index of a table without a primary key. Returns the relation as it is then.</summary>
    private static Relation WithFreeRowIdIndex(DdlContext context, Relation relation, SchemaDef schema)
    {
        if (relation is not TableDef { PrimaryIndex: { } index } table || ClientView.IndexesOf(table).Contains(index)
            || !context.Catalog.HasRelation(schema.Oid, index.Name))
        {
            return relation;
        }

        context.PutIndex(index, FreeInBoth(context.Catalog, index.Name, table.SchemaOid, schema.Oid), table.Columns);
        context.Reload();
        return context.Catalog.FindRelation(table.Oid)!;
    }

    private static string FreeInBoth(CatalogSnapshot catalog, string name, uint from, uint to) => !catalog.HasRelation(to, name)
        ? name
        : Enumerable.Range(1, int.MaxValue).Select(number => $"{name}{number}")
            .First(other => !catalog.HasRelation(from, other) && !catalog.HasRelation(to, other));

    /// <summary>Gives relations the names in the files that go with their schemas as these are now, and loads the catalog anew.</summary>
    public static void WriteNames(DdlContext context, IEnumerable<Relation> relations)
    {
        foreach (Relation relation in relations)
        {
            switch (relation)
            {
                case TableDef table:
                    context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
                    context.PutTable(table, table.Name, table.Columns);
                    foreach (TableIndex index in table.Indexes)
                    {
                        context.PutPicoIndex(table.SpaceId, index.Storage.Id, index.Name, index.IsUnique, index.Parts, table.Columns);
                    }

                    break;
                case ViewDef view:
                    ViewDdl.Put(context, view.Oid - CatalogOids.View(0), view.Name, view.Owner, view.Text, view.Columns);
                    break;
                case SequenceDef sequence:
                    SequenceDdl.Write(context, sequence);
                    break;
            }
        }

        context.Reload();
    }

    private static void Reword(DdlContext context, TableDef table, Func<string, string> reword)
    {
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        bool isChanged = false;
        ColumnDef[] columns = [.. table.Columns.Select(column => column with { DefaultText = Changed(column.DefaultText), GeneratedText = Changed(column.GeneratedText) })];
        extras = extras with
        {
            Materialized = extras.Materialized is { } view ? view with { Text = Changed(view.Text)! } : null,
            Checks = [.. extras.Checks.Select(check => check with { Text = Changed(check.Text)! })],
            Indexes = extras.Indexes.SetItems(extras.Indexes.Select(
                index => KeyValuePair.Create(index.Key, index.Value with { Definition = index.Value.Definition?.WithTexts(text => Changed(text)!) }))),
            Security = extras.Security with { Policies = [.. extras.Security.Policies.Select(policy => policy with { Using = Changed(policy.Using), Check = Changed(policy.Check) })] },
        };
        if (isChanged)
        {
            context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
            context.PutExtras(table.SpaceId, extras);
            context.PutTable(table, table.Name, columns);
        }

        string? Changed(string? text)
        {
            string? changed = text is null ? null : reword(text);
            isChanged |= changed != text;
            return changed;
        }
    }
}
