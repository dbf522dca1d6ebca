using System.Runtime.CompilerServices;
using DotNext.Net.Cluster.Consensus.Raft;

namespace Picodata.Cluster;

/// <summary>
/// Times the rounds of a voter that started alone. The library's period is fixed for a voter's life, and a lone voter needs no rounds.
/// So the library gets a long period, and this timer keeps the followers that join later from timing out. Thread-safe.
///
/// S1 Once there may be a follower, a leader begins a round at least once in each interval.
/// S2 The timer is never stopped: it lapses when it rings on a voter that does not lead. So no race can lose a new leader's start of it.
/// </summary>
internal sealed class SignsOfLife : IDisposable
{
    /// <summary>The library's period, in shortest election timeouts.</summary>
    private const double LonePeriod = 10;

    private readonly TimeSpan interval;
    private readonly ITimer timer;
    private volatile bool hasFollowers;

    /// <param name="leads">True from the election on, also before the leader's first entry is committed.</param>
    public SignsOfLife(TimeSpan interval, Func<bool> leads, Action beginRound, TimeProvider time)
    {
        this.interval = interval;
        timer = time.CreateTimer(
            _ =>
            {
                if (leads())
                {
                    Restart();
                    beginRound();
                }
            },
            null,
            Timeout.InfiniteTimeSpan,
            Timeout.InfiniteTimeSpan);
    }

    /// <summary>Gives the library its long period. Its setter accepts only periods below the election timeout.</summary>
    public static void TakeOver(RaftCluster.NodeConfiguration configuration) => HeartbeatThreshold(configuration) = LonePeriod;

    /// <summary>Another voter was added, or is about to be.</summary>
    public void ExpectFollowers()
    {
        hasFollowers = true;
        timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan);
    }

    /// <summary>A round begins now, so the next one is due an interval later.</summary>
    public void Restart()
    {
        if (hasFollowers)
        {
            timer.Change(interval, Timeout.InfiniteTimeSpan);
        }
    }

    public void Dispose() => timer.Dispose();

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "<HeartbeatThreshold>k__BackingField")]
    private static extern ref double HeartbeatThreshold(RaftCluster.NodeConfiguration configuration);
}
