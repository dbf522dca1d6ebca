using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>What a window node is made of. Its input is sorted by the partition keys, then by the order keys.</summary>
internal sealed record WindowShape(Evaluator[] PartitionBy, SortKeyShape[] OrderBy, WindowCallShape[] Calls)
{
    public Evaluator[] Keys { get; } = [.. PartitionBy, .. OrderBy.Select(key => key.Value)];

    /// <summary>The values that are appended to each row: the arguments of all calls, then the key that a RANGE frame measures.</summary>
    public Evaluator[] Kept { get; } =
    [
        .. Calls.SelectMany(call => call.Arguments),
        .. Calls.Any(call => call.Frame.Mode == FrameMode.Range && (call.Frame.StartOffset ?? call.Frame.EndOffset) is not null)
            ? OrderBy.Select(key => key.Value)
            : [],
    ];
}

/// <summary>Computes window calls, one partition at a time.</summary>
internal sealed class WindowSource(WindowShape shape, RowSource input, ExecutionContext context) : RowSource(input.Width + shape.Calls.Length)
{
    private const int BytesOfPeer = 8;

    private readonly PagedRows rows = new(input.Width + shape.Kept.Length, context);
    private readonly MemoryAccount account = new(context.Memory);
    private readonly WindowPartition.Peers peers = new([], []);
    private readonly IEnumerator<Datum>[] results = new IEnumerator<Datum>[shape.Calls.Length];
    private readonly Datum[] keys = new Datum[shape.Keys.Length], kept = new Datum[input.Width + shape.Kept.Length];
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

        for (int same = ReadKeys(); rows.Count == 0 || same >= shape.PartitionBy.Length; same = ReadKeys())
        {
            Keep(beginsGroup: rows.Count == 0 || same < keys.Length);
            if ((hasNext = input.MoveNext()) is false)
            {
                break;
            }
        }

        peers.Starts.Add(rows.Count);
        for (int i = 0, argument = input.Width; i < results.Length; argument += shape.Calls[i++].Arguments.Length)
        {
            results[i] = new WindowPartition(rows, argument, peers, shape.Calls[i], shape.OrderBy, context).Compute().GetEnumerator();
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

    private void Keep(bool beginsGroup)
    {
        if (beginsGroup)
        {
            peers.Starts.Add(rows.Count);
        }

        peers.GroupOf.Add(peers.Starts.Count - 1);
        account.Charge(beginsGroup ? BytesOfPeer : BytesOfPeer / 2);
        input.Current.CopyTo(kept);
        for (int i = 0; i < shape.Kept.Length; i++)
        {
            kept[input.Width + i] = shape.Kept[i].Evaluate(input.Row, context);
        }

        rows.Add(kept);
    }

    private void ForgetPartition()
    {
        rows.Clear();
        peers.GroupOf.Clear();
        peers.Starts.Clear();
        account.ReleaseAll();
        next = 0;
    }
}
