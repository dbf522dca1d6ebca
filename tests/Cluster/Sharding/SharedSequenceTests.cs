using Picodata.Harness.Disk;
using Picodata.Peers;
using Xunit;
using static Picodata.ClusterUnit.Sharding.SpreadSequences;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>How the holders of leases draw from sequences (docs/internals/leases.md).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class SharedSequenceTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(50)]
    public async Task Those_who_come_during_a_request_share_the_next_one(int values)
    {
        (SpreadBank bank, SpreadSequences sequences, IBankPlace east) = await StartAsync();
        await using (bank)
        {
            TaskCompletionSource asked = new(), answer = new();
            int requests = 0;
            bank.Calls.BeforeDraw = () =>
                Interlocked.Increment(ref requests) == 1 && asked.TrySetResult() ? answer.Task : Task.CompletedTask;
            Task<long?> first = sequences.DrawAsync(east.Direct, Ordered);
            await asked.Task;

            Task<long?>[] later = [.. Enumerable.Range(0, 10).Select(_ => sequences.DrawAsync(east.Direct, Ordered, values))];
            answer.SetResult();

            Assert.Equal([1, .. Enumerable.Range(0, 10).Select(i => 2 + (i * values))], await Task.WhenAll([first, .. later]));
            Assert.Equal(2, requests);
            Assert.Equal(2 + (10 * values), await sequences.DrawAsync(east.Direct, Ordered));
        }
    }

    [Fact]
    public async Task Sequences_share_a_request_and_fail_alone()
    {
        const uint unknown = 99;
        (SpreadBank bank, SpreadSequences sequences, IBankPlace east) = await StartAsync();
        await using (bank)
        {
            TaskCompletionSource asked = new(), answer = new();
            int requests = 0;
            bank.Calls.BeforeDraw = () =>
                Interlocked.Increment(ref requests) == 1 && asked.TrySetResult() ? answer.Task : Task.CompletedTask;
            Task<long?> first = sequences.DrawAsync(east.Direct, Ordered);
            await asked.Task;

            Task<long?> refused = east.Direct.DrawAsync(unknown), cached = sequences.DrawAsync(east.Direct, Cached);
            answer.SetResult();

            Assert.Equal((1, null, 1), (await first, await refused, await cached));
            Assert.Equal(2, requests);
        }
    }

    [Fact]
    public async Task A_stream_that_has_broken_while_idle_costs_no_draw()
    {
        (SpreadBank bank, SpreadSequences sequences, IBankPlace east) = await StartAsync();
        await using (bank)
        {
            Assert.Equal(1, await sequences.DrawAsync(east.Direct, Ordered));

            east.Network.Cut("home1:1", east.Address);
            east.Network.Mend("home1:1", east.Address);

            Assert.Equal(2, await sequences.DrawAsync(east.Direct, Ordered));
        }
    }

    [Fact]
    public async Task A_range_outlasts_a_change_but_not_a_setval()
    {
        (SpreadBank bank, SpreadSequences sequences, IBankPlace east) = await StartAsync();
        await using (bank)
        {
            int requests = 0;
            bank.Calls.BeforeDraw = () => Task.FromResult(requests++);
            Assert.Equal(1, await sequences.DrawAsync(east.Direct, Cached));
            Assert.Equal(Cache + 1, await sequences.DrawAsync(bank.Places["west"].Direct, Cached));
            Assert.Equal(2, await sequences.DrawAsync(east.Direct, Cached));
            Assert.Equal(2, requests);

            (await bank.Coordinator.AnnounceChangeAsync()).Dispose();
            Assert.Equal(3, await NextAsync(sequences, east, Cached));

            await sequences.SetAheadAsync();
            Assert.Equal(1_000_001, await NextAsync(sequences, east, Cached));
        }
    }

    [Fact]
    public async Task The_rest_of_a_range_is_not_current_at_the_next_home()
    {
        (SpreadBank bank, SpreadSequences sequences, IBankPlace east) = await StartAsync(TimeSpan.FromSeconds(1));
        await using (bank)
        {
            Assert.Equal(1, await NextAsync(sequences, east, Cached));
            await bank.BeginReignAsync(Survival.Nothing);

            // The first version that the new process counts must not be that of the old range.
            long atHome = bank.Home.NextSequenceValue(Cached);
            (await bank.Coordinator.AnnounceChangeAsync()).Dispose();

            Assert.Equal(atHome + 1, await NextAsync(sequences, east, Cached));
        }
    }

    [Fact]
    public async Task No_value_comes_again_after_the_home_has_lost_its_power()
    {
        (SpreadBank bank, SpreadSequences sequences, IBankPlace east) = await StartAsync(TimeSpan.FromSeconds(1));
        await using (bank)
        {
            long last = 0;
            for (Task lost = bank.LoseHomeAsync(); !lost.IsCompleted;)
            {
                last = await sequences.DrawAsync(east.Direct, Ordered) ?? last;
            }

            await bank.BeginReignAsync(Survival.Nothing);

            Assert.True(await NextAsync(sequences, east, Ordered) > last);
        }
    }

    private static async Task<long?> NextAsync(SpreadSequences sequences, IBankPlace place, uint sequence)
    {
        long? value = null;
        await Poll.UntilAsync(async () => (value = await sequences.DrawAsync(place.Direct, sequence)) is not null, pauseMs: 1);
        return value;
    }

    private static async Task<(SpreadBank, SpreadSequences, IBankPlace)> StartAsync(TimeSpan? failoverTime = null)
    {
        SpreadBank bank = await SpreadBank.StartAsync(seed: 1, isReplicated: false, failoverTime ?? TimeSpan.FromSeconds(30));
        return (bank, new SpreadSequences(bank), bank.Places["east"]);
    }
}
