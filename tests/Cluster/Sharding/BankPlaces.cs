using Picodata.ClusterUnit.Replication;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Harness.Disk;
using Picodata.Harness.Scheduling;
using Picodata.Peers;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A replicaset that owns a part of <see cref="SpreadBank"/>.</summary>
internal interface IBankPlace : IAsyncDisposable
{
    /// <summary>Of its primary.</summary>
    Database Database { get; }

    string Address { get; }

    /// <summary>Of its primary.</summary>
    OwnerSessions Direct { get; }

    /// <summary>Where its instances find the home.</summary>
    MemoryNetwork Network { get; }

    /// <summary>The way there from the home.</summary>
    IPeerNetwork From(string home);

    /// <summary>Something goes wrong, and is over when the call ends.</summary>
    Task SufferAsync(Random random);
}

/// <summary>One instance: its line breaks, or its power goes.</summary>
internal sealed class SinglePlace(TestOwner owner) : IBankPlace
{
    /// <summary>A long cut may outlast the lease.</summary>
    private const int CutsForOneLong = 4;

    private string home = "";

    public TestOwner Owner => owner;

    public Database Database => owner.Database;

    public string Address => owner.Address;

    public OwnerSessions Direct => owner.Direct;

    public MemoryNetwork Network => owner.Network;

    public IPeerNetwork From(string home) => owner.Network.From(this.home = home);

    public async Task SufferAsync(Random random)
    {
        if (random.Next(2) == 0)
        {
            await owner.LosePowerAsync(random.Next(2) == 0 ? Survival.Nothing : Survival.Everything, random.Next());
            return;
        }
        owner.Network.Cut(home, Address);
        await Surroundings.DelayAsync(random.Next(random.Next(CutsForOneLong) == 0 ? 150 : 20));
        owner.Network.Mend(home, Address);
    }

    public ValueTask DisposeAsync() => owner.DisposeAsync();
}

/// <summary>Two instances; the primary's power goes, and the other takes over.</summary>
internal sealed class ReplicatedPlace(TestReplicaset set, HomeWay way) : IBankPlace
{
    private OwnerPrimary primary = new(set, "a", way);

    public Database Database => primary.Member.Database;

    public string Address => set[set.Authority.Current.Primary].Address;

    public OwnerSessions Direct => primary.Direct;

    public MemoryNetwork Network => set.Network;

    public static async Task<ReplicatedPlace> StartAsync(HomeWay way)
    {
        TestReplicaset set = await TestReplicaset.StartAsync(2, uuid: Surroundings.NewGuid());
        foreach (SpreadTable table in SpreadBank.Tables)
            await set["a"].Database.WaitDurableAsync(set["a"].CreateTable(table.SpaceId), CancellationToken.None);
        return new ReplicatedPlace(set, way);
    }

    public IPeerNetwork From(string home) => set.Network.From(home);

    public async Task SufferAsync(Random random)
    {
        TestMember gone = primary.Member;
        await primary.CrashAsync(random.Next(2) == 0 ? Survival.Nothing : Survival.Everything, random.Next());

        // A slow replica may have left the in-sync set. Then only the former primary can lead again.
        bool hasSuccessor = set.Authority.Current.InSync.Any(name => name != gone.Name);
        await (hasSuccessor ? Task.CompletedTask : gone.OpenAsync());
        primary = new OwnerPrimary(set, await set.FailOverAsync(), way);
        await (hasSuccessor ? gone.OpenAsync() : Task.CompletedTask);
        TestMember replica = set.All.Single(member => member != primary.Member);
        await set.PublishAsync();
        await Poll.UntilAsync(() => set.Authority.Current.InSync.Count == 2 || replica.Node!.CopyNeeded.IsCompleted, set.Describe(), seconds: 20, time: Surroundings.Time);
        if (replica.Node!.CopyNeeded.IsCompleted)
            await replica.ReplaceByCopyAsync();
        await set.WaitInSyncAsync(2);
    }

    public async ValueTask DisposeAsync()
    {
        await primary.DisposeAsync();
        await set.DisposeAsync();
    }
}

/// <summary>The home's side of leases, sequences, direct branches and the questions of parts.</summary>
internal sealed class HomeDoor(Picodata.Sharding.Coordinator coordinator, Picodata.Sharding.HomeRows rows) : IPeerService
{
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        coordinator.AnswerPartAsync(arguments);

    public Task ServeAsync(string service, ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) =>
        service == Picodata.Sharding.SequenceWire.Service
            ? coordinator.ServeSequencesAsync(opening, stream, cancel)
            : service != Picodata.Sharding.BranchService.Service ? coordinator.Leases.ServeAsync(TestOwner.Cluster, opening, stream, cancel)
            : (rows.Service ?? throw new PeerException(PeerFailure.Refused, "the home has no lease")).ServeAsync(opening, stream, cancel);
}

/// <summary>Finds the network of a place by its name in front of the address.</summary>
internal sealed class WaysToPlaces(IReadOnlyDictionary<string, IBankPlace> places, string home) : IPeerNetwork
{
    public string? AddressOf(string place) => places.GetValueOrDefault(place) is { } there ? $"{place}/{there.Address}" : null;

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        WayTo(address).CallAsync(address.Split('/')[1], procedure, arguments, cancel);

    public ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel) =>
        WayTo(address).OpenAsync(address.Split('/')[1], service, opening, cancel);

    private IPeerNetwork WayTo(string address) => places.GetValueOrDefault(address.Split('/')[0])?.From(home) ?? throw new PeerException(PeerFailure.Unreachable, $"{address} is gone");
}
