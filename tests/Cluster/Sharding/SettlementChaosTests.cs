using Picodata.ClusterUnit.Scheduling;
using Picodata.Harness.Scheduling;
using Picodata.Peers;
using Picodata.Sharding;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// A place is lost for good while clients work and calls are lost. What the survivors conclude without its archive must be true.
/// With an archive that lacks nothing, no transaction may be lost or half done.
/// </summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class SettlementChaosTests
{
    private const int CallsForOneLost = 6, Payers = 6;

    [Fact]
    public Task Transactions_stay_whole_when_a_place_is_settled() => new Seeds(1, 3).PassAsync(RunAsync, Payers);

    [Fact]
    [Trait("speed", "long")]
    public async Task So_they_do_under_many_seeds()
    {
        IReadOnlyList<SimulatedRun<SettlementReason[]>> runs = await Seeds.Chosen(Soak.Count(500)).PassAsync(RunAsync, Payers);
        SettlementReason[] reasons = [.. runs.SelectMany(run => run.Result!)];
        Console.WriteLine($"{runs.Count} seeds: {string.Join(", ", reasons.CountBy(reason => reason))}");
        Assert.NotEmpty(reasons);
    }

    private static async Task<SettlementReason[]> RunAsync(int seed, int payers)
    {
        string when = $"seed {seed}";
        SpreadBank bank = await SpreadBank.StartAsync(seed, isReplicated: false, hasNorth: true);
        var lists = new SpreadLists(bank);
        LostPlace lost = await LoseUnderClientsAsync(bank, lists, seed, payers);
        lost.Expel();

        IReadOnlyList<SettledTransaction> planned = await lost.PlanAsync();
        Assert.All(
            planned.Where(one => one.Reason is SettlementReason.Applied or SettlementReason.Unprepared),
            one => Assert.True(one.IsCommitted == lost.Decided.Contains(one.Id), $"{when}: {one}"));
        await lost.EndTransactionsAsync(
            lost.Decided, [.. planned.Where(one => one.Reason == SettlementReason.Presumed).Select(one => one.Id).Except(lost.Decided)]);
        await lost.FillAsync();

        await bank.CheckAsync(when);
        await lists.CheckAsync(when);
        await Leftovers.CheckAsync(bank, when);
        await lost.DisposeAsync();
        await bank.DisposeAsync();
        return [.. planned.Select(one => one.Reason)];
    }

    private static async Task<LostPlace> LoseUnderClientsAsync(SpreadBank bank, SpreadLists lists, int seed, int payers)
    {
        var chance = new Random(seed);
        bank.Calls.Passes = call => Task.FromResult(call.Kind != PartCall.Ask && Surroundings.Chance.Next(CallsForOneLost) != 0);
        using var end = new CancellationTokenSource();
        Task[] clients =
        [
            Task.Run(() => bank.TransferAsync(seed, end.Token, end.Token)),
            Task.Run(() => lists.WorkInBlocksAsync(seed, isRepeatable: false, end.Token, end.Token)),
            .. Enumerable.Range(0, payers).Select(i => Task.Run(() => bank.TransferDirectlyAsync((seed * payers) + i, end.Token))),
        ];
        await Surroundings.DelayAsync(chance.Next(10, 50));
        LostPlace lost = await LostPlace.LoseAsync(bank, chance.GetItems([.. bank.Places.Keys], 1)[0]);
        bank.Calls.Passes = _ => Task.FromResult(true);
        await end.CancelAsync();
        await Task.WhenAll(clients).WaitAsync(TimeSpan.FromSeconds(60), Surroundings.Time);
        return lost;
    }
}
