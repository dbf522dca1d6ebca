using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>Any built-in aggregate, through the function's own states. One thread must add all rows, in their order.</summary>
internal sealed class FunctionAggregate(ResolvedFunction function, BatchExpression[] arguments, EvaluationContext context) : BatchAggregate
{
    private const int BytesOfState = 64;

    private readonly Datum[] row = new Datum[arguments.Length];
    private AggregateState?[] states = [];
    private long held;

    public override long Bytes => ((long)BytesOfState * states.Length) + held;

    public override void Reserve(int groups) => Reserve(ref states, groups);

    public override void Add(Batch batch, ReadOnlySpan<int> groups)
    {
        BatchColumn[] columns = Array.ConvertAll(arguments, batch.Column);
        for (int at = 0; at < groups.Length; at++)
        {
            for (int i = 0; i < row.Length; i++)
            {
                row[i] = columns[i][at];
            }

            AggregateState state = states[groups[at]] ??= function.NewState(context);
            held -= state.HeldBytes;
            state.Accumulate(row);
            held += state.HeldBytes;
        }
    }

    /// <summary>Only into groups that have had no rows.</summary>
    public override void Merge(BatchAggregate other, int first, ReadOnlySpan<int> groups)
    {
        for (int i = 0; i < groups.Length; i++)
        {
            states[groups[i]] = ((FunctionAggregate)other).states[first + i];
        }
    }

    public override Datum Finish(int group) => (states[group] ?? function.NewState(context)).Finish();
}
