using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>A compiled aggregate call.</summary>
internal sealed record AggregateShape(ResolvedFunction Function, Evaluator[] Arguments, bool Distinct, Evaluator? Filter, SortKeyShape[] OrderBy)
{
    /// <summary>So many first arguments are over the group's keys.</summary>
    public int KeyArguments { get; init; }

    public bool IsPlain => !Distinct && OrderBy.Length == 0;

    /// <summary>For sorted aggregates.</summary>
    public SortOrder Order { get; } = new(OrderBy);
}

/// <summary>What aggregations are made of.</summary>
/// <param name="Sets">Places of keys for each grouping set; null for the one set of all keys.</param>
internal sealed record AggregationShape(Evaluator[] Keys, AggregateShape[] Aggregates, bool BitsKey, int[][]? Sets)
{
    /// <summary>For each GROUPING call its value by grouping set.</summary>
    public Datum[][] Groupings { get; init; } = [];

    public int Width => Keys.Length + Aggregates.Length + Groupings.Length;
}

/// <summary>Groups of an input that is sorted by the keys: one at a time.</summary>
internal sealed class SortedAggregateSource(AggregationShape shape, RowSource input, ExecutionContext context)
    : RowSource(shape.Keys.Length + shape.Aggregates.Length)
{
    private readonly Datum[] probe = new Datum[shape.Keys.Length];
    private readonly MemoryAccount account = new(context.Memory);
    private Datum[]? keys;
    private AggregateRun[] runs = [];
    private bool done;

    internal override bool RowsStay => true;

    public override bool MoveNext()
    {
        while (!done)
        {
            context.CheckCancelled();
            if (!input.MoveNext())
            {
                done = true;
                return keys is not null && Give(keys);
            }

            Datum[] row = input.Row;
            for (int i = 0; i < probe.Length; i++)
            {
                probe[i] = shape.Keys[i].Evaluate(row, context);
            }

            Datum[]? before = keys;
            bool changed = before is null || !RowEquality.Instance.Equals(before, probe);
            bool give = changed && before is not null && Give(before);
            if (changed)
            {
                keys = (Datum[])probe.Clone();
                runs = AggregateRun.StartAll(shape.Aggregates, account, context);
            }

            foreach (AggregateRun run in runs)
            {
                run.Add(row);
            }

            if (give)
            {
                return true;
            }
        }

        return false;
    }

    private bool Give(Datum[] of)
    {
        var row = new Datum[Width];
        of.CopyTo(row, 0);
        for (int i = 0; i < runs.Length; i++)
        {
            row[of.Length + i] = runs[i].Finish();
        }

        Row = row;
        return true;
    }

    internal override void Rescan()
    {
        keys = null;
        Array.ForEach(runs, run => run.Dispose());
        done = false;
        input.Rescan();
    }

    public override void Dispose()
    {
        Array.ForEach(runs, run => run.Dispose());
        input.Dispose();
    }
}
