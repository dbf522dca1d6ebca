namespace Picodata.Sql.Execution;

/// <summary>The rows of a routed table. An input is opened only when its rows are needed.</summary>
/// <param name="order">By which the inputs are merged; null to read one after the other.</param>
internal sealed class PartitionSource(CompiledNode[] inputs, ChosenInputs choice, SortOrder? order, ExecutionContext context)
    : RowSource(inputs[0].Width)
{
    /// <summary>The inputs that a nested loop has used for earlier outer rows, too.</summary>
    private readonly Dictionary<int, RowSource> opened = [];
    private IReadOnlyList<int>? chosen;
    private int started;
    private RowSource? current;
    private PriorityQueue<RowSource, SortEntry>? merged;

    public override bool MoveNext()
    {
        chosen ??= choice.For(context);
        bool hasRow = order is null || chosen.Count == 1 ? NextInTurn() : NextInOrder(order);
        Row = hasRow ? current!.Row : Row;
        return hasRow;
    }

    internal override void Rescan()
    {
        (chosen, started, current) = (null, 0, null);
        merged?.Clear();
    }

    public override void Dispose()
    {
        foreach (RowSource input in opened.Values)
        {
            input.Dispose();
        }
    }

    private bool NextInTurn()
    {
        while (current?.MoveNext() != true)
        {
            if ((current = StartNextIfAny()) is null)
            {
                return false;
            }
        }

        return true;
    }

    private bool NextInOrder(SortOrder by)
    {
        merged ??= new PriorityQueue<RowSource, SortEntry>(by);
        for (RowSource? input = current ?? StartNextIfAny(); input is not null; input = StartNextIfAny())
        {
            if (input.MoveNext())
            {
                merged.Enqueue(input, new SortEntry(input.Row, by.KeysOf(input.Row, context), 0));
            }
        }

        return merged.TryDequeue(out current, out _);
    }

    private RowSource? StartNextIfAny() => started < chosen!.Count ? StartNext() : null;

    private RowSource StartNext()
    {
        context.CheckCancelled();
        int place = chosen![started++];
        if (!opened.TryGetValue(place, out RowSource? input))
        {
            return opened[place] = inputs[place].Open(context);
        }

        input.Rescan();
        return input;
    }
}
