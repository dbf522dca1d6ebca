namespace Picodata.Sql;

/// <summary>
/// A cancel that has reached a session while its statement ran elsewhere as a direct one. It ends the session's repetition of that
/// statement. <see cref="SessionWork"/> uses it under its lock.
/// </summary>
internal struct MissedCancel
{
    /// <summary>The timestamp of the last cancel between calls.</summary>
    private long? arrivedAt;

    private bool isDue;

    /// <summary>True when the next statement has already been tried, so its client is waiting for it.</summary>
    public bool FollowsAttempt { get; private set; }

    /// <summary>Is told of each arrival, outside of the lock. Null when nobody runs statements for the session.</summary>
    public Action<bool>? Watcher { get; set; }

    public void NoteArrival(TimeProvider time) => arrivedAt = time.GetTimestamp();

    /// <summary>A cancel that has arrived during the attempt becomes due.</summary>
    public void NoteAttempt(TimeSpan length, TimeProvider time)
    {
        isDue |= arrivedAt is { } at && time.GetElapsedTime(at) <= length;
        (arrivedAt, FollowsAttempt) = (null, length > TimeSpan.Zero);
    }

    public void MakeDue() => isDue = true;

    /// <summary>True once for a cancel that is due.</summary>
    public bool Take()
    {
        bool wasDue = isDue;
        isDue = false;
        return wasDue;
    }
}
