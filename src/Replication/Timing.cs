namespace Picodata.Replication;

/// <summary>Waiting through the clock that was given.</summary>
internal static class Timing
{
    public static async ValueTask WaitAsync(this TimeProvider time, TimeSpan span, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using ITimer timer = time.CreateTimer(static state => ((TaskCompletionSource)state!).TrySetResult(), done, span, Timeout.InfiniteTimeSpan);
        await using CancellationTokenRegistration registration = cancel.UnsafeRegister(static (state, token) => ((TaskCompletionSource)state!).TrySetCanceled(token), done);
        await done.Task.ConfigureAwait(false);
    }
}

/// <summary>Ends what is done with a peer that neither takes nor sends anything for too long: a machine without power closes no connection.</summary>
internal sealed class SilenceLimit : IDisposable
{
    private readonly TimeSpan limit;
    private readonly CancellationTokenSource silence;
    private readonly CancellationTokenSource all;
    private bool isSuspended;

    /// <param name="others">End it as well.</param>
    public SilenceLimit(TimeSpan limit, TimeProvider time, params ReadOnlySpan<CancellationToken> others)
    {
        this.limit = limit;
        silence = new CancellationTokenSource(limit, time);
        all = CancellationTokenSource.CreateLinkedTokenSource([silence.Token, .. others]);
    }

    /// <summary>For everything that waits for the peer.</summary>
    public CancellationToken Token => all.Token;

    /// <summary>The peer has moved: the limit begins anew.</summary>
    public void Begin()
    {
        isSuspended = false;
        silence.CancelAfter(limit);
    }

    /// <summary>Stops the clock during own work, which says nothing about the peer.</summary>
    public void Suspend()
    {
        isSuspended = true;
        silence.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    /// <summary>Restarts the limit if it is suspended.</summary>
    public void Resume()
    {
        if (isSuspended)
            Begin();
    }

    /// <summary>Ends it without waiting for the limit.</summary>
    public Task EndAsync() => all.CancelAsync();

    /// <summary>The peer was silent for too long.</summary>
    public bool IsOver => silence.IsCancellationRequested;

    /// <summary>Replaces the cancellation when the limit is over, because that names no cause.</summary>
    public IOException Error() => new($"no progress for {limit.TotalSeconds:F0} s");

    public void Dispose()
    {
        all.Dispose();
        silence.Dispose();
    }
}
