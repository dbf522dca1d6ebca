using System.Diagnostics;
using Picodata.ClusterUnit.Simulation;
using Picodata.Peers;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// S2 to S5 of docs/internals/sharding.md hold whatever happens when: no transfer is lost, half or done twice, and what clients saw fits the isolation that was promised. The long run takes <c>PICODATA_SEEDS</c> seeds from
/// <c>PICODATA_FIRST_SEED</c> on, several at a time.
/// </summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class SpreadChaosTests
{
    private static readonly int AtOnce = SimulationTests.Number("PICODATA_AT_ONCE", 6);

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task Transactions_stay_whole_and_isolated(int seed, bool isReplicated) => Assert.NotEqual(0, (await SpreadChaos.RunAsync(seed, 6, isReplicated)).Transactions);

    [Theory]
    [InlineData(100, false)]
    [InlineData(200, true)]
    [Trait("speed", "long")]
    public async Task So_they_do_in_long_runs(int seed, bool isReplicated)
    {
        for (int i = 0; i < Soak.Count(20); i++)
            await SpreadChaos.RunAsync(seed + i, 20, isReplicated);
    }

    [Fact]
    [Trait("speed", "long")]
    public async Task And_under_many_seeds()
    {
        int first = SimulationTests.Number("PICODATA_FIRST_SEED", 1), count = SimulationTests.Number("PICODATA_SEEDS", Soak.Count(500)), done = 0;
        int rounds = SimulationTests.Number("PICODATA_ROUNDS", 2);
        ChaosCounts all = default;
        var clock = Stopwatch.StartNew();
        await Parallel.ForEachAsync(Enumerable.Range(first, count), new ParallelOptions { MaxDegreeOfParallelism = AtOnce }, async (seed, _) =>
        {
            ChaosCounts counts = await SpreadChaos.RunAsync(seed, rounds, isReplicated: false);
            lock (clock)
            {
                all += counts;
                if (++done % 100 == 0 || done == count)
                    Console.WriteLine($"{done} of {count} seeds from {first} on in {clock.Elapsed.TotalSeconds:F0} s: {all}");
            }
        });

        // a run without some kind of client would pass, and prove nothing about it
        Assert.DoesNotContain(0, (int[])[all.DirectStatements, all.WideBlocks, all.AdoptedBlocks, all.BulkTransactions, all.Moves, all.PointsInTime]);
    }
}
