using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// One CREATE INDEX CONCURRENTLY (docs/internals/schema-changes.md). <see cref="DdlRunner"/> calls a step again after each wait, and this
/// object keeps the progress between the calls.
/// </summary>
/// <param name="isOwnTransaction">The transaction is READ COMMITTED, and has no other statement.</param>
internal sealed class ConcurrentIndex(CreateIndexStatement statement, bool isOwnTransaction, Database database) : IDisposable
{
    /// <summary>So many changed rows take about a millisecond under the table's lock.</summary>
    private const int FewChanges = 500;

    private readonly PatientLock firstLock = new(), lastLock = new();
    private IndexDraft? draft;

    /// <summary>The announced row of <c>_index</c>; empty while there is no draft.</summary>
    private byte[] draftRow = [];

    /// <summary>Why the index is built under a lock. It stays when an attempt has brought the table's rows to the home.</summary>
    private string? obstacle;

    /// <summary>The index that <see cref="Create"/> has left for <see cref="KeyBackfill"/> and <see cref="Validate"/>, if any.</summary>
    public InvalidIndex? Invalid { get; private set; }

    public void Create(DdlContext context)
    {
        if (IndexDdl.Check(context, statement) is not var (table, name, definition))
        {
            return;
        }

        IndexExpressions expressions = IndexExpressions.Bind(context.Catalog, table, definition);
        bool needsTree = IndexDefinitions.Obstacle(table, definition, expressions) is null;
        obstacle ??= Obstacle(context, table, definition, needsTree);
        if (obstacle is not null)
        {
            IndexDdl.Create(context, statement);
            context.Notice(SqlStates.SuccessfulCompletion, $"CONCURRENTLY has no effect {obstacle}: writers wait for the index");
            return;
        }

        if (!needsTree)
        {
            context.LockDefinition(table);
            IndexDdl.CreateUnderLock(context, statement);
            return;
        }

        context.CheckFree(name);
        (List<ColumnDef> columns, List<IndexPart> parts) = KeyFields.Lay(context.Catalog, table, definition, expressions, usesSpare: false);
        bool nullsAreEqual = statement.Clauses is { NullsAreEqual: true };
        ReadOnlyMemory<byte> row = SpaceRows.Index(
            table.SpaceId, table.NextIndexId, name, statement.IsUnique, parts, columns, nullsAreEqual, definition.Predicate is not null);

        // The draft of a computed index has no keys yet, and so no duplicates.
        DuplicateKey.NameIn(context, table, parts, definition, () =>
        {
            BuildDraft(row);
            DraftElsewhere(context, table);
            CatchUp(context);
        });

        TableLockMode mode = definition.IsComputed || table.IsInTree ? TableLockMode.Exclusive : TableLockMode.ShareWrite;
        firstLock.Take(context, LockedFor(context, table), mode);
        if (!definition.IsComputed)
        {
            IndexDdl.Create(context, statement);
            return;
        }

        context.PutTable(table, table.Name, columns);
        context.Reload();
        table = context.Catalog.FindTableBySpace(table.SpaceId)!;
        uint id = IndexDdl.Add(context, table, name, statement.IsUnique, parts, statement.Clauses, definition);
        IndexDdl.PutOptions(context, table, id, context.State.ExtrasOf(table.SpaceId).Indexes[id] with { IsInvalid = true });
        IndexDdl.SetParameters(context, table, id, statement.Storage, isReset: false);
        context.Audit(CatalogKind.Index, "create", "created", name);
        Invalid = new InvalidIndex(table.SpaceId, id, name, DdlExecution.OfStatement(context));
    }

    /// <summary>Lets queries use the index, once its key fields are filled.</summary>
    public void Validate(DdlContext context)
    {
        (TableDef table, TableIndex index) = Invalid!.In(context.Catalog);
        context.Schema = context.Catalog.SchemaOf(table);
        context.Gate.Require(AccessCommand.CreateIndex, table);
        if (index.Options.IsInvalid)
        {
            lastLock.Take(context, LockedFor(context, table), TableLockMode.Exclusive);

            // The table gets a new version, so that an older snapshot keeps the catalog in which the index is invalid.
            context.PutTable(table, table.Name, table.Columns);
            IndexDdl.PutOptions(context, table, index.Storage.Id, index.Options with { IsInvalid = false });
            KeyFields.CountFill(context, table, table.Columns, index.Parts);
        }
    }

    /// <summary>Frees the draft here and at the replicas, unless the index takes it.</summary>
    public void Dispose()
    {
        draft?.Dispose();
        if (draftRow.Length > 0)
        {
            database.AnnouncedIndexes.Announce(draftRow, isWanted: false);
        }

        (draft, draftRow) = (null, []);
    }

    /// <summary>Users of a partition lock its root first, and so does every change of a partition's rows or trees.</summary>
    private static TableDef LockedFor(DdlContext context, TableDef table) => context.Catalog.RootOf(table);

    /// <param name="needsTree">A search index needs no lock on the table.</param>
    private string? Obstacle(DdlContext context, TableDef table, IndexDefinition definition, bool needsTree) =>
        !isOwnTransaction ? "in a transaction block, or above READ COMMITTED"
        : table.PartitionKey is not null || table.IsInRoot ? "on a partitioned table"
        : !needsTree ? null
        : !context.MembersKnow(ClusterFeature.ConcurrentIndexes) ? "while an instance runs an older version"
        : HasNoRoomForNulls(definition) ? "for computed keys with NULLS NOT DISTINCT"
        : !context.IsSpread(table) && !context.MustLeaveHome(table) ? null
        : statement.IsUnique && table.RoutingKey.Except(definition.Keys.Select(key => key.Ordinal)).Any()
            ? "for a unique index without the distribution key"
            : null;

    /// <summary>The unfilled keys of all older rows would be duplicates.</summary>
    private bool HasNoRoomForNulls(IndexDefinition definition) =>
        statement is { IsUnique: true, Where: null, Clauses.NullsAreEqual: true } && definition.Keys.Any(key => key.HasField);

    private void BuildDraft(ReadOnlyMemory<byte> row)
    {
        if (draft is not { IsValid: true } || !row.Span.SequenceEqual(draftRow))
        {
            Dispose();
            database.AnnouncedIndexes.Announce(row.Span, isWanted: true);
            draftRow = row.ToArray();
            draft = IndexDraft.Build(database, draftRow);
        }
    }

    /// <summary>The other replicasets would otherwise build their trees when the definition arrives, and stop all work meanwhile.</summary>
    private void DraftElsewhere(DdlContext context, TableDef table)
    {
        if (context.IsSpread(table))
        {
            // Other DDL would deadlock with the later, stronger lock of the table if it came between the two.
            context.LockDefinition(table);
            context.Writer.LockTable(table.SpaceId, TableLockMode.Shared);
            RowsInPlace.Open(context, table)?.Transaction.DraftIndex(table.Spread!, draftRow);
        }
    }

    /// <summary>Stops when few changes are left, or when writers are faster than the draft.</summary>
    private void CatchUp(DdlContext context)
    {
        for (int before = int.MaxValue; draft?.CatchUp() is { } changes and > FewChanges && changes < before; before = changes)
        {
            context.Evaluation.ThrowIfCancelled();
        }
    }
}
