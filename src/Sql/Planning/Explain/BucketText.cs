using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// The BUCKETS facet: which buckets a statement may touch. <c>any</c> when no sharded table is in it; <c>=</c> when the text says which ones, <c>&lt;=</c> when only the
/// values of parameters do.
/// </summary>
internal static class BucketText
{
    /// <summary>More combinations of values than this are not worked out.</summary>
    private const int MostKeys = 1000;

    public static string Of(BoundStatement statement)
    {
        List<TableDef> sharded = statement.Accesses.Select(a => a.Relation).OfType<TableDef>()
            .Where(t => t.Distribution.Kind == DistributionKind.ShardedByColumns).Distinct().ToList();
        if (sharded.Count == 0)
        {
            return "buckets = any";
        }

        int bucketCount = sharded.Max(table => table.BucketCount);
        var conditions = new List<BoundExpression>();
        Conditions.Split(WhereOf(statement), conditions);
        bool isKnown = true;
        SortedSet<int>? buckets = sharded.Count == 1 ? BucketsOf(sharded[0], conditions, out isKnown) : null;
        return buckets is not null ? $"buckets = [{Ranges(buckets)}]" : isKnown ? $"buckets = [1-{bucketCount}]" : $"buckets <= [1-{bucketCount}]";
    }

    private static BoundExpression? WhereOf(BoundStatement statement) => statement switch
    {
        BoundQuery { Body: BoundSelect select } => select.Where,
        BoundUpdate update => update.Where,
        BoundDelete delete => delete.Where,
        _ => null,
    };

    /// <summary>The buckets that the conditions leave, or null; then <paramref name="isKnown"/> is false when the statement's run will tell.</summary>
    private static SortedSet<int>? BucketsOf(TableDef table, List<BoundExpression> conditions, out bool isKnown)
    {
        isKnown = true;
        if (Find(conditions, expression => BucketFunction.RangeOf(expression) is not null) is { } named)
        {
            isKnown = named.Count > 0;
            return isKnown ? [.. named.Where(value => value.Kind == DatumKind.Int && value.AsInt >= 1 && value.AsInt <= table.BucketCount).Select(value => (int)value.AsInt)] : null;
        }

        IEnumerable<Datum[]> keys = [[]];
        long count = 1;
        foreach (int ordinal in table.Distribution.Columns)
        {
            if (Find(conditions, expression => IsColumn(expression, table, ordinal)) is not { } values)
            {
                isKnown = true;
                return null;
            }

            isKnown &= values.Count > 0;
            count = Math.Min(count * Math.Max(values.Count, 1), MostKeys + 1);
            keys = keys.SelectMany(key => values.Select(value => (Datum[])[.. key, value]));
        }

        return isKnown && count <= MostKeys ? [.. keys.Select(key => BucketHash.OfKey(table, key))] : null;
    }

    /// <summary>The constants that one of the conditions allows; empty when they are parameters; null when none bounds the expression.</summary>
    private static List<Datum>? Find(List<BoundExpression> conditions, Func<BoundExpression, bool> isMeant)
    {
        foreach (BoundExpression condition in conditions)
        {
            IReadOnlyList<BoundExpression> values = condition switch
            {
                BoundComparison { Operator: ComparisonOperator.Equal } equal when isMeant(equal.Left) => [equal.Right],
                BoundInList { Negated: false } list when isMeant(list.Operand) => list.Items,
                _ => [],
            };
            if (values.Count > 0 && values.All(value => value is BoundConstant or BoundParameter))
            {
                return values.All(value => value is BoundConstant) ? [.. values.Select(value => ((BoundConstant)value).Value)] : [];
            }
        }

        return null;
    }

    private static bool IsColumn(BoundExpression expression, TableDef table, int ordinal) =>
        expression is BoundColumn column && column.Range.Columns[column.Column].TableOid == table.Oid && column.Column == ordinal;

    /// <summary><c>1,5-9</c></summary>
    private static string Ranges(SortedSet<int> buckets)
    {
        var ranges = new List<(int First, int Last)>();
        foreach (int bucket in buckets)
        {
            if (ranges.Count > 0 && ranges[^1].Last == bucket - 1)
            {
                ranges[^1] = (ranges[^1].First, bucket);
            }
            else
            {
                ranges.Add((bucket, bucket));
            }
        }

        return string.Join(',', ranges.Select(range => range.First == range.Last ? $"{range.First}" : $"{range.First}-{range.Last}"));
    }
}
