using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Replication;
using Picodata.Storage.Files;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Replication;

/// <summary>The committed log of a primary that has only just become one.</summary>
public sealed class CommittedLogTests
{
    [Fact]
    public async Task A_demoted_primary_can_read_its_log_before_its_fence()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(1);
        ReplicationNode node = set["a"].Node!;
        bool wasRead = false;
        Task Read(CommittedLog committed, CancellationToken ended)
        {
            wasRead = true;
            return Task.CompletedTask;
        }

        var catalog = new LateCatalog(new ClusterBuilder(replicationFactor: 1));
        var desk = new Picodata.Cluster.MemberDesk(() => node, () => "r1", catalog, TimeProvider.System)
        {
            BeforeFence = () => node.ReadCommittedAsync(Read, CancellationToken.None),
        };
        var order = new MsgPackWriter();
        order.WriteArrayHead(4);
        order.WriteString("r1");
        order.WriteInt64(2);
        order.WriteInt64(catalog.Term);
        order.WriteInt64(60_000);

        await desk.DemoteAsync(order.WrittenMemory, CancellationToken.None);

        Assert.Equal((true, 2L), (wasRead, node.PromisedTerm));
    }

    /// <summary>An archive that began without the reign's row would name the wrong origin, or none.</summary>
    [Fact]
    public async Task Its_reigns_are_known_when_the_first_row_of_the_present_one_is_committed()
    {
        var owner = new Guid("11111111-2222-4333-8444-555555555555");
        await using Database database = await Database.OpenAsync(new StorageOptions { Directory = "/data", InstanceUuid = owner }, new StorageEnvironment(new ModelledDisk()), CancellationToken.None);
        var reign = new Reign(7, 1, "a", ["a"], [new ReplicaMember("a", owner, "a:1")]);
        long end = database.SyncedLogLsn;
        using var primary = new PrimaryReign(reign, _ => { }, new ReplicationOptions { Name = "a", ClusterUuid = Guid.NewGuid() }, TimeProvider.System, end, end);
        using var committed = new CommittedLog(primary, database, () => true);

        Task<IReadOnlyList<ReignRow>> reigns = committed.WaitReignsAsync(CancellationToken.None);
        primary.Tick();
        Assert.False(reigns.IsCompleted);
        (long number, long lsn) = database.BeginReign(reign.Term);
        await database.WaitDurableAsync(number, CancellationToken.None);
        primary.Tick();
        Assert.False(reigns.IsCompleted, "the row could still be taken back");

        primary.TakeSynced(lsn);
        primary.Tick();
        Assert.Equal([new ReignRow(7, lsn, owner)], await reigns);
    }

    /// <summary>Rows that are durable may be known here, and told to the audit log, when no client may hear of them yet.</summary>
    [Fact]
    public async Task A_commit_needs_no_right_to_answer()
    {
        await using Database database = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, new StorageEnvironment(new ModelledDisk()), CancellationToken.None);
        database.SetAnswerGate(new ClosedGate());
        long number = database.Announce([1, 2, 3]);
        await database.WaitCommittedAsync(number, CancellationToken.None);
        await Assert.ThrowsAsync<DbException>(async () => await database.WaitDurableAsync(number, CancellationToken.None));
    }

    private sealed class ClosedGate : IAnswerGate
    {
        public bool IsOpen => false;

        public ValueTask WaitOpenAsync(CancellationToken cancel) => throw new DbException(SqlStates.ReadOnlySqlTransaction, "not primary");
    }
}
