using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>Asks one replicaset how far its log is, and remembers since when it has not answered. Used by one task at a time.</summary>
/// <param name="patience">A replicaset that has not answered for so long is absent. A failover takes less.</param>
internal sealed class OwnerWatch(Owner owner, TimeProvider time, TimeSpan patience, CancellationToken life)
{
    private Task<LogProgress>? question;
    private long? silentSince;

    public string Name => owner.Name;

    /// <summary>The last answer.</summary>
    public LogProgress? Progress { get; private set; }

    public bool IsSilent => silentSince is not null;

    public bool IsAbsent => silentSince is { } since && time.GetElapsedTime(since) >= patience;

    /// <summary>Its activity at the last mark; null if that mark does not include it.</summary>
    public long? Marked { get; set; }

    /// <summary>Its position in the last mark of this reign that includes it.</summary>
    public long? MarkedLsn { get; set; }

    /// <summary>Does not wait for an absent replicaset: its answer is picked up by a later call.</summary>
    public async Task AskAsync()
    {
        silentSince ??= time.GetTimestamp();
        question ??= QuestionAsync();
        TimeSpan left = patience - time.GetElapsedTime(silentSince.Value);
        if (left > TimeSpan.Zero)
        {
            await ((Task)question).WaitAsync(left, time, life).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (question.IsCompletedSuccessfully)
        {
            (Progress, silentSince, question) = (await question.ConfigureAwait(false), null, null);
        }
        else if (question.IsCompleted)
        {
            _ = question.Exception; // any failure means that it is silent
            question = null;
        }
    }

    private async Task<LogProgress> QuestionAsync()
    {
        Place place = await owner.BeginAsync(IsolationLevel.ReadCommitted, life).ConfigureAwait(false);
        try
        {
            return await place.AskAsync(branch => branch.ProgressAsync()).ConfigureAwait(false);
        }
        finally
        {
            _ = place.RollbackAsync();
        }
    }
}
