using Picodata.Core;
using Picodata.Peers;
using Picodata.Replication;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Replication;

/// <summary><c>replication_mode: async</c>: acknowledged rows may go with the primary; nothing else may.</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class AsyncModeTests
{
    private static Task<TestReplicaset> StartAsync() => TestReplicaset.StartAsync(
        2, options: name => TestReplicaset.Default(name) with { IsAsync = true, WindowBytes = 1000, ReplicationTimeout = TimeSpan.FromMinutes(5) });

    /// <summary>The replica acknowledges nothing, so that it gets no more than the window.</summary>
    private static async Task LeaveBehindAsync(TestReplicaset set)
    {
        TestMember a = set["a"], b = set["b"];
        await a.Database.WaitDurableAsync(a.CreateTable(), CancellationToken.None);
        await Poll.UntilAsync(() => b.Database.SyncedLogLsn == a.Database.LogLsn, set.Describe());
        b.Outgoing.IsStalled = true;
        for (int i = 0; i < 500; i++)
            await a.PutAcknowledgedAsync(i, i);
        Assert.True(b.Database.LogLsn < a.Database.LogLsn, set.Describe());
    }

    [Fact]
    public async Task A_replica_that_is_behind_takes_over_when_the_primary_is_gone()
    {
        await using TestReplicaset set = await StartAsync();
        await LeaveBehindAsync(set);
        TestMember b = set["b"];
        b.Node!.TakeCommit(1, set["a"].Database.LogLsn); // as the next heartbeat would tell it
        await set["a"].CloseAsync();
        b.Outgoing.IsStalled = false;
        Assert.Equal("b", await set.FailOverAsync());
        Assert.Equal(ReplicationRole.Primary, b.Node.Role);
        await b.PutAcknowledgedAsync(1000, 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task What_another_replicaset_relies_on_waits_for_the_replica(bool primaryGoes)
    {
        await using TestReplicaset set = await StartAsync();
        await LeaveBehindAsync(set);
        Database primary = set["a"].Database;
        Task relied = primary.WaitReplicatedAsync(primary.AppliedLsn, CancellationToken.None).AsTask();
        Assert.False(relied.IsCompleted);
        if (primaryGoes)
        {
            await set["a"].CloseAsync();
            Assert.Equal(SqlStates.StatementCompletionUnknown, (await Assert.ThrowsAsync<DbException>(() => relied)).SqlState);
            return;
        }

        set["b"].Outgoing.IsStalled = false;
        await relied;
        Assert.Equal(primary.LogLsn, set["b"].Database.SyncedLogLsn);
    }

    [Fact]
    public async Task A_primary_that_is_cut_off_ends_that_wait()
    {
        bool hasLease = true;
        await using TestReplicaset set = await TestReplicaset.StartAsync(2, options: name => TestReplicaset.Default(name) with
        {
            IsAsync = true,
            WindowBytes = 1000,
            ReplicationTimeout = TimeSpan.FromMinutes(5),
            TouchLimit = TimeSpan.FromMilliseconds(100),
            MayAcknowledge = () => Volatile.Read(ref hasLease),
        });
        await LeaveBehindAsync(set);
        Task relied = set["a"].Database.WaitReplicatedAsync(set["a"].Database.AppliedLsn, CancellationToken.None).AsTask();

        Volatile.Write(ref hasLease, false);

        Assert.Equal(SqlStates.StatementCompletionUnknown, (await Assert.ThrowsAsync<DbException>(() => relied)).SqlState);
    }

    [Fact]
    public async Task A_planned_change_waits_until_the_replica_has_all()
    {
        await using TestReplicaset set = await StartAsync();
        await LeaveBehindAsync(set);
        Task<ReplicaPosition> handing = set["a"].Node!.HandOverAsync(CancellationToken.None);
        await Assert.ThrowsAsync<TimeoutException>(() => handing.WaitAsync(TimeSpan.FromMilliseconds(200)));
        set["b"].Outgoing.IsStalled = false;
        Assert.Equal((await handing).Lsn, set["b"].Database.SyncedLogLsn);
        Assert.Equal(set["a"].Rows(), set["b"].Rows());
    }

    [Fact]
    public async Task A_failed_hand_over_does_not_reopen_the_log_while_another_waits()
    {
        await using TestReplicaset set = await StartAsync();
        await LeaveBehindAsync(set);
        TestMember a = set["a"];
        using CancellationTokenSource first = new(), second = new();
        Task earlier = a.Node!.HandOverAsync(first.Token), later = a.Node.HandOverAsync(second.Token);

        await first.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => earlier);
        Assert.Equal(SqlStates.SerializationFailure, Assert.Throws<DbException>(() => a.Put(1000, 1)).SqlState);

        await second.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => later);
        await a.PutAcknowledgedAsync(1000, 1);
    }

    [Fact]
    public async Task No_member_is_registered_during_a_hand_over()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(
            2, options: name => TestReplicaset.Default(name) with { ReplicationTimeout = TimeSpan.FromMinutes(5) }, stranger: "b");
        TestMember a = set["a"], b = set["b"];
        Reign reign = set.Authority.Current;
        await a.Node!.ApplyReignAsync(
            reign with { Epoch = reign.Epoch + 1, Members = [.. reign.Members, new ReplicaMember(b.Name, b.Uuid, b.Address)] }, CancellationToken.None);
        ReplicaPosition handed = await a.Node.HandOverAsync(CancellationToken.None);

        Assert.Contains("cannot be registered", (await Assert.ThrowsAsync<PeerException>(() => b.CopyAsync())).Message, StringComparison.Ordinal);
        Assert.Equal(handed.Lsn, a.Database.LogLsn);
    }

    [Fact]
    public async Task A_replica_gets_in_sync_while_others_write()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(2, options: name => TestReplicaset.Default(name) with { IsAsync = true });
        TestMember a = set["a"];
        await a.Database.WaitDurableAsync(a.CreateTable(), CancellationToken.None);
        await set["b"].CloseAsync();
        using var over = new CancellationTokenSource();
        Task writing = Task.Run(async () =>
        {
            for (int i = 0; !over.IsCancellationRequested; i++)
                await a.PutAcknowledgedAsync(i % 1000, i);
        });
        await set.WaitInSyncAsync(1);
        await set["b"].OpenAsync();
        await set["b"].Node!.ApplyReignAsync(set.Authority.Current, CancellationToken.None);
        await set.WaitInSyncAsync(2);
        await over.CancelAsync();
        await writing;
    }

    [Fact]
    public async Task A_primary_that_has_handed_over_takes_no_write_while_its_fence_waits_for_the_disk()
    {
        TimeSpan patience = TimeSpan.FromMilliseconds(500);
        await using TestReplicaset set = await TestReplicaset.StartAsync(
            1, options: name => TestReplicaset.Default(name) with { IsAsync = true, ReplicationTimeout = patience });
        TestMember a = set["a"];
        await a.Database.WaitDurableAsync(a.CreateTable(), CancellationToken.None);
        var refusals = new List<Exception?>();
        a.Disk.Faults = operation =>
        {
            if (refusals.Count == 0 && operation.Path.Contains(PromiseFile.FileName, StringComparison.Ordinal))
            {
                // The disk stalls until the hand-over would have been given up.
                Thread.Sleep(patience * 2);
                refusals.Add(Record.Exception(() => a.Put(1, 1)));
            }

            return Picodata.Harness.Disk.DiskFault.None;
        };

        ReplicaPosition handed = await a.Node!.HandOverAsync(CancellationToken.None);
        ReplicaPosition fenced = await a.Node.FenceAsync(2, CancellationToken.None);

        Assert.IsType<DbException>(Assert.Single(refusals));
        Assert.Equal(handed, fenced);
    }
}
