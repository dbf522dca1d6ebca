using Xunit;

namespace Picodata.ClusterUnit.Scale;

/// <summary>The heartbeats of a simulated cluster in which nothing happens.</summary>
public sealed class IdleClusterTests
{
    private const int Seconds = 10;

    [Theory]
    [InlineData(1, 2)]
    [InlineData(LargeCluster.ReplicationFactor, 20 + (4 * (LargeCluster.ReplicationFactor - 1)))]
    public void Only_a_primary_that_needs_leases_sends_many_heartbeats(int instances, int eachSecond)
    {
        var crowd = new Crowd();
        crowd.Start(instances, TimeSpan.FromSeconds(1));
        crowd.Run(TimeSpan.FromSeconds(2));
        long before = crowd.Heartbeats;
        crowd.Run(TimeSpan.FromSeconds(Seconds));
        Assert.Equal(eachSecond, (crowd.Heartbeats - before) / (double)Seconds, tolerance: 0.5);
    }
}
