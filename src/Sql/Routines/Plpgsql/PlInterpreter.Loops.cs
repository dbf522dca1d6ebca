using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Routines;

// Loops. Each kind is a sequence that sets the loop's variables before it yields for a round.
internal sealed partial class PlInterpreter
{
    private Flow RunLoop(PlLoop loop)
    {
        IEnumerable<bool> rounds = loop.Rounds switch
        {
            PlRange range => Rounds(range),
            PlRows rows => Rounds(rows),
            PlCursorRows cursor => Rounds(cursor),
            PlElements elements => Rounds(elements),
            _ => Rounds((PlWhile?)loop.Rounds),
        };
        (Flow flow, bool hasRun) = (Flow.Next, false);
        foreach (bool _ in rounds)
        {
            frame.Calls.CountStatement();
            (flow, hasRun) = (RunAll(loop.Body), true);
            flow = flow == Flow.Continue && wanted == loop.Label ? Flow.Next : flow;
            if (flow != Flow.Next)
            {
                break;
            }
        }

        if (loop.Rounds is PlCursorRows opened)
        {
            RunOnCursor(opened.Open.Slot, name => new CloseCursorStatement(name));
        }

        if (loop.Rounds is not (null or PlWhile))
        {
            SetFound(hasRun);
        }

        return flow == Flow.Exit && wanted == loop.Label ? Flow.Next : flow;
    }

    private IEnumerable<bool> Rounds(PlWhile? loop)
    {
        while (loop is null || Holds(loop.Condition))
        {
            yield return true;
        }
    }

    private IEnumerable<bool> Rounds(PlRange range)
    {
        (long from, long to) = (Bound(range.From, "lower bound"), Bound(range.To, "upper bound"));
        long step = range.Step is null ? 1 : Bound(range.Step, "BY value");
        if (step <= 0)
        {
            throw new DbException(SqlStates.InvalidParameterValue, "BY value of FOR loop must be greater than zero");
        }

        frame.Types[range.Slot] = Integer;
        for (long i = from; range.IsReverse ? i >= to : i <= to; i += range.IsReverse ? -step : step)
        {
            frame.Values[range.Slot] = Datum.Int(i);
            yield return true;
        }

        long Bound(RoutineSql sql, string what) =>
            frame.Evaluate(sql, Integer) is { IsNull: false } value ? value.AsInt : throw new DbException(SqlStates.NullValueNotAllowed, $"{what} of FOR loop cannot be null");
    }

    private IEnumerable<bool> Rounds(PlRows loop)
    {
        UtilityResult found = RunQuery(loop.Query, long.MaxValue);
        VariableType columns = VariableType.Of(found.Columns ?? throw NoRows(found));
        long size = found.Rows.Sum(row => StatementMemory.SizeOf(row));
        try
        {
            frame.Memory.Charge(size);
            if (found.Rows.Count == 0)
            {
                Assign(loop.Targets, null, columns);
            }

            foreach (Datum[] row in found.Rows)
            {
                Assign(loop.Targets, row, columns);
                yield return true;
            }
        }
        finally
        {
            frame.Memory.Release(size);
        }
    }

    private IEnumerable<bool> Rounds(PlCursorRows loop)
    {
        Open(loop.Open);
        Begin(body.Variables[loop.Slot]);
        string cursor = CursorName(loop.Open.Slot);
        Session.PinCursor(cursor, isPinned: true);
        try
        {
            while (RunOnCursor(loop.Open.Slot, Next) is { Rows: [var row] } fetched)
            {
                Assign([new PlTarget(loop.Slot, [])], row, VariableType.Of(fetched.Columns!));
                yield return true;
            }
        }
        finally
        {
            Session.PinCursor(cursor, isPinned: false);
        }

        static Statement Next(string name) => new FetchStatement(name, FetchDirection.Next, 1, IsMove: false);
    }

    private IEnumerable<bool> Rounds(PlElements loop)
    {
        (Datum value, SqlType type) = frame.Evaluate(loop.Array);
        DatumArray array = value.IsNull ? throw new DbException(SqlStates.NullValueNotAllowed, "FOREACH expression must not be null")
            : type.IsArray ? value.AsArray
            : throw new DbException(SqlStates.DatatypeMismatch, $"FOREACH expression must yield an array, not type {type.DisplayName}");
        CheckSlice(loop, array);
        int[] lengths = array.Lengths[^loop.Slice..];
        int size = lengths.Aggregate(1, (product, length) => product * length);
        for (int i = 0; i < array.Elements.Length; i += size)
        {
            Datum next = loop.Slice == 0 ? array.Elements[i] : Datum.Array(new DatumArray(array.ElementType, array.Elements[i..(i + size)], lengths, array.LowerBounds[^loop.Slice..]));
            if (loop.Targets.Count == 1)
            {
                Assign(loop.Targets[0], next, loop.Slice == 0 ? type.Element! : type);
            }
            else
            {
                Datum row = next.IsNull ? Datum.Record([]) : next;
                Assign(loop.Targets, row.AsRecord, VariableType.Of(row, SqlType.Record));
            }

            yield return true;
        }
    }

    private void CheckSlice(PlElements loop, DatumArray array)
    {
        if (loop.Slice > array.Lengths.Length)
        {
            throw new DbException(SqlStates.ArraySubscriptError, $"slice dimension ({loop.Slice}) is out of the valid range 0..{array.Lengths.Length}");
        }

        if (loop.Targets.Count > 1 && (array.ElementType.Kind != DatumKind.Record || loop.Slice > 0))
        {
            throw new DbException(SqlStates.DatatypeMismatch, "cannot assign non-composite value to a row variable");
        }

        if (loop.Targets is [{ Fields.Count: 0 } target] && frame.Types[target.Slot]!.Type.IsArray != loop.Slice > 0)
        {
            throw new DbException(
                SqlStates.DatatypeMismatch, loop.Slice > 0 ? "FOREACH ... SLICE loop variable must be of an array type" : "FOREACH loop variable must not be of an array type");
        }
    }
}
