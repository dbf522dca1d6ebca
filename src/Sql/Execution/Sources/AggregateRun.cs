using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>One aggregate over one group: DISTINCT, FILTER, ORDER BY and strictness around the function's state.</summary>
internal sealed class AggregateRun(AggregateShape shape, MemoryAccount account, ExecutionContext context) : IDisposable
{
    private readonly AggregateState state = shape.Function.NewState(context.Evaluation);
    private readonly DistinctRows? seen = shape.Distinct ? new DistinctRows(account, context) : null;
    private readonly RowOrdering? sorted = shape.OrderBy.Length > 0 ? new RowOrdering(shape.Order, account, context) : null;
    private long held;
    private int untilLook = 1;

    public static AggregateRun[] StartAll(AggregateShape[] shapes, MemoryAccount account, ExecutionContext context) =>
        Array.ConvertAll(shapes, shape => new AggregateRun(shape, account, context));

    /// <summary>Takes in a row of the input.</summary>
    /// <param name="keys">The group's keys, for the <see cref="AggregateShape.KeyArguments"/>.</param>
    public void Add(Datum[] row, Datum[]? keys = null)
    {
        if (shape.Filter is not null && !shape.Filter.Holds(row, context))
        {
            return;
        }

        Evaluator[] arguments = shape.Arguments;
        if (shape.IsPlain && arguments.Length <= 1)
        {
            Datum value = arguments.Length == 0 ? Datum.Null : arguments[0].Evaluate(row, context);
            if (arguments.Length == 0 || !value.IsNull || !shape.Function.IsStrict)
            {
                Accumulate(arguments.Length == 0 ? default : new ReadOnlySpan<Datum>(in value));
            }

            return;
        }

        var values = new Datum[arguments.Length];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = arguments[i].Evaluate(i < shape.KeyArguments ? keys! : row, context);
        }

        if (!shape.Function.IsStrict || !RowEquality.HasNull(values))
        {
            Datum[] sortKeys = sorted is null ? [] : shape.Order.KeysOf(row, context);
            if (seen?.IsFirst(values, sortKeys) != false)
            {
                Take(values, sortKeys);
            }
        }
    }

    /// <summary>Returns the result, and frees what the group has held.</summary>
    public Datum Finish()
    {
        foreach ((Datum[] values, Datum[] sortKeys) in seen?.Postponed() ?? [])
        {
            Take(values, sortKeys);
        }

        foreach (SortEntry entry in sorted?.Sorted() ?? [])
        {
            context.CheckCancelled();
            Accumulate(entry.Row);
        }

        Datum result = state.Finish();
        Dispose();
        return result;
    }

    public void Dispose()
    {
        seen?.Dispose();
        sorted?.Dispose();
        account.Charge(-held);
        held = 0;
    }

    private void Take(Datum[] values, Datum[] sortKeys)
    {
        if (sorted is null)
        {
            Accumulate(values);
        }
        else
        {
            sorted.Add(values, sortKeys);
        }
    }

    /// <summary>Also counts what the state holds, at every sixteenth row.</summary>
    private void Accumulate(ReadOnlySpan<Datum> values)
    {
        state.Accumulate(values);
        if (--untilLook == 0)
        {
            (long before, held, untilLook) = (held, state.HeldBytes, 16);
            account.Charge(held - before);
        }
    }
}
