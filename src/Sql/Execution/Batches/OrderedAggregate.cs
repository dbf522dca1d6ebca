using System.Diagnostics;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// Gives another aggregate its rows in the order of a call's ORDER BY. It keeps references to the rows, each with its group, and sorts
/// those of all groups at once when the first result is wanted.
/// </summary>
internal sealed class OrderedAggregate : BatchAggregate
{
    /// <summary>An input whose references are the numbers of the groups.</summary>
    private readonly BatchInput ofGroups = new(null);

    private readonly BatchAggregate inner;
    private readonly MemoryAccount growth;
    private RowSorter? sorter;

    /// <param name="inputs">Those of a pipeline that reads a table.</param>
    public OrderedAggregate(BatchAggregate inner, BatchInput[] inputs, BatchSortKey[] order, BatchRun run)
    {
        (this.inner, growth) = (inner, new BatchAccount(run));
        sorter = new RowSorter([.. inputs, ofGroups], order, run.OwnWorker());
    }

    public override long Bytes => inner.Bytes;

    public override void Reserve(int groups) => inner.Reserve(groups);

    public override void Add(Batch batch, ReadOnlySpan<int> groups)
    {
        long[] numbers = batch.Add(ofGroups);
        for (int i = 0; i < groups.Length; i++)
        {
            numbers[i] = groups[i];
        }

        sorter!.Add(batch);
    }

    public override void Merge(BatchAggregate other, int first, ReadOnlySpan<int> groups) =>
        throw new UnreachableException("one table holds all groups of an ordered aggregate");

    public override Datum Finish(int group)
    {
        if (sorter is not null)
        {
            AddSorted(sorter);
            sorter.Dispose();
            sorter = null;
        }

        return inner.Finish(group);
    }

    public override void Release()
    {
        sorter?.Dispose();
        growth.ReleaseAll();
    }

    private void AddSorted(RowSorter rows)
    {
        rows.Sort(rows.Count);
        Span<int> groups = stackalloc int[Batch.Size];
        for (int first = 0; first < rows.Count; first += Batch.Size)
        {
            Batch batch = rows.Read(first);
            long[] numbers = batch.RowsOf(ofGroups);
            for (int i = 0; i < batch.Count; i++)
            {
                groups[i] = (int)numbers[i];
            }

            long before = inner.Bytes;
            inner.Add(batch, groups[..batch.Count]);
            growth.Charge(inner.Bytes - before);
        }
    }
}
