using System.Diagnostics;
using Picodata.ClusterUnit.Replication;
using Picodata.Core;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>An owner whose machine is silent, and refuses no connection.</summary>
public sealed class VanishedOwnerTests
{
    [Fact]
    public async Task Only_the_first_statement_waits_for_the_connection_to_time_out()
    {
        await using TestOwner place = await TestOwner.StartAsync();
        var network = new StallingNetwork(place.Network.From("home:1")) { IsStalled = true };
        await using Owners owners = place.Coordinator(new TestDecisions(), network: network);
        using var life = new CancellationTokenSource();
        var environment = new CoordinatorEnvironment { Time = TimeProvider.System, Random = new Random(1), OwnerPatience = TimeSpan.Zero };
        var owner = new Owner(TestOwner.Name, owners, environment, life.Token);
        async Task BeginAsync() => await (await owner.BeginAsync(IsolationLevel.ReadCommitted, CancellationToken.None)).RollbackAsync();
        async Task<TimeSpan> FailAsync()
        {
            long began = Stopwatch.GetTimestamp();
            Assert.Equal(SqlStates.ConnectionFailure, (await Assert.ThrowsAsync<DbException>(BeginAsync)).SqlState);
            return Stopwatch.GetElapsedTime(began);
        }

        TimeSpan first = await FailAsync();
        Assert.InRange(((TimeSpan[])[await FailAsync(), await FailAsync(), await FailAsync()]).Min(), TimeSpan.Zero, first / 2);

        network.IsStalled = false;
        await Poll.UntilAsync(async () => await Record.ExceptionAsync(BeginAsync) is null, "the owner is reached again");
        await life.CancelAsync();
    }
}
