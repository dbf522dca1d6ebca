using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// Writes what a fragment reads: a scan of a spread table, or joins that each place can make by itself. These are
///
/// 1. joins of rows that are at the same place when they match: their condition says that the distribution keys are equal, or
///    their tables are placed at one replicaset;
/// 2. joins with few rows that are brought to each place. Not all kinds: a row that has to be given when nothing matches it must not be at several places;
/// 3. with <see cref="LeastExchanged"/>, joins and groupings of rows that the places send to each other first.
///
/// What cannot be written is null, and stays at home.
/// </summary>
internal sealed partial class FragmentFrom(FragmentText text, Func<uint, bool> isSpread, Func<uint, long> estimateRows)
{
    /// <summary>More rows than this are not expected to be brought anywhere. What is moved in the end, <c>sql_motion_row_max</c> limits.</summary>
    private const double MostBrought = 5000;

    /// <summary>A longer list goes as one array. A fragment has at most 65,535 parameters, and names the list for each partition.</summary>
    private const int MostListed = 100;

    private readonly List<TableScanNode> scans = [];
    private readonly List<PlanNode> brought = [];

    /// <summary>Scans of spread tables that it stands for.</summary>
    public IReadOnlyList<TableScanNode> Scans => scans;

    /// <summary>Inputs whose rows are brought to each place.</summary>
    public IReadOnlyList<PlanNode> Brought => brought;

    public PlacedRows? Of(PlanNode node)
    {
        StackGuard.Check();
        return node switch
        {
            IndexScanNode { Range.MovesNulls: true } => null,
            TableScanNode scan => IsSpread(scan.Table) && Scan(scan) is { Rest.Count: 0 } rows ? rows : null,
            PartitionScanNode partitions => PartitionUnion.Of(partitions, text, Of),
            MaterialiseNode kept => Of(kept.Input),
            FilterNode { HasPolicy: true } => null,
            FilterNode filter => Of(filter.Input) is { } input && Write([filter.Condition], input.Row) is { } conditions ? input with { Conditions = [.. input.Conditions, .. conditions] } : null,
            ProjectNode project => Of(project.Input) is { } input ? input with { Row = [.. project.Outputs.Select(output => input.Over(output.Expression))] } : null,
            HashJoinNode { IsNullAware: true } notIn when NotInJoins.MayMeetNull(notIn) => NotIn(notIn),
            HashJoinNode join => Join(new Joint(
                join.Left, join.Right, join.Kind, [.. join.LeftKeys.Zip(join.RightKeys, (left, right) => Equal(left, Behind(right, join.Left.Columns.Count))), .. Conditions.Terms(join.Residual)], join.Right.Columns.Count)),
            NestedLoopJoinNode { Bindings.Count: 0 } join => Join(new Joint(join.Left, join.Right, join.Kind, Conditions.Terms(join.Condition), join.Right.Columns.Count)),
            IndexLookupJoinNode join => Lookup(join),
            AggregateNode { GroupingSets.Count: 0 } groups => Groups(groups, [.. groups.Keys.Select(key => key.Expression)], groups.Aggregates),
            DistinctNode distinct => Groups(distinct, [.. distinct.Columns.Select((column, i) => new BoundSlot(i, column.Type))], []),
            WindowNode window => Window(window),
            _ => null,
        };
    }

    /// <summary>A scan of a spread table, alone, with the conditions that could not be written.</summary>
    public PlacedRows Scan(TableScanNode scan)
    {
        (BoundRange range, string from) = text.Add(scan.Table);
        BoundExpression[] row = [.. scan.Ordinals.Select(ordinal => Column(range, ordinal))];
        List<string> conditions = scan switch
        {
            IndexScanNode index => Range(range, index.Index, index.Range),
            PointGetNode point => Range(range, point.Index, new IndexRange(point.Key)),
            _ => [],
        };
        var rest = new List<BoundExpression>();
        int guards = scan.Guards, guarding = conditions.Count;
        bool isGuardedAtHome = false;
        foreach (BoundExpression term in Conditions.Terms(scan.Filter))
        {
            // behind a policy that is asked at home, so is everything
            if (!isGuardedAtHome && text.Of(PlacedRows.Over(term, row)) is { } condition)
            {
                conditions.Add(condition);
                guarding += guards > 0 ? 1 : 0;
            }
            else
            {
                rest.Add(term);
                isGuardedAtHome |= guards > 0;
            }

            guards--;
        }

        // A place plans a join again, and may reorder its conditions. So it must know which of them are the policy's.
        // Release 0.2.0 lacks the clause, but gets only plain comparisons, which tell nothing of a row.
        if (scan.HasPolicy && !text.IsAlone && guarding > 0 && text.HaveAllThisVersion)
        {
            from += $" GUARDED BY ({All(conditions[..guarding])})";
            conditions.RemoveRange(0, guarding);
        }

        scans.Add(scan);
        TableIndex order = scan is IndexScanNode ranged ? ranged.Index : scan.Table.PrimaryIndex!;
        bool isReversed = scan is IndexScanNode { Descending: true };
        return new PlacedRows(from, conditions, row)
        {
            Keys = [[.. scan.Table.Spread!.KeyFields.Select(ordinal => Column(range, ordinal))]],
            OnlyKey = SpreadAccesses.KeyAmong(scan, text.Parameters),
            Table = scan.Table,
            Aliases = [scan.Alias],
            Order = [.. order.Parts.Select(part => IndexKey(Column(range, part.Ordinal), part.Descending != isReversed))],
            Rest = rest,
        };
    }

    private static BoundColumn Column(BoundRange range, int ordinal) => new(range, ordinal, range.Columns[ordinal].Type);

    private static BoundSortKey IndexKey(BoundColumn column, bool isDescending) => new(column, isDescending, NullsFirst: !isDescending);

    private static BoundComparison Equal(BoundExpression left, BoundExpression right) => new(ComparisonOperator.Equal, left, right);

    /// <summary>An expression over a join's right row, over the row of both; with a negative width the other way.</summary>
    private static BoundExpression Behind(BoundExpression expression, int width) =>
        ExpressionRewriter.Rewrite(expression, part => part is BoundSlot slot ? slot with { Slot = slot.Slot + width } : null);

    private bool IsSpread(TableDef table) => table is { Spread: not null, PrimaryIndex: not null } && isSpread(table.SpaceId);

    /// <summary>What an index range says. A value has the kind of its column, so it can go by the column's type.</summary>
    private List<string> Range(BoundRange table, TableIndex index, IndexRange range)
    {
        var conditions = new List<string>();
        void Add(int part, string comparison, BoundExpression value)
        {
            BoundColumn column = Column(table, index.Parts[part].Ordinal);
            conditions.Add($"{text.Column(column)} {comparison} {text.Parameter(value, column.Type)}");
        }

        for (int i = 0; i < range.Equal.Count; i++)
        {
            Add(i, "=", range.Equal[i]);
        }

        if (range.Equal.Count == index.Parts.Count)
        {
            return conditions;
        }

        BoundColumn next = Column(table, index.Parts[range.Equal.Count].Ordinal);
        SqlType element = next.Type == SqlType.Float4 ? SqlType.Float8 : next.Type; // an array of real would round the values
        if (range.In is { Count: > MostListed } many && element.ArrayOid != 0 && SqlType.ArrayOf(element) is var type
            && text.CanCarry(type) && text.HaveAllThisVersion)
        {
            conditions.Add($"{text.Column(next)} = ANY ({text.Parameter(new BoundArray(many, IsNested: false, type), type)})");
        }
        else if (range.In is { } values)
        {
            conditions.Add($"{text.Column(next)} IN ({string.Join(", ", values.Select(value => text.Parameter(value, next.Type)))})");
        }

        if (range.InArray is { } array)
        {
            conditions.Add($"{text.Column(next)} = ANY ({text.Parameter(array, array.Type)})");
        }

        if (range.Lower is { } lower)
        {
            Add(range.Equal.Count, lower.Inclusive ? ">=" : ">", lower.Value);
        }

        if (range.Upper is { } upper)
        {
            Add(range.Equal.Count, upper.Inclusive ? "<=" : "<", upper.Value);
        }

        return conditions;
    }

    /// <summary>Conditions as SQL; null when one of them cannot be written.</summary>
    private List<string>? Write(IEnumerable<BoundExpression> conditions, IReadOnlyList<BoundExpression> row)
    {
        var written = new List<string>();
        foreach (BoundExpression term in conditions.SelectMany(Conditions.Terms))
        {
            if (text.Of(PlacedRows.Over(term, row)) is not { } condition)
            {
                return null;
            }

            written.Add(condition);
        }

        return written;
    }

    // ---- joins

    /// <summary>A join, however it is made at home.</summary>
    /// <param name="On">Over left columns, then right columns.</param>
    /// <param name="Width">Columns of the right row that the join gives.</param>
    private sealed record Joint(PlanNode Left, PlanNode Right, JoinKind Kind, IReadOnlyList<BoundExpression> On, int Width)
    {
        /// <summary>False where the right row is asked for at one place.</summary>
        public bool MayBring { get; init; } = true;

        /// <summary>At home the right rows are asked for one by one.</summary>
        public bool IsLookup { get; init; }
    }

    /// <summary>A join that finds its right rows by an index is one with a scan of the table, which has the columns of the key too.</summary>
    private PlacedRows? Lookup(IndexLookupJoinNode join)
    {
        int[] parts = [.. join.Index.Parts.Take(join.Key.Count).Select(part => part.Ordinal)];
        int left = join.Left.Columns.Count;
        ILookup<bool, BoundExpression> terms = Conditions.Terms(join.Condition).ToLookup(IsOfRight);

        // The parts of the key that need no left row may answer a policy.
        ILookup<bool, BoundExpression> key = join.Key
            .Select((value, i) => Equal(new BoundSlot(left + join.Ordinals.Count + i, join.Table.Columns[parts[i]].Type), value))
            .ToLookup(term => join.Guards is not null && IsOfRight(term), BoundExpression (term) => term);
        BoundExpression? filter = Conditions.Join([.. key[true].Concat(terms[true]).Select(term => Behind(term, -left))]);
        var scan = new FullScanNode(join.Table, join.Alias, [.. join.Ordinals, .. parts], filter)
        {
            Estimate = new PlanEstimate(Math.Max(1, estimateRows(join.Table.SpaceId)), 0),
            Guards = key[true].Count() + (join.Guards ?? 0),
            HasPolicy = join.Guards is not null,
        };
        bool isOneQuestion = IsSpread(join.Table) && join.Left.Estimate.Rows < 2 && join.Table.Distribution.Columns.All(parts.Contains);
        return Join(new Joint(join.Left, scan, join.Kind, [.. key[false], .. terms[false]], join.Ordinals.Count) { MayBring = !isOneQuestion, IsLookup = true });

        bool IsOfRight(BoundExpression term) => !ExpressionRewriter.Any(term, part => part is BoundSlot slot && slot.Slot < left);
    }

    private PlacedRows? Join(Joint join)
    {
        Marks mark = Mark();
        if (Of(join.Left) is { } left && JoinTo(left, join) is { } joined)
        {
            return joined;
        }

        BackTo(mark);
        if (join.MayBring && MayBringLeft(join) && Bring(join.Left) is { } first && Of(join.Right) is { } second && Combine(join, first, second) is { } turned)
        {
            return turned;
        }

        BackTo(mark);
        return null;
    }

    /// <summary>The left side is written once for all ways. Otherwise each join of a chain would double the time of planning.</summary>
    private PlacedRows? JoinTo(PlacedRows left, Joint join)
    {
        Marks mark = Mark();
        if (Of(join.Right) is { } right && (Combine(join, left, right) ?? Exchange(join, left, right)) is { } together)
        {
            return together;
        }

        BackTo(mark);
        return join.MayBring && MayBringRight(join) && Bring(join.Right) is { } comes ? Combine(join, left, comes) : null;
    }

    /// <summary>One NULL on the right side decides for all places, so that side has to be brought.</summary>
    private PlacedRows? NotIn(HashJoinNode join) =>
        IsWorthBringing(join.Right, join.Left) && Of(join.Left) is { } left
        && text.HaveAllThisVersion && Bring(join.Right) is { } right
            ? NotInJoins.Write(join, left, right, text)
            : null;

    private static bool MayBringRight(Joint join) =>
        join.Kind is JoinKind.Inner or JoinKind.Cross or JoinKind.Left or JoinKind.Semi or JoinKind.Anti && IsWorthBringing(join.Right, join.Left);

    private static bool MayBringLeft(Joint join) => join.Kind is JoinKind.Inner or JoinKind.Cross && IsWorthBringing(join.Left, join.Right);

    /// <summary>How much was written, for <see cref="BackTo"/>.</summary>
    private readonly record struct Marks((int, int, int) Texts, int Scans, int Brought, int Sent, int Gains);

    private Marks Mark() => new(text.Mark(), scans.Count, brought.Count, sent.Count, gains.Count);

    private void BackTo(Marks mark)
    {
        text.BackTo(mark.Texts);
        scans.RemoveRange(mark.Scans, scans.Count - mark.Scans);
        brought.RemoveRange(mark.Brought, brought.Count - mark.Brought);
        sent.RemoveRange(mark.Sent, sent.Count - mark.Sent);
        gains.RemoveRange(mark.Gains, gains.Count - mark.Gains);
    }

    /// <summary>Each place gets them all, so they must be clearly fewer than those that would come home.</summary>
    private static bool IsWorthBringing(PlanNode moved, PlanNode stays) => moved.Estimate.Rows <= MostBrought && moved.Estimate.Rows * 2 <= stays.Estimate.Rows;

    /// <summary>If the rows turn out to be too many, the home computes them again. So they must not have effects.</summary>
    private PlacedRows? Bring(PlanNode node)
    {
        SqlType[] types = [.. node.Columns.Select(column => column.Type)];
        if (!types.All(text.CanCarry) || PlanCalls.HasEffects(node))
        {
            return null;
        }

        (BoundRange range, string from) = text.Add(BroughtRows.Define(brought.Count, types));
        brought.Add(node);
        return new PlacedRows(from, [], [.. types.Select((_, i) => Column(range, i))])
        {
            Order = [IndexKey(Column(range, types.Length), isDescending: false)],
        };
    }

    /// <param name="areTogether">Rows that match were sent to the same place.</param>
    private PlacedRows? Combine(Joint join, PlacedRows left, PlacedRows right, bool areTogether = false)
    {
        // in ON, or in another EXISTS, an EXISTS is run for each row: it would fetch the exchanged rows every time
        if (join.Kind is not (JoinKind.Inner or JoinKind.Cross) && right.Conditions.Any(ExchangedRelation.IsNamedIn))
        {
            return null;
        }

        BoundExpression[] both = [.. left.Row, .. right.Row];
        List<(BoundColumn, BoundColumn)> equal = Equalities(join.On, both);
        if ((!areTogether && left.Keys.Count > 0 && right.Keys.Count > 0 && !AreTogether(left, right, equal)) || Write(join.On, both) is not { } on)
        {
            return null;
        }

        PlacedRows joined = (left.Table is null ? right : left) with
        {
            From = $"{left.From} {(join.Kind is JoinKind.Inner or JoinKind.Cross ? "" : join.Kind.ToString().ToUpperInvariant() + " ")}JOIN {(right.IsJoin ? $"({right.From})" : right.From)}",
            Conditions = left.Conditions,
            Row = [.. left.Row, .. right.Row.Take(join.Width)],
            Order = left.Order,
            IsJoin = true,
            OnlyKey = join.Kind == JoinKind.Full ? null : left.OnlyKey ?? (join.Kind == JoinKind.Left ? null : right.OnlyKey),
            Aliases = [.. left.Aliases, .. right.Aliases],
            GroupKeys = join.Kind == JoinKind.Full ? []
                : join.Kind == JoinKind.Left ? left.GroupKeys
                : Closure([.. left.GroupKeys, .. right.GroupKeys], equal),
        };
        bool isMissingWhole = right.Row.All(value => value is BoundColumn);
        switch (join.Kind)
        {
            case JoinKind.Inner or JoinKind.Cross:
                return joined with { From = $"{joined.From} ON {All(on)}", Conditions = [.. left.Conditions, .. right.Conditions], Keys = Closure([.. left.Keys, .. right.Keys], equal) };
            case JoinKind.Left when isMissingWhole:
                return joined with { From = $"{joined.From} ON {All([.. on, .. right.Conditions])}", Keys = [.. left.Keys, .. right.Keys] };
            case JoinKind.Full when isMissingWhole && left.Row.All(value => value is BoundColumn) && left.Conditions.Count + right.Conditions.Count == 0:
                return joined with { From = $"{joined.From} ON {All(on)}", Keys = [.. left.Keys, .. right.Keys], Order = [] };
            case JoinKind.Semi or JoinKind.Anti:
                string exists = $"{(join.Kind == JoinKind.Anti ? "NOT " : "")}EXISTS (SELECT 1 FROM {right.From} WHERE {All([.. on, .. right.Conditions])})";
                return left with { Conditions = [.. left.Conditions, exists] };
            default:
                return null;
        }
    }

    private static string All(List<string> conditions) => conditions.Count == 0 ? "true" : string.Join(" AND ", conditions);

    /// <summary>Columns that the conditions make equal, both ways. Equal values of a kind are written in one way: else the tables could not be spread.</summary>
    private static List<(BoundColumn, BoundColumn)> Equalities(IEnumerable<BoundExpression> conditions, IReadOnlyList<BoundExpression> row)
    {
        var equal = new List<(BoundColumn, BoundColumn)>();
        foreach (BoundExpression term in conditions)
        {
            if (PlacedRows.Over(term, row) is BoundComparison { Operator: ComparisonOperator.Equal } comparison
                && Conditions.Bare(comparison.Left) is BoundColumn left && Conditions.Bare(comparison.Right) is BoundColumn right && left.Type.Kind == right.Type.Kind)
            {
                equal.AddRange([(left, right), (right, left)]);
            }
        }

        return equal;
    }

    /// <summary>Rows that match are at the same place.</summary>
    private static bool AreTogether(PlacedRows left, PlacedRows right, List<(BoundColumn, BoundColumn)> equal) =>
        HaveSamePlaces(left, right) && (left.Table!.Replicaset is not null
            || left.Keys.Any(one => right.Keys.Any(other => one.Length == other.Length && one.Zip(other).All(equal.Contains))));

    private static bool HaveSamePlaces(PlacedRows left, PlacedRows right) => left.Table!.Spread!.HasPlacesOf(right.Table!.Spread!);

    /// <summary>Further keys: columns that are equal to those of a key in every row.</summary>
    private static List<BoundColumn[]> Closure(List<BoundColumn[]> keys, List<(BoundColumn, BoundColumn)> equal)
    {
        foreach (BoundColumn[] key in keys.ToArray())
        {
            BoundColumn?[] others = Array.ConvertAll(key, column => equal.Find(pair => pair.Item1.Equals(column)).Item2);
            if (!others.Contains(null))
            {
                keys.Add(others!);
            }
        }

        return keys;
    }
}
