using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>What an aggregation of batches is made of.</summary>
/// <param name="IsSorted">Rows of one group follow each other.</param>
internal sealed record BatchAggregation(Pipeline Input, BatchExpression[] Keys, BatchAggregateCall[] Calls, bool IsSorted)
{
    public BatchTraits Traits { get; } = Calls.Aggregate(BatchTraits.Plain.With(Keys), (sum, call) => sum + call.Traits);
}

/// <summary>Groups with their aggregates, numbered in the order of their first rows. One thread at a time.</summary>
internal sealed class GroupTable : IDisposable
{
    private readonly BatchAggregation shape;
    private readonly KeyTable keys;
    private readonly BatchAggregate[] states;
    private readonly StatementMemory memory;
    private readonly MemoryAccount account;

    public GroupTable(BatchAggregation shape, BatchRun run)
    {
        this.shape = shape;
        (memory, account) = (run.Context.Memory, new BatchAccount(run));
        keys = new KeyTable(shape.Keys);
        states = Array.ConvertAll(shape.Calls, call => call.NewState(run));
        Reserve();
    }

    /// <summary>Without keys there is one group, also when no row has come.</summary>
    public int Count => shape.Keys.Length == 0 ? 1 : keys.Count;

    [SkipLocalsInit]
    public void Add(Batch batch)
    {
        Span<int> groups = stackalloc int[Batch.Size], picked = stackalloc int[Batch.Size];
        Find(keys.KeysOf(batch, shape.Keys), groups[..batch.Count]);
        for (int i = 0; i < states.Length; i++)
        {
            (_, BatchCondition? filter, BatchExpression[] required, _) = shape.Calls[i];
            Batch rows = filter is null ? batch : batch.Pick(filter.Test(batch), groups, picked);
            if (rows.Count > 0)
            {
                states[i].AddSome(rows, WithoutNulls(rows, required), filter is null ? groups : picked);
            }
        }

        if (shape.Traits.IsSerial)
        {
            // These states may grow without a new group.
            Reserve();
        }
    }

    /// <summary>Takes in up to a batch of groups that follow each other in another table.</summary>
    public void Merge(GroupTable other, int first, int count, Batch room)
    {
        Span<int> groups = stackalloc int[count];
        Find(other.keys.Read(room.Begin(room.Worker), first, count), groups);
        for (int i = 0; i < states.Length; i++)
        {
            states[i].Merge(other.states[i], first, groups);
        }
    }

    /// <summary>The rows of the first groups: keys, then aggregates.</summary>
    public IEnumerable<Datum[]> Rows(int count, Batch room)
    {
        for (int first = 0; first < count; first += Batch.Size)
        {
            room.Worker.CheckCancelled();
            int length = Math.Min(Batch.Size, count - first);
            BatchColumn[] columns = keys.Read(room.Begin(room.Worker), first, length);
            for (int at = 0; at < length; at++)
            {
                var row = new Datum[columns.Length + states.Length];
                for (int i = 0; i < row.Length; i++)
                {
                    row[i] = i < columns.Length ? columns[i][at] : states[i - columns.Length].Finish(first + at);
                }

                yield return row;
            }
        }
    }

    public void Dispose()
    {
        account.ReleaseAll();
        Array.ForEach(states, state => state.Release());
    }

    private static RowMask WithoutNulls(Batch batch, BatchExpression[] values)
    {
        RowMask rows = batch.All;
        foreach (BatchExpression value in values)
        {
            rows -= batch.Column(value).Nulls;
        }

        return rows;
    }

    private void Find(BatchColumn[] columns, Span<int> groups)
    {
        if (columns.Length == 0)
        {
            groups.Clear();
            return;
        }

        int before = keys.Count;
        keys.Find(columns, groups, adds: true);
        if (keys.Count > before)
        {
            Reserve();
        }
    }

    private void Reserve()
    {
        long more = keys.Bytes - account.Charged;
        foreach (BatchAggregate state in states)
        {
            state.Reserve(Count);
            more += state.Bytes;
        }

        // the tables of all threads count in the statement's memory
        lock (memory)
        {
            account.Charge(more);
        }
    }
}
