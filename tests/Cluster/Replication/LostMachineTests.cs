using Picodata.Core;
using Picodata.Harness;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Replication;
using Picodata.Storage;
using Xunit;

namespace Picodata.ClusterUnit.Replication;

/// <summary>Machines that go without closing their connections, and disks that are full when roles change.</summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class LostMachineTests
{
    private static readonly CancellationToken Never = CancellationToken.None;

    [Fact]
    public async Task Who_is_copied_hears_that_the_primary_is_silent()
    {
        var time = new ManualTime();
        var disk = new ModelledDisk();
        var request = new CopyRequest
        {
            Storage = new StorageEnvironment(disk) { Time = time },
            Directory = "/data",
            Name = "b",
            InstanceUuid = Guid.NewGuid(),
            ReplicasetUuid = TestReplicaset.Replicaset,
            ClusterUuid = TestReplicaset.Cluster,
            PrimaryAddress = "a:3301",
        };
        Task copying = ReplicaCopy.ReceiveAsync(request, new DeadNetwork(), Never);
        await Poll.UntilAsync(() => time.Timers >= 1);
        Assert.False(copying.IsCompleted);
        time.Advance(ReplicationWire.CopySilence);
        Assert.Contains("a:3301", (await Assert.ThrowsAsync<IOException>(() => copying)).Message, StringComparison.Ordinal);
    }

    /// <summary>As long as a copy is made, no row that is replaced gives its memory back.</summary>
    [Fact]
    public async Task Who_takes_no_rows_of_a_copy_holds_no_memory_for_ever()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(1);
        TestMember a = set["a"];
        await a.Database.WaitDurableAsync(a.CreateTable(), Never);
        var time = new ManualTime();
        var opening = new Opening(TestReplicaset.Replicaset, TestReplicaset.Cluster, "b", Guid.NewGuid(), 0, 0, default, WantsCopy: true, MayPack: false);
        using var reign = new PrimaryReign(set.Authority.Current, static _ => { }, TestReplicaset.Default("a"), time, a.Database.LogLsn, a.Database.LogLsn);
        Task sending = CopySender.RunAsync(a.Database, reign, () => false, opening, new DeadStream(), time, Never);
        await Poll.UntilAsync(() => time.Timers >= 1);
        Assert.False(sending.IsCompleted);
        time.Advance(ReplicationWire.CopySilence);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sending);
    }

    /// <summary>Its row would stand where the log of the next reign has another.</summary>
    [Fact]
    public async Task A_fenced_primary_registers_nobody()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(1);
        TestMember a = set["a"];
        using var reign = new PrimaryReign(set.Authority.Current, static _ => { }, TestReplicaset.Default("a"), TimeProvider.System, a.Database.LogLsn, a.Database.LogLsn);
        long told = (await a.Node!.FenceAsync(2, Never)).Lsn;
        reign.Freeze();
        var opening = new Opening(TestReplicaset.Replicaset, TestReplicaset.Cluster, "b", Guid.NewGuid(), 0, 0, default, WantsCopy: true, MayPack: false);
        await Assert.ThrowsAsync<PeerException>(() => CopySender.RunAsync(a.Database, reign, () => false, opening, new DeadStream(), TimeProvider.System, Never));
        Assert.Equal(told, a.Database.LogLsn);
    }

    [Fact]
    public async Task A_primary_whose_promise_does_not_fit_on_the_disk_goes_on()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(2);
        TestMember a = set["a"];
        await a.Database.WaitDurableAsync(a.CreateTable(), Never);
        a.Disk.Faults = static operation => operation.Path.Contains(PromiseFile.FileName, StringComparison.Ordinal) ? DiskFault.Full : DiskFault.None;
        await Assert.ThrowsAsync<DiskFullException>(() => a.Node!.FenceAsync(2, Never));
        Assert.Equal(ReplicationRole.Primary, a.Node!.Role);
        await a.PutAcknowledgedAsync(1, 1);
        Assert.Equal(a.Rows(), set["b"].Rows());
    }

    [Fact]
    public async Task A_deposed_primary_with_a_full_disk_is_none()
    {
        await using TestReplicaset set = await TestReplicaset.StartAsync(2);
        TestMember a = set["a"], b = set["b"];
        await a.Database.WaitDurableAsync(a.CreateTable(), Never);
        a.Disk.Faults = static operation => operation.Path.Contains(PromiseFile.FileName, StringComparison.Ordinal) ? DiskFault.Full : DiskFault.None;
        set.Authority.Promote("b", ["b"]);
        await Assert.ThrowsAsync<DiskFullException>(() => a.Node!.ApplyReignAsync(set.Authority.Current, Never));
        Assert.Equal(ReplicationRole.Fenced, a.Node!.Role);
        Assert.Equal(SqlStates.SerializationFailure, Assert.Throws<DbException>(() => a.Put(1, 1)).SqlState);
        await b.Node!.ApplyReignAsync(set.Authority.Current, Never);
        a.Disk.Faults = null;
        await set.WaitInSyncAsync(2);
        await b.PutAcknowledgedAsync(2, 2);
        Assert.Equal(b.Rows(), a.Rows());
    }

    /// <summary>Nobody is at the other end, and nothing says so.</summary>
    private sealed class DeadNetwork : IPeerNetwork
    {
        public async ValueTask<ReadOnlyMemory<byte>> CallAsync(string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel)
        {
            await Task.Delay(Timeout.Infinite, cancel);
            return default;
        }

        public async ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel)
        {
            await Task.Delay(Timeout.Infinite, cancel);
            return Stream.Null;
        }
    }

    private sealed class DeadStream : MemoryStream
    {
        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => await Task.Delay(Timeout.Infinite, cancellationToken);

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await Task.Delay(Timeout.Infinite, cancellationToken);
            return 0;
        }
    }
}
