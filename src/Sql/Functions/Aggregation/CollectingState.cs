using Picodata.Core;

namespace Picodata.Sql.Functions;

/// <summary>Keeps all values of a group and makes the result of them at the end; NULL without rows.</summary>
internal sealed class CollectingState(Func<Datum[], Datum> finish) : AggregateState
{
    private readonly List<Datum> values = [];
    private long bytes;

    public override long HeldBytes => bytes;

    public override void Accumulate(ReadOnlySpan<Datum> arguments)
    {
        values.Add(arguments[0]);
        bytes += StatementMemory.SizeOf(arguments);
    }

    public override Datum Finish() => values.Count == 0 ? Datum.Null : finish([.. values]);
}
