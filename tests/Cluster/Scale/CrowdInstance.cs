using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Replication;

namespace Picodata.ClusterUnit.Scale;

/// <summary>
/// One of very many instances: the product's joining, activation, heartbeats, leases and governor over a simulated network and catalog. There are no rows: who has joined is in sync at once.
/// </summary>
internal sealed class CrowdInstance : IPeerService
{
    private readonly Crowd crowd;
    private readonly int number;
    private readonly string address;
    private readonly SimulatedCatalog catalog;
    private readonly IPeerNetwork network;
    private readonly Chance chance;
    private readonly HeartbeatDesk heartbeats;
    private readonly MemberDesk members;
    private readonly JoinDesk joins;
    private readonly ActivationDesk activations;
    private readonly LeaseLedger ledger;
    private readonly LeaseClock lease;
    private readonly StillNode node = new();
    private readonly Guid me;
    private HeartbeatClient? beats;

    public CrowdInstance(Crowd crowd, int number)
    {
        this.crowd = crowd;
        this.number = number;
        address = Crowd.Address(number);
        Process = new SimulatedProcess(crowd.World, address);
        network = crowd.Network.From(address, Process);
        catalog = crowd.Group.Join(address, Process, number == 1);
        ledger = new LeaseLedger(ClusterTimings.Default, Process.Time);
        chance = new Chance(new Random(number));
        me = chance.NextUuid();
        lease = new LeaseClock(Process.Time);
        heartbeats = new HeartbeatDesk(catalog, ledger, Process.Time);
        var route = new LeaderRoute(catalog, network);
        joins = new JoinDesk(catalog, route, chance, Process.Time);
        activations = new ActivationDesk(catalog, route, chance, Process.Time, heartbeats);
        members = new MemberDesk(() => node, () => Joined!.ReplicasetName, catalog, Process.Time);
        crowd.Network.Listen(address, Process, this);
        Process.Start(LiveAsync);
    }

    public SimulatedProcess Process { get; }

    /// <summary>Null while it has not joined.</summary>
    public InstanceRow? Joined { get; private set; }

    public long Incarnation { get; private set; }

    /// <summary>True when it would answer clients as primary.</summary>
    public bool Answers => lease.Allows(node.Answers, node.PrimaryTerm);

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) => procedure switch
    {
        JoinDesk.Procedure => joins.AnswerAsync(arguments, cancel),
        ActivationDesk.Procedure => activations.AnswerAsync(arguments, cancel),
        MemberDesk.FenceProcedure => members.FenceAsync(arguments, cancel),
        MemberDesk.DemoteProcedure => members.DemoteAsync(arguments, cancel),
        _ => throw new PeerException(PeerFailure.Refused, $"unknown procedure {procedure}"),
    };

    /// <inheritdoc/>
    public Task ServeAsync(string service, ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) => heartbeats.ServeAsync(opening, stream, cancel);

    private JoinRequest Request => ClusterBuilder.Request(number, Crowd.Domain(number)) with { IprotoAddress = address };

    private InstanceUpdate Update => new(
        ClusterBuilder.ClusterUuid, Joined!.Name, Joined.Uuid, StateVariant.Online, "boot", Crowd.Domain(number), "26.2.1", address, null, null, Incarnation, 0, me, 1);

    private HeartbeatReport Report()
    {
        crowd.Heartbeats++;
        return new(0, Joined!.Name, Joined.Uuid, Incarnation, 1, node.Role, node.Position, node.CommitLsn, node.Reign?.Epoch ?? 0, catalog.Image.Index, node.PromisedTerm, lease.Term) { Process = me };
    }

    private async Task LiveAsync()
    {
        var client = new MembershipClient(network, Process.Time, chance, NullLogger.Instance);
        Joined = number == 1 ? await FoundAsync() : (await client.JoinAsync(Request, () => [Crowd.Address(1)], CancellationToken.None)).Instance;
        beats = new HeartbeatClient(catalog, network, Report, lease, ClusterTimings.Default, Process.Time, chance, NullLogger.Instance);
        Process.Start(() => beats.RunAsync(CancellationToken.None));
        var tools = new GovernorTools(catalog, catalog, heartbeats, ledger, new MemberCalls(network, ClusterTimings.Default), ClusterTimings.Default, Process.Time, chance, NullLogger.Instance);
        Process.Start(() => new GovernorLoop(Joined.Name, tools).RunAsync(CancellationToken.None));
        Incarnation = (await client.UpdateAsync(Update with { Incarnation = 0 }, () => [Crowd.Address(1)], CancellationToken.None)).Incarnation;
        beats.Nudge();
        await FollowReignsAsync();
    }

    private async Task<InstanceRow> FoundAsync()
    {
        await catalog.WaitForLeadershipAsync(CancellationToken.None);
        TierDefinition[] tiers = [new TierDefinition("default", LargeCluster.ReplicationFactor, 3000, true, TierOptions.Default)];
        ProposalBuilder proposal = Bootstrap.Propose(ClusterModel.From(catalog.Image), Request, tiers, ClusterBuilder.ClusterUuid, chance.NextUuid());
        await catalog.ProposeAsync(proposal.Build(chance.NextUuid()), CancellationToken.None);
        return ClusterModel.From(catalog.Image).FindInstance(ClusterBuilder.Uuid(number))!;
    }

    /// <summary>A replica is taken into the in-sync set as soon as it hears of its reign.</summary>
    private async Task FollowReignsAsync()
    {
        var feed = new ReignFeed(catalog, Joined!.Name, () => Incarnation);
        var authority = new CatalogReignAuthority(Joined.ReplicasetName, catalog, chance);
        while (true)
        {
            Reign reign = await feed.NextAsync(CancellationToken.None);
            node.Take(reign, Joined.Name);
            beats!.Nudge();
            if (!reign.InSync.Contains(Joined.Name))
            {
                try
                {
                    await authority.AddToInSyncAsync(reign, Joined.Name, CancellationToken.None);
                }
                catch (CatalogUnavailableException)
                {
                    // nobody leads: the next reign brings another try
                }
            }
        }
    }

    /// <summary>A data path without data.</summary>
    private sealed class StillNode : IReplicationNode
    {
        public ReplicationRole Role { get; private set; } = ReplicationRole.Following;

        public AnswerRule Answers => Role != ReplicationRole.Primary || PromisedTerm > PrimaryTerm ? AnswerRule.Never : AnswerRule.WithLease;

        public long PrimaryTerm => Role == ReplicationRole.Primary ? Reign!.Term : 0;

        public Reign? Reign { get; private set; }

        public ReplicaPosition Position => new(Reign?.Term ?? 0, 10);

        public ReplicaPosition LastPosition => Position;

        public long PromisedTerm { get; private set; }

        public long CommitLsn => 10;

        public IReadOnlyList<ReplicaProgress> Progress => [];

        public string? Problem => null;

        public TimeSpan UnwritableFor => TimeSpan.Zero;

        public bool IsCutOff => false;

        public Task<CopyNeed> CopyNeeded { get; } = new TaskCompletionSource<CopyNeed>().Task;

        public void Take(Reign reign, string self)
        {
            if (reign.Term < PromisedTerm)
            {
                return;
            }

            Reign = reign;
            PromisedTerm = reign.Term;
            Role = reign.Primary == self ? ReplicationRole.Primary : ReplicationRole.Following;
        }

        public Task ApplyReignAsync(Reign reign, CancellationToken cancel) => throw new NotSupportedException();

        public Task<ReplicaPosition> FenceAsync(long term, CancellationToken cancel)
        {
            if (term < PromisedTerm)
            {
                throw new PeerException(PeerFailure.Refused, $"term {PromisedTerm} was promised");
            }

            PromisedTerm = term;
            return Task.FromResult(Position);
        }

        public Task<ReplicaPosition> HandOverAsync(CancellationToken cancel) => Task.FromResult(Position);

        public void LeaseBegan()
        {
        }

        public Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) => throw new NotSupportedException();

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
