using Picodata.Peers;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>When a direct statement may read its replicaset's copy of a global table (docs/internals/leases.md).</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class GlobalCopyTests
{
    [Fact]
    public async Task A_copy_is_not_read_until_the_announced_rows_have_arrived()
    {
        await using SpreadBank bank = await StartAsync();
        (var copies, var arrival) = (new SpreadCopies(bank), new TaskCompletionSource());
        East(bank).Owner.GlobalRowsCome = arrival.Task;

        await copies.RaiseAsync();

        Assert.False(await copies.ReadAsync(East(bank).Direct, () => Task.CompletedTask));
        arrival.SetResult();
        await Poll.UntilAsync(() => copies.ReadAsync(East(bank).Direct, () => Task.CompletedTask), pauseMs: 1);
        Assert.Equal(1, copies.Reads);
    }

    [Fact]
    public async Task A_statement_fails_when_rows_are_announced_before_its_view_opens()
    {
        await using SpreadBank bank = await StartAsync();
        var copies = new SpreadCopies(bank);
        East(bank).Owner.GlobalRowsCome = new TaskCompletionSource().Task;
        bool wasAdmitted = false;

        bool isShown = await copies.ReadAsync(East(bank).Direct, () =>
        {
            wasAdmitted = true;
            return copies.RaiseAsync();
        });

        Assert.Equal((true, false), (wasAdmitted, isShown));
    }

    [Fact]
    public async Task A_change_of_rows_does_not_disturb_a_statement_on_another_table()
    {
        await using SpreadBank bank = await StartAsync();
        var copies = new SpreadCopies(bank);

        Assert.True(await East(bank).Direct.TryReadCopyAsync(SystemSpaces.Space, RaiseAsync, _ => default));

        async Task RaiseAsync()
        {
            await copies.RaiseAsync();
            await Poll.UntilAsync(() => copies.ReadAsync(East(bank).Direct, () => Task.CompletedTask), "the announcement ends", pauseMs: 1);
        }
    }

    private static SinglePlace East(SpreadBank bank) => (SinglePlace)bank.Places["east"];

    private static async Task<SpreadBank> StartAsync()
    {
        SpreadBank bank = await SpreadBank.StartAsync(seed: 1, isReplicated: false, TimeSpan.FromSeconds(4));

        // The claims of the moves have ended at the owner when it has seen the end of a later one.
        var copies = new SpreadCopies(bank);
        (await bank.Coordinator.AnnounceRowsAsync([SystemSpaces.Schema])).Dispose();
        await Poll.UntilAsync(() => copies.ReadAsync(East(bank).Direct, () => Task.CompletedTask), pauseMs: 1);
        return bank;
    }
}
