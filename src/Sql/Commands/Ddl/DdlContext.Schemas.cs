using Picodata.Core;
using Picodata.Sql.Deparsing;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

// Which schema an object is in, and texts that name objects.
internal sealed partial class DdlContext
{
    /// <summary>Another database than the session's, while the statement works there.</summary>
    private uint? visited;

    /// <summary>That of the relation which the statement makes or changes: its indexes and sequences get their names there.</summary>
    public SchemaDef Schema { get; set; } = SchemaDef.Public;

    /// <summary>The schema for the session's temporary objects, whether it was made yet or not.</summary>
    public SchemaDef? OwnSchema { get; init; }

    /// <summary>Programs may count on schemas that exist by name only, with all their objects in public.</summary>
    public bool KnowsSchemasByNameOnly => !State.Config.Bool(SessionPath.StrictParameter);

    /// <summary>The schema in which an object of this name is made, behind the check of the right to make it there; 3F000, 42501. It becomes <see cref="Schema"/>.</summary>
    /// <param name="made">The right <c>create</c> on all objects of its class counts in public.</param>
    public SchemaDef SchemaForNew(ObjectName name, CatalogKind made, bool isTemporary = false)
    {
        AccessClass kind = made.Access!.Value;
        Gate.NoteSubject(new AccessObject(kind, UserCatalog.AllObjects, name.Name, UserCatalog.Admin));
        Catalog.CheckDatabase(name);
        bool namesOwn = name.Schema is null ? Catalog.Path.MakesTemporary : name.Schema == "pg_temp" || name.Schema == OwnSchema?.Name;
        if ((isTemporary || namesOwn) && !MembersKnow(ClusterFeature.TemporaryObjects))
        {
            // an older primary would keep it for good
            Notice(SqlStates.SuccessfulCompletion, "while an instance runs an older version, a temporary object is visible to other sessions, and stays until it is dropped");
            (name, isTemporary, namesOwn) = (new ObjectName(["public", name.Name]), false, false);
        }

        if (isTemporary && name.Schema is { } other && !namesOwn)
        {
            Catalog.GetSchema(other, name.Position);
            throw new DbException(SqlStates.InvalidTableDefinition, "cannot create temporary relation in non-temporary schema", position: name.Position);
        }

        if (isTemporary || namesOwn)
        {
            Evaluation.FindFeature<OwnerRights>()?.RefuseInMaintenance("create a temporary object");
            Gate.RequireCreateTemporary(Catalog, kind, name.Name);
            return Schema = Catalog.Path.Temporary ?? MakeOwnSchema();
        }

        SchemaDef schema = name.Schema is { } written ? Catalog.GetSchema(written, name.Position) : FirstOnPath(name);
        if (schema.IsTemporary)
        {
            throw new DbException(SqlStates.InvalidTableDefinition, "cannot create relations in temporary schemas of other sessions", position: name.Position);
        }

        Gate.RequireCreateIn(schema, kind, name.Name);
        Locks.Written.Links.Add(CatalogPart.Members(schema.Oid));
        return Schema = schema;
    }

    private SchemaDef FirstOnPath(ObjectName name)
    {
        if (KnowsSchemasByNameOnly && Catalog.Path.Searched.FirstOrDefault(schema => !schema.IsSystem && Catalog.HasRelation(schema.Oid, name.Name)) is { Oid: CatalogOids.Public } former)
        {
            // CREATE TABLE IF NOT EXISTS must not hide the rows behind an empty table
            return former;
        }

        return Catalog.Path.Named is [var first, ..] ? first
            : Catalog.Path.Fallback ?? throw new DbException(SqlStates.InvalidSchemaName, "no schema has been selected to create in", hint: "specify a schema, or SET search_path", position: name.Position);
    }

    private SchemaDef MakeOwnSchema()
    {
        LockCatalog();
        Writer.Insert(SystemSpaces.Schema, OwnSchema!.ToRow());
        Reload();
        return Catalog.Path.Temporary!;
    }

    /// <summary>The schema that SET SCHEMA names, behind the check of the right to make objects there; 3F000, 42501, 0A000.</summary>
    public SchemaDef SchemaToMoveTo(string name, AccessClass kind)
    {
        if (name == "pg_temp" || Catalog.GetSchema(name) is not { IsTemporary: false } schema)
        {
            throw new DbException(SqlStates.FeatureNotSupported, "cannot move objects into or out of temporary schemas");
        }

        Gate.RequireCreateIn(schema, kind, name);
        Locks.Written.Links.Add(CatalogPart.Members(schema.Oid));
        return schema;
    }

    /// <summary>The rest of the statement works in a database, with names as in its kept texts.</summary>
    public void Visit(uint database)
    {
        visited = database;
        State = Seen(State);
    }

    private CatalogState Seen(CatalogState state) =>
        visited is { } database ? state.Along(SearchPath.Plain(state.Catalog.Namespaces, database, isOfTexts: true)) : state;

    // ---- rows

    /// <summary>Writes a schema.</summary>
    public void PutSchema(SchemaDef schema) => PutNamespace(SchemaDef.Key(schema.Oid), schema.ToRow());

    /// <summary>Writes a database.</summary>
    public void PutDatabase(DatabaseDef database) => PutNamespace(DatabaseDef.Key(database.Oid), database.ToRow());

    /// <summary>Writes or, without a row, deletes a schema or a database, and loads the catalog anew.</summary>
    public void PutNamespace(string key, ReadOnlyMemory<byte> row)
    {
        MemberVersions.Require(Transaction, CatalogKind.Schema.Feature);
        LockCatalog();
        if (row.IsEmpty)
        {
            Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(key));
        }
        else
        {
            Writer.Put(SystemSpaces.Schema, RowBuilder.Key(key), row);
        }

        Reload();
    }

    /// <summary>The schema of a relation; <see cref="Schema"/> for one that is being made.</summary>
    private SchemaDef SchemaOf(uint relation) => Catalog.FindRelation(relation) is { } known ? Catalog.SchemaOf(known) : Schema;

    /// <summary>Keeps the name of a relation that is being written; gives the one that it has in the files.</summary>
    /// <param name="schema">Null for that of the relation; a procedure says its own.</param>
    public string PutName(uint relation, string name, SchemaDef? schema = null)
    {
        schema ??= SchemaOf(relation);
        Locks.Exclude(CatalogPart.Name(schema.Oid, name));
        string stored = StoredNames.Choose(Catalog, schema, name, relation);
        if (schema.Oid != CatalogOids.Public || stored != name)
        {
            PutName(relation, schema, name);
        }
        else
        {
            DeleteName(relation);
        }

        return stored;
    }

    /// <summary>From the next loading of the catalog on, the relation is in this schema.</summary>
    public void PutName(uint relation, SchemaDef schema, string name)
    {
        string key = Namespaces.NameKey(relation);
        Writer.Put(SystemSpaces.Schema, RowBuilder.Key(key), new RowBuilder(2).Text(key).Array(2).Number(schema.Oid).Text(name).Row());
    }

    public void DeleteName(uint relation) => Writer.Delete(SystemSpaces.Schema, RowBuilder.Key(Namespaces.NameKey(relation)));

    /// <summary>Writes the row of <c>_pico_index</c>, whose names are unique in the cluster.</summary>
    public void PutPicoIndex(uint spaceId, uint id, string name, bool isUnique, IReadOnlyList<IndexPart> parts, IReadOnlyList<ColumnDef> columns)
    {
        SchemaDef schema = SchemaOf(CatalogOids.Table(spaceId));
        Locks.Exclude(CatalogPart.Name(schema.Oid, name));
        string stored = StoredNames.Choose(Catalog, schema, name, spaceId);
        Writer.Put(State.SystemSpace(PicoSystemTables.Index), RowBuilder.Key(spaceId, id), PicoRows.Index(spaceId, id, stored, isUnique, parts, columns));
    }

    // ---- texts

    /// <summary>The text of an expression or a query of this statement as the catalog keeps it (<see cref="CatalogSnapshot.OfTexts"/>).</summary>
    [return: System.Diagnostics.CodeAnalysis.NotNullIfNotNull(nameof(text))]
    public string? Keep(string? text)
    {
        if (text is null)
        {
            return null;
        }

        foreach (TextName name in text.Contains('.', StringComparison.Ordinal) ? TextNames.In(text) : [])
        {
            if (name.Kind == NameKind.Function && TextNames.Resolve(Catalog, name) is null)
            {
                BuiltInSchema.Check(Catalog, name.Schema, name.Name);
            }
        }

        return TextNames.Translate(text, Catalog, Catalog.OfTexts);
    }

    /// <summary>A binder for texts that are kept in the catalog.</summary>
    public Binder BinderOfTexts(BindOptions? options = null) => new(Catalog.OfTexts, Functions.FunctionTable.BuiltIn, Evaluation, null, options);

    /// <summary>Before an object gets another schema or name: the kept texts that name it follow.</summary>
    public void FollowName(NameKind kind, uint schemaOid, string name, SchemaDef newSchema, string newName)
    {
        CatalogSnapshot before = Catalog.OfTexts;
        var bare = new TextName(kind, null, newName);
        bool isBare = newSchema.Name == "public" && kind != NameKind.Operator && TextNames.Resolve(before, bare) is not { IsSystem: true };
        TextName changed = isBare ? bare : bare with { Schema = newSchema.Name };

        // a table's name is that of its row type too
        Reword(name, found => (found.Kind == kind || (kind, found.Kind) is (NameKind.Relation, NameKind.Type)) && found.Name == name && TextNames.Resolve(before, found)?.Oid == schemaOid
            ? changed with { Kind = found.Kind }
            : found);
    }

    /// <summary>Exchanges names in all kept texts of the database, and loads the catalog anew.</summary>
    /// <param name="word">A name that the texts which change have in them; empty for any.</param>
    public void Reword(string word, Func<TextName, TextName> change)
    {
        string plain = word.Split('"', '\'')[0];
        foreach (ISchemaMembers members in KindRules.SchemaMembers)
        {
            members.Reword(this, text => text.Contains(plain, StringComparison.OrdinalIgnoreCase) ? TextNames.Exchange(text, change) : text);
            Reload();
        }
    }
}
