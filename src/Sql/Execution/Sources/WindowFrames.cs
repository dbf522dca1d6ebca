using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// One partition as one window call sees it: rows in window order, peers, and the frame of each row.
/// Offsets of a frame are checked: 22004 for NULL, 22013 for a negative one.
/// </summary>
internal sealed class WindowPartition : IWindowRows
{
    private readonly IWindowInput rows;
    private readonly WindowCallShape call;
    private readonly ExecutionContext context;
    private readonly WindowPeers peers;
    private readonly Datum[] arguments;
    private readonly Datum startOffset;
    private readonly Datum endOffset;
    private (int Rows, int Bound) rangeStart, rangeEnd;

    public WindowPartition(IWindowInput rows, WindowPeers peers, WindowCallShape call, ExecutionContext context)
    {
        this.rows = rows;
        this.peers = peers;
        this.call = call;
        this.context = context;
        Count = peers.Rows;
        arguments = call.Aggregate is null ? [] : new Datum[call.ArgumentCount];
        startOffset = Offset(call.Frame.StartOffset, "starting");
        endOffset = Offset(call.Frame.EndOffset, "ending");
    }

    public int Count { get; }

    public Datum Argument(int row, int index) => rows.Argument(row, index);

    public int PeerStart(int row) => peers.StartOf(peers.GroupOf(row));

    public int PeerEnd(int row) => peers.StartOf(peers.GroupOf(row) + 1);

    public int PeerGroup(int row) => peers.GroupOf(row);

    public int FrameStart(int row) => Math.Clamp(Bound(row, call.Frame.StartKind, startOffset, true), 0, Count);

    public int FrameEnd(int row) => Math.Clamp(Bound(row, call.Frame.EndKind, endOffset, false), 0, Count);

    public int FrameCount(int row) => Pieces(row).Sum(piece => piece.Count);

    public int FrameRow(int row, long place)
    {
        foreach ((int start, int count) in Pieces(row))
        {
            if (place >= 0 && place < count)
            {
                return start + (int)place;
            }

            place -= count;
        }

        return -1;
    }

    /// <summary>The runs of rows that EXCLUDE leaves of a frame.</summary>
    private (int Start, int Count)[] Pieces(int row)
    {
        int start = FrameStart(row), end = FrameEnd(row);
        (int, int) Within(int from, int to) => (Math.Max(from, start), Math.Max(0, Math.Min(to, end) - Math.Max(from, start)));
        return call.Frame.Exclusion switch
        {
            FrameExclusion.CurrentRow => [Within(0, row), Within(row + 1, Count)],
            FrameExclusion.Group => [Within(0, PeerStart(row)), Within(PeerEnd(row), Count)],
            FrameExclusion.Ties => [Within(0, PeerStart(row)), Within(row, row + 1), Within(PeerEnd(row), Count)],
            _ => [Within(0, Count)],
        };
    }

    private static bool IsNaN(in Datum value) =>
        value.Kind == DatumKind.Double ? double.IsNaN(value.AsDouble) : value.Kind == DatumKind.Numeric && value.AsNumeric.IsNaN;

    private Datum Offset(Evaluator? offset, string which)
    {
        if (offset is null)
        {
            return Datum.Null;
        }

        Datum value = offset.Evaluate([], context);
        if (value.IsNull)
        {
            throw new DbException(SqlStates.NullValueNotAllowed, $"frame {which} offset must not be null");
        }

        if (IsNaN(value) || DatumComparer.Compare(value, value.Kind == DatumKind.Interval ? Datum.Interval(new Interval(0, 0, 0)) : Datum.Int(0)) < 0)
        {
            throw new DbException(SqlStates.InvalidPrecedingOrFollowingSize, $"frame {which} offset must not be negative");
        }

        return value;
    }

    private int Bound(int row, FrameBoundKind kind, in Datum offset, bool isStart) => kind switch
    {
        FrameBoundKind.UnboundedPreceding => 0,
        FrameBoundKind.UnboundedFollowing => Count,
        FrameBoundKind.CurrentRow when call.Frame.Mode == FrameMode.Rows => isStart ? row : row + 1,
        FrameBoundKind.CurrentRow => isStart ? PeerStart(row) : PeerEnd(row),
        _ => call.Frame.Mode switch
        {
            FrameMode.Rows => RowsAway(row, kind, offset.AsInt) + (isStart ? 0 : 1),
            FrameMode.Groups => GroupsAway(row, kind, offset.AsInt, isStart),
            _ => RangeBound(row, kind, offset, isStart),
        },
    };

    /// <summary>
    /// As in PostgreSQL, a bound never goes back from row to row. By value it could: a month before noon of March 31 is earlier than a month before the evening of March 30.
    /// </summary>
    private int RangeBound(int row, FrameBoundKind kind, in Datum offset, bool isStart)
    {
        ref (int Rows, int Bound) known = ref isStart ? ref rangeStart : ref rangeEnd;
        for (; known.Rows <= row; known.Rows++)
        {
            Advance(known.Rows, ref known.Bound, kind, offset, isStart);
        }

        return known.Bound;
    }

    private int RowsAway(int row, FrameBoundKind kind, long distance)
    {
        long bounded = Math.Min(distance, Count + 1L);
        return (int)(kind == FrameBoundKind.Preceding ? row - bounded : row + bounded);
    }

    private int GroupsAway(int row, FrameBoundKind kind, long distance, bool isStart)
    {
        int groups = peers.Groups;
        long bounded = Math.Min(distance, groups + 1L);
        long group = kind == FrameBoundKind.Preceding ? peers.GroupOf(row) - bounded : peers.GroupOf(row) + bounded;
        long mark = isStart ? group : group + 1;
        return mark < 0 ? 0 : mark > groups ? Count : peers.StartOf((int)mark);
    }

    /// <summary>RANGE with an offset: moves a bound on to the first row within the distance, or to the first row beyond it.</summary>
    private void Advance(int row, ref int bound, FrameBoundKind kind, in Datum offset, bool isStart)
    {
        Datum key = rows.OrderKey(row);
        if (key.IsNull)
        {
            bound = Math.Max(bound, isStart ? PeerStart(row) : PeerEnd(row));
            return;
        }

        bool up = (kind == FrameBoundKind.Following) != call.Frame.Descending;
        ResolvedFunction function = (up ? call.Frame.Add : call.Frame.Subtract)
            ?? throw new DbException(SqlStates.FeatureNotSupported, "RANGE with offset PRECEDING/FOLLOWING is not supported for this column type");
        Datum limit = Moved(function, key, offset, up, isLeast: isStart != call.Frame.Descending);
        for (; bound < Count && IsBefore(rows.OrderKey(bound), limit, isStart); bound++)
        {
            context.CheckCancelled();
        }
    }

    /// <summary>The key moved by an offset. Integers do not overflow, and times do not go round midnight.</summary>
    /// <param name="isLeast">The result is the frame's least value, not its greatest.</param>
    private Datum Moved(ResolvedFunction function, in Datum key, in Datum offset, bool up, bool isLeast)
    {
        if (key.Kind == DatumKind.Int)
        {
            Int128 exact = key.AsInt + (up ? offset.AsInt : -(Int128)offset.AsInt);
            return exact == (long)exact ? Datum.Int((long)exact) : Datum.Numeric(new Numeric(exact, 0));
        }

        if (key.Kind == DatumKind.Time)
        {
            return Datum.Time(key.AsMicroseconds + ((up ? 1 : -1) * Math.Clamp(offset.AsInterval.Microseconds, 0, 2 * Types.Calendar.MicrosPerDay)));
        }

        // an infinite distance from infinity reaches every number
        Datum limit = function.Invoke([key, offset], context.Evaluation);
        return IsNaN(limit) && !IsNaN(key) ? Datum.Double(isLeast ? double.NegativeInfinity : double.PositiveInfinity) : limit;
    }

    /// <summary>True when a row with this key stands before the bound (start: key before the limit; end: key not behind it).</summary>
    private bool IsBefore(in Datum key, in Datum limit, bool isStart)
    {
        if (key.IsNull)
        {
            return call.Frame.NullsFirst;
        }

        int comparison = DatumComparer.Compare(key, limit);
        int inOrder = call.Frame.Descending ? -comparison : comparison;
        return isStart ? inOrder < 0 : inOrder <= 0;
    }

    /// <summary>True when the frame of <paramref name="row"/> leaves <paramref name="other"/> out.</summary>
    public bool IsExcluded(int row, int other) => call.Frame.Exclusion switch
    {
        FrameExclusion.CurrentRow => other == row,
        FrameExclusion.Group => peers.GroupOf(row) == peers.GroupOf(other),
        FrameExclusion.Ties => other != row && peers.GroupOf(row) == peers.GroupOf(other),
        _ => false,
    };

    /// <summary>The call's result for each row in turn.</summary>
    public IEnumerable<Datum> Compute() => call.Aggregate is null ? ComputeFunction(call.Function!.Window!)
        : call.Frame is { IsRunning: false, Exclusion: FrameExclusion.None }
            && call.Aggregate.NewState(context.Evaluation).Sliding() is { } sliding
            ? Slide(sliding)
            : ComputeAggregate();

    private IEnumerable<Datum> ComputeFunction(WindowBody body)
    {
        for (int row = 0; row < Count; row++)
        {
            context.CheckCancelled();
            yield return body(this, row);
        }
    }

    private IEnumerable<Datum> ComputeAggregate()
    {
        Datum result = Datum.Null;
        AggregateState? state = null;
        int from = 0;
        int to = 0;
        for (int row = 0; row < Count; row++)
        {
            context.CheckCancelled();
            int start = FrameStart(row);
            int end = Math.Max(start, FrameEnd(row));
            bool same = row > 0 && start == from && end == to && call.Frame.Exclusion == FrameExclusion.None;
            if (same)
            {
                yield return result;
                continue;
            }

            if (state is null || !call.Frame.IsRunning || end < to)
            {
                state = call.Aggregate!.NewState(context.Evaluation);
                to = start;
            }

            for (; to < end; to++)
            {
                if (ArgumentsOf(row, to) is { } values)
                {
                    state.Accumulate(values);
                }
            }

            from = start;
            to = end;
            yield return result = state.Finish();
        }
    }

    /// <summary>Bounds of frames never go back from row to row: each row comes into the frame once, and leaves it once.</summary>
    private IEnumerable<Datum> Slide(SlidingState state)
    {
        int from = 0, to = 0;
        for (int row = 0; row < Count; row++)
        {
            int start = FrameStart(row), end = Math.Max(start, FrameEnd(row));
            for (; to < end; to++)
            {
                if (ArgumentsOf(row, to) is { } values)
                {
                    state.Accumulate(values);
                }
            }

            for (; from < start; from++)
            {
                if (ArgumentsOf(row, from) is { } values)
                {
                    state.Retract(values);
                }
            }

            yield return state.Finish();
        }
    }

    /// <summary>Null for a row that does not count in the frame of <paramref name="row"/>.</summary>
    private Datum[]? ArgumentsOf(int row, int other)
    {
        context.CheckCancelled();
        if (IsExcluded(row, other) || !rows.PassesFilter(other))
        {
            return null;
        }

        for (int i = 0; i < arguments.Length; i++)
        {
            arguments[i] = rows.Argument(other, i);
        }

        return !call.Aggregate!.IsStrict || !RowEquality.HasNull(arguments) ? arguments : null;
    }
}
