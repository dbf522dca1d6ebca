using Picodata.Core;
using Picodata.Sql.Plans;
using static Picodata.Sql.IndexMatching;

namespace Picodata.Sql;

// How one table is read: by a unique key, by a part of an index, or all of it.
public sealed partial class Planner
{
    private const double RowCost = 1, FilterCost = 0.1;

    /// <summary>The best access to a table under conditions that read no other unit.</summary>
    internal Access ChooseAccess(BoundTableSource table, IReadOnlyList<BoundExpression> conditions, OrderWish? wish)
    {
        if (StackGuard.Checked(table).Table.IsRouted)
        {
            return Partitions.AccessOf(table, conditions, wish);
        }

        Access best = ChooseTreeAccess(table, conditions, wish);
        if (best.IsPoint || !LookupChoice.MayApply(table, conditions))
        {
            return best;
        }

        var lookups = new LookupChoice(table, Partitions.RowsOf(table.Table), terms => ChooseTreeAccess(table, terms, null));
        NoteParameters(lookups.Keys.SelectMany(key => key.Own.All), conditions);
        return lookups.Narrow(best, conditions);
    }

    private Access ChooseTreeAccess(BoundTableSource table, IReadOnlyList<BoundExpression> conditions, OrderWish? wish)
    {
        List<ColumnTerm> terms = IndexTerms(table, conditions);
        if (table.IndexedBy is null && wish is null && FindPoint(IndexesOf(table.Table), terms) is { } point)
        {
            return point;
        }

        double rows = Math.Max(1, Partitions.RowsOf(table.Table));
        double passing = wish is null ? rows : rows * ShareOf(conditions, rows);
        bool isOrderable = wish is not null && IsPrimaryOrder(table, wish, terms, out _);
        var best = new Access
        {
            Scanned = rows,
            Cost = (rows * RowCost) + (rows * FilterCost * conditions.Count) + SortCost(wish, isOrderable, rows, passing),
            IsOrdered = isOrderable && !NeedsReverse(table, wish!, terms),
        };
        foreach (TableIndex index in IndexesOf(table.Table))
        {
            if (IndexMatching.HasAllRows(index, terms) && (table.IndexedBy is null || table.IndexedBy == index))
            {
                Access candidate = IndexAccess(table, index, terms, conditions, wish, rows, passing);
                if (candidate.Cost < best.Cost || table.IndexedBy == index)
                {
                    best = candidate;
                }
            }
        }

        return best;
    }

    private static double SortCost(OrderWish? wish, bool ordered, double scanned, double passing)
    {
        if (wish is null || ordered)
        {
            return 0;
        }

        double kept = Math.Min(passing, wish.Limit);
        return passing * Math.Log2(Math.Max(2, kept)) * 0.3;
    }

    private Access IndexAccess(
        BoundTableSource table, TableIndex index, List<ColumnTerm> terms, IReadOnlyList<BoundExpression> conditions, OrderWish? wish, double rows, double passing)
    {
        var equal = new List<BoundExpression>();
        var answered = new List<BoundExpression>();
        double scanned = rows;
        int part = 0;
        for (; part < index.Parts.Count; part++)
        {
            int term = FindEqual(terms, index.Parts[part].Ordinal);
            if (term < 0)
            {
                break;
            }

            equal.Add(terms[term].Value);
            answered.Add(terms[term].Source);
            scanned *= KnownShare(terms[term].Source, rows) ?? GuessedShare(index, part, rows);
        }

        bool isWhole = index.IsUnique && part == index.Parts.Count;
        IndexRange range = part < index.Parts.Count ? NextPart(index, terms, equal, answered, rows, ref scanned) : new IndexRange(equal);
        scanned = isWhole ? 1 : Math.Max(1, scanned);
        bool isMany = range.In is not null || range.InArray is not null;
        (bool reverse, bool movesNulls) = (false, false);

        // The values of a list are visited in the order of code points.
        bool ordered = wish is not null && !(isMany && index.Parts[part].Locale is not null) && !HasForeignOrder(table, index)
            && MatchesOrder(table, index, equal.Count, OverKeyFields(table, index, wish), terms, out reverse, out movesNulls)
            && (!movesNulls || MayMoveNulls(table, conditions));

        passing = Math.Min(passing, scanned);
        double read = ordered && wish!.Limit < passing ? Math.Min(scanned, wish.Limit * scanned / Math.Max(1, passing)) : scanned;
        int others = Math.Max(0, conditions.Count - answered.Count);
        return new Access
        {
            Index = index,
            Range = ordered && movesNulls ? range with { MovesNulls = true } : range,
            IsDescending = ordered && reverse,
            IsPoint = isWhole && !isMany,
            Answered = answered,
            Scanned = scanned,
            IsOrdered = ordered,
            Cost = DescentCost + (read * RowCost * 1.05) + (read * FilterCost * others) + SortCost(wish, ordered, scanned, passing),
        };
    }

    /// <summary>Fragments cannot name the order of a tree with a language. The owners plan their part again, and use it.</summary>
    private bool HasForeignOrder(BoundTableSource table, TableIndex index) =>
        index.Parts.Any(part => part.Locale is not null) && spreadTables?.IsSpread(table.Table) == true;

    /// <summary>
    /// A lookup gives its rows in the index's own order. The sort of a spread table goes to the owners, who plan it again.
    /// </summary>
    private bool MayMoveNulls(BoundTableSource table, IReadOnlyList<BoundExpression> conditions) =>
        !LookupChoice.MayApply(table, conditions) && spreadTables?.IsSpread(table.Table) != true;

    /// <summary>Share of the rows that one value of a part leaves, where there are no statistics. The first part of a partial index only says that a row is in it.</summary>
    private static double GuessedShare(TableIndex index, int part, double rows) =>
        index.IsPartial && part == 0 ? Selectivity.OfRange : index.Parts[part] == index.PartOf(0) ? Selectivity.OfIndexEqual(rows) : Selectivity.OfFurtherPart;

    /// <summary>A list or bounds on the first part without an equality.</summary>
    private IndexRange NextPart(
        TableIndex index, List<ColumnTerm> terms, List<BoundExpression> equal, List<BoundExpression> answered, double rows, ref double scanned)
    {
        IndexPart part = index.Parts[equal.Count];
        foreach (ColumnTerm term in terms)
        {
            if (term.Ordinal == part.Ordinal && (term.In is not null || term.IsArray))
            {
                answered.Add(term.Source);
                scanned *= KnownShare(term.Source, rows) ?? Math.Min(1, (term.In?.Count ?? 10) * GuessedShare(index, equal.Count, rows));
                return new IndexRange(equal, term.In, term.IsArray ? term.Value : null);
            }
        }

        ScanBound? lower = null, upper = null;
        foreach (ColumnTerm term in terms)
        {
            if (term.Ordinal != part.Ordinal || term.Operator == ComparisonOperator.Equal || !HasOrder(part, term.Locale))
            {
                continue;
            }

            bool isLower = term.Operator is ComparisonOperator.Greater or ComparisonOperator.GreaterOrEqual;
            bool inclusive = term.Operator is ComparisonOperator.GreaterOrEqual or ComparisonOperator.LessOrEqual;
            if (isLower && lower is null)
            {
                lower = new ScanBound(term.Value, inclusive) { Further = FurtherValues(term, index, equal.Count) };
            }
            else if (!isLower && upper is null)
            {
                upper = new ScanBound(term.Value, inclusive) { Further = FurtherValues(term, index, equal.Count) };
            }
            else
            {
                continue;
            }

            answered.Add(term.Source);
        }

        scanned *= ShareOf(answered.Skip(equal.Count), rows);
        return new IndexRange(equal, null, null, lower, upper);
    }

    /// <summary>The scan node of a table unit, decoding what is still read.</summary>
    private Built BuildScan(Unit unit, Access access)
    {
        BoundTableSource table = unit.Table!;
        if (table.Table.IsRouted)
        {
            return new PartitionScanPlan(this, table, unit.Local, UsedOrdinals(table.Range)).Build(access.Wish, new(unit.Rows, access.Cost));
        }

        var rest = new List<BoundExpression>(unit.Local.Count);
        foreach (BoundExpression condition in unit.Local)
        {
            if (access.Answered.Contains(condition))
            {
                Uncount(condition, table.Range);
            }
            else
            {
                rest.Add(condition);
            }
        }

        var layout = new Layout();
        List<int> ordinals = UsedOrdinals(table.Range);
        foreach (int ordinal in ordinals)
        {
            layout.Add(new BoundColumn(table.Range, ordinal, table.Range.Columns[ordinal].Type));
        }

        BoundExpression? filter = Conditions.Join(rest) is { } condition2 ? Translate(condition2, layout) : null;
        PlanNode node = ScanNode(table, access, ordinals, filter);
        if (rest.Exists(Conditions.IsNever))
        {
            node = new EmptyNode(node.Columns);
        }
        else if (table.Policy is not null && node is TableScanNode scan)
        {
            node = scan with { Guards = rest.Count(Conditions.Terms(table.Policy).Contains), HasPolicy = true };
        }

        return new Built(node with { Estimate = new PlanEstimate(unit.Rows, access.Cost) }, layout);
    }

    internal TableScanNode ScanNode(BoundTableSource table, Access access, List<int> ordinals, BoundExpression? filter)
    {
        var empty = new Layout(0);
        IndexRange range = access.Range.Map(e => Translate(e, empty));
        TableScanNode scan = access.Index is null ? new FullScanNode(table.Table, table.Range.Alias, ordinals, filter)
            : access.IsPoint ? new PointGetNode(table.Table, table.Range.Alias, access.Index, range.Equal, ordinals, filter)
            : new IndexScanNode(table.Table, table.Range.Alias, access.Index, range, access.IsDescending, ordinals, filter);
        return access.Lookup is null ? scan : scan with { Lookup = access.Lookup.Map(e => Translate(e, empty)) };
    }
}
