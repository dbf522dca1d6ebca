using System.Runtime.CompilerServices;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>A compiled aggregate call.</summary>
/// <param name="Argument">Null for <c>count(*)</c>.</param>
internal sealed record BatchAggregateCall(Func<EvaluationContext, BatchAggregate> NewState, BatchExpression? Argument, BatchCondition? Filter, bool NeedsOrder);

/// <summary>What an aggregation of batches is made of.</summary>
/// <param name="IsSorted">Rows of one group follow each other.</param>
internal sealed record BatchAggregation(Pipeline Input, BatchExpression[] Keys, BatchAggregateCall[] Calls, bool IsSorted)
{
    public BatchTraits Traits { get; } = Calls.Aggregate(
        BatchTraits.Plain.With(Keys),
        (sum, call) => sum + new BatchTraits(call.NeedsOrder, call.NeedsOrder) + (call.Argument?.Traits ?? default) + (call.Filter?.Traits ?? default));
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
        states = Array.ConvertAll(shape.Calls, call => call.NewState(run.Context.Evaluation));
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
            (_, BatchExpression? argument, BatchCondition? filter, _) = shape.Calls[i];
            Batch rows = batch;
            Span<int> ofRows = groups[..batch.Count];
            if (filter is not null)
            {
                ofRows = Narrow(ref rows, filter.Test(rows), ofRows, picked);
            }

            if (argument is not null && rows.Count > 0)
            {
                ofRows = Narrow(ref rows, rows.All - rows.Column(argument).Nulls, ofRows, picked);
            }

            if (rows.Count > 0)
            {
                states[i].Add(rows, argument is null ? null : rows.Column(argument), ofRows);
            }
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

    public void Dispose() => account.ReleaseAll();

    private static Span<int> Narrow(scoped ref Batch batch, RowMask rows, Span<int> groups, Span<int> room)
    {
        Batch whole = batch;
        batch = whole.Pick(rows);
        if (batch == whole)
        {
            return groups;
        }

        Batch.Gather<int>(groups, batch.Picks.AsSpan(0, batch.Count), room);
        return room[..batch.Count];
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
