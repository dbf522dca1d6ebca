using Picodata.Core;

namespace Picodata.Sql.Execution;

/// <summary>Computes <c>sum</c> and <c>avg</c> over window frames in 64-bit integers, without a numeric object for each value.</summary>
internal sealed class WindowSums(StoredColumn values, int scale, bool isAverage)
{
    /// <summary>Null for other calls, and for values whose sums need more bits or differ in their display scale.</summary>
    public static WindowSums? TryCreate(WindowCallShape call, StoredColumn[] arguments) =>
        call is { Aggregate: { Name: "sum" or "avg" } aggregate, Frame.Exclusion: FrameExclusion.None }
        && BatchAggregateCall.IsExact(aggregate) && arguments[0].HasSmallSums(out int scale)
            ? new WindowSums(arguments[0], scale, aggregate.Name == "avg")
            : null;

    /// <summary>Appends the result for each row of a partition. Frame bounds never go back, so each row enters and leaves once.</summary>
    /// <param name="first">The number of the partition's first row in the column.</param>
    public void Compute(WindowPartition partition, int first, StoredColumn results, ExecutionContext context)
    {
        (long Sum, int Count) frame = default, averaged = default;
        Datum average = Datum.Null;
        for (int row = 0, from = 0, to = 0; row < partition.Count; row++)
        {
            context.CheckCancelled();
            int start = partition.FrameStart(row), end = Math.Max(start, partition.FrameEnd(row));
            for (; to < end; to++)
            {
                frame = values.TryGetDigits(first + to, out long digits) ? (frame.Sum + digits, frame.Count + 1) : frame;
            }

            for (; from < start; from++)
            {
                frame = values.TryGetDigits(first + from, out long digits) ? (frame.Sum - digits, frame.Count - 1) : frame;
            }

            if (frame.Count == 0)
            {
                results.Add(Datum.Null);
            }
            else if (isAverage)
            {
                (average, averaged) = (frame == averaged ? average : Average(frame.Sum, frame.Count), frame);
                results.Add(average);
            }
            else if (results.Kind == DatumKind.Int)
            {
                results.Add(Datum.Int(frame.Sum));
            }
            else
            {
                results.AddDecimal(frame.Sum, scale);
            }
        }
    }

    private Datum Average(long sum, int count) => Datum.Numeric(new Numeric((Int128)sum, scale) / Numeric.FromInt64(count));
}
