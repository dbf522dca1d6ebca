using System.Threading.Tasks.Sources;
using Picodata.Core;
using Picodata.Sql.Execution;
using Xunit;

namespace Picodata.Unit.Sql.Execution;

/// <summary>The caller of a step pulls rows only on a thread that may block, whenever that step ends.</summary>
public sealed class ResumedTests
{
    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_step_that_ends_while_it_is_looked_at_does_not_let_its_caller_stay(int looksBeforeEnd)
    {
        var step = new Resumed<int>(new ValueTask<int>(new EndingStep(looksBeforeEnd), 0), new OtherThread());

        Assert.False(step.IsCompleted);
    }

    private sealed class OtherThread : IStatementThreads
    {
        public StatementThread ReachRows => new(new WaitingThreads("another", 1), mayStay: true);
    }

    private sealed class EndingStep(int looksBeforeEnd) : IValueTaskSource<int>
    {
        public ValueTaskSourceStatus GetStatus(short token) =>
            looksBeforeEnd-- > 0 ? ValueTaskSourceStatus.Pending : ValueTaskSourceStatus.Succeeded;

        public int GetResult(short token) => throw new NotSupportedException();

        public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
            throw new NotSupportedException();
    }
}
