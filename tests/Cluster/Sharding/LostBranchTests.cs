using Picodata.Core;
using Picodata.Sharding;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>Lines that break and owners that lose their power, anywhere in a commit: a transaction is never lost, never half, never applied twice, and who is told something is told the truth.</summary>
public sealed class LostBranchTests
{
    private static readonly Guid Id = RemoteBranchTests.Id(9);

    private enum Told { Nothing, Committed, NotCommitted, NobodyKnows }

    [Theory]
    [InlineData(nameof(Cut.BeforeWrite), false)]
    [InlineData(nameof(Cut.AfterWrite), false)]
    [InlineData(nameof(Cut.AtRead), false)]
    [InlineData(nameof(Cut.BeforeWrite), true)]
    [InlineData(nameof(Cut.AfterWrite), true)]
    [InlineData(nameof(Cut.AtRead), true)]
    [InlineData(nameof(Cut.BeforeWrite), true, false)]
    [InlineData(nameof(Cut.AfterWrite), true, false)]
    [InlineData(nameof(Cut.AtRead), true, false)]
    public async Task Wherever_the_line_breaks(string cut, bool prepares, bool isUpgraded = true)
    {
        for (int at = 1; ; at++)
        {
            await using TestOwner owner = await TestOwner.StartAsync();
            owner.IsUpgraded = isUpgraded;
            var network = new CuttingNetwork(owner.Network.From("home1:1"));
            var decisions = new TestDecisions();
            await using Owners owners = owner.Coordinator(decisions, network: network);
            network.CutAt(at, Enum.Parse<Cut>(cut));
            Told told = await CommitAsync(owners, decisions, prepares);
            await SettleAsync(owners);
            bool hasCut = network.HasCut;
            network.CutAt(0, default);
            await CheckAsync(owner, owners, told, prepares, $"{cut} {at}");
            if (!hasCut)
            {
                Assert.Equal(Told.Committed, told);
                Assert.True(at > 2);
                return;
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task At_whatever_operation_of_the_disk_the_power_goes(bool prepares)
    {
        for (int at = 1; ; at++)
        {
            await using TestOwner owner = await TestOwner.StartAsync();
            var decisions = new TestDecisions();
            await using Owners owners = owner.Coordinator(decisions);
            owner.Disk.PowerLossAt = owner.Disk.Operations + at;
            Told told = await CommitAsync(owners, decisions, prepares);
            bool isDark = owner.Disk.IsDark;
            if (isDark)
                await owner.LosePowerAsync();
            await CheckAsync(owner, owners, told, prepares, $"operation {at}");
            if (!isDark)
            {
                Assert.Equal(Told.Committed, told);
                Assert.True(at > 2);
                return;
            }
        }
    }

    /// <summary>The owner's process goes between two steps; the coordinator goes on as if nothing was.</summary>
    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(2, true, false)]
    [InlineData(3, true, false)]
    [InlineData(3, true)]
    [InlineData(4, true)]
    public async Task Whenever_the_owner_starts_again(int step, bool survives, bool isUpgraded = true)
    {
        await using TestOwner owner = await TestOwner.StartAsync();
        owner.IsUpgraded = isUpgraded;
        var decisions = new TestDecisions();
        await using Owners owners = owner.Coordinator(decisions);
        Func<int, Task> before = now => now == step ? owner.LosePowerAsync() : Task.CompletedTask;
        Told told = await CommitAsync(owners, decisions, prepares: true, before);
        Assert.Equal(survives, await CheckAsync(owner, owners, told, prepares: true, $"step {step}"));
    }

    /// <summary>Writes to two tables and commits; tells what a client could be told.</summary>
    private static async Task<Told> CommitAsync(Owners owners, TestDecisions decisions, bool prepares, Func<int, Task>? before = null)
    {
        Told told = Told.NotCommitted;
        before ??= _ => Task.CompletedTask;
        try
        {
            await using IBranch branch = await RemoteBranchTests.BeginAsync(owners);
            await before(0);
            await RemoteBranchTests.WriteAsync(branch, BranchWrite.Insert, 1, 10);
            await RemoteBranchTests.WriteAsync(branch, BranchWrite.Insert, 1, 10, TestOwner.Other);
            await before(1);
            if (!prepares)
            {
                await await CommitAloneAsync(branch, failure => told = failure);
                return Told.Committed;
            }
            await branch.PrepareAsync(new PartPromise(Id));
            await before(2);
            if (!decisions.Decide(Id))
                return told; // the part has asked already
            told = Told.Committed;
            await before(3);
            Task durable = await branch.CommitPreparedAsync();
            await before(4);
            await durable;
        }
        catch (Exception lost) when (lost is PeerException or DbException)
        {
            return told;
        }
        return told;
    }

    private static async Task<Task> CommitAloneAsync(IBranch branch, Action<Told> tell)
    {
        try
        {
            Task durable = await branch.CommitAsync();
            tell(Told.NobodyKnows);
            return durable;
        }
        catch (PeerException lost)
        {
            tell(lost.Failure == PeerFailure.Unreachable ? Told.NotCommitted : Told.NobodyKnows);
            throw;
        }
    }

    /// <summary>True when the transaction is there.</summary>
    private static async Task<bool> CheckAsync(TestOwner owner, Owners owners, Told told, bool prepares, string where)
    {
        await SettleAsync(owners);
        bool isThere = owner.Rows().Count == 1;
        Assert.True(isThere == (owner.Rows(TestOwner.Other).Count == 1), $"{where}: half of it is there");
        Assert.True(told == Told.NobodyKnows || isThere == (told == Told.Committed), $"{where}: told {told}, there: {isThere}");
        Assert.False(prepares && told == Told.NobodyKnows);
        Assert.Empty(owner.Database.PreparedTransactions());
        await owner.Database.WaitDurableAsync(owner.Database.AppliedLsn, CancellationToken.None);
        // what was settled is durable, and stays so whoever asks again
        await owner.LosePowerAsync();
        await SettleAsync(owners);
        Assert.Equal(isThere ? [new(1, 10)] : [], owner.Rows());
        // and nothing is locked any more
        await using IBranch next = await RemoteBranchTests.BeginAsync(owners);
        await RemoteBranchTests.WriteAsync(next, isThere ? BranchWrite.Update : BranchWrite.Insert, 1, 11);
        await await next.CommitAsync();
        return isThere;
    }

    /// <summary>As often as it takes, as the coordinator does: the line may break once.</summary>
    private static async Task SettleAsync(Owners owners)
    {
        try
        {
            await owners.FenceAsync(TestOwner.Name, CancellationToken.None);
        }
        catch (DbException)
        {
            await owners.FenceAsync(TestOwner.Name, CancellationToken.None);
        }
    }
}
