using System.Runtime.InteropServices;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>All rows in order.</summary>
internal class SortSource(RowSource input, SortOrder order, ExecutionContext context) : RowSource(input.Width)
{
    private RowOrdering? ordering;
    private IEnumerator<SortEntry>? sorted;

    internal override bool RowsStay => true;

    protected RowSource Input => input;

    protected SortOrder Order => order;

    protected ExecutionContext Context => context;

    protected MemoryAccount Account { get; } = new(context.Memory);

    public override bool MoveNext()
    {
        bool isThere = (sorted ??= Read().GetEnumerator()).MoveNext();
        Row = isThere ? sorted.Current.Row : Row;
        return isThere;
    }

    public override void Dispose()
    {
        Forget();
        input.Dispose();
    }

    internal override void Rescan()
    {
        Forget();
        input.Rescan();
    }

    protected virtual IEnumerable<SortEntry> Read() => SortWithRest([]);

    /// <summary>Sorts the rows that were read before together with the rest of the input.</summary>
    protected IEnumerable<SortEntry> SortWithRest(List<SortEntry> before)
    {
        ordering = new RowOrdering(order, Account, context);
        before.ForEach(entry => ordering.Add(entry.Row, entry.Keys));
        before.Clear();
        while (input.MoveNext())
        {
            context.CheckCancelled();
            Datum[] row = KeptRows.Take(input);
            ordering.Add(row, order.KeysOf(row, context));
        }

        return ordering.Sorted();
    }

    private void Forget()
    {
        ordering?.Dispose();
        Account.ReleaseAll();
        (ordering, sorted) = (null, null);
    }
}

/// <summary>
/// The first rows in order. It keeps them in a heap with the last one on top, or sorts all rows if that outgrows the memory.
/// </summary>
internal sealed class TopNSource(RowSource input, SortOrder order, Evaluator count, Evaluator? offset, ExecutionContext context)
    : SortSource(input, order, context)
{
    protected override IEnumerable<SortEntry> Read()
    {
        long wanted = LimitValues.Count(count, Context), skipped = LimitValues.Offset(offset, Context), seen = 0;
        long most = wanted > long.MaxValue - skipped ? long.MaxValue : wanted + skipped;
        return wanted == 0 ? [] : ReadFirst(most).Where(_ => ++seen > skipped).TakeWhile(_ => seen <= most);
    }

    private IEnumerable<SortEntry> ReadFirst(long most)
    {
        List<SortEntry> heap = [];
        for (long place = 0; Input.MoveNext(); place++)
        {
            Context.CheckCancelled();
            Datum[] keys = Order.KeysOf(Input.Row, Context);
            if (heap.Count < most)
            {
                heap.Add(new SortEntry(KeptRows.Take(Input), keys, place));
                Account.Charge(RowOrdering.SizeOf(heap[^1].Row, keys));
                if (SpillFile.IsNeeded(Context, Account.Charged))
                {
                    Account.ReleaseAll();
                    return SortWithRest(heap);
                }

                continue;
            }

            // The heap is made only when a row has to be dropped.
            for (int parent = place == most ? heap.Count / 2 : -1; parent >= 0; parent--)
            {
                Sink(heap, parent);
            }

            if (Order.Compare(keys, heap[0].Keys) < 0)
            {
                heap[0] = new SortEntry(KeptRows.Take(Input), keys, place);
                Sink(heap, 0);
            }
        }

        KeySort.Sort(CollectionsMarshal.AsSpan(heap), Order, Context);
        return heap;
    }

    private void Sink(List<SortEntry> heap, int place)
    {
        Context.Evaluation.ThrowIfCancelled();
        for (int child = (2 * place) + 1; child < heap.Count; place = child, child = (2 * place) + 1)
        {
            child += child + 1 < heap.Count && Order.Compare(heap[child + 1], heap[child]) > 0 ? 1 : 0;
            if (Order.Compare(heap[place], heap[child]) >= 0)
            {
                return;
            }

            (heap[place], heap[child]) = (heap[child], heap[place]);
        }
    }
}
