using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>The sorted rows of a window node, and the result of each call for each row. The statement's thread computes them.</summary>
internal sealed class WindowResults(BatchWindow shape, BatchRun run) : IDisposable
{
    private readonly MemoryAccount results = new BatchAccount(run, isRowFormSmaller: true);
    private readonly MemoryAccount arguments = new BatchAccount(run, isRowFormSmaller: true);

    public RowSorter Rows { get; } = new(shape.Input.Inputs, shape.Keys, run.OwnWorker());

    public StoredColumn[] Columns { get; private set; } = [];

    public void Compute()
    {
        StackGuard.Check();
        ushort[] equalKeys = Sort();
        Columns = Rows.Count == 0 ? [] : Array.ConvertAll(shape.Calls, call => Compute(call, equalKeys));
        results.Charge(-sizeof(ushort) * (long)Rows.Count);
    }

    public void Dispose()
    {
        Rows.Dispose();
        results.ReleaseAll();
        arguments.ReleaseAll();
    }

    /// <inheritdoc cref="RowSorter.SortAndCompare"/>
    private ushort[] Sort()
    {
        long start = run.Context.Statistics?.Time.GetTimestamp() ?? 0;
        BatchSource source = new PreparedPipeline(shape.Input, run).Open();
        while (source.Next() is { } batch)
        {
            Rows.Add(batch);
        }

        results.Charge(sizeof(ushort) * (long)Rows.Count);
        ushort[] equalKeys = Rows.SortAndCompare();
        run.CountSort(shape.Sort, Rows.Count, start);
        return equalKeys;
    }

    private StoredColumn Compute(BatchWindowCall call, ushort[] equalKeys)
    {
        StoredInput input = ReadInput(call);
        WindowSums? sums = WindowSums.TryCreate(call.Shape, input.Arguments);
        var column = new StoredColumn(call.Kind, results);
        var peers = new WindowPeers();
        for (int mostRows = 0; input.First < Rows.Count; input.First += peers.Rows)
        {
            FindPeers(input.First, equalKeys, peers);
            arguments.Charge((long)WindowPeers.BytesOfRow * Math.Max(0, peers.Rows - mostRows));
            mostRows = Math.Max(mostRows, peers.Rows);
            var partition = new WindowPartition(input, peers, call.Shape, run.Context);
            if (sums is not null)
            {
                sums.Compute(partition, input.First, column, run.Context);
                continue;
            }

            foreach (Datum result in partition.Compute())
            {
                column.Add(result);
            }
        }

        arguments.ReleaseAll();
        return column.Complete();
    }

    /// <summary>Finds the rows and peer groups of the partition that begins at a row.</summary>
    private void FindPeers(int first, ushort[] equalKeys, WindowPeers peers)
    {
        peers.Clear();
        for (int row = first; row == first || (row < equalKeys.Length && equalKeys[row] >= shape.PartitionKeys); row++)
        {
            peers.Add(isPeerOfPrevious: equalKeys[row] == shape.Keys.Length);
        }
    }

    private StoredInput ReadInput(BatchWindowCall call)
    {
        List<(BatchExpression Value, StoredColumn Column)> wanted = [];
        var input = new StoredInput(
            Array.ConvertAll(call.Arguments, Want), call.Filter is null ? null : Want(call.Filter),
            call.Shape.Frame.NeedsOrderKey ? Want(shape.Keys[^1].Value) : null);
        for (int first = 0; wanted.Count > 0 && first < Rows.Count; first += Batch.Size)
        {
            Batch batch = Rows.Read(first);
            foreach ((BatchExpression value, StoredColumn column) in wanted)
            {
                column.Add(batch.Column(value), batch.Count);
            }
        }

        wanted.ForEach(each => each.Column.Complete());
        return input;

        StoredColumn Want(BatchExpression value)
        {
            wanted.Add((value, new StoredColumn(value.Kind, arguments)));
            return wanted[^1].Column;
        }
    }

    private sealed class StoredInput(StoredColumn[] arguments, StoredColumn? filter, StoredColumn? key) : IWindowInput
    {
        public StoredColumn[] Arguments => arguments;

        /// <summary>The first row of the current partition.</summary>
        public int First { get; set; }

        public Datum Argument(int row, int index) => arguments[index][First + row];

        public bool PassesFilter(int row) => filter is null || !filter[First + row].IsNull;

        public Datum OrderKey(int row) => key![First + row];
    }
}
