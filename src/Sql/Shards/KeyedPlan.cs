using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// A plan that reads and writes rows of one value of one table's distribution key, and needs nothing else that only the home has.
/// So it can run wherever that bucket is (docs/internals/direct.md). Immutable.
/// </summary>
internal sealed class KeyedPlan
{
    private readonly TableDef table;

    /// <summary>One for each column of the distribution key.</summary>
    private readonly BoundExpression[] key;

    private KeyedPlan(TableDef table, BoundExpression[] key, bool writes) => (this.table, this.key, Writes) = (table, key, writes);

    public SpreadTable Table => table.Spread!;

    /// <summary>It writes or locks rows.</summary>
    public bool Writes { get; }

    /// <summary>The sequence that an INSERT draws one value from; 0 for none.</summary>
    public uint SequenceOid { get; private init; }

    /// <summary>Of its table, and of the parents that it looks for.</summary>
    public uint[] Spaces { get; private init; } = [];

    /// <summary>
    /// True for a plan whose row locks can all be kept at the rows' owners. Shared locks cannot. Nor can FOR UPDATE of a parent: the home's checks of
    /// foreign keys share rows at home alone, and its FOR UPDATE is a weaker lock at an owner.
    /// </summary>
    public static bool LocksAtOwners(BoundStatement bound, PlanNode root) =>
        root is LockRowsNode { Mode: >= RowLockMode.NoKeyUpdate } rows
        && bound.Accesses.Where(access => access.Locks).Select(access => access.Relation).OfType<TableDef>().ToArray() is var locked
        && locked.Length == rows.Targets.Count && (rows.Mode == RowLockMode.NoKeyUpdate || Array.TrueForAll(locked, table => table.ReferringKeys.Count == 0));

    /// <summary>Null for any other plan.</summary>
    /// <param name="root">As the planner has made it, without fragments.</param>
    public static KeyedPlan? Of(BoundStatement bound, PlanNode root, CatalogSnapshot catalog)
    {
        if (bound.Accesses.Select(access => access.Relation).Where(relation => relation is not ViewDef).Distinct().ToArray()
                is not [TableDef { Spread: not null, IsInTree: false, Partition: null, View: null } table]
            || (bound.Accesses.Any(access => access.Locks) && !LocksAtOwners(bound, root))
            || (root is WriteNode write && !StaysInBucket(write, catalog)))
        {
            return null;
        }

        BoundExpression? drawn = root is InsertNode insert ? insert.Values.FirstOrDefault(value => SequenceOf(value) != 0) : null;
        BoundExpression[]? key = null;
        for (PlanNode? node = root; node is not null; node = node.Children is [var only] ? only : null)
        {
            if (ExpressionsOf(node)?.Where(expression => !PortableExpressions.IsPortable(expression)).ToArray() is not { } others
                || (others.Length > 0 && !(others is [var one] && ReferenceEquals(one, drawn))))
            {
                return null;
            }

            key ??= KeyOf(node);
        }

        return key is not null && Array.TrueForAll(key, value => IsKnownBeforeRun(value) || ReferenceEquals(value, drawn))
            && table.Distribution.Columns.All(ordinal => KeepsValues(table.Columns[ordinal]))
            ? new KeyedPlan(table, key, root is WriteNode or LockRowsNode)
            {
                SequenceOid = SequenceOf(drawn),
                Spaces = [table.SpaceId, .. root is InsertNode ? table.ForeignKeys.Select(foreign => foreign.ParentSpace) : []],
            }
            : null;
    }

    /// <summary>The bucket of a run with these parameters; null when its key is NULL, or may not be stored as it is given.</summary>
    /// <param name="drawn">The value of <see cref="SequenceOid"/>; null when it is not known yet.</param>
    public int? BucketOf(Datum[] parameters, EvaluationContext evaluation, long? drawn = null)
    {
        try
        {
            var values = new Datum[key.Length];
            for (int i = 0; i < values.Length; i++)
            {
                ColumnDef column = table.Columns[table.Distribution.Columns[i]];
                values[i] = SequenceOf(key[i]) == 0 ? ValueOf(key[i], parameters, evaluation) : drawn is { } number ? Datum.Int(number) : Datum.Null;

                // a varchar that is too long loses the blanks at its end
                if (values[i].Kind != column.Type.Kind || (values[i].Kind == DatumKind.Text && values[i].AsText.EndsWith(' ')))
                {
                    return null;
                }
            }

            return BucketFunction.Of(table, values);
        }
        catch (DbException)
        {
            return null; // the statement itself tells what is wrong
        }
    }

    /// <summary>The sequence whose next value this is, as an integer of any width; 0 for other expressions.</summary>
    private static uint SequenceOf(BoundExpression? value) => value switch
    {
        BoundCall { Function: { Name: "nextval", Definition.Stored: null }, Arguments: [BoundConstant { Value.IsNull: false } sequence] } => (uint)sequence.Value.AsInt,
        BoundRelabel relabel => SequenceOf(relabel.Operand),
        BoundCast cast when cast.Type == SqlType.Int4 || cast.Type == SqlType.Int2 => SequenceOf(cast.Operand),
        _ => 0,
    };

    /// <summary>No row gets another distribution key, no child has to be looked for, and no parent in another bucket.</summary>
    private static bool StaysInBucket(WriteNode write, CatalogSnapshot catalog)
    {
        TableDef table = write.Table;
        IEnumerable<int> keyColumns = table.Distribution.Columns
            .Concat(table.ForeignKeys.SelectMany(key => key.Columns))
            .Concat(table.ReferringKeys.SelectMany(key => key.ParentColumns));
        bool KeepsKeys(IReadOnlyList<BoundAssignment> assignments) =>
            keyColumns.All(ordinal => table.Columns[ordinal].GeneratedText is null && assignments.All(assignment => assignment.Ordinal != ordinal));

        return write switch
        {
            InsertNode insert => insert.Source is OneRowNode && table.ForeignKeys.All(key => HasParentInBucket(table, key, catalog)) && KeepsKeys(insert.Conflict.Assignments),
            PointUpdateNode update => KeepsKeys(update.Assignments),
            UpdateNode update => KeepsKeys(update.Assignments),
            _ => table.ReferringKeys.Count == 0,
        };
    }

    /// <summary>The key says that the parent's distribution key is the child's.</summary>
    private static bool HasParentInBucket(TableDef child, ForeignKey key, CatalogSnapshot catalog) =>
        catalog.FindTableBySpace(key.ParentSpace) is { Spread: { } spread, IsInTree: false, Partition: null } parent && spread.Tier == child.Spread!.Tier
        && parent.Distribution.Columns.Select(ordinal => key.ParentColumns.ToList().IndexOf(ordinal) is >= 0 and var place ? key.Columns[place] : -1).SequenceEqual(child.Distribution.Columns);

    /// <summary>Null for a kind of node that a keyed plan does not have.</summary>
    private static IEnumerable<BoundExpression?>? ExpressionsOf(PlanNode node) => node switch
    {
        OneRowNode or DistinctNode or LockRowsNode => [],
        FilterNode filter => [filter.Condition],
        ProjectNode project => Of(project.Outputs),
        SortNode sort => Of(sort.Keys),
        TopNNode top => [.. Of(top.Keys), top.Count, top.Offset],
        LimitNode limit => [limit.Count, limit.Offset, .. Of(limit.TieKeys ?? [])],
        AggregateNode groups when groups.Aggregates.All(call => PortableExpressions.IsPortable(call.Function)) =>
            [.. Of(groups.Keys), .. groups.Aggregates.SelectMany(call => (IEnumerable<BoundExpression?>)[.. call.Arguments, call.Filter, .. Of(call.OrderBy)])],
        PointGetNode get => [.. get.Key, get.Filter],
        IndexScanNode { Range: var range } scan => [.. range.Equal, .. range.In ?? [], range.InArray, .. Of(range.Lower), .. Of(range.Upper), scan.Filter],
        FullScanNode scan => [scan.Filter],
        InsertNode insert => [.. insert.Values, .. Of(insert.Conflict.Assignments), insert.Conflict.Where, .. Of(insert)],
        UpdateNode update => [.. Of(update.Assignments), .. Of(update)],
        DeleteNode delete => Of(delete),
        PointUpdateNode update => [.. update.Key, update.Filter, .. Of(update.Assignments), .. Of(update)],
        PointDeleteNode delete => [.. delete.Key, delete.Filter, .. Of(delete)],
        _ => null,
    };

    private static IEnumerable<BoundExpression?> Of(IEnumerable<PlanOutput> outputs) => outputs.Select(output => output.Expression);

    private static IEnumerable<BoundExpression?> Of(IEnumerable<BoundSortKey> keys) => keys.Select(key => key.Expression);

    private static IEnumerable<BoundExpression?> Of(IEnumerable<BoundAssignment> assignments) => assignments.Select(assignment => assignment.Value);

    private static IEnumerable<BoundExpression?> Of(ScanBound? bound) => bound is null ? [] : [bound.Value, .. bound.Further];

    private static IEnumerable<BoundExpression?> Of(WriteNode write) => [.. write.Checks.Select(check => check.Condition), .. Of(write.Returning)];

    /// <summary>What the node says of the distribution key; null when that is not one value.</summary>
    private static BoundExpression[]? KeyOf(PlanNode node) => node switch
    {
        InsertNode insert => [.. insert.Table.Distribution.Columns.Select(ordinal => insert.Values[ordinal])],
        PointUpdateNode update => OfPrimaryKey(update.Table, update.Key),
        PointDeleteNode delete => OfPrimaryKey(delete.Table, delete.Key),
        TableScanNode scan when SpreadAccesses.Key(scan) is { } key && Array.TrueForAll(key, values => values is [{ Type.IsArray: false }]) =>
            Array.ConvertAll(key, values => values[0]),
        _ => null,
    };

    private static BoundExpression[] OfPrimaryKey(TableDef table, IReadOnlyList<BoundExpression> primaryKey) => [.. table.Spread!.KeyInPrimary.Select(place => primaryKey[place])];

    /// <summary>The column neither rounds nor pads.</summary>
    private static bool KeepsValues(ColumnDef column) => column.TypeModifier < 0 || column.Type == SqlType.Varchar;

    private static bool IsKnownBeforeRun(BoundExpression value) => value switch
    {
        BoundConstant or BoundParameter => true,
        BoundRelabel relabel => IsKnownBeforeRun(relabel.Operand),
        BoundCast { Cast.Volatility: Volatility.Immutable } cast =>
            (cast.TypeModifier < 0 || (cast.Type == SqlType.Varchar && !cast.IsExplicit)) && IsKnownBeforeRun(cast.Operand),
        _ => false,
    };

    private static Datum ValueOf(BoundExpression value, Datum[] parameters, EvaluationContext evaluation) => value switch
    {
        BoundParameter parameter => parameters[parameter.Index],
        BoundRelabel relabel => ValueOf(relabel.Operand, parameters, evaluation),
        BoundCast cast => cast.Cast.Convert(ValueOf(cast.Operand, parameters, evaluation), evaluation),
        _ => ((BoundConstant)value).Value,
    };
}
