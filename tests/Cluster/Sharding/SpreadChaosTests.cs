using Picodata.ClusterUnit.Scheduling;
using Picodata.ClusterUnit.Simulation;
using Picodata.Peers;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// S2 to S5 of docs/internals/sharding.md hold in any order of events. No transfer is lost, partial or doubled, and what clients saw fits
/// their isolation level.
/// </summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class SpreadChaosTests
{
    [Fact]
    public async Task Transactions_stay_whole_and_isolated() => Assert.All(
        await new Seeds(1, 3).PassAsync(SpreadChaos.RunAsync, new ChaosOptions(Rounds: 2)), run => Assert.NotEqual(0, run.Result.Transactions));

    [Fact]
    [Trait("speed", "slow")]
    public async Task So_they_do_with_the_gate_and_the_handshakes_of_an_upgrade() => Assert.All(
        await Seeds.Chosen(8).PassAsync(SpreadChaos.RunAsync, new ChaosOptions(Rounds: 2, StaysOld: true)), run => Assert.NotEqual(0, run.Result.Transactions));

    /// <summary>The second process begins with another seed, so nothing may pass from one run to the next.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("speed", "slow")]
    public async Task One_seed_gives_one_run(bool isReplicated)
    {
        var options = new ChaosOptions(Rounds: 2, isReplicated);
        Seeds seeds = Seeds.Chosen(4);
        IReadOnlyList<SimulatedRun<ChaosCounts>> runs = await seeds.PassAsync(SpreadChaos.RunAsync, options);
        Assert.Equal(runs.Skip(1), await new Seeds(seeds.First + 1, seeds.Count - 1).PassAsync(SpreadChaos.RunAsync, options));
    }

    /// <summary>The scheduler never interrupts a thread that computes, so only real threads can show a missing lock.</summary>
    [Fact]
    public async Task Transactions_stay_whole_on_real_threads() =>
        Assert.NotEqual(0, (await SpreadChaos.RunAsync(2, new ChaosOptions(Rounds: 6, IsReplicated: true))).Transactions);

    [Theory]
    [InlineData(100, false)]
    [InlineData(200, true)]
    [Trait("speed", "long")]
    public async Task So_they_do_in_long_runs_on_real_threads(int seed, bool isReplicated)
    {
        for (int i = 0; i < Soak.Count(20); i++)
            await SpreadChaos.RunAsync(seed + i, new ChaosOptions(Rounds: 20, isReplicated));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("speed", "long")]
    public async Task So_they_do_under_many_seeds(bool isReplicated)
    {
        var options = new ChaosOptions(SimulationTests.Number("PICODATA_ROUNDS", 2), isReplicated);
        IReadOnlyList<SimulatedRun<ChaosCounts>> runs = await Seeds.Chosen(Soak.Count(500)).PassAsync(SpreadChaos.RunAsync, options);
        ChaosCounts all = runs.Aggregate(default(ChaosCounts), (sum, run) => sum + run.Result);
        Console.WriteLine($"{runs.Sum(run => run.Steps)} steps in {runs.Sum(run => run.VirtualTime.TotalSeconds):F0} virtual seconds: {all}");

        // a run without some kind of client would pass, and prove nothing about it
        Assert.DoesNotContain(0, (int[])[
            all.DirectStatements, all.WideBlocks, all.AdoptedBlocks, all.BulkTransactions, all.Moves, all.PointsInTime, all.Draws,
            all.CopyReads, all.StaleReads, all.Coordinated, all.Snapshots]);
    }
}
