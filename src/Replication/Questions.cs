using Picodata.Core;

namespace Picodata.Replication;

/// <summary>
/// Statements that want to know whether what is here is current, and the one question on its way to a primary that they share. Whoever comes while it is on its way shares the next:
/// its answer could be older than the statement. Thread-safe; <see cref="Take"/> and <see cref="Answer"/> are the stream's.
/// </summary>
internal sealed class Questions(TimeProvider time)
{
    /// <summary>How long a statement waits for an answer: a failover takes less.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly Lock sync = new();
    private TaskCompletionSource? sent, next;
    private long number;

    /// <summary>Called when there is something to ask.</summary>
    public Action Wake { get; set; } = static () => { };

    /// <summary>Completes behind an answer to a question that was asked after the call. 08006 when none comes in time.</summary>
    public async ValueTask WaitAsync(CancellationToken cancel)
    {
        Task answer;
        lock (sync)
            answer = (next ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        Wake();
        try
        {
            await answer.WaitAsync(Patience, time, cancel).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            throw new DbException(
                SqlStates.ConnectionFailure, $"cannot confirm that this instance's rows are current: no answer from the primary within {Patience.TotalSeconds:F0} s",
                hint: "check with `picodata status` that there is a primary, or connect with read_preference = any to read rows that may be stale");
        }
    }

    /// <summary>The number of the question to send now, or 0.</summary>
    /// <param name="isNewStream">What an ended stream left without an answer is asked again.</param>
    public long Take(bool isNewStream)
    {
        lock (sync)
        {
            if (sent is null && next is not null)
                (sent, next) = (next, null);
            else if (sent is null || !isNewStream)
                return 0;
            return ++number;
        }
    }

    /// <summary>The primary has answered.</summary>
    public void Answer(long answered)
    {
        TaskCompletionSource? done = null;
        lock (sync)
        {
            if (answered == number)
                (done, sent) = (sent, null);
        }
        done?.TrySetResult();
        Wake();
    }
}
