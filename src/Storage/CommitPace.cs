namespace Picodata.Storage;

/// <summary>
/// Holds back long work that no client waits for while transactions commit, so that they hardly notice: such work is done on one thread, which rests as long as it has worked. Nothing is held back while nobody commits. Used by one thread.
/// </summary>
/// <param name="commits">Grows with every commit.</param>
/// <param name="stop">Ends a rest.</param>
public sealed class CommitPace(Func<long> commits, TimeProvider time, CancellationToken stop)
{
    private static readonly TimeSpan Piece = TimeSpan.FromMilliseconds(2), MostRest = TimeSpan.FromMilliseconds(50);

    private long from = time.GetTimestamp();
    private long seen = commits();

    /// <summary>True when nobody has committed since the last piece: other threads may help.</summary>
    public bool MaySpread => commits() == seen;

    /// <summary>Called often, between small pieces of the work.</summary>
    public void Rest() => Rest(1);

    /// <summary>The same with pieces that are so many times shorter. The rests stay as long.</summary>
    public void Rest(int ease)
    {
        TimeSpan worked = time.GetElapsedTime(from) * ease;
        if (worked < Piece)
            return;
        long now = commits();
        if (now != seen)
            stop.WaitHandle.WaitOne(worked < MostRest ? worked : MostRest);
        seen = now;
        from = time.GetTimestamp();
    }
}
