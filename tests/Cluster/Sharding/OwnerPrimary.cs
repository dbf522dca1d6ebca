using Microsoft.Extensions.Logging.Abstractions;
using Picodata.ClusterUnit.Replication;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Harness.Scheduling;
using Picodata.Sharding;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>What an instance does while it is primary of an owner.</summary>
internal sealed class OwnerPrimary : IPeerService, IAsyncDisposable
{
    private readonly TestReplicaset set;
    private readonly BranchService service;

    public OwnerPrimary(TestReplicaset set, string name, HomeWay? home = null, OwnerPeers? peers = null)
    {
        (this.set, Member) = (set, set[name]);
        peers ??= home?.From(set.Network, Member.Address, cancel => home.Definitions.CatchUpAsync(Member.Database, cancel));
        service = new BranchService(Member.Database, TestReplicaset.Cluster, (version, cancel) => home?.Definitions.BringAsync(Member.Database, version.Lsn, cancel) ?? default, peers, Surroundings.Time, NullLogger.Instance)
        {
            Parts = home?.Parts(Member.Database) ?? new PartOptions(),
        };
        Direct = new OwnerSessions(Member.Database, () => service.Direct, home);
        set.Network.Listen(Member.Address, this);
    }

    public TestMember Member { get; }

    public OwnerSessions Direct { get; }

    public async Task CrashAsync(Survival survival = Survival.Nothing, int seed = 1)
    {
        set.Network.Stop(Member.Address);
        await Direct.CloseAsync();
        await service.DisposeAsync();
        await Member.CrashAsync(survival, seed);
    }

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        procedure == BranchService.PartProcedure ? service.AnswerPartAsync(arguments) : Member.CallAsync(procedure, arguments, cancel);

    public Task ServeAsync(string asked, ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) =>
        asked == BranchService.Service ? service.ServeAsync(opening, stream, cancel) : Member.ServeAsync(asked, opening, stream, cancel);

    public ValueTask DisposeAsync() => service.DisposeAsync();
}
