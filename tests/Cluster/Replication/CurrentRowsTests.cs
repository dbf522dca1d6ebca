using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Cluster;
using Picodata.Peers;
using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit.Replication;

/// <summary>G5: rows are called current by a primary's answer, and by nothing else.</summary>
public sealed class CurrentRowsTests
{
    [Fact]
    public async Task Nobody_calls_rows_current_while_no_primary_answers()
    {
        var time = new ManualTime();
        var follower = new GlobalFollower(new MemoryNetwork().From("other"), "other", TestReplicaset.Cluster, static () => { }, time, NullLogger.Instance);
        Task waiting = follower.WaitCurrentAsync(CancellationToken.None).AsTask();
        await Poll.UntilAsync(() => time.Timers >= 1);
        Assert.False(waiting.IsCompleted);
        time.Advance(TimeSpan.FromMinutes(1));
        DbException unknown = await Assert.ThrowsAsync<DbException>(() => waiting);
        Assert.Equal(SqlStates.ConnectionFailure, unknown.SqlState);
    }
}
