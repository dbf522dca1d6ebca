using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>CREATE INDEX.</summary>
internal static class IndexDdl
{
    public static void Create(DdlContext context, CreateIndexStatement statement)
    {
        PartitionDdl.Lock(context, context.TableToChange(statement.Table, AccessCommand.CreateIndex));
        CreateUnderLock(context, statement);
    }

    /// <summary>The caller has locked the table's definition. For a tree on a partition, it has also locked the root.</summary>
    public static void CreateUnderLock(DdlContext context, CreateIndexStatement statement)
    {
        if (Check(context, statement) is not var (table, name, definition))
        {
            return;
        }

        uint id = IndexDefinitions.Add(context, table, name, statement.IsUnique, definition, statement.Clauses);
        SetParameters(context, table, id, statement.Storage, isReset: false);
        SearchIndexDdl.Build(context, table.SpaceId, id, statement);
        PartitionIndexes.Created(context, table, name, statement.Table.IsOnly);
        context.Audit(CatalogKind.Index, "create", "created", name);
    }

    /// <summary>Checks the statement and the user's rights, without a lock. Returns null if IF NOT EXISTS skips the statement.</summary>
    public static (TableDef Table, string Name, IndexDefinition Definition)? Check(DdlContext context, CreateIndexStatement statement)
    {
        TableDef table = context.Table(statement.Table, AccessCommand.CreateIndex);
        context.Schema = context.Catalog.SchemaOf(table);
        StorageParameters.CheckIndex(statement.Storage);
        IndexDefinition definition = IndexDefinitions.Of(context, table, statement);
        string name = statement.Name
            ?? context.FreeName($"{IndexDefinitions.NameOf(table.Name, table, definition, statement.Clauses)}_idx", [], table.Name);
        if (context.IsTaken(name) && statement.IfNotExists)
        {
            context.Notice(SqlStates.DuplicateTable, $"relation \"{name}\" already exists, skipping");
            return null;
        }

        RequireRightToIndex(context, table, definition, statement.IsUnique);
        return (table, name, definition);
    }

    /// <summary>
    /// The right to create tables allows plain indexes on all of them. The errors of an expression show values, and a stored function
    /// runs with the rights of everybody who writes the table. A unique index shows duplicates, and makes other users' writes fail.
    /// </summary>
    private static void RequireRightToIndex(DdlContext context, TableDef table, IndexDefinition definition, bool isUnique)
    {
        if (!(definition.IsComputed || isUnique) || context.Gate.May(AccessCommand.Alter, AccessObject.Of(table)))
        {
            return;
        }

        (UserCatalog users, uint user) = (context.Gate.Users, context.User.Id);
        if ((definition.IsComputed && SearchKey.CallsStoredFunction(IndexExpressions.Bind(context.Catalog, table, definition)))
            || !KeyLink.MayRead(users, user, table, [-1])
            || (isUnique && !AccessGate.May(users, user, AccessCommand.LockForWriting, AccessObject.Of(table))))
        {
            context.Gate.Require(AccessCommand.Alter, table);
        }
    }

    /// <summary>The name of an index that was given none, without its ending.</summary>
    public static string NameOf(string table, IReadOnlyList<ColumnDef> columns, IReadOnlyList<IndexPart> parts, KeyClauses? clauses) =>
        string.Join('_', parts.Select(part => columns[part.Ordinal].Name).Concat(clauses?.Include.Select(column => column.Name) ?? []).Prepend(table));

    /// <summary>What is kept of the clauses; 42703 for an unknown column.</summary>
    /// <param name="canDefer">False for a key that rows are found by, or that other replicasets check.</param>
    public static IndexOptions OptionsOf(DdlContext context, IReadOnlyList<ColumnDef> columns, KeyClauses? clauses, bool canDefer)
    {
        if (clauses is null)
        {
            return IndexOptions.None;
        }

        if (clauses.NullsAreEqual)
        {
            MemberVersions.Require(context.Transaction, ClusterFeature.EqualNulls);
        }

        Deferral deferral = canDefer && context.MembersKnow(ClusterFeature.DeferredKeys) ? clauses.Deferral : Deferral.None;
        if (deferral != clauses.Deferral)
        {
            context.Notice(SqlStates.SuccessfulCompletion, UnusedClauses.Notices[UnusedClause.Deferrable]);
        }

        return new IndexOptions([.. clauses.Include.Select(Ordinal)], deferral);

        int Ordinal(Identifier name) => columns.FirstOrDefault(column => column.Name == name.Name && !column.IsHidden)?.Ordinal
            ?? throw new DbException(SqlStates.UndefinedColumn, $"column \"{name}\" does not exist", position: name.Position);
    }

    /// <summary>The clauses that would make an index like this one.</summary>
    public static KeyClauses ClausesOf(TableDef table, TableIndex index) =>
        new([.. index.Options.Include.Select(ordinal => new Identifier(table.Columns[ordinal].Name, 0))], index.Storage.NullsAreEqual, index.Options.Deferral);

    /// <summary>The keys of an index without expressions, as a statement names them.</summary>
    public static IndexItem[] ItemsOf(TableDef table, TableIndex index) =>
        [.. index.Keys.Select(key => new IndexItem(table.Columns[key.Ordinal].Name, null, key.Descending, NullsOrder.Default))];

    /// <summary>Writes the options of an index, and loads the catalog anew.</summary>
    public static void PutOptions(DdlContext context, TableDef table, uint id, IndexOptions options)
    {
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        context.PutExtras(table.SpaceId, extras with { Indexes = extras.Indexes.SetItem(id, options) });
        context.Reload();
    }

    /// <summary>Keeps or removes storage parameters. They have no effect, so they are dropped while a member is too old for them.</summary>
    public static void SetParameters(
        DdlContext context, TableDef table, uint id, IReadOnlyList<(string Name, string? Value)> parameters, bool isReset)
    {
        if (parameters.Count == 0 || !context.MembersKnow(ClusterFeature.IndexParameters))
        {
            return;
        }

        context.Reload();
        IndexOptions options = context.State.ExtrasOf(table.SpaceId).Indexes.GetValueOrDefault(id, IndexOptions.None);
        IEnumerable<string> others = options.Parameters.Where(old => parameters.All(one => one.Name != old.Split('=')[0]));
        IEnumerable<string> set = parameters.Where(one => !isReset && StorageParameters.IsOfPostgres(one.Name))
            .Select(one => $"{one.Name}={one.Value ?? "true"}");
        PutOptions(context, table, id, options with { Parameters = [.. others, .. set] });
    }

    /// <summary>The indexes that REINDEX has work with: those whose keys are stored in the rows. 42P01, 3F000.</summary>
    public static (TableDef Table, TableIndex Index)[] ToReindex(CatalogSnapshot catalog, ReindexStatement statement)
    {
        ObjectName name = statement.Name;
        if (statement.Kind == ObjectKind.Schema && catalog.FindSchema(name.Name) is null)
        {
            throw new DbException(SqlStates.InvalidSchemaName, $"schema \"{name}\" does not exist", position: name.Position);
        }

        bool isMissing = statement.Kind == ObjectKind.Index ? catalog.FindIndex(name.Schema, name.Name) is null
            : statement.Kind == ObjectKind.Table && catalog.FindRelation(name.Schema, name.Name)
                is not { Kind: RelationKind.Table or RelationKind.MaterializedView };
        return isMissing ? throw new DbException(SqlStates.UndefinedTable, $"relation \"{name}\" does not exist", position: name.Position)
            : [.. from table in catalog.Relations.OfType<TableDef>()
                  from index in table.ComputedIndexes
                  where IsMeant(table, index)
                  orderby catalog.PartitionOf(table)?.Upwards.Count() ?? 0
                  select (table, index)];

        bool IsAtOrBelow(TableIndex index, (TableDef Table, TableIndex Index) named) => index == named.Index
            || (catalog.PartitionOf(named.Table) is { } parent
                && PartitionIndexes.Below(parent, named.Index).Any(below => below.Index == index));

        bool IsMeant(TableDef table, TableIndex index) => statement.Kind switch
        {
            ObjectKind.Index => IsAtOrBelow(index, catalog.FindIndex(name.Schema, name.Name)!.Value),
            ObjectKind.Table => (catalog.PartitionOf(table)?.Upwards.Select(above => above.Table) ?? [table])
                .Contains(NamedTable(catalog, statement)),
            ObjectKind.Schema => table.SchemaOid == catalog.FindSchema(name.Name)!.Oid,
            _ => !catalog.SchemaOf(table).IsTemporary,
        };
    }

    /// <summary>Computes the stored keys anew; 42501 unless the user may make indexes on their tables, 23505.</summary>
    public static void Reindex(DdlContext context, ReindexStatement statement)
    {
        context.LockCatalog();
        foreach ((TableDef table, TableIndex index) in ToReindex(context.Catalog, statement))
        {
            // As for CREATE INDEX, the right on the named table covers its partitions.
            context.Gate.Require(AccessCommand.CreateIndex, NamedTable(context.Catalog, statement) ?? table);
            context.LockDefinition(table);
            KeyFields.Refill(context, table, index);
            ExclusionDdl.CheckRows(context, table.SpaceId, index.Storage.Id);
        }
    }

    /// <summary>Null for a schema or a database.</summary>
    private static TableDef? NamedTable(CatalogSnapshot catalog, ReindexStatement statement) => statement.Kind switch
    {
        ObjectKind.Index => catalog.FindIndex(statement.Name.Schema, statement.Name.Name)?.Table,
        ObjectKind.Table => catalog.FindRelation(statement.Name.Schema, statement.Name.Name) as TableDef,
        _ => null,
    };

    /// <summary>Adds a UNIQUE constraint to a table that exists.</summary>
    public static void AddConstraint(DdlContext context, TableDef table, TableUnique unique)
    {
        IndexKey[] keys =
            [.. unique.Columns.Select(item => new IndexKey(CreateTable.KeyColumn(item, table.Columns), null, item.IsDescending))];
        IndexPart[] parts = [.. keys.Select(key => new IndexPart(key.Ordinal, key.Descending))];
        string name = unique.Name ?? context.FreeName($"{NameOf(table.Name, table.Columns, parts, unique.Clauses)}_key", [], table.Name);
        var definition = new IndexDefinition(IndexDefinition.Btree, keys, null);
        MarkConstraint(context, table, IndexDefinitions.Add(context, table, name, isUnique: true, definition, unique.Clauses));
    }

    /// <summary>Records that an index stands for a UNIQUE constraint, and reloads the catalog.</summary>
    public static void MarkConstraint(DdlContext context, TableDef table, uint id)
    {
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        context.PutExtras(table.SpaceId, extras with { UniqueConstraints = [.. extras.UniqueConstraints, id] });
        context.Reload();
    }

    /// <summary>Makes the index; gives its id.</summary>
    public static uint Add(DdlContext context, TableDef table, string name, bool isUnique, IReadOnlyList<IndexPart> parts, KeyClauses? clauses, IndexDefinition? definition = null)
    {
        context.CheckFree(name);
        context.Writer.LockTable(table.SpaceId, TableLockMode.ShareWrite);
        IndexOptions options = OptionsOf(context, table.Columns, clauses, canDefer: !context.MustLeaveHome(table));
        SpreadRows? spread = null;
        if (isUnique)
        {
            context.CheckKey(table, parts);
            spread = RowsInPlace.OpenForKey(context, table, parts, options.Deferral != Deferral.None);
        }

        uint id = table.NextIndexId;
        DuplicateKey.NameIn(context, table, parts, definition, () =>
        {
            bool nullsAreEqual = clauses is { NullsAreEqual: true };
            context.PutIndex(table.SpaceId, id, name, isUnique, parts, table.Columns, nullsAreEqual, definition?.Predicate is not null);
            spread?.Transaction.TryDefinition(table.Spread!);
        });
        if (options.Deferral != Deferral.None)
        {
            // the unique index has checked the rows that are there
            context.DeleteIndex(table.SpaceId, id);
            context.PutIndex(table.SpaceId, id, name, false, parts, table.Columns, clauses!.NullsAreEqual);
        }

        if (clauses is not null || definition is not null)
        {
            PutOptions(context, table, id, options with { Definition = definition });
        }

        return id;
    }
}
