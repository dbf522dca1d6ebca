namespace Picodata.Replication;

/// <summary>
/// Whether the disk of this instance takes writes. Specification:
///
/// D1 A write that was refused is no trouble yet: it may have been too large for the room that is left. The disk is tried then, and again and again as long as it takes nothing.
/// D2 While nothing is refused only its room is looked at: a disk that others have filled is known before anybody has to write.
/// D3 The trouble is over as soon as the disk has taken a piece.
///
/// Thread-safe; nobody waits for the disk here but <see cref="WaitAsync"/>.
/// </summary>
/// <param name="tryDisk">Why the disk takes nothing, or null; true: by writing to it, false: by its room alone.</param>
internal sealed class DiskWatch(Func<bool, string?> tryDisk, SyncWatch syncs, TimeProvider time)
{
    /// <summary>The room is looked at once a second: the tick that is due then may come a moment early.</summary>
    private static readonly TimeSpan LookInterval = TimeSpan.FromMilliseconds(950), TrialInterval = TimeSpan.FromMilliseconds(250);

    private volatile Trouble? trouble;
    private volatile bool isRefused;
    private long lookedAt = long.MinValue / 2;
    private int isLooking;

    /// <summary>It is ticked apart, because its look at the log may wait.</summary>
    public SyncWatch Syncs => syncs;

    /// <summary>Why nothing can be written, or null.</summary>
    public string? Problem => trouble?.Text ?? syncs.Problem;

    /// <summary>Since when, as a span; zero when the disk takes writes.</summary>
    public TimeSpan Lasts => trouble is { } present ? time.GetElapsedTime(present.Since) : syncs.Overdue;

    /// <summary>True from a refused write until the disk has taken a piece.</summary>
    public bool IsInDoubt => isRefused || trouble is not null;

    /// <summary>A write was refused: the disk is tried at the next <see cref="Tick"/>. Any thread, waits for nothing.</summary>
    public void Refused()
    {
        isRefused = true;
        Volatile.Write(ref lookedAt, long.MinValue / 2);
    }

    /// <summary>Every second, and several times a second while <see cref="IsInDoubt"/>.</summary>
    public void Tick()
    {
        bool tries = IsInDoubt;
        if (time.GetElapsedTime(Volatile.Read(ref lookedAt)) < (tries ? TrialInterval : LookInterval) || Interlocked.Exchange(ref isLooking, 1) != 0)
        {
            return;
        }

        _ = Task.Run(() => Look(tries));
    }

    /// <summary>Completes when the disk takes writes, as far as is known.</summary>
    public async ValueTask WaitAsync(CancellationToken cancel)
    {
        while (IsInDoubt)
        {
            await time.WaitAsync(TrialInterval, cancel).ConfigureAwait(false);
        }
    }

    private void Look(bool tries)
    {
        try
        {
            Volatile.Write(ref lookedAt, time.GetTimestamp());
            string? refusal = tryDisk(tries);
            trouble = refusal is null ? null : new Trouble(refusal, trouble?.Since ?? time.GetTimestamp());
            isRefused &= !tries;
        }
        finally
        {
            Volatile.Write(ref isLooking, 0);
        }
    }

    private sealed record Trouble(string Text, long Since);
}
