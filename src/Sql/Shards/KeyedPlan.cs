using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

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

    public bool Writes { get; }

    /// <summary>Null for any other plan.</summary>
    /// <param name="root">As the planner has made it, without fragments.</param>
    public static KeyedPlan? Of(BoundStatement bound, PlanNode root)
    {
        if (bound.Accesses.Select(access => access.Relation).Where(relation => relation is not ViewDef).Distinct().ToArray()
                is not [TableDef { Spread: not null, IsInTree: false, Partition: null, View: null } table]
            || bound.Accesses.Any(access => access.Locks)
            || (root is WriteNode write && !StaysInBucket(write)))
        {
            return null;
        }

        BoundExpression[]? key = null;
        for (PlanNode? node = root; node is not null; node = node.Children is [var only] ? only : null)
        {
            if (ExpressionsOf(node)?.All(PortableExpressions.IsPortable) != true)
            {
                return null;
            }

            key ??= KeyOf(node);
        }

        return key is not null && Array.TrueForAll(key, IsKnownBeforeRun) && table.Distribution.Columns.All(ordinal => KeepsValues(table.Columns[ordinal]))
            ? new KeyedPlan(table, key, root is WriteNode)
            : null;
    }

    /// <summary>The bucket of a run with these parameters; null when its key is NULL, or may not be stored as it is given.</summary>
    public int? BucketOf(Datum[] parameters, EvaluationContext evaluation)
    {
        try
        {
            var values = new Datum[key.Length];
            for (int i = 0; i < values.Length; i++)
            {
                ColumnDef column = table.Columns[table.Distribution.Columns[i]];
                values[i] = ValueOf(key[i], parameters, evaluation);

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

    /// <summary>No row gets another distribution key, and no foreign key has to be checked.</summary>
    private static bool StaysInBucket(WriteNode write)
    {
        TableDef table = write.Table;
        IEnumerable<int> keyColumns = table.Distribution.Columns
            .Concat(table.ForeignKeys.SelectMany(key => key.Columns))
            .Concat(table.ReferringKeys.SelectMany(key => key.ParentColumns));
        bool KeepsKeys(IReadOnlyList<BoundAssignment> assignments) =>
            keyColumns.All(ordinal => table.Columns[ordinal].GeneratedText is null && assignments.All(assignment => assignment.Ordinal != ordinal));

        return write switch
        {
            InsertNode insert => insert.Source is OneRowNode && !table.HasKeys && KeepsKeys(insert.Conflict.Assignments),
            PointUpdateNode update => KeepsKeys(update.Assignments),
            UpdateNode update => KeepsKeys(update.Assignments),
            _ => !table.HasKeys,
        };
    }

    /// <summary>Null for a kind of node that a keyed plan does not have.</summary>
    private static IEnumerable<BoundExpression?>? ExpressionsOf(PlanNode node) => node switch
    {
        OneRowNode or DistinctNode => [],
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
