using System.Runtime.InteropServices;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// Sorts any number of rows, and keeps equal ones in their order. When the statement's memory is short, it writes the rows that it holds
/// to the disk as a sorted run. The runs are merged at the end.
/// </summary>
/// <param name="account">Is charged for the rows in memory.</param>
internal sealed class RowOrdering(SortOrder order, MemoryAccount account, ExecutionContext context) : IDisposable
{
    /// <summary>Each run that is being read has a buffer.</summary>
    private const int MostMerged = 64;

    private const int BytesOfEntry = 48, BytesOfKey = 24;

    private List<SortEntry> entries = [];
    private List<SpilledRun>? runs;
    private long held;

    /// <summary>The bytes that are charged for a row that waits to be sorted.</summary>
    public static long SizeOf(Datum[] row, Datum[] keys) => StatementMemory.SizeOf(row) + BytesOfEntry + (keys.Length * BytesOfKey);

    /// <summary>Takes both arrays over.</summary>
    public void Add(Datum[] row, Datum[] keys)
    {
        long bytes = SizeOf(row, keys);
        held += bytes;
        account.Charge(bytes);
        entries.Add(new SortEntry(row, keys, entries.Count));
        if (SpillFile.IsNeeded(context, held))
        {
            WriteRun();
        }
    }

    /// <summary>Call this once, after the last <see cref="Add"/>.</summary>
    public IEnumerable<SortEntry> Sorted()
    {
        if (runs is null)
        {
            KeySort.Sort(CollectionsMarshal.AsSpan(entries), order, context);
            return entries;
        }

        WriteRun();
        while (runs.Count > MostMerged)
        {
            runs = [.. runs.Chunk(MostMerged).Select(MergeToRun)];
        }

        return Merge(runs);
    }

    public void Dispose()
    {
        ReleaseEntries();
        runs?.ForEach(run => run.Dispose());
        runs = null;
    }

    private void ReleaseEntries()
    {
        account.Charge(-held);
        (held, entries) = (0, []);
    }

    private void WriteRun()
    {
        KeySort.Sort(CollectionsMarshal.AsSpan(entries), order, context);
        (runs ??= []).Add(Write(entries));
        ReleaseEntries();
    }

    private SpilledRun MergeToRun(SpilledRun[] some)
    {
        SpilledRun merged = Write(Merge(some));
        Array.ForEach(some, run => run.Dispose());
        return merged;
    }

    private SpilledRun Write(IEnumerable<SortEntry> sorted)
    {
        var run = new SpilledRun(context.SpillFile);
        foreach (SortEntry entry in sorted)
        {
            context.CheckCancelled();
            run.Write(entry.Row);
            run.Write(entry.Keys);
        }

        run.Complete();
        return run;
    }

    /// <summary>An entry's place is the number of its run, so that of two equal rows the earlier one comes first.</summary>
    private IEnumerable<SortEntry> Merge(IReadOnlyList<SpilledRun> some)
    {
        var heads = new PriorityQueue<IEnumerator<Datum[]>, SortEntry>(order);
        for (int i = 0; i < some.Count; i++)
        {
            Advance(some[i].Read().GetEnumerator(), i);
        }

        while (heads.TryDequeue(out IEnumerator<Datum[]>? reader, out SortEntry least))
        {
            context.CheckCancelled();
            yield return least;
            Advance(reader, least.Place);
        }

        void Advance(IEnumerator<Datum[]> reader, long run)
        {
            if (reader.MoveNext() && reader.Current is var row && reader.MoveNext())
            {
                heads.Enqueue(reader, new SortEntry(row, reader.Current, run));
            }
        }
    }
}
