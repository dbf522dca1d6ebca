using Picodata.Core;
using Picodata.Sql.Parsing;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>Makes, attaches, detaches and drops partitions. Their rows stay where they are, except for <see cref="RowsInRoot"/>.</summary>
internal static class PartitionDdl
{
    private const string StaysLogged = "UNLOGGED has no effect on a partition: its rows are logged";

    /// <summary>A table of a tree as the statement's catalog has it by now.</summary>
    public static Partition Now(DdlContext context, TableDef table) => context.Catalog.PartitionOf(context.Catalog.FindRelation(table.Oid))!;

    /// <summary>Locks the root of a tree, as every statement on it does. Does nothing for a table that is in no tree.</summary>
    public static void Lock(DdlContext context, TableDef table)
    {
        if (context.Catalog.PartitionOf(table) is { } partition)
        {
            KeyDependents.Lock(context, partition.Root.Table);
        }
    }

    /// <summary>True for a partition of one of the others, at any level.</summary>
    public static bool IsBelowOneOf(DdlContext context, Relation? relation, IEnumerable<Relation?> others) =>
        context.Catalog.PartitionOf(relation)?.Parent?.Upwards.Any(above => others.Any(other => other?.Oid == above.Table.Oid)) == true;

    /// <summary>Any table with the partitions that TRUNCATE empties with it; 42809 for ONLY a partitioned one.</summary>
    public static IEnumerable<TableDef> Truncated(DdlContext context, TableDef table, bool isOnly) => isOnly && table.PartitionKey is not null
        ? throw new DbException(SqlStates.WrongObjectType, "cannot truncate only a partitioned table", hint: "Do not specify the ONLY keyword, or use TRUNCATE ONLY on the partitions directly.")
        : context.Catalog.PartitionOf(table)?.Tree.Select(partition => partition.Table) ?? [table];

    /// <summary>What a partition takes from its parent.</summary>
    public static LikeClause Inherited(TableDef parent) => new(new ObjectName([parent.Schema, parent.Name]), 0, ["defaults", "generated", "constraints", "indexes"]);

    /// <summary>CREATE TABLE ... PARTITION OF as that of a table like the parent.</summary>
    public static CreateTableStatement Expand(DdlContext context, CreateTableStatement statement, PartitionOfClause clause)
    {
        TableDef parent = Partitioned(context, context.Table(clause.Parent, AccessCommand.Alter)).Table;
        Lock(context, parent);
        CreateTableStatement expanded = TableLike.Expand(context, statement with { Columns = [], Constraints = [], Likes = [Inherited(parent)] });
        List<ColumnDefinition> columns = [.. expanded.Columns];
        foreach (ColumnDefinition options in statement.Columns)
        {
            CheckOptions(statement, options, parent);
            int place = columns.FindIndex(column => column.Name == options.Name);
            IEnumerable<ColumnConstraint> inherited = columns[place].Constraints.Where(one => one is not DefaultConstraint || !options.Constraints.Any(own => own is DefaultConstraint));
            columns[place] = columns[place] with { Constraints = [.. inherited, .. options.Constraints.Where(one => one is not NotNullConstraint { IsNotNull: false })] };
        }

        // the inherited check stands for one of its name that says the same
        IEnumerable<TableConstraint> own = statement.Constraints.Where(constraint => constraint is not TableCheck check
            || !parent.Checks.Any(other => other.Name == check.Name && PartitionFit.MeanTheSame(context, parent, context.Keep(check.Text), other.Text)));
        if (statement is { IsUnlogged: true, PartitionBy: null })
        {
            context.Notice(SqlStates.SuccessfulCompletion, StaysLogged);
        }

        return expanded with
        {
            Columns = columns,
            Constraints = [.. expanded.Constraints, .. own],
            Distribution = statement.Distribution ?? DistributionOf(parent),
            IsUnlogged = statement.IsUnlogged && statement.PartitionBy is not null,
        };
    }

    /// <summary>Behind CREATE TABLE: gives the new table its key, and its place in a tree.</summary>
    public static void Created(DdlContext context, uint space, CreateTableStatement statement)
    {
        if (statement is { PartitionBy: null, PartitionOf: null })
        {
            return;
        }

        MemberVersions.Require(context.Transaction, CatalogKind.Partition.Feature);
        context.Reload();
        TableDef table = context.Catalog.FindTableBySpace(space)!;
        if (statement.PartitionBy is { } key)
        {
            if (statement.IsUnlogged || table.IsEmptiedAtCommit)
            {
                throw new DbException(SqlStates.FeatureNotSupported, $"{(statement.IsUnlogged ? "UNLOGGED" : "ON COMMIT DELETE ROWS")} is not supported for partitioned tables");
            }

            context.PutExtras(space, context.State.ExtrasOf(space) with { PartitionKey = PartitionKeys.KeyOf(context, table, key) });
            context.Reload();
        }

        if (statement.PartitionOf is { } clause)
        {
            Partition parent = Now(context, (TableDef)context.Find(statement.Likes[0].Source)!);
            PartitionFit.CheckPersistence(context, parent.Table, table, "create");
            Link(context, parent, table, PartitionKeys.BoundOf(context, parent, table.Name, clause.Bound), MayOwnRows(context));
            PartitionForeignKeys.Attached(context, Now(context, table), hasRows: false);
        }

        PartitionIndexes.Settle(context, table);
    }

    /// <summary>ATTACH PARTITION. The caller has locked the parent's tree.</summary>
    public static void Attach(DdlContext context, TableDef named, AttachAction attach)
    {
        Partition parent = Partitioned(context, named);
        TableDef table = context.Table(attach.Partition, AccessCommand.Alter);
        MaterializedViewDdl.RequireKind(table, "table");
        BoundClause clause = attach.Bound ?? throw new DbException(SqlStates.SyntaxError, "ATTACH PARTITION needs FOR VALUES or DEFAULT", position: attach.Position);
        KeyDependents.Lock(context, table);
        KeyDependents.RequireNoneWaiting(context, table, "ALTER TABLE");
        PartitionFit.Check(context, parent, table);
        PartitionFit.CheckGenerated(context, named, table);
        PartitionBound bound = PartitionKeys.BoundOf(context, parent, table.Name, clause);
        foreach (TableIndex index in ClientView.IndexesOf(named))
        {
            PartitionIndexes.Give(context, named, index.Name, table);
        }

        if (MayOwnRows(context))
        {
            RowsInRoot.Separate(context, table);
        }

        // An UNLOGGED table passes through the root's space, and is logged when its rows come back.
        bool needsLogging = table.IsUnlogged && !named.IsUnlogged;
        DropHiddenIndexes(context, table);
        IReadOnlyList<TableDef> holders = context.Catalog.Reached(context.Catalog.FindTableBySpace(table.SpaceId)!).Holders;
        Link(context, Now(context, named), table, bound, MayOwnRows(context) && !needsLogging);
        foreach (TableDef holder in holders)
        {
            PartitionBounds.CheckRows(context, Now(context, table), Now(context, holder));
            PartitionBounds.WidenColumns(context, Now(context, table), Now(context, holder).Table);
        }

        if (Now(context, table) is var attached && attached.Holders.Contains(attached.Root.Table))
        {
            RowsInRoot.MoveIn(context, attached);
        }

        if (needsLogging && MayOwnRows(context))
        {
            context.Notice(SqlStates.SuccessfulCompletion, StaysLogged);
            RowsInRoot.Separate(context, table);
        }

        if (Now(context, table).Tree.Any(partition => partition.Table.Triggers.Count > 0))
        {
            PartitionFit.CheckTriggers(context, attach.Partition);
        }

        PartitionForeignKeys.Attached(context, Now(context, table), hasRows: true);
        PartitionIndexes.Settle(context, table);
    }

    /// <summary>DETACH PARTITION. The caller has locked the parent's tree.</summary>
    public static void Detach(DdlContext context, TableDef named, DetachAction detach)
    {
        Partition parent = Partitioned(context, named);
        TableDef table = context.Find(detach.Partition) as TableDef ?? context.Table(detach.Partition, AccessCommand.Alter);
        if (table.PartitionLink?.ParentSpace != named.SpaceId)
        {
            throw new DbException(SqlStates.UndefinedTable, $"relation \"{table.Name}\" is not a partition of relation \"{named.Name}\"");
        }

        if (detach.IsConcurrent)
        {
            context.Notice(SqlStates.SuccessfulCompletion, "CONCURRENTLY has no effect here: other sessions wait until the transaction ends");
        }

        TableDef root = parent.Root.Table;
        KeyDependents.RequireNoneWaiting(context, root, "ALTER TABLE");
        PartitionForeignKeys.RequireUnreferenced(context, Now(context, table));
        InheritedTriggers.Detach(context, Now(context, table));
        (table, bool? areKeysOff) = (Now(context, table).Table, Now(context, table).AreKeysOff);
        RowsInRoot.MoveOut(context, Now(context, table));
        Unlink(context, Now(context, table));
        PartitionForeignKeys.Detached(context, root, table, areKeysOff);
        PartitionIndexes.Settle(context, table);
    }

    /// <summary>Before a table of a tree is dropped: takes it out of the tree, and drops its partitions.</summary>
    /// <param name="drop">Drops one table.</param>
    public static void Release(DdlContext context, TableDef table, bool isCascade, Action<TableDef> drop)
    {
        Lock(context, table);
        Partition partition = Now(context, table);
        if (partition.Parent is not null)
        {
            KeyDependents.DropOfPartition(context, partition, isCascade);
            RowsInRoot.Delete(context, Now(context, table));
            Unlink(context, Now(context, table));
        }

        // no row needs them any more, and each leaf is about to go before them
        DropHiddenIndexes(context, table);
        foreach (Partition below in partition.Tree.Skip(1).Reverse())
        {
            context.Evaluation.ThrowIfCancelled();
            drop(context.Catalog.FindTableBySpace(below.Table.SpaceId)!);
            context.Reload();
        }
    }

    private static Partition Partitioned(DdlContext context, TableDef table) => table.PartitionKey is not null ? Now(context, table)
        : throw new DbException(SqlStates.InvalidObjectDefinition, $"table \"{table.Name}\" is not partitioned");

    private static void CheckOptions(CreateTableStatement statement, ColumnDefinition options, TableDef parent)
    {
        if (parent.FindColumn(options.Name) < 0 || parent.Columns[parent.FindColumn(options.Name)].IsHidden)
        {
            throw new DbException(SqlStates.UndefinedColumn, $"column \"{options.Name}\" does not exist", position: options.Position);
        }

        if (statement.Columns.Count(other => other.Name == options.Name) > 1)
        {
            throw new DbException(SqlStates.DuplicateColumn, $"column \"{options.Name}\" specified more than once", position: options.Position);
        }

        if (options.Constraints.FirstOrDefault(constraint => constraint is IdentityConstraint or GeneratedConstraint) is { } computed)
        {
            throw new DbException(SqlStates.FeatureNotSupported, $"{(computed is IdentityConstraint ? "identity" : "generated")} columns are not supported on partitions", position: options.Position);
        }
    }

    /// <summary>A partition is distributed as its parent. Null where the default gives the same.</summary>
    private static Parsing.Distribution? DistributionOf(TableDef parent) =>
        parent.Distribution.Kind == DistributionKind.Global ? new(true, [], null)
        : parent.Distribution.Columns.Any(ordinal => parent.Columns[ordinal].IsHidden) ? null
        : new(false, [.. parent.Distribution.Columns.Select(ordinal => new Identifier(parent.Columns[ordinal].Name, 0))], parent.IsInDefaultTier ? null : parent.Tier);

    private static bool MayOwnRows(DdlContext context) => context.MembersKnow(ClusterFeature.PartitionStorage);

    /// <summary>23514 when the DEFAULT partition has rows within the bound.</summary>
    private static void Link(DdlContext context, Partition parent, TableDef table, PartitionBound bound, bool hasOwnRows)
    {
        PutLink(context, parent.Root.Table, table, new PartitionLink(parent.Table.SpaceId, bound.Encode(parent.KeyTypes), hasOwnRows));
        PartitionBounds.CheckDefault(context, Now(context, table));
    }

    private static void Unlink(DdlContext context, Partition partition)
    {
        PutLink(context, partition.Root.Table, partition.Table, null);
        PartitionIndexes.Settle(context, partition.Root.Table);
    }

    /// <param name="link">Null to take the table out of its tree.</param>
    public static void PutLink(DdlContext context, TableDef root, TableDef table, PartitionLink? link)
    {
        table = context.Catalog.FindTableBySpace(table.SpaceId)!;
        context.Writer.LockTable(table.SpaceId, TableLockMode.Exclusive);
        context.PutExtras(table.SpaceId, context.State.ExtrasOf(table.SpaceId) with { PartitionLink = link });

        // a transaction that keeps an older view then gets 40001 when it writes; the others plan anew
        context.PutExtras(root.SpaceId, context.State.ExtrasOf(root.SpaceId));
        context.PutTable(table, table.Name, table.Columns);
        context.Reload();
    }

    private static void DropHiddenIndexes(DdlContext context, TableDef table)
    {
        while (context.Catalog.FindTableBySpace(table.SpaceId)! is var now && now.AllIndexes.FirstOrDefault(IndexShapes.IsHidden) is { } index)
        {
            DropDdl.Delete(context, now, index);
            context.Reload();
        }
    }
}
