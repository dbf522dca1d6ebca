using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>What conditions say about one column: values that it must equal, lists, bounds.</summary>
internal readonly record struct ColumnTerm(
    int Ordinal, ComparisonOperator Operator, BoundExpression Value, IReadOnlyList<BoundExpression>? In, bool IsArray,
    BoundExpression Source)
{
    /// <summary>Of a row comparison: the columns and values after this one.</summary>
    public (int Ordinal, BoundExpression Value, string? Locale)[]? Further { get; init; }

    /// <summary>Of a bound: the language in whose order it is one; null for code points.</summary>
    public string? Locale { get; init; }
}

/// <summary>Tells which conditions and orders an index can serve.</summary>
internal static class IndexMatching
{
    /// <summary>The cost of finding one key in a tree.</summary>
    public const double DescentCost = 3;

    /// <summary>All rows come in the order of the primary key, ascending as it is defined.</summary>
    public static bool IsPrimaryOrder(BoundTableSource table, OrderWish wish, List<ColumnTerm> terms, out bool reverse)
    {
        reverse = false;
        return table.Table.PrimaryIndex is { IsUsable: true } primary
            && MatchesOrder(table, primary, 0, wish, terms, out reverse, out bool movesNulls) && !movesNulls;
    }

    public static bool NeedsReverse(BoundTableSource table, OrderWish wish, List<ColumnTerm> terms) =>
        IsPrimaryOrder(table, wish, terms, out bool reverse) && reverse;

    /// <summary>True when a scan of the index can find every row that the terms select. A partial one needs its predicate's term.</summary>
    public static bool HasAllRows(TableIndex index, List<ColumnTerm> terms) =>
        index.IsUsable && (!index.IsPartial || FindEqual(terms, index.Parts[0].Ordinal) >= 0);

    public static Access? FindPoint(IReadOnlyList<TableIndex> indexes, List<ColumnTerm> terms)
    {
        foreach (TableIndex index in indexes)
        {
            if (!index.IsUnique || !index.IsUsable || index.Parts.Count > terms.Count)
            {
                continue;
            }

            var key = new BoundExpression[index.Parts.Count];
            var answered = new BoundExpression[key.Length];
            int found = 0;
            for (; found < key.Length; found++)
            {
                int term = FindEqual(terms, index.Parts[found].Ordinal);
                if (term < 0)
                {
                    break;
                }

                key[found] = terms[term].Value;
                answered[found] = terms[term].Source;
            }

            if (found == key.Length)
            {
                return new Access
                {
                    Index = index,
                    Range = new IndexRange(key),
                    IsPoint = true,
                    Answered = answered,
                    Scanned = 1,
                    Cost = DescentCost,
                };
            }
        }

        return null;
    }

    public static int FindEqual(List<ColumnTerm> terms, int ordinal)
    {
        for (int i = 0; i < terms.Count; i++)
        {
            if (terms[i].Ordinal == ordinal && terms[i].Operator == ComparisonOperator.Equal
                && terms[i].In is null && !terms[i].IsArray)
            {
                return i;
            }
        }

        return -1;
    }

    /// <summary>Where ICU is missing, a tree with a language is in the order of code points, and serves neither order.</summary>
    public static bool HasOrder(IndexPart part, string? locale) =>
        part.Locale == locale && (locale is null || Storage.Collator.Find(locale) is not null);

    public static BoundColumn? OwnColumn(BoundExpression e, BoundRange range) =>
        Conditions.Bare(e) is BoundColumn column && ReferenceEquals(column.Range, range) ? column : null;

    public static bool IsFixed(BoundExpression value, BoundRange range, BoundColumn column) =>
        value.Type.Kind == column.Type.Kind && Conditions.IsFixedFor(value, range);

    /// <summary>
    /// True when an index gives the wished order, forwards or in reverse. Parts that an equality fixes may be passed over. In an
    /// index NULL is lowest; a column that is never NULL in the wanted rows fits both ways.
    /// </summary>
    /// <param name="movesNulls">The order needs <see cref="IndexRange.MovesNulls"/>.</param>
    public static bool MatchesOrder(
        BoundTableSource table, TableIndex index, int fixedParts, OrderWish wish, List<ColumnTerm> terms, out bool reverse,
        out bool movesNulls)
    {
        (reverse, movesNulls) = (false, false);
        bool isSet = false;
        int part = 0;

        // a unique key settles the order of its own table's columns, not of those that are joined to it
        bool areAllOwn = wish.Keys.All(key => OwnColumn(Collations.Inside(key.Expression).Value, table.Range) is not null);
        foreach (BoundSortKey key in wish.Keys)
        {
            (BoundExpression value, string? locale) = Collations.Inside(key.Expression);
            if (OwnColumn(value, table.Range) is not { } column)
            {
                return false;
            }

            if (FindEqual(terms, column.Column) >= 0)
            {
                continue;
            }

            while (part < index.Parts.Count && index.Parts[part].Ordinal != column.Column
                && (part < fixedParts || FindEqual(terms, index.Parts[part].Ordinal) >= 0))
            {
                part++;
            }

            if (part >= index.Parts.Count)
            {
                return areAllOwn && isSet && index.IsUnique && index.Parts.All(p => !table.Table.Columns[p.Ordinal].IsNullable);
            }

            if (index.Parts[part].Ordinal != column.Column || !HasOrder(index.Parts[part], locale))
            {
                return false;
            }

            bool isReverse = index.Parts[part].Descending != key.Descending;
            bool nullsFit = !table.Table.Columns[column.Column].IsNullable || key.NullsFirst != key.Descending
                || terms.Exists(term => term.Ordinal == column.Column);
            if ((!nullsFit && part != fixedParts) || (isSet && isReverse != reverse))
            {
                return false;
            }

            (reverse, movesNulls) = (isReverse, movesNulls || !nullsFit);
            isSet = true;
            part++;
        }

        return true;
    }
}
