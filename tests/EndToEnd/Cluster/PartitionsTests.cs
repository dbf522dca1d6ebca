using System.Diagnostics;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>
/// Links between instances are cut while clients read and write through all of them. Nothing acknowledged is lost, nothing stale is read, and whoever can
/// reach a majority that holds the rows is served; after the cuts are mended everything is whole again.
/// </summary>
[Trait("peer", "ip")]
public sealed class PartitionsTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_primary_that_is_cut_off_is_replaced_and_comes_back()
    {
        await using NetworkedCluster world = await NetworkedCluster.StartAsync(directory.Sub("c"), 3, [.. ClusterProcesses.Apart(3)]);
        string primary = await world.Cluster.PrimaryAsync();
        await world.Network.PartitionAsync([[primary], [.. world.Cluster.Names.Where(name => name != primary)]]);
        await world.ServedThroughAsync(world.Cluster.Names.First(name => name != primary));
        await world.HealAsync();
        Assert.NotEqual(primary, await world.Cluster.PrimaryAsync());
        await world.JudgeAsync();
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task One_way_cuts_lose_nothing()
    {
        await using NetworkedCluster world = await NetworkedCluster.StartAsync(directory.Sub("c"), 3, [.. ClusterProcesses.Apart(3)]);
        foreach (string from in world.Cluster.Names)
        {
            foreach (string to in world.Cluster.Names.Where(name => name != from))
            {
                await world.Network.CutAsync(from, to);
                // a half link may cost the one its part: some side serves
                await world.Writers.FirstAfterAsync(Stopwatch.GetTimestamp(), NetworkedCluster.Outage);
                await world.HealAsync();
            }
        }

        await world.JudgeAsync();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [Trait("speed", "long")]
    public async Task Every_partition_of_five_instances_in_three_domains(int quarter)
    {
        NodePlan[] plans = [new("i1", "region=a"), new("i2", "region=b"), new("i3", "region=c"), new("i4", "region=a"), new("i5", "region=b")];
        await using NetworkedCluster world = await NetworkedCluster.StartAsync(directory.Sub("c"), 3, plans);
        int served = 0;
        foreach (string[][] groups in Partitions([.. plans.Select(plan => plan.Name)]).Where(groups => groups.Length > 1).Where((_, index) => index % 4 == quarter))
        {
            IReadOnlySet<string> voters = await world.VotersAsync();
            IReadOnlySet<string> inSync = (await world.Cluster.ReignAsync())!.InSync;
            string[]? able = groups.FirstOrDefault(group => group.Count(voters.Contains) * 2 > voters.Count && group.Any(inSync.Contains));
            await world.Network.PartitionAsync(groups);
            string shown = string.Join(" | ", groups.Select(group => string.Join(' ', group)));
            if (able is not null)
            {
                served++;
                await world.ServedThroughAsync(able[0], shown);
            }
            else
            {
                await Task.Delay(1500);
            }

            await world.HealAsync();
        }

        TestContext.Current.TestOutputHelper?.WriteLine($"{served} partitions had a side that could serve, and it did");
        Assert.True(served > 5);
        await world.JudgeAsync();
    }

    /// <summary>All ways to divide names into groups.</summary>
    private static IEnumerable<string[][]> Partitions(string[] names)
    {
        if (names.Length == 0)
        {
            yield return [];
            yield break;
        }

        foreach (string[][] rest in Partitions(names[1..]))
        {
            yield return [[names[0]], .. rest];
            for (int index = 0; index < rest.Length; index++)
            {
                yield return [.. rest[..index], [names[0], .. rest[index]], .. rest[(index + 1)..]];
            }
        }
    }
}
