using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>A window call that is compiled for batches.</summary>
/// <param name="Arguments">They are NULL for rows that fail the filter.</param>
/// <param name="Filter">It is NULL for rows that fail the filter.</param>
internal sealed record BatchWindowCall(WindowCallShape Shape, BatchExpression[] Arguments, BatchExpression? Filter, DatumKind Kind)
{
    public BatchTraits Traits => new BatchTraits(CanFail).With(Arguments) + (Filter?.Traits ?? default);

    /// <summary>True unless the frame and the function are known to accept all values.</summary>
    private bool CanFail => !IsSafeOffset(Shape.Frame.StartOffset) || !IsSafeOffset(Shape.Frame.EndOffset) || Shape.Frame.NeedsOrderKey
        || (Shape.Aggregate is { } aggregate ? !BatchAggregateCall.IsExact(aggregate) : Shape.Function!.Name is "ntile" or "nth_value");

    public static BatchWindowCall Compile(WindowCall call, WindowCallShape shape, BatchExpressionCompiler compiler)
    {
        BatchCondition? filter = compiler.Condition(call.Filter);
        BatchExpression[] arguments = [.. call.Arguments.Select(Filtered)];
        return new BatchWindowCall(shape, arguments, filter is null ? null : Filtered(BoundConstant.True), call.Type.Kind);

        BatchExpression Filtered(BoundExpression value) => filter is null
            ? compiler.Value(value)
            : new CaseExpression(
                value.Type.Kind, [(filter, compiler.Value(value)), (null, compiler.Value(BoundConstant.NullOf(value.Type)))]);
    }

    private static bool IsSafeOffset(Evaluator? offset) =>
        offset is null || (offset.TryConstant(out Datum rows) && rows is { Kind: DatumKind.Int, AsInt: >= 0 });
}

/// <summary>A window node and the sort below it, compiled for batches. Its input reads a table.</summary>
/// <param name="Keys">The partition keys, and then the order keys.</param>
/// <param name="Sort">The plan's sort node, for EXPLAIN ANALYZE; null without keys.</param>
/// <param name="OverflowState">The execution's state that is set once the results have not fitted in memory.</param>
internal sealed record BatchWindow(
    Pipeline Input, BatchSortKey[] Keys, int PartitionKeys, BatchWindowCall[] Calls, SortNode? Sort, int OverflowState)
{
    /// <summary>The reference of a row into this input is its position in the window's order.</summary>
    public BatchInput Positions { get; } = new(null);

    /// <summary>A pipeline that begins with the window's rows. They have the input's columns, and then one for each call.</summary>
    public Pipeline Output() => new(
        worker => new WindowBatches(worker.Run.Windows[Positions], Positions, worker), ReadsTable: true, [.. Input.Inputs, Positions],
        [.. Input.Columns, .. Calls.Select((call, number) => new ResultExpression(call.Kind, Positions, number))])
    {
        Prepare = Compute,

        // The row form also reads all its input before the first row, so errors of the input's stages come at the same time.
        CanFailToPrepare = Calls.Any(call => call.Traits.CanFail),
        Constants = Input.Constants,
        LookedUp = Input.LookedUp,
        IsShort = Input.IsShort,
    };

    /// <summary>After an overflow, each node above the window tries its own batches in turn. Those attempts end at once.</summary>
    private void Compute(BatchRun run)
    {
        object?[] states = run.Context.States;
        try
        {
            WindowResults results = states[OverflowState] is null ? new WindowResults(this, run) : throw new BatchOverflowException();
            (run.Windows[Positions] = results).Compute();
        }
        catch (BatchOverflowException)
        {
            states[OverflowState] = this;
            throw;
        }
    }

    private sealed class WindowBatches(WindowResults results, BatchInput positions, BatchWorker worker) : BatchSource
    {
        private readonly Batch batch = worker.NewBatch();
        private int next;

        public override Batch? Next()
        {
            worker.CheckCancelled();
            if (next == results.Rows.Count)
            {
                return null;
            }

            long[] numbers = results.Rows.Read(next, batch.Begin(worker)).Add(positions);
            for (int i = 0; i < batch.Count; i++)
            {
                numbers[i] = next++;
            }

            return batch;
        }
    }

    private sealed class ResultExpression(DatumKind kind, BatchInput positions, int call) : BatchExpression(kind, BatchTraits.Plain)
    {
        public override BatchColumn Evaluate(Batch batch) =>
            batch.Worker.Run.Windows[positions].Columns[call].Gather(batch, batch.RowsOf(positions).AsSpan(0, batch.Count));
    }
}
