using Picodata.Core;

namespace Picodata.Sharding;

/// <summary>
/// Orders a place's commits, prepares, decisions and applied parts against the holds of cuts (docs/internals/cuts.md). Thread-safe.
///
/// H1 Nothing passes while a hold stands. A hold ends when it is released or replaced, or when a commit finds that it has expired.
/// H2 The commits that waited for a hold pass before the next hold is quiet, so that they do not starve.
/// </summary>
internal sealed class CommitTurn(TimeProvider time)
{
    private Hold? hold;
    private int running;

    /// <summary>Direct commits are applied under this lock, and so is every change of what allows them.</summary>
    public Lock Turn { get; } = new();

    public bool IsHeld => Volatile.Read(ref hold) is not null;

    public Hold Begin(TimeSpan length)
    {
        lock (Turn)
        {
            EndHold();
            hold = new Hold(time.GetTimestamp(), length);
            if (running == 0)
            {
                hold.Quiet.SetResult(true);
            }

            return hold;
        }
    }

    /// <summary>Returns true if the hold has stood until now: then nothing has passed since it was quiet.</summary>
    public bool Release(Hold released)
    {
        lock (Turn)
        {
            bool hasStood = hold == released;
            if (hasStood)
            {
                EndHold();
            }

#if PLANTED_BUGS
            hasStood |= PlantedBugs.TrustsOldHold;
#endif
            return hasStood;
        }
    }

    /// <summary>Waits for the hold that stands. No later hold is quiet until the result is disposed of.</summary>
    public async ValueTask<Entry> EnterAsync()
    {
        Hold standing;
        lock (Turn)
        {
            if (TryPass())
            {
                running++;
                return new Entry(this);
            }

            standing = hold!;
            standing.Waiters++;
        }

        await time.PauseAsync(standing.Length - time.GetElapsedTime(standing.Began), standing.Ended.Task).ConfigureAwait(false);
        Release(standing);
        return new Entry(this);
    }

    /// <summary>Lets the owner of a hold apply parts under it. Returns null when the hold has ended.</summary>
    public Entry? TryEnter(Hold own)
    {
        lock (Turn)
        {
            running += hold == own ? 1 : 0;
            return hold == own ? new Entry(this) : null;
        }
    }

    /// <summary>Applies a small commit under <see cref="Turn"/>. Returns its number, or null if it is not allowed any more.</summary>
    public async ValueTask<long?> ApplyAsync<T>(T state, Func<T, bool> isAllowed, Func<T, long?> apply)
    {
        lock (Turn)
        {
            if (TryPass())
            {
                return isAllowed(state) ? apply(state) : null;
            }
        }

        using Entry entry = await EnterAsync().ConfigureAwait(false);
        lock (Turn)
        {
            return isAllowed(state) ? apply(state) : null;
        }
    }

    private bool TryPass()
    {
#if PLANTED_BUGS
        if (PlantedBugs.CommitsWhileHeld)
        {
            return true;
        }
#endif
        if (hold is not null && time.GetElapsedTime(hold.Began) >= hold.Length)
        {
            EndHold();
        }

        return hold is null;
    }

    private void EndHold()
    {
        if (hold is { } ended)
        {
            (hold, running) = (null, running + ended.Waiters);
            ended.Quiet.TrySetResult(false);
            ended.Ended.SetResult();
        }
    }

    private void Leave()
    {
        lock (Turn)
        {
            if (--running == 0)
            {
                hold?.Quiet.TrySetResult(true);
            }
        }
    }

    /// <summary>A commit that is being applied.</summary>
    public readonly struct Entry(CommitTurn turn) : IDisposable
    {
        public void Dispose() => turn.Leave();
    }

    /// <param name="began">A timestamp.</param>
    public sealed class Hold(long began, TimeSpan length)
    {
        public long Began => began;

        public TimeSpan Length => length;

        /// <summary>The commits that have had to wait.</summary>
        public int Waiters { get; set; }

        /// <summary>True when the earlier commits are applied; false when the hold has ended before that.</summary>
        public TaskCompletionSource<bool> Quiet { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
