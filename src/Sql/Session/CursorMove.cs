using Picodata.Core;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// FETCH and MOVE over rows in memory. The cursor stands on a row (1..n), before the first (0) or behind the last (n + 1).
/// </summary>
internal static class CursorMove
{
    /// <summary>True when the cursor has to go back, if only to give its row again.</summary>
    public static bool IsBackward(FetchStatement fetch, int at, int rows) => fetch.Direction switch
    {
        FetchDirection.Next or FetchDirection.ForwardAll => false,
        FetchDirection.First => at > 0,
        FetchDirection.Absolute => fetch.Count < 0 || (at > 0 && fetch.Count <= Math.Min(at, rows)),
        FetchDirection.Forward or FetchDirection.Relative or FetchDirection.Backward when fetch.Count == 0 => !fetch.IsMove && at > 0 && at <= rows,
        FetchDirection.Forward or FetchDirection.Relative => fetch.Count < 0,
        FetchDirection.Backward => fetch.Count > 0,
        FetchDirection.BackwardAll => !fetch.IsMove || at > 0,
        _ => true,
    };

    /// <summary>
    /// pg_cursors.is_scrollable without SCROLL or NO SCROLL. PostgreSQL can go back in what is sorted, or read from one source as it is there; clients that ask are told the same,
    /// though such a cursor can always go back here.
    /// </summary>
    public static bool IsScrollable(BoundQuery? query)
    {
        StackGuard.Check();
        return query is null || (query.LockedTables.Count == 0 && query.Body switch
        {
            BoundSelect { From: null } or BoundSelect { IsGrouped: true, GroupBy.Count: 0 } => false,
            _ when query.OrderBy.Count > 0 => true,
            BoundSelect { IsGrouped: false, IsDistinct: false, DistinctOn.Count: 0, HasWindows: false, HasSetReturning: false, From: BoundLeaf from } =>
                from is not BoundSubquerySource inner || IsScrollable(inner.Query),
            BoundValues values => values.Rows.Count > 1,
            _ => false,
        });
    }

    /// <summary>The rows that are given, and where the cursor stands afterwards.</summary>
    public static (List<Datum[]> Rows, int At) Run(FetchStatement fetch, List<Datum[]> rows, int at) => fetch.Direction switch
    {
        FetchDirection.Next => Forward(rows, at, 1),
        FetchDirection.Prior => Backward(rows, at, 1),
        FetchDirection.First => To(rows, 1),
        FetchDirection.Last => To(rows, rows.Count),
        FetchDirection.Absolute => To(rows, fetch.Count < 0 ? rows.Count + 1 + fetch.Count : fetch.Count),
        FetchDirection.Relative => To(rows, at + fetch.Count),
        FetchDirection.ForwardAll => Forward(rows, at, long.MaxValue),
        FetchDirection.BackwardAll => Backward(rows, at, long.MaxValue),
        FetchDirection.Forward when fetch.Count < 0 => Backward(rows, at, Negated(fetch.Count)),
        FetchDirection.Backward when fetch.Count < 0 => Forward(rows, at, Negated(fetch.Count)),
        _ when fetch.Count == 0 => To(rows, at),
        FetchDirection.Backward => Backward(rows, at, fetch.Count),
        _ => Forward(rows, at, fetch.Count),
    };

    private static long Negated(long count) => count == long.MinValue ? long.MaxValue : -count;

    private static (List<Datum[]> Rows, int At) Forward(List<Datum[]> rows, int at, long count)
    {
        int first = Math.Min(at, rows.Count);
        int taken = (int)Math.Min(count, rows.Count - first);
        return (rows.GetRange(first, taken), taken < count ? rows.Count + 1 : first + taken);
    }

    private static (List<Datum[]> Rows, int At) Backward(List<Datum[]> rows, int at, long count)
    {
        int before = Math.Max(0, at - 1);
        int taken = (int)Math.Min(count, before);
        List<Datum[]> found = rows.GetRange(before - taken, taken);
        found.Reverse();
        return (found, taken < count ? 0 : before - taken + 1);
    }

    private static (List<Datum[]> Rows, int At) To(List<Datum[]> rows, long place) =>
        place < 1 ? ([], 0) : place > rows.Count ? ([], rows.Count + 1) : ([rows[(int)place - 1]], (int)place);
}
