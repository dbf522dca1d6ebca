using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>What the coordinator is spared when the places do a join or a grouping.</summary>
/// <param name="Rows">Rows that would come to it.</param>
/// <param name="KeptRows">Those of them that it would keep in memory.</param>
internal readonly record struct ExchangeGain(double Rows, double KeptRows);

/// <summary>Joins for which the places first send rows to each other (docs/internals/exchange.md).</summary>
internal sealed partial class FragmentFrom
{
    /// <summary>A question to another instance takes as long as so many rows that come in pages.</summary>
    public const double RowsOfLookup = 100;

    /// <summary>A row that goes to all places counts so many times. A plan does not know how many there will be.</summary>
    private const double RowsOfBroadcast = 8;

    private readonly List<SentRows> sent = [];
    private readonly List<ExchangeGain> gains = [];

    /// <summary>What happens to a row with a NULL in its key. It matches nothing in a join, which may have to give it all the same. It has a group.</summary>
    private enum NullKeys { Dropped, Kept, Hashed }

    /// <summary>A join or grouping of fewer rows is not worth an exchange. Null: none is.</summary>
    public double? LeastExchanged { get; init; }

    /// <summary>Of the topmost join or grouping that the places do only with <see cref="LeastExchanged"/>; null when there is none.</summary>
    public ExchangeGain? Gain => gains.Count == 0 ? null : gains[^1];

    /// <summary>The exchanges that a query needs, in the order in which they run. Only columns that somebody reads are sent.</summary>
    /// <param name="sql">The whole query.</param>
    /// <param name="node">Makes the node of a query that sends.</param>
    public List<ExchangeNode> ExchangesOf(string sql, Func<string, IReadOnlyList<FragmentParameter>, IReadOnlyList<PlanColumn>, FragmentNode> node)
    {
        var exchanges = new List<ExchangeNode>();
        for (int number = sent.Count - 1; number >= 0; number--)
        {
            SentRows rows = sent[number];
            List<int> read = [.. Enumerable.Range(0, rows.Values.Count).Where(i =>
                rows.Key.Contains(i) || rows.Order.Any(key => key.Column == i) || sql.Contains(text.Column(Column(rows.Range, i)), StringComparison.Ordinal))];
            ExchangedColumn[] columns = [.. read.Select(i => new ExchangedColumn(rows.Range.Columns[i].Name, rows.Range.Columns[i].Type))];
            var relation = new ExchangedRelation(number, columns, (long)rows.Count) { Order = [.. rows.Order.Select(key => key with { Column = read.IndexOf(key.Column) })] };
            string order = string.Join(", ", relation.Order.Select(key => $"{key.Column + 1}{(key.IsDescending ? " DESC" : "")}"));
            string query = $"SELECT {string.Join(", ", read.Select(i => rows.Values[i]))} {rows.From}{(order.Length == 0 ? "" : " ORDER BY " + order)}";
            FragmentNode sender = node(query, rows.Parameters, [.. columns.Select(column => new PlanColumn(column.Name, column.Type))]);
            exchanges.Insert(0, new ExchangeNode(sender, relation, [.. rows.Key.Select(i => read.IndexOf(i))], rows.Nulls == NullKeys.Kept)
            {
                Aliases = rows.Aliases,
                IsForGroups = rows.Nulls == NullKeys.Hashed,
                Estimate = new PlanEstimate(rows.Count, rows.Count),
            });
            sql += query;
        }

        ExchangedRelation[] relations = [.. exchanges.Select(exchange => exchange.Relation)];
        return [.. exchanges.Select((exchange, number) => exchange with { Query = exchange.Query with { Exchanged = relations[..number] } })];
    }

    /// <summary>Equal values of the type are written in one way, that of tables. So they have one bucket.</summary>
    private static bool HashesAlike(SqlType type) => !type.IsUserDefined
        && type.Kind is DatumKind.Bool or DatumKind.Int or DatumKind.Text or DatumKind.Bytes or DatumKind.Uuid or DatumKind.Date or DatumKind.Time or DatumKind.Timestamp;

    /// <summary>The equalities of a join that have one side's columns on each side of the sign, over the columns of the relations.</summary>
    private static List<KeyPair> KeyPairs(Joint join, PlacedRows left, PlacedRows right)
    {
        BoundExpression[] both = [.. left.Row, .. right.Row];
        bool Reads(BoundExpression side, bool isLeft) => ExpressionRewriter.Any(side, part => part is BoundSlot slot && slot.Slot < left.Row.Count == isLeft);
        bool IsOf(BoundExpression side, bool isLeft) => Reads(side, isLeft) && !Reads(side, !isLeft);
        var pairs = new List<KeyPair>();
        foreach (BoundComparison equal in join.On.OfType<BoundComparison>().Where(term => term.Operator == ComparisonOperator.Equal))
        {
            (BoundExpression first, BoundExpression second) = IsOf(equal.Left, isLeft: true) ? (equal.Left, equal.Right) : (equal.Right, equal.Left);
            var pair = new KeyPair(Conditions.Bare(PlacedRows.Over(first, both)), Conditions.Bare(PlacedRows.Over(second, both)));
            if (IsOf(first, isLeft: true) && IsOf(second, isLeft: false) && pair.Left.Type.Kind == pair.Right.Type.Kind && Fragment.CanCarry(pair.Left.Type))
            {
                pairs.Add(pair);
            }
        }

        return pairs;
    }

    /// <summary>The pairs that say the whole of a key by which a side is placed, in that key's order; null when there are none.</summary>
    private static KeyPair[]? PairsOfKey(PlacedRows side, KeyPair[] pairs, Func<KeyPair, BoundExpression> own) => side.Keys
        .Select(key => key.Select(column => Array.Find(pairs, pair => own(pair).Equals(column))).ToArray())
        .FirstOrDefault(found => !found.Contains(null))!;

    /// <summary>All ways to bring rows that match together, each with the rows that it moves.</summary>
    private static IEnumerable<Route> Routes(Joint join, PlacedRows left, PlacedRows right)
    {
        (double lefts, double rights) = (join.Left.Estimate.Rows, join.Right.Estimate.Rows);
        List<KeyPair> pairs = KeyPairs(join, left, right);
        KeyPair[] hashed = [.. pairs.Where(pair => HashesAlike(pair.Left.Type) && HashesAlike(pair.Right.Type))];
        if (PairsOfKey(left, hashed, pair => pair.Left) is { } ofLeft)
        {
            yield return new Route(MovesLeft: false, MovesRight: true, ofLeft, rights);
        }

        if (PairsOfKey(right, hashed, pair => pair.Right) is { } ofRight)
        {
            yield return new Route(MovesLeft: true, MovesRight: false, ofRight, lefts);
        }

        if (hashed.Length > 0)
        {
            yield return new Route(MovesLeft: true, MovesRight: true, hashed, lefts + rights);
        }

        // a row that is given when nothing matches it must not be at several places
        if (pairs.Count > 0 && join.Kind is not JoinKind.Full)
        {
            yield return new Route(MovesLeft: false, MovesRight: true, [], rights * RowsOfBroadcast);
        }

        if (pairs.Count > 0 && join.Kind is JoinKind.Inner)
        {
            yield return new Route(MovesLeft: true, MovesRight: false, [], lefts * RowsOfBroadcast);
        }
    }

    /// <summary>A join of sides that are not together, by the route that moves the fewest rows. Null when a side can be brought: that is cheaper.</summary>
    private PlacedRows? Exchange(Joint join, PlacedRows left, PlacedRows right)
    {
        (double lefts, double rights) = (join.Left.Estimate.Rows, join.Right.Estimate.Rows);
        ExchangeGain gain = join.IsLookup ? new(lefts * RowsOfLookup, 0) : new(lefts + rights, rights);
        if (!(gain.Rows >= LeastExchanged) || !join.MayBring || MayBringRight(join) || MayBringLeft(join) || !HaveSamePlaces(left, right))
        {
            return null;
        }

        NullKeys leftNulls = join.Kind is JoinKind.Left or JoinKind.Full or JoinKind.Anti ? NullKeys.Kept : NullKeys.Dropped;
        NullKeys rightNulls = join.Kind is JoinKind.Full ? NullKeys.Kept : NullKeys.Dropped;
        Marks mark = Mark();
        foreach (Route route in Routes(join, left, right).Where(route => route.Rows <= lefts + rights && !(join.IsLookup && route.MovesRight)).OrderBy(route => route.Rows))
        {
            PlacedRows? first = route.MovesLeft ? Send(left, [.. route.Key.Select(pair => pair.Left)], leftNulls, lefts) : left;
            PlacedRows? second = route.MovesRight ? Send(right, [.. route.Key.Select(pair => pair.Right)], rightNulls, rights) : right;
            if (first is not null && second is not null && Combine(join, first, second, areTogether: true) is { } joined)
            {
                gains.Add(gain);
                return joined;
            }

            BackTo(mark);
        }

        return null;
    }

    /// <summary>The same rows, at the places of their keys' buckets. Null when they cannot travel.</summary>
    /// <param name="key">Over columns of the relations. Empty: each place gets all rows.</param>
    /// <param name="count">Estimate of the rows.</param>
    /// <param name="keepsOrder">Each place reads what it receives in <see cref="PlacedRows.Order"/>.</param>
    private PlacedRows? Send(PlacedRows rows, BoundExpression[] key, NullKeys nulls, double count, bool keepsOrder = false)
    {
        IReadOnlyList<BoundSortKey> order = keepsOrder ? rows.Order : [];
        List<BoundExpression> values = [.. rows.Row, .. key.Concat(order.Select(part => part.Expression)).Except(rows.Row)];
        string?[] written = [.. values.Select(value => Fragment.CanCarry(value.Type) ? text.Of(value) : null)];
        if (written.Contains(null))
        {
            return null;
        }

        // A place would test a computed key below its own joins, on rows that these exclude and that may make it fail.
        nulls = nulls == NullKeys.Dropped && !Array.TrueForAll(key, Conditions.CannotFail) ? NullKeys.Kept : nulls;
        int[] places = [.. key.Select(part => values.IndexOf(part))];
        IEnumerable<string> notNull = nulls == NullKeys.Dropped ? places.Select(place => $"{written[place]} IS NOT NULL") : [];
        var relation = new ExchangedRelation(sent.Count, [.. values.Select((value, i) => new ExchangedColumn($"c{i}", value.Type))], 0);
        (BoundRange range, string from) = text.Add(relation.Define());
        sent.Add(new SentRows(range, written!, (rows with { Conditions = [.. rows.Conditions, .. notNull] }).FromWhere, [.. text.Parameters], places, count)
        {
            Nulls = nulls,
            Aliases = rows.Aliases,
            Order = [.. order.Select(part => new ExchangeOrder(values.IndexOf(part.Expression), part.Descending))],
        });
        BoundColumn[] placed = [.. places.Select(place => Column(range, place))];
        return new PlacedRows(from, [], [.. rows.Row.Select((_, i) => Column(range, i))])
        {
            Keys = key.Length == 0 ? [] : [placed],
            Table = key.Length == 0 ? null : rows.Table,
            Aliases = rows.Aliases,
            GroupKeys = key.Length == 0 || nulls == NullKeys.Kept ? [] : [placed],
        };
    }

    private sealed record KeyPair(BoundExpression Left, BoundExpression Right);

    /// <param name="Key">What the rows are sent by. Empty: to all places.</param>
    /// <param name="Rows">Estimate of those that move.</param>
    private sealed record Route(bool MovesLeft, bool MovesRight, KeyPair[] Key, double Rows);

    /// <summary>An exchange, before it is known which of its columns are read.</summary>
    /// <param name="Range">What the receivers call it.</param>
    /// <param name="Values">SQL of each column.</param>
    /// <param name="From">FROM and WHERE.</param>
    private sealed record SentRows(BoundRange Range, IReadOnlyList<string> Values, string From, FragmentParameter[] Parameters, int[] Key, double Count)
    {
        public required NullKeys Nulls { get; init; }

        public required IReadOnlyList<string> Aliases { get; init; }

        public required ExchangeOrder[] Order { get; init; }
    }
}
