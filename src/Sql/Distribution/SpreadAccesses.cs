using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// What a plan does with tables that may be spread, so that a statement that reads by the distribution key asks one place only. Made with the plan, when all of its tables are known; immutable.
///
/// The nodes of the plan must account for every access that the binder saw. What they do not (common tables) makes the table one that is read everywhere.
/// </summary>
internal sealed class SpreadAccesses
{
    /// <summary>More values of the distribution key than this are not told apart.</summary>
    private const int MostKeys = 16;

    /// <param name="IsPruned">The planner has found that the statement needs no row of this partition.</param>
    /// <param name="Key">For each column of the distribution key the values that it may have, as constants and parameters; null for any.</param>
    private sealed record Use(TableDef Table, bool NeedsView, IReadOnlyList<BoundExpression>[]? Key, bool IsPruned = false)
    {
        public bool IsInSubquery { get; init; }
    }

    /// <summary>Those of one table follow each other.</summary>
    private readonly Use[] uses;
    private readonly Relation[] read;
    private readonly IShards shards;
    private readonly Database database;
    private readonly (bool IsSpread, bool IsCommitted)[] planned;

    private SpreadAccesses(Use[] uses, Relation[] read, IShards shards, Database database)
    {
        this.uses = uses;
        this.read = read;
        this.shards = shards;
        this.database = database;
        planned = Array.ConvertAll(uses, StateOf);
    }

    /// <summary>True when tables were spread, brought home or dropped since the plan was made. Its fragments may not fit.</summary>
    public bool IsStale
    {
        get
        {
            for (int i = 0; i < uses.Length; i++)
            {
                if (planned[i] != StateOf(uses[i]))
                {
                    return true;
                }
            }

            return false;
        }
    }

    /// <summary>Null when no table of the statement can be spread.</summary>
    public static SpreadAccesses? Of(BoundStatement bound, PlanNode root, IShards shards, Database database)
    {
        TableDef[] tables = [.. bound.Accesses.Select(access => access.Relation).OfType<TableDef>()
            .SelectMany(table => table.Holders).Where(table => table.Spread is not null)];
        if (tables.Length == 0)
        {
            return null;
        }

        var found = new List<Use>();
        Collect(root, found);
        ILookup<uint, Use> bySpace = found.ToLookup(use => use.Table.SpaceId);
        var uses = new List<Use>();
        foreach (IGrouping<uint, TableDef> same in tables.GroupBy(table => table.SpaceId))
        {
            // The planner may make several nodes of one subquery, so their number proves nothing if the table is named again.
            Use[] own = [.. bySpace[same.Key]];
            bool isComplete = own.Length == same.Count() && (own.Length == 1 || !Array.Exists(own, use => use.IsInSubquery));
            uses.AddRange(isComplete ? own.Where(use => !use.IsPruned) : [new Use(same.First(), true, null)]);
        }

        // An UPDATE may move a row into a partition that it does not read.
        uses.AddRange(bound.Accesses.Where(access => access.Writes).Select(access => access.Relation).OfType<TableDef>().Where(table => table.IsRouted)
            .SelectMany(table => table.Holders).Where(table => table.Spread is not null).ExceptBy(uses.ConvertAll(use => use.Table.SpaceId), table => table.SpaceId)
            .Select(table => new Use(table, false, null)));
        return new SpreadAccesses([.. uses], [.. bound.AllAccesses.Where(access => access.Reads).Select(access => access.Relation).Distinct()], shards, database);
    }

    /// <summary>The tables that are spread now; null when there are none.</summary>
    public SpreadTable[]? Spread()
    {
        List<SpreadTable>? spread = null;
        foreach (Use use in uses)
        {
            if (shards.IsSpread(use.Table.SpaceId) && spread?[^1].SpaceId != use.Table.SpaceId)
            {
                (spread ??= []).Add(use.Table.Spread!);
            }
        }

        return spread?.ToArray();
    }

    /// <summary>True when the statement reads other relations than these tables.</summary>
    public bool ReadsOthers(SpreadTable[] spread) =>
        Array.Exists(read, relation => relation is not TableDef table || !Array.Exists(spread, other => other.SpaceId == table.SpaceId));

    /// <summary>What the coordinator has to know of a run with these parameters.</summary>
    public List<ShardAccess> With(SpreadTable[] spread, Datum[] parameters)
    {
        var accesses = new List<ShardAccess>();
        foreach (Use use in uses)
        {
            if (Array.Find(spread, table => table.SpaceId == use.Table.SpaceId) is not { } table)
            {
                continue;
            }

            accesses.AddRange(AccessesOf(use, table, parameters));
        }

        return accesses;
    }

    /// <summary>What a run with these parameters reads of some scans; null when it takes more parameters.</summary>
    public static List<ShardAccess>? Of(IReadOnlyList<TableScanNode> scans, Datum[] parameters)
    {
        var accesses = new List<ShardAccess>();
        foreach (TableScanNode scan in scans)
        {
            IReadOnlyList<BoundExpression>[]? key = Key(scan);
            if (key?.Any(values => values.Any(value => ((value as BoundField)?.Record ?? value) is BoundParameter parameter && parameter.Index >= parameters.Length)) == true)
            {
                return null;
            }

            accesses.AddRange(AccessesOf(new Use(scan.Table, true, key), scan.Table.Spread!, parameters));
        }

        return accesses;
    }

    private (bool IsSpread, bool IsCommitted) StateOf(Use use) =>
        shards.IsSpread(use.Table.SpaceId) ? (true, database.Schema.Space(use.Table.SpaceId) is not null) : default;

    private static List<ShardAccess> AccessesOf(Use use, SpreadTable table, Datum[] parameters)
    {
        List<Datum[]> keys = use.Key is null ? [] : Keys(use.Key, parameters);
        return keys.Count is 0 or > MostKeys ? [new ShardAccess(table, default, use.NeedsView)] : keys.ConvertAll(key => new ShardAccess(table, BucketHash.OfKey(use.Table, key), use.NeedsView));
    }

    /// <summary>True when a scan is limited to rows of distribution keys that are known before it runs.</summary>
    public static bool IsByKey(TableScanNode scan) => Key(scan) is not null;

    /// <summary>True when each range that a scan reads has one distribution key.</summary>
    public static bool HasKeyInRange(TableScanNode scan) =>
        scan.Table.Spread is { IsWhole: false } && scan.Table.Distribution.Columns.All(ordinal => OfRange(scan, ordinal) is not null);

    /// <summary>Finds the one distribution key of a scan's rows among the parameters of its fragment. Null if they lack it.</summary>
    public static FragmentKey? KeyAmong(TableScanNode scan, IReadOnlyList<FragmentParameter> parameters)
    {
        List<BoundExpression> values = [.. parameters.Select(parameter => Conditions.Bare(parameter.Value))];
        HashSet<BoundExpression> known = [.. values];
        List<BoundExpression> terms = Conditions.Terms(scan.Filter);
        int[] key = [.. scan.Table.Distribution.Columns.Select(ordinal =>
            (OfRange(scan, ordinal) ?? OfTerms(scan, ordinal, terms, known.Contains)) is [var only]
            && only.Type.Kind == scan.Table.Columns[ordinal].Type.Kind ? values.IndexOf(Conditions.Bare(only)) : -1)];
        return scan.Table.Spread is { IsWhole: false } && !key.Contains(-1) ? new FragmentKey(scan.Table, key) : null;
    }

    /// <summary>What a fragment reads with these values of its parameters. Null when its key has a NULL.</summary>
    public static ShardAccess? Of(FragmentKey key, SpreadTable table, Datum[] parameters) =>
        Array.ConvertAll(key.Parameters, position => parameters[position]) is var values && !Array.Exists(values, value => value.IsNull)
            ? new ShardAccess(table, BucketHash.OfKey(key.Table, values), NeedsView: true)
            : null;

    private static void Collect(PlanNode node, List<Use> uses)
    {
        StackGuard.Check();
        switch (node)
        {
            case FragmentNode fragment:
                foreach (TableScanNode scanned in fragment.Scans)
                {
                    Collect(scanned, uses);
                }

                break;
            case TableScanNode scan:
                uses.Add(new Use(scan.Table, true, Key(scan)));
                break;
            case IndexLookupJoinNode join:
                var partners = new IndexScanNode(join.Table, join.Alias, join.Index, new IndexRange(join.Key), false, [], null);
                uses.Add(new Use(join.Table, true, Key(partners)));
                break;
            case InsertNode or PointUpdateNode or PointDeleteNode:
                uses.AddRange(((WriteNode)node).Table.Holders.Select(table => new Use(table, false, null)));
                break;
            case PartitionScanNode scan:
                uses.AddRange(scan.Pruning.Named.Holders.Except(scan.Holders.Select(holder => holder.Table)).Select(table => new Use(table, false, null, IsPruned: true)));
                break;
        }

        foreach (PlanNode child in node.Children)
        {
            Collect(child, uses);
        }

        int first = uses.Count;
        foreach (SubPlanExpression subquery in NodeExpressions.SubqueriesOf(node))
        {
            Collect(subquery.Plan, uses);
        }

        for (int i = first; i < uses.Count; i++)
        {
            uses[i] = uses[i] with { NeedsView = true, IsInSubquery = true };
        }
    }

    /// <summary>What a scan says of the distribution key, by its index range or its filter; null when it does not fix all of it by values that are known before the run.</summary>
    public static IReadOnlyList<BoundExpression>[]? Key(TableScanNode scan)
    {
        if (scan.Table.Spread is { IsWhole: true })
        {
            return null;
        }

        var terms = new List<BoundExpression>();
        Conditions.Split(scan.Filter, terms);
        var key = new IReadOnlyList<BoundExpression>[scan.Table.Distribution.Columns.Count];
        long count = 1;
        for (int i = 0; i < key.Length; i++)
        {
            int ordinal = scan.Table.Distribution.Columns[i];
            if ((OfRange(scan, ordinal) ?? OfTerms(scan, ordinal, terms, IsGiven)) is not { } values)
            {
                return null;
            }

            key[i] = [.. values.Select(Conditions.Bare)];
            count = Math.Min(count * key[i].Count, MostKeys + 1);
        }

        return count <= MostKeys && key.All(values => values.All(IsGiven)) ? key : null;
    }

    private static bool IsGiven(BoundExpression value) => value is BoundConstant or BoundParameter or BoundField { Record: BoundParameter };

    private static IReadOnlyList<BoundExpression>? OfRange(TableScanNode scan, int ordinal)
    {
        (TableIndex? index, IndexRange range) = scan switch
        {
            PointGetNode get => (get.Index, new IndexRange(get.Key)),
            IndexScanNode ranged => (ranged.Index, ranged.Range),
            _ => (null, IndexRange.All),
        };
        int part = 0;
        while (index is not null && part < index.Parts.Count && index.Parts[part].Ordinal != ordinal)
        {
            part++;
        }

        return index is null || part == index.Parts.Count ? null
            : part < range.Equal.Count ? [range.Equal[part]]
            : part > range.Equal.Count ? null
            : range.In ?? (range.InArray is { } array ? [array] : null);
    }

    /// <summary>Values that one of the conditions allows for a column. They have its kind, so they are written as it writes its own.</summary>
    private static IReadOnlyList<BoundExpression>? OfTerms(
        TableScanNode scan, int ordinal, List<BoundExpression> terms, Func<BoundExpression, bool> isKnown)
    {
        bool IsColumn(BoundExpression expression) => Conditions.Bare(expression) is BoundSlot slot && scan.Ordinals[slot.Slot] == ordinal;
        foreach (BoundExpression term in terms)
        {
            IReadOnlyList<BoundExpression>? values = term switch
            {
                BoundComparison { Operator: ComparisonOperator.Equal } equal when IsColumn(equal.Left) => [equal.Right],
                BoundComparison { Operator: ComparisonOperator.Equal } equal when IsColumn(equal.Right) => [equal.Left],
                BoundInList { Negated: false } list when IsColumn(list.Operand) => list.Items,
                BoundQuantified { Comparison: ComparisonOperator.Equal, IsAll: false } any when IsColumn(any.Left) => [any.Array],
                _ => null,
            };
            if (values?.All(value => isKnown(Conditions.Bare(value)) && (value.Type.Element ?? value.Type).Kind == scan.Table.Columns[ordinal].Type.Kind) == true)
            {
                return values;
            }
        }

        return null;
    }

    /// <summary>All keys that a run's values make. None when one is NULL: then nothing is found, wherever one looks.</summary>
    private static List<Datum[]> Keys(IReadOnlyList<BoundExpression>[] key, Datum[] parameters)
    {
        List<Datum[]> keys = [[]];
        foreach (IReadOnlyList<BoundExpression> values in key)
        {
            IEnumerable<Datum> known = values.Select(value => KeyedUses.ValueOf(value, parameters, null));
            Datum[] distinct = [.. known.SelectMany(value => value.Kind == DatumKind.Array ? value.AsArray.Elements : [value]).Where(value => !value.IsNull).Distinct().Take(MostKeys + 1)];
            keys = [.. keys.SelectMany(start => distinct.Select(value => (Datum[])[.. start, value])).Take(MostKeys + 1)];
        }

        return keys;
    }
}
