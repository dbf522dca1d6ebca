namespace Picodata.Sharding;

/// <summary>
/// The turn in which an owner applies direct commits. Whoever ends a permit or begins a hold takes it too: no commit that was allowed before is applied after.
/// Thread-safe.
/// </summary>
internal sealed class DirectCommits(TimeProvider time)
{
    private readonly List<Hold> holds = [];
    private long applied;

    public Lock Turn { get; } = new();

    /// <summary>No direct commit is applied until the hold is released, or its time has run out.</summary>
    public Hold Begin(TimeSpan length)
    {
        lock (Turn)
        {
            holds.Add(new Hold(time.GetTimestamp(), length, applied));
            return holds[^1];
        }
    }

    /// <summary>True when no direct commit was applied since the hold began.</summary>
    public bool Release(Hold hold)
    {
        lock (Turn)
        {
            holds.Remove(hold);
            hold.Released.TrySetResult();
            return applied == hold.Applied;
        }
    }

    /// <summary>In the turn. Null: the caller applies its commit now. Else completes when the holds that stand have ended.</summary>
    public Task? TryEnter()
    {
#if PLANTED_BUGS
        if (PlantedBugs.CommitsWhileHeld)
        {
            return null;
        }
#endif
        if (holds.Count > 0 && EndOfHolds() is { } end)
        {
            return end;
        }

        applied++;
        return null;
    }

    private Task? EndOfHolds()
    {
        holds.RemoveAll(hold => time.GetElapsedTime(hold.Began) >= hold.Length);
        return holds.Count == 0 ? null : Task.WhenAll(holds.ConvertAll(EndOfAsync));
    }

    private async Task EndOfAsync(Hold hold)
    {
        // a timer may strike a little early
        TimeSpan left = hold.Length - time.GetElapsedTime(hold.Began) + TimeSpan.FromMilliseconds(4);
        await hold.Released.Task.WaitAsync(left > TimeSpan.Zero ? left : TimeSpan.Zero, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <param name="Began">A timestamp.</param>
    /// <param name="Applied">Direct commits until then.</param>
    public sealed record Hold(long Began, TimeSpan Length, long Applied)
    {
        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
