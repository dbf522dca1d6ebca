using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The programs of <see cref="OrmTests"/> with their tables spread over two replicasets.</summary>
[Trait("speed", "long")]
public sealed class SpreadOrmTests : OrmTests
{
    private protected override async Task OnServerAsync(TempDirectory directory, Func<InstanceProcess, Task> run)
    {
        await using ClusterProcesses cluster = await ClusterProcesses.StartTwoReplicasetsAsync(directory.Sub("c"));
        await run(cluster["i1"]);
    }
}
