using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>
/// The state of a user-defined aggregate for one group. Strictness is PostgreSQL's:
///
/// 1. A strict transition function does not get rows with a NULL argument. The executor skips them.
/// 2. If it is strict and there is no initial state, the first argument of the first row becomes the state.
/// 3. If it is strict and has returned NULL, the state stays NULL.
/// 4. A strict final function gives NULL for a NULL state.
/// </summary>
internal sealed class UserAggregateState : AggregateState
{
    private readonly CalledAggregate called;
    private readonly EvaluationContext context;
    private readonly IRoutineCalls calls;

    /// <summary>The state, followed by the arguments of the current row.</summary>
    private readonly Datum[] values;

    private bool takesFirstRow;

    /// <summary>42501 without the right to execute the aggregate.</summary>
    public UserAggregateState(CalledAggregate called, EvaluationContext context)
    {
        (this.called, this.context, calls) = (called, context, context.Feature<IRoutineCalls>());
        calls.Enter(called.Aggregate).Dispose();
        values = new Datum[called.Aggregate.Parameters.Count + 1];
        values[0] = called.InitialState(context);
        takesFirstRow = called.Transition.IsStrict && called.Aggregate.InitialState is null;
    }

    public override long HeldBytes => StatementMemory.SizeOf(values.AsSpan(0, 1));

    public override void Accumulate(ReadOnlySpan<Datum> arguments)
    {
        if (takesFirstRow)
        {
            (values[0], takesFirstRow) = (arguments[0], false);
            return;
        }

        arguments.CopyTo(values.AsSpan(1));
        Datum next = Call(called.Transition, values);
        values[0] = called.ToState?.Convert(next, context) ?? next;
        values.AsSpan(1).Fill(Datum.Null);
    }

    /// <summary>The extra arguments are the NULLs that <see cref="Accumulate"/> leaves after the state.</summary>
    public override Datum Finish() =>
        called.Final is { } final ? Call(final, called.Aggregate.FinalTakesExtra ? values : values.AsSpan(0, 1)) : values[0];

    private Datum Call(SupportCall function, ReadOnlySpan<Datum> arguments)
    {
        context.ThrowIfCancelled();
        if (function.Stored is null)
        {
            return function.BuiltIn!.Invoke(arguments, context);
        }

        if (function.IsStrict && arguments[0].IsNull)
        {
            return Datum.Null;
        }

        // while the session acts for an owner, the aggregate's owner decides whose rights its functions get, as a function's owner does
        using IDisposable? scope = context.FindFeature<OwnerRights>()?.Current is null ? null : calls.Enter(called.Aggregate);
        return calls.Call(function.Stored, arguments);
    }
}
