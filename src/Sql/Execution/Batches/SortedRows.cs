using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>What a sort of batches is made of. Its input reads a table.</summary>
/// <param name="Count">Null for all rows. Else the input ends with the stage of <see cref="BatchRun.Threshold"/>.</param>
internal sealed record BatchSort(Pipeline Input, BatchSortKey[] Keys, Evaluator? Count, Evaluator? Offset)
{
    /// <summary>The plan's sort node, when these are the rows of an OFFSET above it. Skipped rows are then never decoded.</summary>
    public SortNode? Below { get; init; }
}

/// <summary>A pipeline's rows in order, or the first of them. Columns are decoded for those rows alone that are given out.</summary>
internal sealed class SortedRows(BatchSort shape, NodeStatistics? statistics, ExecutionContext context) : BatchRows(shape.Input.Columns.Length, shape.Input, statistics, context)
{
    /// <summary>With a limit, rows gather until they are twice as many and so many more. Then the surplus is dropped.</summary>
    private const int Slack = 1024;

    private readonly ConstantExpression bound = new(shape.Keys[0].Value.Kind, new ConstantEvaluator(Datum.Null));

    protected override IEnumerable<Datum[]> Read(PreparedPipeline input, BatchRun run)
    {
        long wanted = Math.Min(LimitValues.Count(shape.Count, run.Context), int.MaxValue);
        long skipped = Math.Min(LimitValues.Offset(shape.Offset, run.Context), int.MaxValue), most = wanted + skipped;
        RowSorter sorter = run.DisposeAtEnd(new RowSorter(shape.Input.Inputs, shape.Keys, run.OwnWorker()));
        long start = run.Context.Statistics?.Time.GetTimestamp() ?? 0;
        run.Threshold = null;
        BatchSource source = input.Open();
        while (wanted > 0 && source.Next() is { } batch)
        {
            sorter.Add(batch);
            if (sorter.Count > (2 * most) + Slack)
            {
                sorter.Sort(most);
                run.Threshold = UpTo(sorter.Read(sorter.Count - 1).Column(shape.Keys[0].Value)[0], run);
            }
        }

        sorter.Sort(most);
        run.CountSort(shape.Below, sorter.Count, start);
        return RowsOf(Sorted(sorter, skipped), shape.Input.Columns);
    }

    private static IEnumerable<Batch> Sorted(RowSorter sorter, long skipped)
    {
        for (long first = skipped; first < sorter.Count; first += Batch.Size)
        {
            yield return sorter.Read((int)first);
        }
    }

    /// <summary>True for rows whose first key is not behind a value; null where that cannot be tested in batches.</summary>
    private BatchCondition? UpTo(Datum last, BatchRun run)
    {
        (BatchExpression key, bool descending, bool nullsFirst) = shape.Keys[0];
        if (last.IsNull || !ComparisonCondition.CanCompare(key.Kind))
        {
            return last.IsNull && nullsFirst ? new NullCondition(key, wantsNull: true) : null;
        }

        run.Change(bound, last);
        var within = new ComparisonCondition(descending ? ComparisonOperator.GreaterOrEqual : ComparisonOperator.LessOrEqual, key, [bound]);
        return nullsFirst ? new OrCondition([within, new NullCondition(key, wantsNull: true)]) : within;
    }
}

/// <summary>Passes the rows that may still be among the first of a sort.</summary>
internal sealed class ThresholdCondition(BatchExpression key) : BatchCondition(key.Traits)
{
    public override RowMask Test(Batch batch) => batch.Worker.Run.Threshold?.Test(batch) ?? batch.All;
}
