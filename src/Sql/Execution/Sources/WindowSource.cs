using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>A window call that is compiled for rows.</summary>
internal sealed record RowWindowCall(WindowCallShape Shape, Evaluator[] Arguments, Evaluator? Filter)
{
    /// <summary>The number of values that are kept with each row: the arguments, and then the result of the filter, if any.</summary>
    public int Width => Arguments.Length + (Filter is null ? 0 : 1);
}

/// <summary>A window node that is compiled for rows. Its input is sorted by the keys.</summary>
/// <param name="Keys">The partition keys, and then the order keys.</param>
internal sealed record WindowShape(Evaluator[] Keys, int PartitionKeys, RowWindowCall[] Calls)
{
    public bool KeepsOrderKey { get; } = Calls.Any(call => call.Shape.Frame.NeedsOrderKey);

    /// <summary>The number of values that are appended to each row: those of the calls, and then the order key, if it is needed.</summary>
    public int KeptWidth => Calls.Sum(call => call.Width) + (KeepsOrderKey ? 1 : 0);

    public static WindowShape Of(WindowNode window, Func<BoundExpression, Evaluator> compile) => new(
        [.. window.PartitionBy.Concat(window.OrderBy.Select(key => key.Expression)).Select(compile)], window.PartitionBy.Count,
        [
            .. window.Calls.Select(call => new RowWindowCall(
                WindowCallShape.Of(call, window, compile), [.. call.Arguments.Select(compile)],
                call.Filter is null ? null : compile(call.Filter))),
        ]);
}

/// <summary>Computes window calls, one partition at a time.</summary>
internal sealed class WindowSource(WindowShape shape, RowSource input, ExecutionContext context) : RowSource(input.Width + shape.Calls.Length)
{
    private readonly PagedRows rows = new(input.Width + shape.KeptWidth, context);
    private readonly MemoryAccount account = new(context.Memory);
    private readonly WindowPeers peers = new();
    private readonly IEnumerator<Datum>[] results = new IEnumerator<Datum>[shape.Calls.Length];
    private readonly Datum[] keys = new Datum[shape.Keys.Length], kept = new Datum[input.Width + shape.KeptWidth];
    private readonly Datum[] output = new Datum[input.Width + shape.Calls.Length];

    /// <summary>True when the input stands on the first row of the next partition; null before the first row.</summary>
    private bool? hasNext;
    private int next;

    public override bool MoveNext()
    {
        if (next == rows.Count && !TryReadPartition())
        {
            return false;
        }

        rows[next++][..input.Width].CopyTo(output);
        for (int i = 0; i < results.Length; i++)
        {
            results[i].MoveNext();
            output[input.Width + i] = results[i].Current;
        }

        Row = output;
        return true;
    }

    public override void Dispose()
    {
        ForgetPartition();
        input.Dispose();
    }

    internal override void Rescan()
    {
        ForgetPartition();
        hasNext = null;
        input.Rescan();
    }

    private bool TryReadPartition()
    {
        ForgetPartition();
        if (!(hasNext ??= input.MoveNext()))
        {
            return false;
        }

        for (int same = ReadKeys(); rows.Count == 0 || same >= shape.PartitionKeys; same = ReadKeys())
        {
            Keep(isPeer: same == keys.Length);
            if ((hasNext = input.MoveNext()) is false)
            {
                break;
            }
        }

        for (int i = 0, slot = input.Width; i < results.Length; slot += shape.Calls[i++].Width)
        {
            RowWindowCall call = shape.Calls[i];
            results[i] = new WindowPartition(new KeptInput(rows, slot, call), peers, call.Shape, context).Compute().GetEnumerator();
        }

        return true;
    }

    /// <summary>Reads the keys of the input's row. Returns how many of the first ones are those of the row before.</summary>
    private int ReadKeys()
    {
        context.CheckCancelled();
        int same = 0;
        for (int i = 0; i < keys.Length; i++)
        {
            Datum key = shape.Keys[i].Evaluate(input.Row, context);
            same += same == i && RowEquality.Same(keys[i], key) ? 1 : 0;
            keys[i] = key;
        }

        return same;
    }

    private void Keep(bool isPeer)
    {
        peers.Add(isPeer);
        account.Charge(isPeer ? WindowPeers.BytesOfRow / 2 : WindowPeers.BytesOfRow);
        input.Current.CopyTo(kept);
        int slot = input.Width;
        foreach (RowWindowCall call in shape.Calls)
        {
            // The filter may guard against an error in an argument.
            bool passes = call.Filter?.Holds(input.Row, context) != false;
            foreach (Evaluator argument in call.Arguments)
            {
                kept[slot++] = passes ? argument.Evaluate(input.Row, context) : Datum.Null;
            }

            if (call.Filter is not null)
            {
                kept[slot++] = Datum.Bool(passes);
            }
        }

        if (shape.KeepsOrderKey)
        {
            kept[slot] = keys[^1];
        }

        rows.Add(kept);
    }

    private void ForgetPartition()
    {
        rows.Clear();
        peers.Clear();
        account.ReleaseAll();
        next = 0;
    }

    /// <param name="first">The slot of the call's first value.</param>
    private sealed class KeptInput(PagedRows rows, int first, RowWindowCall call) : IWindowInput
    {
        public Datum Argument(int row, int index) => rows[row][first + index];

        public bool PassesFilter(int row) => call.Filter is null || rows[row][first + call.Arguments.Length].AsBool;

        public Datum OrderKey(int row) => rows[row][^1];
    }
}
