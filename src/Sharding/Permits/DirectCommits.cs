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
    /// <param name="name">For a hold of another owner's.</param>
    public Hold Begin(TimeSpan length, string? name = null)
    {
        lock (Turn)
        {
            holds.RemoveAll(hold => !Stands(hold));
            holds.Add(new Hold(time.GetTimestamp(), length, applied, name));
            return holds[^1];
        }
    }

    /// <summary>False when its time has run out.</summary>
    public bool Stands(Hold hold) => time.GetElapsedTime(hold.Began) < hold.Length;

    /// <summary>Nothing when there is no such hold.</summary>
    public void Release(string name)
    {
        lock (Turn)
        {
            if (holds.Find(hold => hold.Name == name) is { } named)
            {
                Release(named);
            }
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

    /// <summary>Applies a commit in the turn, behind the holds that stand. Null when that is not allowed any more, or when new holds stand by then.</summary>
    /// <param name="isAllowed">Asked in the turn.</param>
    /// <param name="apply">Gives the number of its commit, or null.</param>
    public async ValueTask<long?> ApplyAsync<T>(T state, Func<T, bool> isAllowed, Func<T, long?> apply)
    {
        if (TryApply(state, isAllowed, apply, out long? number) is { } end)
        {
            // holds may follow each other without a gap; then the home commits, whose gate takes turns
            await end.ConfigureAwait(false);
            _ = TryApply(state, isAllowed, apply, out number);
        }

        return number;
    }

    /// <summary>Gives the end of the holds that are in the way, or null.</summary>
    private Task? TryApply<T>(T state, Func<T, bool> isAllowed, Func<T, long?> apply, out long? number)
    {
        number = null;
        lock (Turn)
        {
            if (!isAllowed(state))
            {
                return null;
            }

#if PLANTED_BUGS
            if (!PlantedBugs.CommitsWhileHeld)
#endif
            {
                if (holds.Count > 0 && EndOfHolds() is { } end)
                {
                    return end;
                }
            }

            applied++;
            number = apply(state);
            return null;
        }
    }

    private Task? EndOfHolds()
    {
        holds.RemoveAll(hold => !Stands(hold));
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
    public sealed record Hold(long Began, TimeSpan Length, long Applied, string? Name)
    {
        public TaskCompletionSource Released { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
