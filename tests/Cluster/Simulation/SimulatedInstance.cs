using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Peers;
using Picodata.Replication;
using Picodata.Storage.Files;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>What stays of an instance when its process goes.</summary>
internal sealed class Seat(int number, string address, FailureDomain domain, PlantedBug planted)
{
    public int Number => number;

    public string Address => address;

    public FailureDomain Domain => domain;

    public ModelDisk Disk { get; } = new(planted);

    public Guid Uuid { get; } = ClusterBuilder.Uuid(number);

    /// <summary>Null: it has not joined yet.</summary>
    public InstanceRow? Joined { get; set; }

    /// <summary>The joining was brought to its end: there are rows.</summary>
    public bool HasData { get; set; }

    /// <summary>The directory was put back from an older copy.</summary>
    public bool IsOldCopy { get; set; }

    /// <summary>To be done as soon as it has sent a heartbeat: what was on its way then is answered late.</summary>
    public Action? BehindHeartbeat { get; set; }

    /// <summary>To be done as soon as it has got a lease.</summary>
    public Action? BehindLease { get; set; }

    /// <summary>The highest term for which it has told an election where its log ends.</summary>
    public long ToldTerm { get; set; }

    /// <summary>Term of the last election that it has answered, and of the governor that held it.</summary>
    public (long Term, long Governor) Asked { get; set; }

    /// <summary>The catalog as the directory holds it.</summary>
    public CatalogImage Applied { get; set; } = CatalogImage.Empty;

    /// <summary>Index of the last catalog that a full disk has taken.</summary>
    public long AppliedWhenFull { get; set; }
}

/// <summary>
/// One process of an instance, in the order of the server's <c>ClusterInstance</c>: the product's membership, heartbeats, leases and governor over a modelled data path, a
/// simulated network and a simulated catalog.
/// </summary>
internal sealed class SimulatedInstance : IPeerService
{
    private readonly ClusterSimulation cluster;
    private readonly Seat seat;
    private readonly PlantedBug planted;
    private readonly SimulatedCatalog raw;
    private readonly ICatalog catalog;
    private readonly IPeerNetwork network;
    private readonly Chance chance;
    private readonly HeartbeatDesk heartbeats;
    private readonly MemberDesk members;
    private readonly JoinDesk joins;
    private readonly ActivationDesk activations;
    private readonly LeaseLedger ledger;
    private readonly PlantedClock ledgerClock;
    private readonly LeaseClock lease;
    private readonly Guid me;
    private HeartbeatClient? beats;
    private Reign? newest;

    public SimulatedInstance(ClusterSimulation cluster, Seat seat)
    {
        this.cluster = cluster;
        this.seat = seat;
        planted = cluster.Planted;
        seat.Disk.Boots++;
        Process = new SimulatedProcess(cluster.World, seat.Address, cluster.DrawClockRate());
        network = cluster.Network.From(seat.Address, Process);
        raw = cluster.Group.Join(seat.Address, Process, seat.Number == 1 && !seat.HasData, seat.Applied);
        ledgerClock = new PlantedClock(Process);
        ledger = new LeaseLedger(cluster.LedgerTimings, ledgerClock);
        catalog = PlantedCatalog.Over(raw, planted, ledgerClock);
        chance = new Chance(new Random(cluster.World.Random.Next()));
        me = chance.NextUuid();
        lease = new SimulatedLease(planted == PlantedBug.StopsTheLeaseClockInPauses ? new PlantedClock(Process) { StopsInPauses = true } : Process.Time, planted)
        {
            OnLease = () =>
            {
                cluster.Seize(seat.BehindLease);
                seat.BehindLease = null;
            },
        };
        heartbeats = new HeartbeatDesk(
            planted switch
            {
                PlantedBug.GrantsWithoutRound => new PlantedCatalog(raw, planted) { ProvesNothing = true },
                PlantedBug.TakesItsSuccessorsRoundForItsOwn => new PlantedCatalog(raw, planted) { IsTermless = true },
                _ => catalog,
            },
            ledger,
            Process.Time);
        var route = new LeaderRoute(catalog, network);
        joins = new JoinDesk(catalog, route, chance, Process.Time);
        activations = new ActivationDesk(catalog, route, chance, Process.Time, heartbeats);
        members = new MemberDesk(() => Node, () => seat.Joined!.ReplicasetName, catalog, Process.Time);
        cluster.Network.Listen(seat.Address, Process, this);
        Process.Start(LiveAsync);
    }

    public Seat Seat => seat;

    public SimulatedProcess Process { get; }

    /// <summary>Null while there are no rows: they are being copied.</summary>
    public ModelNode? Node { get; private set; }

    public string Name => seat.Joined!.Name;

    public long Incarnation { get; private set; }

    /// <summary>Epoch of the reign that it goes by, for <see cref="Promises"/>.</summary>
    public long Epoch { get; set; }

    /// <summary>The latest governor that it has obeyed, for <see cref="Promises"/>.</summary>
    public long ObeyedTerm { get; set; }

    public CatalogImage Applied => raw.Image;

    /// <summary>True when clients are answered with rows that must be current: the server's gate.</summary>
    public bool IsOpen => Node is { } node && (lease.Allows(node.Answers, node.PrimaryTerm) || (planted != PlantedBug.None && IsOpenByMistake(node)));

    /// <inheritdoc/>
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) => procedure switch
    {
        JoinDesk.Procedure => joins.AnswerAsync(PlantedCalls.Join(arguments, planted, chance), cancel),
        ActivationDesk.Procedure => activations.AnswerAsync(PlantedCalls.Activation(arguments, planted), cancel),
        MemberDesk.FenceProcedure => ObeyAsync(members.FenceAsync, PlantedCalls.Member(arguments, planted), arguments, cancel),
        MemberDesk.DemoteProcedure => ObeyAsync(members.DemoteAsync, PlantedCalls.Member(arguments, planted), arguments, cancel),
        _ => throw new PeerException(PeerFailure.Refused, $"unknown procedure {procedure}"),
    };

    /// <inheritdoc/>
    public Task ServeAsync(string service, ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel) => heartbeats.ServeAsync(opening, stream, cancel);

    /// <summary>An administrator's UPDATE of <c>target_master_name</c>.</summary>
    public async Task AskForPrimaryAsync()
    {
        try
        {
            ClusterModel model = ClusterModel.From(await raw.ReadBarrierAsync(CancellationToken.None));
            await raw.ProposeAsync(new ProposalBuilder(model).Put(model.Replicasets[seat.Joined!.ReplicasetName] with { TargetMaster = Name }).Build(chance.NextUuid()), CancellationToken.None);
        }
        catch (CatalogUnavailableException)
        {
            // nobody leads: then there is no wish
        }
    }

    /// <param name="taken">The arguments as the desk reads them.</param>
    private async ValueTask<ReadOnlyMemory<byte>> ObeyAsync(
        Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask<ReadOnlyMemory<byte>>> obey, ReadOnlyMemory<byte> taken, ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        (long toldTerm, long obeyedTerm) = (seat.ToldTerm, ObeyedTerm);
        ReadOnlyMemory<byte> answer = await obey(taken, cancel);
        var reader = new MsgPackReader(arguments.Span);
        reader.ReadArrayHead();
        reader.ReadString();
        (long term, long governorTerm) = (reader.ReadInt64(), reader.ReadInt64());
        if (term < toldTerm || governorTerm < obeyedTerm)
        {
            throw cluster.Broken($"S8: {Name} obeys governor {governorTerm} for term {term}, and had obeyed governor {obeyedTerm} and promised term {toldTerm} before", isSafety: true);
        }

        (seat.ToldTerm, ObeyedTerm) = (Math.Max(seat.ToldTerm, term), Math.Max(ObeyedTerm, governorTerm));
        seat.Asked = governorTerm >= seat.Asked.Governor ? (term, governorTerm) : seat.Asked;
        cluster.Ambush(seat);
        return answer;
    }

    private bool IsOpenByMistake(ModelNode node) => planted switch
    {
        PlantedBug.ServesWithoutLease => node.Answers != AnswerRule.Never,
        PlantedBug.AnswersBeforeItsFirstLease => node.Answers == AnswerRule.Always,
        PlantedBug.TakesItselfForAlone => node.Answers != AnswerRule.Never && node.Reign!.InSync.Count == 1 && lease.Term == node.PrimaryTerm,
        PlantedBug.AnswersAsReplica => node.Role == ReplicationRole.Following,
        _ => false,
    };

    private JoinRequest Request => new("demo", seat.Uuid, null, null, "default", seat.Domain, "26.2.1", seat.Address, null, null);

    private InstanceUpdate Update => new(ClusterBuilder.ClusterUuid, Name, seat.Uuid, StateVariant.Online, "boot", seat.Domain, "26.2.1", seat.Address, null, null, Incarnation, 0, me, seat.Disk.Boots);

    private HeartbeatReport Report => new(
        0, Name, seat.Uuid, Incarnation, seat.Disk.Boots, Node?.Role ?? ReplicationRole.NeedsCopy, Node?.Position ?? default, Node?.CommitLsn ?? 0, Node?.Reign?.Epoch ?? 0, catalog.Image.Index,
        Node?.PromisedTerm ?? 0, lease.Term)
    {
        Process = me,
        Trouble = Node?.Problem,
        UnwritableFor = Node?.UnwritableFor ?? TimeSpan.Zero,
    };

    private HeartbeatReport Tell()
    {
        cluster.Seize(seat.BehindHeartbeat);
        seat.BehindHeartbeat = null;
        return Report;
    }

    private async Task LiveAsync()
    {
        var client = new MembershipClient(network, Process.Time, chance, NullLogger.Instance);
        if (!seat.HasData)
        {
            await EnterAsync(client);
        }

        if (!seat.IsOldCopy || planted == PlantedBug.TrustsAnOldCopy)
        {
            StartData();
        }

        beats = new HeartbeatClient(
            catalog, network, Tell, lease, cluster.Timings, Process.Time, chance,
            NullLogger.Instance) { LeaseBegan = () => Node?.LeaseBegan() };
        Process.Start(() => beats.RunAsync(CancellationToken.None));
        Process.Start(EndWhenSupersededAsync);
        IMemberCalls calls = new MemberCalls(network, cluster.Timings);
        var tools = new GovernorTools(
            planted is PlantedBug.PromotesWhoIsNotInSync or PlantedBug.TakesOfficeFromItsSuccessor ? new PlantedCatalog(raw, planted) : catalog, raw, heartbeats, ledger,
            planted == PlantedBug.None ? calls : new PlantedMembers(calls, heartbeats, planted), cluster.LedgerTimings, Process.Time, chance, cluster.LogOf(Name));
        Process.Start(() => new GovernorLoop(Name, tools).RunAsync(CancellationToken.None));
        Activated(await client.UpdateAsync(Update with { Incarnation = 0 }, () => cluster.Addresses, CancellationToken.None));
        Process.Start(FollowReignsAsync);
        Process.Start(ReplaceCopiesAsync);
        await new OnlineSentinel(catalog, client, Process.Time, () => Update, () => false).RunAsync(Activated, CancellationToken.None);
    }

    /// <summary>Somebody took it for an older process: it ends, and whoever watches over it starts it anew.</summary>
    private async Task EndWhenSupersededAsync()
    {
        await beats!.Superseded;
        cluster.Restart(seat);
    }

    private void Activated(InstanceUpdateAnswer answer)
    {
        Incarnation = answer.Incarnation;
        beats!.Nudge();
    }

    /// <summary>Founds the cluster, or joins it.</summary>
    private async Task EnterAsync(MembershipClient client)
    {
        if (seat.Number == 1)
        {
            await catalog.WaitForLeadershipAsync(CancellationToken.None);
            TierOptions options = TierOptions.Default with { MinInSync = planted == PlantedBug.ForgetsMinInSync ? 1 : cluster.MinInSync };
            TierDefinition[] tiers = [new TierDefinition("default", cluster.ReplicationFactor, 3000, true, options)];
            ProposalBuilder proposal = Bootstrap.Propose(ClusterModel.From(catalog.Image), Request, tiers, ClusterBuilder.ClusterUuid, chance.NextUuid());
            await catalog.ProposeAsync(proposal.Build(chance.NextUuid()), CancellationToken.None);
            seat.Joined = ClusterModel.From(catalog.Image).FindInstance(seat.Uuid)!;
        }
        else
        {
            JoinAnswer place = await client.JoinAsync(Request, () => cluster.Addresses, CancellationToken.None);
            seat.Joined = place.Instance;
            if (!place.IsMaster)
            {
                await CopyFromPrimaryAsync();
            }
        }

        seat.HasData = true;
    }

    private void StartData() => Node = new ModelNode(new ModelSurroundings
    {
        Process = Process,
        Disk = seat.Disk,
        Connect = (address, arrive) => cluster.Network.Connect(seat.Address, Process, address, (service, line) => arrive(((SimulatedInstance)service).Node, line)),
        Authority = new CatalogReignAuthority(seat.Joined!.ReplicasetName, catalog, chance),
        IsOpen = () => IsOpen,
        ReignTaken = reign => cluster.Promises.TakeReign(this, reign),
        Acknowledging = term => cluster.Promises.TakeAcknowledgement(this, term),
        Feeding = (member, upto) => cluster.Promises.TakeFollower(this, member, upto),
        SyncMax = cluster.SyncMax,
        Planted = planted,
        Options = new ReplicationOptions
        {
            Name = Name,
            ClusterUuid = ClusterBuilder.ClusterUuid,
            IsAsync = planted == PlantedBug.AcknowledgesAlone,
            ReplicationTimeout = TimeSpan.FromMilliseconds(300),
            DisconnectGrace = TimeSpan.FromMilliseconds(100),
            TouchLimit = TimeSpan.FromSeconds(1),
            MayAcknowledge = () => IsOpen,
        },
    });

    private async Task FollowReignsAsync()
    {
        var feed = new ReignFeed(catalog, Name, () => planted == PlantedBug.GoesOnAfterRestart ? ClusterModel.From(catalog.Image).Instances[Name].SyncIncarnation : Incarnation);
        while (true)
        {
            newest = await feed.NextAsync(CancellationToken.None);
            await ApplyAsync(newest);
        }
    }

    private async Task ApplyAsync(Reign reign)
    {
        if (Node is { } node)
        {
            await node.ApplyReignAsync(reign, CancellationToken.None);
            beats!.Nudge();
        }
    }

    /// <summary>When the rows cannot be continued by the primary's log, or are not to be trusted, they are copied anew.</summary>
    private async Task ReplaceCopiesAsync()
    {
        while (true)
        {
            if (Node is { } present)
            {
                await present.CopyNeeded;
                Node = null;
                await present.DisposeAsync();
            }

            await CopyFromPrimaryAsync();
            seat.IsOldCopy = false;
            StartData();
            if (newest is { } reign)
            {
                await ApplyAsync(reign);
            }
        }
    }

    private async Task CopyFromPrimaryAsync()
    {
        await Poll.UntilAsync(TryCopyAsync, seconds: double.PositiveInfinity, pauseMs: 200, time: Process.Time);

        async Task<bool> TryCopyAsync()
        {
            if (ClusterModel.From(catalog.Image).ReignOf(seat.Joined!.ReplicasetName) is { } reign && reign.Primary != Name
                && reign.Members.FirstOrDefault(member => member.Name == reign.Primary) is { } primary && await FetchAsync(primary.Address) is { } image && seat.Disk.Room == DiskRoom.All)
            {
                seat.Disk.Replace(image.Rows);
                return true;
            }

            return false;
        }
    }

    /// <summary>All rows of the primary, or null when it does not give them.</summary>
    private async Task<ModelNode.Image?> FetchAsync(string address)
    {
        var done = new TaskCompletionSource<ModelNode.Image?>();
        SimulatedLine line = cluster.Network.Connect(seat.Address, Process, address, (service, there) =>
        {
            if (((SimulatedInstance)service).Node is { } node)
            {
                node.SendCopy(Name, there);
            }
            else
            {
                there.Close();
            }
        });
        line.OnMessage = image => done.TrySetResult((ModelNode.Image)image);
        line.OnEnd = () => done.TrySetResult(null);
        Process.World.Schedule(TimeSpan.FromSeconds(1), Process, () => done.TrySetResult(null));
        ModelNode.Image? found = await done.Task;
        line.Close();
        return found;
    }
}
