using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The programs of <see cref="OrmTests"/> with their tables spread over two replicasets.</summary>
[Trait("speed", "long")]
public sealed class SpreadOrmTests : OrmTests
{
    private protected override async Task OnServerAsync(TempDirectory directory, Func<InstanceProcess, int, Task> run)
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartTwoReplicasetsAsync(directory.Sub("c"));
        await using var relay = new SpreadingRelay(cluster);
        await run(cluster["i1"], relay.Port);
        Assert.True(relay.HasSpread);
    }
}
