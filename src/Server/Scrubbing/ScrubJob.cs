namespace Picodata.Server;

/// <summary>Checks one subject, repairs it if it can, and reports to <see cref="ScrubResults"/>.</summary>
internal interface IScrubCheck
{
    string Subject { get; }

    /// <summary>False while the subject is not this instance's to check.</summary>
    bool Applies { get; }

    /// <summary>Returns the time from which the next interval counts. Null asks for another check soon.</summary>
    /// <param name="recentEnough">A stored result that is newer than this may stand for the check.</param>
    Task<DateTimeOffset?> RunAsync(DateTimeOffset recentEnough, CancellationToken cancel);
}

/// <summary>Runs one check on its schedule and on request.</summary>
/// <param name="interval">Zero turns the schedule off.</param>
internal sealed class ScrubJob(IScrubCheck check, Func<TimeSpan> interval, ScrubResults results, TimeProvider time)
{
    /// <summary>The wait after a start, a change of role or a failure, which are all bad times for extra work.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMinutes(10);

    private DateTimeOffset since = time.GetUtcNow();
    private bool hasResult;
    private long requested, served;

    /// <summary>True until a check that began after the last request has ended.</summary>
    public bool IsPending => Interlocked.Read(ref served) < Interlocked.Read(ref requested);

    public void Request() => Interlocked.Increment(ref requested);

    /// <summary>Runs the check if it is due. One caller at a time.</summary>
    public async Task RunIfDueAsync(CancellationToken cancel)
    {
        long request = Interlocked.Read(ref requested);
        DateTimeOffset now = time.GetUtcNow();
        TimeSpan every = interval(), wait = hasResult || every < Pause ? every : Pause;
        if (!check.Applies)
        {
            results.Forget(check.Subject);
            (since, hasResult) = (now, false);
        }
        else if (request > served || (every > TimeSpan.Zero && (now - since).Duration() >= wait))
        {
            DateTimeOffset? done = await TryAsync(request > served ? DateTimeOffset.MaxValue : now - every, cancel);
            (since, hasResult) = (done ?? time.GetUtcNow(), done is not null);
        }

        Interlocked.Exchange(ref served, request);
    }

    private async Task<DateTimeOffset?> TryAsync(DateTimeOffset recentEnough, CancellationToken cancel)
    {
        try
        {
            return await check.RunAsync(recentEnough, cancel);
        }
        catch (Exception failure)
        {
            // The root of a background job: a check must never end the instance.
            cancel.ThrowIfCancellationRequested();
            results.Failed(check.Subject, failure is OperationCanceledException ? "the check was interrupted" : failure.Message);
            return null;
        }
    }
}
