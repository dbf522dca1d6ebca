namespace Picodata.Cluster;

/// <summary>
/// Time limits of the consensus. The same on all voters. One hung voter must not hold up an election, which waits for every voter's answer:
/// <see cref="Request"/> is below <see cref="ElectionMin"/> (checked).
/// </summary>
/// <param name="ElectionMin">A follower that hears nothing for a time drawn between this and <see cref="ElectionMax"/> asks for votes. Drawn once a process.</param>
/// <param name="ElectionMax">See <see cref="ElectionMin"/>.</param>
/// <param name="Request">One request with its answer, a whole snapshot included.</param>
/// <param name="Connect">One wait for a stream to a voter.</param>
public sealed record RaftTiming(TimeSpan ElectionMin, TimeSpan ElectionMax, TimeSpan Request, TimeSpan Connect)
{
    /// <summary>Opening a stream to a voter, which goes on when one try of the library has ended.</summary>
    public TimeSpan Opening { get; init; } = Connect;

    /// <summary>
    /// The leader gives a sign of life when it has begun no round for so long. It is a little longer than the interval of primaries'
    /// heartbeats, so that the rounds for their leases are the only ones.
    /// </summary>
    public TimeSpan Heartbeat { get; init; } = ElectionMin * 0.3;

    /// <summary>Another leader half a second after the death of one, on machines that are not overloaded.</summary>
    public static readonly RaftTiming Default = FromMilliseconds(200, 400, 150, 100) with { Opening = TimeSpan.FromMilliseconds(400) };

    /// <summary>
    /// For voters between which a message and its answer may be on the way for so long. An election's message needs two of these when a packet is lost; a stream is not waited
    /// for until it is open (<see cref="RaftTransport"/>).
    /// </summary>
    public static RaftTiming For(TimeSpan roundTrip) =>
        new(Default.ElectionMin + (roundTrip * 3), Default.ElectionMax + (roundTrip * 5), Default.Request + (roundTrip * 2), Default.Connect + roundTrip) { Opening = Default.Opening + (roundTrip * 8) };

    /// <summary>All limits doubled so often, for a group whose elections fail; signs of life stay as frequent as the others expect them.</summary>
    internal RaftTiming Slower(int level) =>
        new(ElectionMin * (1 << level), ElectionMax * (1 << level), Request * (1 << level), Connect * (1 << level)) { Opening = Opening * (1 << level), Heartbeat = Heartbeat };

    public static RaftTiming FromMilliseconds(int electionMin, int electionMax, int request, int connect) =>
        new(TimeSpan.FromMilliseconds(electionMin), TimeSpan.FromMilliseconds(electionMax), TimeSpan.FromMilliseconds(request), TimeSpan.FromMilliseconds(connect));

    internal void Check()
    {
        if (Request >= ElectionMin || ElectionMin >= ElectionMax || Connect <= TimeSpan.Zero)
            throw new ArgumentException($"a request's limit ({Request.TotalMilliseconds} ms) must be below the shortest election timeout ({ElectionMin.TotalMilliseconds} ms), and that below the longest ({ElectionMax.TotalMilliseconds} ms)");
    }
}
