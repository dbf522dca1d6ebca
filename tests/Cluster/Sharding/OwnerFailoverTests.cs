using Microsoft.Extensions.Logging.Abstractions;
using Picodata.ClusterUnit.Replication;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Sharding;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Sharding;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>An owner that is a replicaset: what is prepared goes over to the next primary with its locks.</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class OwnerFailoverTests
{
    private static readonly Guid First = RemoteBranchTests.Id(1), Second = RemoteBranchTests.Id(2), Third = RemoteBranchTests.Id(3);

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [InlineData(true, false)]
    public async Task What_is_prepared_ends_at_the_next_primary_as_the_coordinator_says(bool isAlive, bool isUpgraded)
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(2);
        await set["a"].Database.WaitDurableAsync(set["a"].CreateTable(), CancellationToken.None);
        var decisions = new TestDecisions();
        await using Owners owners = Coordinator(set, decisions, isUpgraded);
        OwnerPeers peers = new QuestionsToHome(decisions.AnswerAsync).For("owner", () => isUpgraded);
        await using var old = new OwnerPrimary(set, "a");
        IBranch[] branches = [.. await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => RemoteBranchTests.BeginAsync(owners)))];
        for (int key = 0; key < branches.Length; key++)
            await RemoteBranchTests.WriteAsync(branches[key], BranchWrite.Insert, key, key);
        await branches[0].PrepareAsync(new PartPromise(First));
        await branches[1].PrepareAsync(new PartPromise(Second));
        await branches[2].PrepareAsync(new PartPromise(Third));
        decisions.Decide(First);
        decisions.Decide(Second);

        // these are applied at the old primary, and nobody else hears of it; while it is alive, it does not hear of the new one either
        set.Authority.IsReachable = false;
        set["b"].Outgoing.IsStalled = true;
        Task applied = await branches[0].CommitPreparedAsync(), alone = await branches[3].CommitAsync();
        await set["b"].Node!.FenceAsync(set.Authority.Current.Term + 1, CancellationToken.None);
        set["b"].Outgoing.IsStalled = false;
        if (!isAlive)
            await old.CrashAsync();
        set.Authority.Promote("b", ["b"]);
        await set["b"].Node!.ApplyReignAsync(set.Authority.Current, CancellationToken.None);
        Assert.Equal(3, set["b"].Database.PreparedTransactions().Count);
        await using var next = new OwnerPrimary(set, "b", peers: peers);
        await Assert.ThrowsAsync<PeerException>(() => alone);
        await Assert.ThrowsAsync<PeerException>(() => applied);

        await using IBranch after = await RemoteBranchTests.BeginAsync(owners);
        await after.ProgressAsync();
        Assert.Equal([First, Second, Third], decisions.Asked.Order());
        Assert.Equal([new(0, 0), new(1, 1)], set["b"].Rows());
        await RemoteBranchTests.WriteAsync(after, BranchWrite.Insert, 2, 22);
        await await after.CommitAsync();
        Assert.Equal([new(0, 0), new(1, 1), new(2, 22)], set["b"].Rows());
    }

    [Fact]
    public async Task An_owner_gives_no_list_of_doubts_when_a_commit_was_taken_back_meanwhile()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(1);
        TestMember a = set["a"];
        await a.Database.WaitDurableAsync(a.CreateTable(), CancellationToken.None);
        await using var primary = new OwnerPrimary(set, "a", peers: new QuestionsToHome(_ => default).For("owner", () => false));
        MsgPackWriter question = PartWire.Begin(PartCall.Doubts, 1);
        question.WriteString("");
        Task AskAsync() => primary.CallAsync(BranchService.PartProcedure, question.WrittenMemory, CancellationToken.None).AsTask();
        await AskAsync();

        // The wait for replicas comes after the list is read, and before it is given.
        a.Database.SetReplicaWait(async cancel =>
        {
            a.Disk.Faults = operation =>
                operation.Kind == DiskOperationKind.Write && operation.Path.EndsWith(".xlog", StringComparison.Ordinal)
                    ? DiskFault.Full
                    : DiskFault.None;
            await Assert.ThrowsAsync<DbException>(() => a.PutAcknowledgedAsync(1, 1));
            a.Disk.Faults = null;
        });

        PeerException refused = await Assert.ThrowsAsync<PeerException>(AskAsync);
        Assert.Contains("commits were rolled back", refused.Message, StringComparison.Ordinal);
    }

    private static Owners Coordinator(TestReplicaset set, TestDecisions decisions, bool isUpgraded)
    {
        var options = new OwnersOptions
        {
            Cluster = TestReplicaset.Cluster, Name = "home", Term = () => 1, Process = Guid.Empty, AddressOf = _ => set[set.Authority.Current.Primary].Address, Definitions = () => 0,
        };
        var owners = new Owners(set.Network.From("home:1"), options, NullLogger.Instance);
        owners.Ask(decisions, () => isUpgraded);
        return owners;
    }
}
