using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Who this instance is in its cluster, and its ways to the others: identity, catalog, heartbeats, activation. Everybody may read what is here; nobody else writes it.
/// </summary>
/// <param name="report">What the next heartbeat tells.</param>
/// <param name="leaseBegan">Told when a lease begins.</param>
internal sealed class Membership(InstanceContext here, Func<HeartbeatReport> report, Action leaseBegan)
{
    /// <summary>How long an instance whose cluster was given up waits to be told what to do.</summary>
    private static readonly TimeSpan OrderLimit = TimeSpan.FromMinutes(2);

    private volatile PeerIdentity identity = new(here.Config.ClusterName, Guid.Empty, Guid.Empty, here.Config.InstanceName ?? "");
    private volatile InstanceRow? self;
    private volatile ClusterModel? upgraded;
    private volatile ReplicatedCatalog? catalog;
    private LeaseLedger? ledger;
    private HeartbeatDesk? desk;
    private HeartbeatClient? heartbeats;
    private long incarnation;

    /// <summary>What this instance shows its peers.</summary>
    public PeerIdentity Identity => identity;

    /// <summary>The instance's place in the cluster. Not before it has one.</summary>
    public InstanceRow Self => self!;

    /// <summary>Null before the instance has a place.</summary>
    public InstanceRow? SelfIfKnown => self;

    /// <summary>Not before the instance has entered its cluster.</summary>
    public ReplicatedCatalog Catalog => catalog!;

    /// <summary>Null before the catalog runs.</summary>
    public ReplicatedCatalog? CatalogIfOpen => catalog;

    /// <summary>The catalog as it is applied here now.</summary>
    public ClusterModel Model => ClusterModel.From(catalog!.Image);

    /// <summary>What the leader hears of everybody.</summary>
    public HeartbeatDesk Desk => desk!;

    public HeartbeatClient Heartbeats => heartbeats!;

    public LeaseClock Lease { get; } = new(here.Time);

    /// <summary>For what this instance asks of the leader.</summary>
    public MembershipClient Client { get; } = new(here.Network, here.Time, here.Chance, here.Log);

    /// <summary>For the cluster's round trip, which is known when the catalog starts.</summary>
    public ClusterTimings Timings { get; private set; } = ClusterTimings.Default;

    /// <summary>Given by the leader to this process; 0 before.</summary>
    public long Incarnation => Interlocked.Read(ref incarnation);

    /// <summary>How often an instance was started on this directory.</summary>
    public long Boots { get; private set; }

    /// <summary>What the directory knows of its instance. Not before <see cref="Take"/>.</summary>
    public InstanceIdentity Directory { get; private set; } = null!;

    /// <summary>Tells this process from others of the same directory.</summary>
    public Guid Process { get; } = Guid.NewGuid();

    /// <summary>The instance is being stopped: it does not ask to come back.</summary>
    public bool IsStopping { get; set; }

    /// <summary>iproto address of a member that has left this cluster for a new one; null while none is known. Its answer ends the wait for a leader that will never come.</summary>
    public string? GoneOver { get; set; }

    /// <summary>Member of the replicaset where sessions write.</summary>
    public bool IsHome => Model.DataReplicaset is { } name && name == self?.ReplicasetName;

    public bool AllKnow(Sql.ClusterFeature feature) => AllKnow(Model, feature);

    /// <summary>The same, by a given catalog.</summary>
    public static bool AllKnow(ClusterModel model, Sql.ClusterFeature feature) => Sql.MemberVersions.Know(
        model.Instances.Values.Where(row => !row.IsExpelled).Select(row => row.PicodataVersion), feature);

    /// <summary>True when every member runs 0.3.0 or later. Commits ask this, so a catalog that has passed is remembered.</summary>
    public bool AllKnowClusterRestores()
    {
        ClusterModel model = Model;
        if (model != upgraded && AllKnow(model, Sql.ClusterFeature.ClusterRestores))
        {
            upgraded = model;
        }

        return model == upgraded;
    }

    /// <summary>Another member could take over from this one as primary.</summary>
    public bool HasSuccessor => Model.ReignOf(Self.ReplicasetName) is { InSync.Count: > 1 };

    /// <summary>This is the directory that the instance lives in.</summary>
    public void Take(InstanceIdentity directory) => Directory = directory;

    /// <summary>The instance has a place in a cluster.</summary>
    public void Introduce(Guid cluster, InstanceRow row)
    {
        self = row;
        Introduce(identity with { ClusterUuid = cluster, InstanceUuid = row.Uuid, InstanceName = row.Name });
    }

    /// <summary>Changes what peers are shown.</summary>
    public void Introduce(PeerIdentity shown) => identity = shown;

    /// <summary>Starts the catalog, and what runs over it.</summary>
    /// <param name="images">Where its images are kept.</param>
    public async Task StartCatalogAsync(ImageKeeper images, CatalogStart start, ImmutableArray<string> seeds, TimeSpan roundTrip, CancellationToken stop)
    {
        Boots = Directory.Boots;
        Timings = ClusterTimings.For(roundTrip);
        here.Network.Patience += roundTrip * 12;
        var options = new CatalogOptions
        {
            Directory = here.Files.Directory,
            Address = here.Config.IprotoAdvertise,
            Seeds = seeds,
            Start = start,
            RoundTrip = roundTrip,
            Timing = RaftTiming.For(roundTrip),
            Patience = TimeSpan.FromSeconds(5) + (roundTrip * 20),
        };
        var environment = new CatalogEnvironment(here.Files.Disk, here.Network, here.Time, here.Chance, here.Loggers, Directory, images);
        // peers may call while it starts: what it serves is added behind it, and refused until then
        ReplicatedCatalog started = await ReplicatedCatalog.StartAsync(options, environment, stop);
        foreach (string procedure in ReplicatedCatalog.Procedures)
        {
            here.Services.Add(procedure, (arguments, cancel) => started.CallAsync(procedure, arguments, cancel));
        }

        foreach (string service in ReplicatedCatalog.Services)
        {
            here.Services.AddService(service, (opening, stream, cancel) => started.ServeAsync(service, opening, stream, cancel));
        }

        ledger = new LeaseLedger(Timings, here.Time);
        desk = new HeartbeatDesk(started, ledger, here.Time);
        var network = new ShortcutNetwork(here.Network, here.Config.IprotoAdvertise, here.Services, here.Ending);
        heartbeats = new HeartbeatClient(started, network, report, Lease, Timings, here.Time, here.Chance, here.Log)
        {
            LeaseBegan = leaseBegan,
        };

        // This comes last, because other threads take an open catalog as the sign that all these parts exist.
        catalog = started;
    }

    /// <summary>The leader gives this process its incarnation; from then on it is Online.</summary>
    public async Task ActivateAsync(string reason, CancellationToken stop)
    {
        try
        {
            Activated(await WithinBootAsync(
                "failed to activate myself: no leader of the cluster answered",
                limited => Client.UpdateAsync(Update(StateVariant.Online, reason), LeaderAddresses, limited).AsTask(), stop));
        }
        catch (PeerException refused)
        {
            if (refused.Message.Contains(RescueRules.GivenUp, StringComparison.Ordinal))
            {
                // the new cluster may count on this instance: `picodata recover` orders one after the other
                here.Log.LogInformation("the cluster was replaced by a new one: this instance waits {Seconds:F0} s for `picodata recover` to add it", OrderLimit.TotalSeconds);
                await Task.Delay(OrderLimit, here.Time, stop);
            }

            throw new ConfigException(refused.Message);
        }
    }

    private void Activated(InstanceUpdateAnswer answer)
    {
        Interlocked.Exchange(ref incarnation, answer.Incarnation);
        self = answer.Instance;
        Heartbeats.Nudge();
        here.Changes.Beat();
    }

    /// <summary>What this instance tells the leader of itself.</summary>
    public InstanceUpdate Update(StateVariant target, string reason) => new(
        identity.ClusterUuid, Self.Name, Self.Uuid, target, reason, here.Config.FailureDomain.Count == 0 ? null : FailureDomain.From(here.Config.FailureDomain), ProgramVersion.Text,
        here.Config.IprotoAdvertise, here.Config.PgEnabled ? here.Config.PgAdvertise : null, here.Config.HttpEnabled ? here.Config.HttpAdvertise : null, Incarnation, 0, Process, Boots)
    {
        PluginAddresses = here.Config.PluginListeners.ToImmutableDictionary(listener => listener.Kind, listener => listener.Advertise),
    };

    /// <summary>Whom to ask for the leader, the likeliest first.</summary>
    public IReadOnlyList<string> LeaderAddresses()
    {
        var addresses = new List<string>();
        if (CatalogIfOpen?.LeaderAddress is { } leader)
        {
            addresses.Add(leader);
        }

        if (CatalogIfOpen is not null)
        {
            addresses.AddRange(Catalog.Voters.Where(voter => !addresses.Contains(voter)));
        }

        addresses.AddRange(here.Config.Peers.Append(GoneOver).OfType<string>().Where(peer => !addresses.Contains(peer)));
        return addresses;
    }

    /// <summary>iproto address of the primary of the replicaset that holds all rows, or null when none is known, or it is this instance.</summary>
    public string? HomePrimaryAddress() => PrimaryAddress(static model => model.DataReplicaset);

    /// <summary>The same for a replicaset that is chosen by the catalog.</summary>
    public string? PrimaryAddress(Func<ClusterModel, string?> replicaset)
    {
        if (CatalogIfOpen is not { } words)
        {
            return null;
        }

        ClusterModel model = ClusterModel.From(words.Image);
        return replicaset(model) is { } name && model.Reigns.TryGetValue(name, out ReignRow? reign) && reign.Primary != SelfIfKnown?.Name
            && model.Instances.TryGetValue(reign.Primary, out InstanceRow? primary) ? model.AddressOf(primary) : null;
    }

    /// <summary>Moves the cluster while this instance leads.</summary>
    public Task GovernAsync(CancellationToken cancel)
    {
        ReplicatedCatalog words = Catalog;
        var tools = new GovernorTools(words, words, Desk, ledger!, new MemberCalls(here.Network, Timings), Timings, here.Time, here.Chance, here.Loggers.CreateLogger("Governor"))
        {
            Resign = words.ResignAsync,
            StepDone = () => here.Files.Metrics.GovernorSteps.Add(),
        };
        return new GovernorLoop(Self.Name, tools).RunAsync(cancel);
    }

    /// <summary>Found Offline although it lives: it asks to come back.</summary>
    public Task WatchOfflineAsync(CancellationToken cancel) =>
        new OnlineSentinel(Catalog, Client, here.Time, () => Update(StateVariant.Online, "auto-online"), () => IsStopping).RunAsync(Activated, cancel);

    /// <summary>Ends the instance when another one has its place.</summary>
    public async Task WatchSupersededAsync(CancellationToken cancel)
    {
        await Heartbeats.Superseded.WaitAsync(cancel);
        here.End("the instance was expelled, or another process was started under its name");
    }

    /// <summary>Keeps what is known of oneself, and wakes whoever waits for a change.</summary>
    /// <param name="changed">Told of each catalog first.</param>
    public async Task WatchAsync(Action<ClusterModel> changed, CancellationToken cancel)
    {
        long index = -1;
        while (true)
        {
            CatalogImage image = await Catalog.WaitBeyondAsync(index, cancel);
            index = image.Index;
            ClusterModel model = ClusterModel.From(image);
            changed(model);
            identity = identity with { FormerClusters = model.TextProperty(RescueRules.FormerUuidsKey) ?? "" };
            if (model.FindInstance(Self.Uuid) is { } row)
            {
                self = row;
                if (row.IsExpelled)
                {
                    here.End($"instance {row.Name} was expelled from the cluster");
                }
            }

            here.Changes.Beat();
        }
    }

    /// <summary>
    /// Waits for others, at most <c>instance.boot_timeout</c>; whoever watches over the process may start it again. What makes progress, as reading the own files or copying
    /// rows, has no such limit: it would begin anew.
    /// </summary>
    public async Task<T> WithinBootAsync<T>(string failure, Func<CancellationToken, Task<T>> wait, CancellationToken stop)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(here.Config.BootTimeout);
        try
        {
            return await wait(limit.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            throw new ConfigException($"{failure} within {here.Config.BootTimeout.TotalSeconds:F0} s (`instance.boot_timeout`)");
        }
    }
}
