using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// Sorts rows that it holds as references; stable. It goes key by key, and a text seven bytes at a time: each round reads only the rows that are still tied.
/// </summary>
internal sealed class RowSorter(BatchInput[] inputs, BatchSortKey[] keys, BatchWorker worker) : IDisposable
{
    private const int BytesWhileSorting = 40;

    private readonly MemoryAccount held = new BatchAccount(worker.Run), sorting = new BatchAccount(worker.Run);
    private readonly Batch batch = worker.NewBatch();
    private readonly int[] places = new int[Batch.Size];
    private List<long>[] references = Array.ConvertAll(inputs, _ => new List<long>());
    private PrefixedRow[] order = [];

    public int Count => references[0].Count;

    public void Add(Batch rows)
    {
        held.Charge(16L * inputs.Length * rows.Count);
        for (int i = 0; i < inputs.Length; i++)
        {
            references[i].AddRange(rows.RowsOf(inputs[i]).AsSpan(0, rows.Count));
        }
    }

    /// <summary>Puts the rows in order, and drops those behind the first ones.</summary>
    public void Sort(long most) => Sort(most, null);

    /// <summary>Puts the rows in order. Returns for each row how many of its leading keys equal those of the row before it.</summary>
    public ushort[] SortAndCompare()
    {
        ushort[] equalKeys = new ushort[Count];
        Sort(Count, equalKeys);
        return equalKeys;
    }

    /// <summary>Up to a batch of rows that follow each other; valid until the next call.</summary>
    public Batch Read(int first)
    {
        worker.CheckCancelled();
        return Read(first, batch.Begin(worker));
    }

    /// <summary>Fills an empty batch with rows that follow each other.</summary>
    public Batch Read(int first, Batch empty)
    {
        empty.Count = Math.Min(Batch.Size, Count - first);
        for (int i = 0; i < inputs.Length; i++)
        {
            references[i].CopyTo(first, empty.Add(inputs[i]), 0, empty.Count);
        }

        return empty;
    }

    public void Dispose()
    {
        held.ReleaseAll();
        sorting.ReleaseAll();
    }

    private static void CountTies(List<Range> tied, ushort[] equalKeys)
    {
        foreach (Range stretch in tied)
        {
            foreach (ref ushort count in equalKeys.AsSpan(stretch)[1..])
            {
                count++;
            }
        }
    }

    private void Sort(long most, ushort[]? equalKeys)
    {
        if (keys.Length == 0)
        {
            return;
        }

        sorting.Charge((long)BytesWhileSorting * Count);
        order = new PrefixedRow[Count];
        for (int row = 0; row < order.Length; row++)
        {
            order[row] = new PrefixedRow(0, row, 0);
        }

        List<Range> tied = Count > 1 ? [0..Count] : [];
        foreach (BatchSortKey key in keys)
        {
            tied = SortBy(key, tied, most);
            if (equalKeys is not null)
            {
                CountTies(tied, equalKeys);
            }
        }

        int kept = (int)Math.Min(most, Count);
        held.Charge(16L * inputs.Length * (kept - Count));
        references = Array.ConvertAll(references, unsorted => InOrder(unsorted, kept));
        order = [];
        sorting.ReleaseAll();
    }

    private List<long> InOrder(List<long> unsorted, int count)
    {
        var sorted = new List<long>(count);
        foreach (PrefixedRow row in order.AsSpan(0, count))
        {
            sorted.Add(unsorted[row.Row]);
        }

        return sorted;
    }

    /// <summary>Sorts within each stretch of rows; gives the stretches that are still tied and matter.</summary>
    private List<Range> SortBy(BatchSortKey key, List<Range> open, long most)
    {
        List<Range> tied = [];
        ComputedTexts? texts = open.Count > 0 ? Computed(key, open) : null;
        bool isText = texts is not null || key.Value.KeyForm == ColumnForm.Utf8;
        for (int skipped = 0; open.Count > 0; skipped += SortPrefixes.TextBytes)
        {
            if (texts is not null)
            {
                SetPrefixes(texts, key, open, skipped);
            }
            else if (!TryPrefixes(key, open, skipped))
            {
                Number(key, open);
            }

            List<Range> cut = [];
            foreach (Range stretch in open)
            {
                SortPrefixes.Sort(order.AsSpan(stretch), worker);
                for (int start = stretch.Start.Value, end = start; start < stretch.End.Value && start < most; start = end)
                {
                    while (end < stretch.End.Value && (order[end].Rank, order[end].Prefix) == (order[start].Rank, order[start].Prefix))
                    {
                        end++;
                    }

                    if (end - start > 1)
                    {
                        (isText && SortPrefixes.IsCut(order[start], key) ? cut : tied).Add(start..end);
                    }
                }
            }

            open = cut;
        }

        return tied;
    }

    /// <summary>Null unless the key is a text that is not stored.</summary>
    private ComputedTexts? Computed(BatchSortKey key, List<Range> stretches)
    {
        if (key.Value is not { Kind: DatumKind.Text, KeyForm: ColumnForm.Values })
        {
            return null;
        }

        sorting.Charge(8L * Count);
        var texts = new ComputedTexts(Count, sorting);
        foreach (BatchColumn values in Values(key, stretches))
        {
            for (int i = 0; i < batch.Count; i++)
            {
                if (values[i] is { IsNull: false } value)
                {
                    texts.Add(order[places[i]].Row, value.AsText);
                }
            }
        }

        return texts;
    }

    private void SetPrefixes(ComputedTexts texts, BatchSortKey key, List<Range> stretches, int skipped)
    {
        int done = 0;
        foreach (Range stretch in stretches)
        {
            foreach (ref PrefixedRow row in order.AsSpan(stretch))
            {
                if (++done % Batch.Size == 0)
                {
                    worker.CheckCancelled();
                }

                row = texts.TryGet(row.Row, out ReadOnlySpan<byte> text)
                    ? SortPrefixes.Of(text[skipped..], key, row.Row)
                    : SortPrefixes.OfNull(key, row.Row);
            }
        }
    }

    /// <summary>False when a value has no prefix. Stored texts always have.</summary>
    private bool TryPrefixes(BatchSortKey key, List<Range> stretches, int skipped)
    {
        foreach (BatchColumn values in Values(key, stretches))
        {
            if (!SortPrefixes.CanOrder(values, batch.Count))
            {
                return false;
            }

            for (int i = 0; i < batch.Count; i++)
            {
                order[places[i]] = SortPrefixes.Of(values, i, key, skipped, order[places[i]].Row);
            }
        }

        return true;
    }

    /// <summary>Sorts the values by comparing them, and takes the number of each different one as its prefix.</summary>
    private void Number(BatchSortKey key, List<Range> stretches)
    {
        var entries = new List<SortEntry>();
        foreach (BatchColumn values in Values(key, stretches))
        {
            for (int i = 0; i < batch.Count; i++)
            {
                Datum[] value = [values[i]];
                sorting.Charge(StatementMemory.SizeOf(value) + 24);
                entries.Add(new SortEntry(value, value, places[i]));
            }
        }

        var comparer = new SortOrder([new SortKeyShape(new SlotEvaluator(0), key.Descending, key.NullsFirst)]);
        SortEntry[] sorted = [.. entries];
        KeySort.Sort(sorted, comparer, worker.Context);
        ulong number = 0;
        for (int i = 0; i < sorted.Length; i++)
        {
            number += i > 0 && comparer.Compare(sorted[i - 1].Keys, sorted[i].Keys) != 0 ? 1UL : 0;
            order[sorted[i].Place] = new PrefixedRow(1, order[sorted[i].Place].Row, number);
        }
    }

    /// <summary>The key of all rows in some stretches, a batch at a time. <see cref="places"/> tells where each row stands in the order.</summary>
    private IEnumerable<BatchColumn> Values(BatchSortKey key, List<Range> stretches)
    {
        int count = 0;
        foreach (Range stretch in stretches)
        {
            for (int place = stretch.Start.Value; place < stretch.End.Value; place++)
            {
                places[count++] = place;
                if (count == Batch.Size)
                {
                    yield return Gather(count).Column(key.Value);
                    count = 0;
                }
            }
        }

        if (count > 0)
        {
            yield return Gather(count).Column(key.Value);
        }
    }

    private Batch Gather(int count)
    {
        worker.CheckCancelled();
        batch.Begin(worker).Count = count;
        for (int input = 0; input < inputs.Length; input++)
        {
            (long[] rows, List<long> all) = (batch.Add(inputs[input]), references[input]);
            for (int i = 0; i < count; i++)
            {
                rows[i] = all[order[places[i]].Row];
            }
        }

        return batch;
    }
}
