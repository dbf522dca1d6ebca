using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>A query over rows that places have, or make by joining what they have, being written: what it selects is added piece by piece.</summary>
internal sealed class FragmentQuery
{
    private readonly FragmentText text;
    private readonly FragmentFrom from;
    private readonly PlacedRows rows;
    private readonly PlanEstimate estimate;
    private readonly List<string> selected = [];
    private readonly List<PlanColumn> columns = [];
    private bool isAggregate;

    private FragmentQuery(FragmentText text, FragmentFrom from, PlacedRows rows, PlanEstimate estimate) => (this.text, this.from, this.rows, this.estimate) = (text, from, rows, estimate);

    /// <summary>Over one scan of a spread table.</summary>
    public static FragmentQuery OfScan(TableScanNode scan, CatalogSnapshot catalog, Predicate<ClusterFeature> allKnow)
    {
        var text = new FragmentText(catalog, allKnow, isAlone: true);
        var from = new FragmentFrom(text, _ => true, _ => 0);
        PlacedRows rows = from.Scan(scan);
        var terms = new List<BoundExpression>();
        Conditions.Split(scan.Filter, terms);
        return new FragmentQuery(text, from, rows, scan.Estimate) { Filters = terms.Count - rows.Rest.Count };
    }

    /// <summary>Over joins that each place can make by itself; null when it cannot.</summary>
    /// <param name="leastExchanged">As <see cref="FragmentFrom.LeastExchanged"/>.</param>
    public static FragmentQuery? OfCompound(PlanNode join, CatalogSnapshot catalog, Predicate<ClusterFeature> allKnow, Func<uint, bool> isSpread, Func<uint, long> estimateRows, double? leastExchanged = null)
    {
        var text = new FragmentText(catalog, allKnow, isAlone: false);
        var from = new FragmentFrom(text, isSpread, estimateRows) { LeastExchanged = leastExchanged };
        return from.Of(join) is { } rows ? new FragmentQuery(text, from, rows, join.Estimate) : null;
    }

    /// <summary>Conditions of a scan's filter that are answered.</summary>
    public int Filters { get; private init; }

    /// <summary>Conditions of a scan's filter that are left, over its row.</summary>
    public IReadOnlyList<BoundExpression> Rest => rows.Rest;

    public int Width => columns.Count;

    /// <summary>Scans of spread tables that it stands for.</summary>
    public IReadOnlyList<TableScanNode> Scans => from.Scans;

    /// <summary>Inputs whose rows are brought to each place.</summary>
    public IReadOnlyList<PlanNode> Brought => from.Brought;

    /// <inheritdoc cref="FragmentFrom.Gain"/>
    public ExchangeGain? Gain => from.Gain;

    /// <summary>What the places send to each other first. Known behind <see cref="Node"/>.</summary>
    public IReadOnlyList<ExchangeNode> Exchanges { get; private set; } = [];

    public int Add(string sql, string name, SqlType type)
    {
        selected.Add(sql);
        columns.Add(new PlanColumn(name, type));
        return columns.Count - 1;
    }

    /// <summary>Adds all columns of the node's row; false when that cannot be done elsewhere.</summary>
    public bool TryAddRow(IReadOnlyList<PlanColumn> row) => row.Select((column, i) => TryAdd(new BoundSlot(i, column.Type), column.Name)).All(isAdded => isAdded);

    /// <summary>Adds an expression over the node's row; false when that cannot be done elsewhere.</summary>
    public bool TryAdd(BoundExpression expression, string name)
    {
        if (Text(expression) is not { } sql)
        {
            return false;
        }

        Add(sql, name, expression.Type);
        return true;
    }

    /// <summary>Selects the outputs of a projection over the rows, or else the rows. False when the places cannot do all of it.</summary>
    public bool TrySelect(PlanNode node) => Rest.Count == 0
        && (node is ProjectNode project ? project.Outputs.All(output => TryAdd(output.Expression, output.Name)) : TryAddRow(node.Columns));

    /// <summary>Selects the partial aggregates of each group. Returns the node that merges them; null when there are none.</summary>
    /// <param name="isSorted">The groups come in the order of their keys, so that a LIMIT needs only the first ones.</param>
    public AggregateNode? TryAggregate(AggregateNode node, bool isSorted = false)
    {
        if (Rest.Count > 0 || !node.Keys.All(key => TryAdd(key.Expression, key.Name)))
        {
            return null;
        }

        var calls = new List<AggregateCall>();
        foreach (AggregateCall call in node.Aggregates)
        {
            if (TryAdd(call) is not { } merging)
            {
                return null;
            }

            calls.Add(merging);
        }

        string groups = node.Keys.Count == 0 ? "" : " GROUP BY " + string.Join(", ", Enumerable.Range(1, node.Keys.Count));
        PlanOutput[] keys = [.. node.Keys.Select((key, i) => new PlanOutput(key.Name, Slot(i)))];
        BoundSortKey[] order = isSorted ? Array.ConvertAll(keys, key => new BoundSortKey(key.Expression, false, true)) : [];
        return new AggregateNode(Node(order, isSorted, tail: groups), keys, calls, isSorted)
        {
            GroupingSets = node.GroupingSets,
            Groupings = node.Groupings,
            Estimate = node.Estimate,
        };
    }

    /// <summary>Each place's first row for each key, in the order of the sort. Null when the places cannot do that.</summary>
    public PlanNode? TryDistinctOn(DistinctOnNode node, SortNode sort)
    {
        if (!text.HaveAllThisVersion || !node.Keys.Concat(sort.Keys.Select(key => key.Expression)).All(key => key is BoundSlot))
        {
            return null;
        }

        // The sort is stable, so the order of its input decides between equal rows.
        int width = Width;
        BoundSortKey[] order = [.. sort.Keys.Concat(AddOrder()).DistinctBy(key => PlaceOf(key.Expression))];
        string head = $"DISTINCT ON ({string.Join(", ", node.Keys.Select(key => PlaceOf(key) + 1))}) ";
        return PushDown.Cut(Node(order, isMerged: true, head) with { Estimate = node.Estimate }, width);
    }

    /// <summary>Adds what a place gives of an aggregate; null when it cannot be computed in parts.</summary>
    public AggregateCall? TryAdd(AggregateCall call)
    {
        if (call.Distinct || call.OrderBy.Count > 0 || Functions.MergingAggregates.Of(call.Function) is not { } merged)
        {
            return null;
        }

        isAggregate = true;
        if (text.Operands(call, rows) is not { } operands)
        {
            return null;
        }

        BoundExpression[] parts = [.. merged.Parts.Select(
            part => new BoundSlot(Add(text.BuiltIn(part.Name) + operands, call.Name, part.Type), part.Type) { Name = call.Name })];
        return new AggregateCall(merged.Merge, parts, false, null, [], call.Name, call.Type);
    }

    /// <summary>The order in which the node gives its rows, as keys over this query's row.</summary>
    public List<BoundSortKey> AddOrder()
    {
        var keys = new List<BoundSortKey>();
        foreach (BoundSortKey key in rows.Order)
        {
            var column = (BoundColumn)key.Expression;
            string sql = text.Column(column);
            int place = selected.IndexOf(sql);
            keys.Add(key with { Expression = Slot(place < 0 ? Add(sql, column.Name, column.Type) : place) });
        }

        return keys;
    }

    public BoundSlot Slot(int place) => new(place, columns[place].Type) { Name = columns[place].Name };

    /// <summary>LIMIT for rows of which some are to be left out at home. The largest number is what programs write for "all": there the sum would be too large.</summary>
    public string Limit(BoundExpression count, BoundExpression? offset)
    {
        string wanted = " LIMIT " + text.Parameter(count, SqlType.Int8);
        if (offset is null)
        {
            return wanted;
        }

        string skipped = $"GREATEST({text.Parameter(offset, SqlType.Int8)}, 0)";
        return $" LIMIT LEAST(${text.Parameters.Count - 1}, {long.MaxValue} - {skipped}) + {skipped}";
    }

    /// <param name="order">Keys that are columns of this query.</param>
    /// <param name="isMerged">The rows of all places are to come in that order.</param>
    /// <param name="head">Behind SELECT.</param>
    /// <param name="tail">Behind WHERE, in front of ORDER BY.</param>
    public FragmentNode Node(IReadOnlyList<BoundSortKey> order, bool isMerged, string head = "", string tail = "", string limit = "")
    {
        if (selected.Count == 0)
        {
            Add("1", "one", SqlType.Int8);
        }

        string sql = $"SELECT {head}{string.Join(", ", selected)} {rows.FromWhere}{tail}{FragmentText.OrderBy(order, PlaceOf)}{limit}";
        var node = new FragmentNode(from.Scans, sql, text.Parameters, columns, isMerged ? order : [])
        {
            Estimate = estimate,
            UsesTimeZone = text.UsesTimeZone,
            Brought = [.. from.Brought.Select(input => input.Columns.Select(column => column.Type).ToArray())],
            Places = PushDown.PlacesOf(from.Scans),
            Program = isAggregate || tail.Length > 0 ? "aggregate" : head.Length > 0 ? "distinct" : limit.Length > 0 ? "first rows" : "",
        };
        Exchanges = from.ExchangesOf(sql, (query, parameters, output) => node with { Sql = query, Parameters = parameters, Output = output, Order = [], Program = "" });
        return Exchanges.Count > 0 ? node with { Exchanged = [.. Exchanges.Select(exchange => exchange.Relation)] }
            : rows.OnlyKey is { } key ? node with { Key = key, Places = PushDown.ByKey }
            : node;
    }

    private string? Text(BoundExpression expression) => text.Of(rows.Over(expression));

    private static int PlaceOf(BoundExpression slot) => ((BoundSlot)slot).Slot;
}
