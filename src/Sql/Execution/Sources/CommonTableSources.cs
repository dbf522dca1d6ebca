using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>A common table as plans know it.</summary>
/// <param name="State">Number of its <see cref="CommonTableRows"/> in the execution.</param>
/// <param name="Plan">Its plan; null for the work table of a recursive union.</param>
/// <param name="IsStreamed">See <see cref="CommonTable.IsStreamed"/>.</param>
internal sealed record CommonTableShape(int State, CompiledNode? Plan, bool IsStreamed = false);

/// <summary>Rows of a common table in one execution: read from its plan as far as a scan has come.</summary>
/// <param name="source">Null for the work table of a recursive union.</param>
/// <param name="isStreamed">Rows are passed on and not kept, until one is asked for again.</param>
internal sealed class CommonTableRows(RowSource? source, int width, ExecutionContext context, bool isStreamed = false)
{
    private PagedRows kept = new(width, context);
    private bool complete;
    private int passed;

    /// <summary>Copies the row at a position. Returns false after the last row.</summary>
    public bool TryRead(int place, Span<Datum> row)
    {
        if (isStreamed && place == passed)
        {
            complete = complete || !source!.MoveNext();
            passed += complete ? 0 : 1;
            (complete ? [] : source!.Current).CopyTo(row);
            return !complete;
        }

        if (isStreamed)
        {
            isStreamed = false;
            Restart();
        }

        while (place >= kept.Count)
        {
            if (complete = complete || source?.MoveNext() != true)
            {
                return false;
            }

            context.CheckCancelled();
            kept.Add(source!.Current);
        }

        kept[place].CopyTo(row);
        return true;
    }

    /// <summary>Replaces the rows of a work table. Returns the former list, emptied.</summary>
    public PagedRows Exchange(PagedRows rows)
    {
        kept.Clear();
        (kept, rows) = (rows, kept);
        return rows;
    }

    /// <summary>Forgets the rows, because the plan may give others now.</summary>
    public void Restart()
    {
        kept.Clear();
        complete = false;
        passed = 0;
        source?.Rescan();
    }
}

/// <summary>The body of WITH. A rescan restarts the common tables that depend on an outer row.</summary>
internal sealed class WithSource(RowSource body, CommonTableRows[] dependent) : RowSource(body.Width)
{
    internal override bool RowsStay => body.RowsStay;

    public override bool MoveNext()
    {
        bool found = body.MoveNext();
        Row = body.Row;
        return found;
    }

    internal override void Rescan()
    {
        foreach (CommonTableRows table in dependent)
        {
            table.Restart();
        }

        body.Rescan();
    }

    public override void Dispose() => body.Dispose();
}

/// <summary>Rows of a common table or of the round before.</summary>
internal sealed class CommonTableScanSource(int state, int width, ExecutionContext context) : RowSource(width)
{
    private readonly Datum[] row = new Datum[width];
    private int next;

    public override bool MoveNext()
    {
        if (!((CommonTableRows)context.States[state]!).TryRead(next, row))
        {
            return false;
        }

        next++;
        Row = row;
        return true;
    }

    internal override void Rescan() => next = 0;
}

/// <summary>WITH RECURSIVE: the first rows, then round after round. Rounds can spill, but the rows that UNION has seen cannot.</summary>
internal sealed class RecursiveUnionSource(RowSource initial, RowSource step, int state, bool distinct, ExecutionContext context)
    : RowSource(initial.Width)
{
    private readonly HashSet<Datum[]> seen = new(RowEquality.Instance);
    private readonly MemoryAccount account = new(context.Memory);
    private PagedRows round = new(initial.Width, context);
    private bool inSteps;
    private bool stepStarted;

    internal override bool RowsStay => distinct;

    public override bool MoveNext()
    {
        while (true)
        {
            RowSource source = inSteps ? step : initial;
            while (source.MoveNext())
            {
                context.CheckCancelled();
                Row = distinct ? KeptRows.Take(source) : source.Row;
                if (!distinct || seen.Add(Row))
                {
                    account.Charge(distinct ? StatementMemory.SizeOf(Row) + 16 : 0);
                    round.Add(Current);
                    return true;
                }
            }

            if (round.Count == 0)
            {
                return false;
            }

            NextRound();
        }
    }

    private void NextRound()
    {
        round = ((CommonTableRows)(context.States[state] ??= new CommonTableRows(null, Width, context))).Exchange(round);
        inSteps = true;
        if (stepStarted)
        {
            step.Rescan();
        }

        stepStarted = true;
    }

    internal override void Rescan()
    {
        Forget();
        inSteps = false;
        initial.Rescan();
    }

    public override void Dispose()
    {
        Forget();
        initial.Dispose();
        step.Dispose();
    }

    private void Forget()
    {
        seen.Clear();
        account.ReleaseAll();
        round.Clear();
    }
}
