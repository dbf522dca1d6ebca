using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// The rows that one FETCH or MOVE passes. The cursor is on a row (1..n), before the first (0) or after the last (n + 1).
/// </summary>
/// <param name="First">The index of the first row that is passed, from 0.</param>
/// <param name="Step">1 forward, -1 backward.</param>
/// <param name="At">Where the cursor stands afterwards.</param>
internal readonly record struct CursorMove(int First, int Count, int Step, int At)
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

    public static CursorMove Of(FetchStatement fetch, int rows, int at) => fetch.Direction switch
    {
        FetchDirection.Next => Forward(rows, at, 1),
        FetchDirection.Prior => Backward(at, 1),
        FetchDirection.First => To(rows, 1),
        FetchDirection.Last => To(rows, rows),
        FetchDirection.Absolute => To(rows, fetch.Count < 0 ? rows + 1 + fetch.Count : fetch.Count),
        FetchDirection.Relative => To(rows, at + fetch.Count),
        FetchDirection.ForwardAll => Forward(rows, at, long.MaxValue),
        FetchDirection.BackwardAll => Backward(at, long.MaxValue),
        FetchDirection.Forward when fetch.Count < 0 => Backward(at, Negated(fetch.Count)),
        FetchDirection.Backward when fetch.Count < 0 => Forward(rows, at, Negated(fetch.Count)),
        _ when fetch.Count == 0 => To(rows, at),
        FetchDirection.Backward => Backward(at, fetch.Count),
        _ => Forward(rows, at, fetch.Count),
    };

    /// <summary>The rows that are passed, out of all rows of the cursor.</summary>
    public IReadOnlyList<Datum[]> RowsOf(IReadOnlyList<Datum[]> all)
    {
        if (all is ResultRange stored)
        {
            return stored.Part(First, Count, Step);
        }

        var passed = new Datum[Count][];
        for (int i = 0; i < Count; i++)
        {
            passed[i] = all[First + (i * Step)];
        }

        return passed;
    }

    private static long Negated(long count) => count == long.MinValue ? long.MaxValue : -count;

    private static CursorMove Forward(int rows, int at, long count)
    {
        int first = Math.Min(at, rows);
        int taken = (int)Math.Min(count, rows - first);
        return new CursorMove(first, taken, 1, taken < count ? rows + 1 : first + taken);
    }

    private static CursorMove Backward(int at, long count)
    {
        int before = Math.Max(0, at - 1);
        int taken = (int)Math.Min(count, before);
        return new CursorMove(before - 1, taken, -1, taken < count ? 0 : before - taken + 1);
    }

    private static CursorMove To(int rows, long place) =>
        place < 1 ? new(0, 0, 1, 0) : place > rows ? new(0, 0, 1, rows + 1) : new((int)place - 1, 1, 1, (int)place);
}
