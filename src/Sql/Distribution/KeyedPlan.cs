using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// The keys by which a plan reads and writes spread tables (docs/internals/direct.md). It uses no system or temporary table, and writes no
/// global one. Immutable.
/// </summary>
internal sealed class KeyedPlan
{
    /// <summary>A statement that needs more round trips for its values of sequences is faster at the home.</summary>
    public const int MostDraws = 16;

    /// <summary>More rows are unlikely to fit into the held answer or the transaction of a direct statement.</summary>
    public const int MostRows = 10_000;

    private KeyedPlan()
    {
    }

    public required KeyedUse[] Uses { get; init; }

    /// <summary>Leaves out each of <see cref="Uses"/> that has the bucket of the one before it, as the partitions of a scan do.</summary>
    public required KeyedUse[] Decisive { get; init; }

    /// <inheritdoc cref="KeyedUses.Listed"/>
    public required TableScanNode[] Listed { get; init; }

    /// <summary>Its accesses to any bucket, whatever its parameters are.</summary>
    public required ShardAccess[] Unkeyed { get; init; }

    /// <summary>True when it is likely to read rows at several replicasets.</summary>
    public required bool IsWide { get; init; }

    /// <summary>True when it was planned for this instance's order of an index, which another replicaset may not have.</summary>
    public required bool ReadsOnlyHere { get; init; }

    /// <summary>The rows that it is expected to return or write, if it is <see cref="Unkeyed"/>. Else 0.</summary>
    public required double UnkeyedRows { get; init; }

    /// <summary>True when a run is likely to exceed the limits of a round, unless its answer is streamed.</summary>
    public bool IsLarge => UnkeyedRows > MostRows;

    /// <summary>True when it only reads, and no run of it can need the client's own session.</summary>
    public required bool MayStream { get; init; }

    /// <summary>The spread tables.</summary>
    public required SpreadTable[] Tables { get; init; }

    /// <summary>Those in which it writes or locks rows.</summary>
    public required SpreadTable[] WrittenTables { get; init; }

    public required uint[] GlobalTables { get; init; }

    /// <summary>True when it uses a table that stays at the home, or inserts children of one. Only the home can run it then.</summary>
    public required bool UsesHomeTables { get; init; }

    /// <summary>Of its tables, and of the parents that it may look for.</summary>
    public required uint[] Spaces { get; init; }

    /// <summary>The sequence whose next value is part of an inserted row's key; 0 for none.</summary>
    public required uint SequenceOid { get; init; }

    /// <summary>True when it has further calls of nextval.</summary>
    public required bool Draws { get; init; }

    public required CountedDraws Counted { get; init; }

    /// <summary>The sequence of its only call of nextval, when nothing that can fail or wait comes before that call. Else 0.</summary>
    public required uint LeadingDraw { get; init; }

    /// <summary>True when <see cref="Uses"/> is not empty, and has the keys of all rows but those of triggers and foreign keys.</summary>
    public required bool KeepsKeys { get; init; }

    /// <summary>Why its owner would probably leave it to the home, perhaps after a draw. Null when it would not.</summary>
    public required HomeReason? LikelyRefusal { get; init; }

    /// <summary>It writes or locks rows.</summary>
    public required bool Writes { get; init; }

    /// <summary>Returns null for a plan that only the home can run.</summary>
    /// <param name="obstacle">Why it needs the home. With a result: why it is likely to.</param>
    /// <param name="root">As the planner has made it, without fragments.</param>
    /// <param name="callsRoutines">It has stored functions or triggers, which may lock or draw between its rows.</param>
    public static KeyedPlan? Of(
        BoundStatement bound, PlanNode root, bool callsRoutines, CatalogSnapshot catalog, out HomeObstacle? obstacle)
    {
        RelationAccess[] accesses =
            [.. bound.AllAccesses.Where(access => access.Relation is not (ViewDef or VirtualTableDef { IsTransition: true }))];
        if ((obstacle = HomeObstacle.Among(accesses)) is not null)
        {
            return null;
        }

        (BoundExpression? drawn, TableDef[] tables) = (DrawnKeyOf(root), [.. accesses.Select(access => (TableDef)access.Relation)]);
        var found = new KeyedUses(drawn);
        found.AddPlan(root, accesses);
        CountedDraws? counted = null;
        if (root is InsertNode insert)
        {
            int calls = found.Draws.Count + (drawn is null ? 0 : 1);
            counted = calls == 0 || callsRoutines || found.ShowsOrder ? null : CountedDraws.Of(insert, calls, catalog);
            obstacle = ObstacleOf(insert, counted is null ? found.Draws : [], catalog);
        }

        TableDef? atHome = tables.Concat(ParentsOf(root as InsertNode, catalog)).FirstOrDefault(StaysAtHome);
        double rows = found.Unkeyed is [] ? 0
            : found.Writes.SelectMany(write => write.Children).Append(root).Max(node => node.Estimate.Rows);
        IEnumerable<uint> parents = found.Writes.SelectMany(write => write.Table.ForeignKeys).Select(key => key.ParentSpace);

        // The row id of a partition is drawn when the row has been routed, so the plan does not show that.
        bool drawsRowIds = found.Writes.Exists(write => write is not DeleteNode && write.Table.IsRouted
            && write.Table.Holders.Any(holder => holder.Columns.Any(column => column is { IsHidden: true, DefaultText: not null })));
        SpreadTable[] spread = [.. tables.Select(table => table.Spread).OfType<SpreadTable>().Distinct()];
        bool isWide = found.Listed.Count + found.Unkeyed.Count > 0 || !Array.TrueForAll(spread, table => table.HasPlacesOf(spread[0]));
        var plan = new KeyedPlan
        {
            Uses = [.. found.Uses],
            Decisive = [.. found.Uses.Where((use, i) => i == 0 || !HaveSameBucket(found.Uses[i - 1], use))],
            Listed = [.. found.Listed],
            Unkeyed = [.. found.Unkeyed.Select(use => new ShardAccess(use.Table.Spread!, SpreadTable.AllBuckets, use.NeedsView))],
            UnkeyedRows = rows,
            MayStream = !found.MayUseSession && !Array.Exists(accesses, IsWrite),
            IsWide = isWide,
            ReadsOnlyHere = !isWide && found.UsesLocaleOrder,
            Tables = spread,
            WrittenTables =
                [.. accesses.Where(IsWrite).Select(access => ((TableDef)access.Relation).Spread).OfType<SpreadTable>().Distinct()],
            Writes = Array.Exists(accesses, IsWrite),
            UsesHomeTables = atHome is not null,
            GlobalTables = [.. tables.Where(IsCopied).Select(table => table.SpaceId).Distinct()],
            Spaces = [.. tables.Select(table => table.SpaceId).Union(parents)],
            SequenceOid = SequenceOf(drawn),
            Draws = found.Draws.Count > 0 || drawsRowIds,
            Counted = counted ?? CountedDraws.None,
            LeadingDraw = found.Draws.Count == 1 && drawn is null && !drawsRowIds ? LeadingDrawOf(root) : 0,
            KeepsKeys = found.Uses.Count > 0 && !isWide
                && found.Writes.TrueForAll(write => ReferenceEquals(write, root) && KeepsKey(write, found)),
            LikelyRefusal = obstacle?.Reason,
        };
        obstacle ??= atHome is not null ? new HomeObstacle(HomeReason.HomeTable, atHome)
            : plan is { IsLarge: true, MayStream: false } ? new HomeObstacle(HomeReason.TooLong, found.Unkeyed[0].Table)
            : null;
        return plan;
    }

    /// <summary>True unless the sequence is known to give an owner many values for each round trip to the home.</summary>
    public static bool AsksOften(SequenceDef? sequence) => sequence is not { Cache: >= MostDraws };

    /// <summary>True for a global table of the users. Every replicaset has its rows.</summary>
    public static bool IsCopied(Relation? relation) => relation is TableDef
    {
        IsSystem: false, Distribution.Kind: DistributionKind.Global, Space: { IsLocal: false, IsTemporary: false },
    };

    /// <summary>True for a logged table of the users that cannot be spread. Only the home has its rows.</summary>
    public static bool StaysAtHome(Relation? relation) => relation is TableDef
    {
        IsSystem: false, Spread: null, View: null, Distribution.Kind: not DistributionKind.Global,
        Space: { IsLocal: false, IsTemporary: false },
    };

    /// <summary>The bucket of a run; null when it has none or several. Placed tables give <see cref="SpreadTable.AllBuckets"/>.</summary>
    /// <param name="drawn">The value of <see cref="SequenceOid"/>; null when it is not known yet.</param>
    public int? BucketOf(Datum[] parameters, EvaluationContext evaluation, long? drawn = null)
    {
        int? bucket = Uses.Length == 0 || IsWide ? null : BucketOf(Decisive[0], parameters, evaluation, drawn);
        for (int i = 1; i < Decisive.Length && bucket is not null; i++)
        {
            bucket = BucketOf(Decisive[i], parameters, evaluation, drawn) == bucket ? bucket : null;
        }

        return bucket;
    }

    /// <summary>The buckets of a run, in the order of the plan. New rows may go to others.</summary>
    /// <param name="drawn">The value of <see cref="SequenceOid"/>; null when it is not known yet.</param>
    public List<ShardAccess> AccessesOf(Datum[] parameters, EvaluationContext evaluation, long? drawn)
    {
        var accesses = new List<ShardAccess>();
        foreach (KeyedUse use in Uses)
        {
            if ((BucketOf(use, parameters, evaluation, drawn) ?? (use.IsNewRow ? null : SpreadTable.AllBuckets)) is { } bucket)
            {
                accesses.Add(new ShardAccess(use.Table.Spread!, bucket, use.NeedsView));
            }
        }

        accesses.AddRange(SpreadAccesses.Of(Listed, parameters)
            ?? Listed.Select(scan => new ShardAccess(scan.Table.Spread!, SpreadTable.AllBuckets, NeedsView: true)));
        accesses.AddRange(Unkeyed);
        return accesses;
    }

    /// <summary>Null when a value of the key is NULL or invalid, or may not be stored as it is given.</summary>
    public static int? BucketOf(KeyedUse use, Datum[] parameters, EvaluationContext evaluation, long? drawn = null)
    {
        if (use.Table.Replicaset is not null)
        {
            return SpreadTable.AllBuckets;
        }

        Datum only = default;
        Span<Datum> values = use.Key.Length == 1 ? new Span<Datum>(ref only) : new Datum[use.Key.Length];
        try
        {
            for (int i = 0; i < values.Length; i++)
            {
                ColumnDef column = use.Table.Columns[use.Table.Distribution.Columns[i]];
                values[i] = SequenceOf(use.Key[i]) == 0 ? KeyedUses.ValueOf(use.Key[i], parameters, evaluation)
                    : drawn is { } number ? Datum.Int(number)
                    : Datum.Null;

                // A varchar that is too long loses the blanks at its end.
                if (values[i].Kind != column.Type.Kind || (values[i].Kind == DatumKind.Text && values[i].AsText.EndsWith(' ')))
                {
                    return null;
                }
            }

            return BucketHash.OfKey(use.Table, values);
        }
        catch (DbException)
        {
            return null; // The statement itself will raise the error.
        }
    }

    /// <summary>The sequence whose next value this is, as an integer of any width; 0 for other expressions.</summary>
    public static uint SequenceOf(BoundExpression? value)
    {
        StackGuard.Check();
        return value switch
        {
            BoundCall { Function: { Name: "nextval", Definition.Stored: null }, Arguments: [BoundConstant { Value.IsNull: false } oid] } =>
                (uint)oid.Value.AsInt,
            BoundRelabel relabel => SequenceOf(relabel.Operand),
            BoundCast cast when cast.Type == SqlType.Int4 || cast.Type == SqlType.Int2 => SequenceOf(cast.Operand),
            _ => 0,
        };
    }

    /// <param name="draws">Its calls of nextval that draw one value at a time.</param>
    private static HomeObstacle? ObstacleOf(InsertNode insert, List<BoundExpression> draws, CatalogSnapshot catalog) =>
        draws.Exists(call => AsksOften(catalog.FindRelation(SequenceOf(call)) as SequenceDef))
        && insert.Source is not (OneRowNode or ValuesNode { Rows.Count: <= MostDraws })
            ? new HomeObstacle(HomeReason.Function, insert.Table)
            : ParentsOf(insert, catalog).Where(parent => !(IsCopied(parent) || StaysAtHome(parent) || parent.Spread is not null))
                .Select(parent => new HomeObstacle(HomeReason.HomeTable, parent)).FirstOrDefault();

    private static IEnumerable<TableDef> ParentsOf(InsertNode? insert, CatalogSnapshot catalog) =>
        insert?.Table.ForeignKeys.Select(key => catalog.FindTableBySpace(key.ParentSpace)).OfType<TableDef>() ?? [];

    private static bool IsWrite(RelationAccess access) => access.Writes || access.Locks;

    private static BoundExpression? DrawnKeyOf(PlanNode root) => root is InsertNode { Source: OneRowNode, Table.Spread: not null } insert
        ? insert.Table.RoutingKey.Select(ordinal => insert.Values[ordinal]).FirstOrDefault(value => SequenceOf(value) != 0)
        : null;

    private static uint LeadingDrawOf(PlanNode root) => root is InsertNode { Source: OneRowNode } insert
        ? SequenceOf(insert.Values.FirstOrDefault(value => Conditions.Bare(value) is not (BoundConstant or BoundParameter)))
        : 0;

    private static bool KeepsKey(WriteNode write, KeyedUses found)
    {
        bool Keeps(IReadOnlyList<BoundAssignment> assignments) => write.Table.RoutingKey.All(ordinal =>
            write.Table.Columns[ordinal].GeneratedText is null && assignments.All(assignment => assignment.Ordinal != ordinal));

        return (write.Table.Partition is null || SharesKey(write.Table)) && write switch
        {
            InsertNode { Source: OneRowNode or ValuesNode } insert => Keeps(insert.Conflict.Assignments)
                && found.Uses.Count(use => use.IsNewRow) == ((insert.Source as ValuesNode)?.Rows.Count ?? 1),
            PointUpdateNode update => Keeps(update.Assignments),
            UpdateNode update => Keeps(update.Assignments),
            _ => write is DeleteNode or PointDeleteNode,
        };
    }

    /// <summary>True when a row has the same bucket in each partition of a table, whichever one it is routed to.</summary>
    private static bool SharesKey(TableDef table) => table.Triggers.Count == 0 && table.Holders.All(holder =>
        KeyColumnsOf(holder).Select(column => (column.Name, column.Type, column.GeneratedText))
            .SequenceEqual(KeyColumnsOf(table).Select(column => (column.Name, column.Type, (string?)null))));

    private static bool HaveSameBucket(KeyedUse one, KeyedUse other) => one.Key.SequenceEqual(other.Key)
        && KeyColumnsOf(one.Table).Select(column => column.Type).SequenceEqual(KeyColumnsOf(other.Table).Select(column => column.Type));

    private static IEnumerable<ColumnDef> KeyColumnsOf(TableDef table) => table.RoutingKey.Select(ordinal => table.Columns[ordinal]);
}
