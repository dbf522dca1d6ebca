using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Storage;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;

namespace Picodata.Sql.Commands;

/// <summary>Creates exclusion constraints (docs/internals/exclusion-constraints.md).</summary>
internal static class ExclusionDdl
{
    /// <summary>Adds the constraints of CREATE TABLE to the new table.</summary>
    public static void AddToNew(DdlContext context, uint spaceId, CreateTableStatement statement)
    {
        foreach (TableExclusion written in statement.Constraints.OfType<TableExclusion>())
        {
            context.Reload();
            TableDef table = context.Catalog.FindTableBySpace(spaceId)!;
            RequireOwnRows(table, statement.PartitionBy is not null);
            if (written.Name is { } name && ClientView.HasConstraint(table, name) && !context.IsTaken(name))
            {
                throw new DbException(
                    SqlStates.DuplicateObject, $"constraint \"{name}\" for relation \"{table.Name}\" already exists",
                    position: written.Position);
            }

            // Without IN TIER, CREATE TABLE moves a table that cannot be spread to the home's tier.
            Add(context, table, written, mayChangeTier: statement.Distribution?.Tier is null);
        }
    }

    /// <summary>Adds a constraint as a statement has it; 23P01.</summary>
    public static void Add(DdlContext context, TableDef table, TableExclusion written, bool mayChangeTier = false)
    {
        RequireOwnRows(table, table.PartitionKey is not null);
        IndexDefinition definition = ExclusionRules.DefinitionOf(context, table, written);
        string name = written.Name
            ?? context.FreeName($"{IndexDefinitions.NameOf(table.Name, table, definition, written.Clauses)}_excl", [], table.Name);
        Add(context, table, name, definition, written.Clauses, mayChangeTier);
    }

    /// <summary>Adds a constraint by its definition, and returns the id of its index; 23P01.</summary>
    public static uint Add(
        DdlContext context, TableDef table, string name, IndexDefinition definition, KeyClauses? clauses, bool mayChangeTier = false)
    {
        MemberVersions.Require(context.Transaction, ClusterFeature.ExclusionConstraints);
        context.CheckFree(name);
        IndexExpressions declared = IndexExpressions.Bind(context.Catalog, table, definition);
        ExclusionRules.CheckOperators(definition, declared);
        if (context.MustLeaveHome(table) && !mayChangeTier)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, $"table \"{table.Name}\" in tier '{table.Tier}' cannot have an exclusion constraint",
                hint: $"only the home replicaset checks exclusion constraints: create the table IN TIER \"{context.HomeTier}\"");
        }

        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        context.ReadRows(table);
        IReadOnlyList<IndexPart> parts = AddParts(context, table, definition, declared);
        table = context.Catalog.FindTableBySpace(table.SpaceId)!;
        uint id = table.NextIndexId;
        context.PutIndex(table.SpaceId, id, name, isUnique: false, parts, table.Columns, isPartial: definition.Predicate is not null);
        IndexOptions options = IndexDdl.OptionsOf(context, table.Columns, clauses, canDefer: true) with { Definition = definition };
        TableExtras extras = context.State.ExtrasOf(table.SpaceId);
        extras = extras with { UniqueConstraints = [.. extras.UniqueConstraints, id], Indexes = extras.Indexes.SetItem(id, options) };
        context.PutExtras(table.SpaceId, extras);
        CheckRows(context, table.SpaceId, id);
        return id;
    }

    /// <summary>Checks all rows of a locked table if the index is an exclusion constraint; 23P01. The catalog is reloaded.</summary>
    public static void CheckRows(DdlContext context, uint spaceId, uint indexId)
    {
        context.Reload();
        TableDef table = context.Catalog.FindTableBySpace(spaceId)!;
        if (table.Indexes.First(one => one.Storage.Id == indexId) is not { IsExclusion: true } index)
        {
            return;
        }

        var shape = new ExclusionShape(table, index);
        var execution = new ExecutionContext(context.Transaction, context.Evaluation, new StatementMemory(0));
        using LatestRows rows = LatestRows.Open(context.Transaction, index.Storage, out Task? wait) ?? throw new LockWaitException(wait!);
        using IndexCursor cursor = context.Transaction.OpenCursor(spaceId, 0, KeyRange.All, descending: false);
        while (cursor.MoveNext())
        {
            context.Evaluation.ThrowIfCancelled();
            if (ExclusionSearch.For(shape, cursor.Current, shape.PrimaryKeyOf(cursor.Current), execution)?.Find(rows) is { } other)
            {
                throw shape.CreationFailure(cursor.Current, other, execution);
            }
        }
    }

    /// <summary>0A000 for a table whose rows are not, or will not be, in its own space.</summary>
    private static void RequireOwnRows(TableDef table, bool isPartitioned)
    {
        if (isPartitioned)
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "exclusion constraints are not supported on partitioned tables",
                hint: $"add the constraint to each partition of table \"{table.Name}\"");
        }

        if (table.PartitionLink is { HasOwnRows: false })
        {
            throw new DbException(
                SqlStates.FeatureNotSupported, "exclusion constraints are not supported on a partition without its own storage",
                hint: $"first run ALTER TABLE {Identifiers.Quote(table.Name)} SET ({RowsInRoot.Parameter})");
        }
    }

    /// <summary>Returns the parts of the tree, and fills the key fields among them.</summary>
    private static IReadOnlyList<IndexPart> AddParts(
        DdlContext context, TableDef table, IndexDefinition definition, IndexExpressions declared)
    {
        // A key with a text gets a key field, and every range needs one.
        IndexKey[] keys =
        [
            .. from place in ExclusionOperators.TreeOrder(definition.Keys)
               let key = definition.Keys[place]
               select new IndexKey(key.Ordinal, key.Text ?? (ExclusionOperators.IsOfRanges(key.Operator) ? "" : null), Descending: false),
        ];
        IndexItem[] columns =
        [
            .. from key in keys
               where key.Text is null
               select new IndexItem(table.Columns[key.Ordinal].Name, null, false, NullsOrder.Default),
        ];
        IReadOnlyList<IndexPart> plain = CreateTable.Parts(columns, table.Columns);
        IndexExpressions inTree = ExclusionKeys.InTree(definition, declared);
        return definition.IsComputed ? KeyFields.Add(context, table, definition with { Keys = keys }, inTree, CodeOwner.Of(table)) : plain;
    }
}
