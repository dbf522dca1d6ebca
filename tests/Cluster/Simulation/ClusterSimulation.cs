using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Cluster;
using Picodata.Harness.Cluster;
using Picodata.Replication;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>
/// A cluster in one thread under one seed: everybody joins, clients write and read, then come faults, then healing. <see cref="Promises"/> hold at every moment; and at the end,
/// when all is healed, every replicaset takes writes, all members are in sync and equal, all are Online (progress).
/// </summary>
internal sealed partial class ClusterSimulation
{
    private static readonly TimeSpan JoiningMax = TimeSpan.FromMilliseconds(600);

    private readonly int seed;
    private readonly List<Seat> seats = [];
    private readonly List<SimulatedInstance> alive = [];
    private readonly Promises promises;
    private BrokenPromiseException? broken;
    private long values;
    private long toldIndex;

    public ClusterSimulation(int seed, PlantedBug planted = PlantedBug.None)
    {
        this.seed = seed;
        Planted = planted;
        (int instances, ReplicationFactor) = (seed % 4) switch { 0 => (3, 2), 1 => (3, 3), 2 => (4, 2), _ => (5, 3) };
        World = new SimulatedWorld(seed) { Check = Check };
        Network = new SimulatedNetwork(World);
        Random chance = World.Random;
        // the weather: slow catalogs, slow disks and lossy wires open the windows in which mistakes show
        SyncMax = TimeSpan.FromMilliseconds(chance.Next(2) == 0 ? 3 : 60);
        bool isSlow = chance.Next(2) == 0;
        Group = new SimulatedCatalogGroup(World, Network)
        {
            RoundTripMax = TimeSpan.FromMilliseconds(isSlow ? 120 : 3),
            ApplyDelayMax = TimeSpan.FromMilliseconds(chance.Next(3) == 0 ? 60 : 5),
            TellingShare = chance.Next(2) == 0 ? 1 : 0.2,
            NoticeMax = TimeSpan.FromMilliseconds(chance.Next(3) == 0 ? 300 : 30),
        };
        MinInSync = ReplicationFactor == 3 && chance.Next(3) == 0 ? 2 : 1;
        // a lease has to be longer than a few rounds to a majority; clocks run apart by less than its margin
        TimeSpan lease = TimeSpan.FromMilliseconds(isSlow ? 600 : 200);
        Timings = ClusterTimings.Default with { AutoOffline = TimeSpan.FromSeconds(1.5), UnwritableLimit = TimeSpan.FromMilliseconds(200), LeaseDuration = lease, LeaseMargin = lease / 10 };
        LedgerTimings = planted switch
        {
            PlantedBug.GrantsWithinAnOlderLease => Timings with { LeaseMargin = -lease },
            PlantedBug.ForgetsClockDrift => Timings with { LeaseMargin = TimeSpan.Zero },
            _ => Timings,
        };
        int zones = chance.Next(ReplicationFactor, instances + 1);
        for (int number = 1; number <= instances; number++)
        {
            seats.Add(new Seat(number, $"host:{3300 + number}", ClusterBuilder.Domain($"zone={number % zones}"), planted));
        }

        Addresses = [.. seats.Select(seat => seat.Address)];
        promises = new Promises(Group, seats, ReplicationFactor, MinInSync, Broken) { ReignChanged = Ambush };
    }

    public PlantedBug Planted { get; }

    /// <summary>Longest time of a disk's sync.</summary>
    public TimeSpan SyncMax { get; }

    /// <summary>How a process's clock runs: at most 4 % too fast or too slow, and often just that.</summary>
    public double DrawClockRate() => 1 + (0.04 * World.Random.Next(4) switch { 0 => 1, 1 => -1, _ => (2 * World.Random.NextDouble()) - 1 });

    public int ReplicationFactor { get; }

    public int MinInSync { get; }

    public SimulatedWorld World { get; }

    public SimulatedNetwork Network { get; }

    public SimulatedCatalogGroup Group { get; }

    public ClusterTimings Timings { get; }

    public ClusterTimings LedgerTimings { get; }

    public IReadOnlyList<string> Addresses { get; }

    /// <summary>Print what governors do.</summary>
    public bool IsTold { get; init; }

    /// <summary>Joins everybody, makes trouble for a while, heals, and demands progress.</summary>
    public void Run(TimeSpan trouble)
    {
        ComeUp();
        Write();
        BeginTrouble();
        World.RunUntil(() => false, trouble);
        Heal();
        Demand(() => FindIll() is null, TimeSpan.FromSeconds(20), "the healed cluster does not come to rest");
        long before = promises.Acknowledged;
        Demand(() => promises.Acknowledged > before + 5, TimeSpan.FromSeconds(5), "the healed cluster takes no writes");
        Rest();
    }

    /// <summary>The disk of one member of the first replicaset is full, and nobody frees it: the others take writes all the same. When there is room again, the cluster is whole again.</summary>
    public void RunWithFullDisk()
    {
        ComeUp();
        Network.DuplicateShare = Group.UnknownShare = 0;
        Write();
        // what the joining has left behind is another trouble
        World.RunUntil(() => false, TimeSpan.FromSeconds(2));
        Demand(() => FindIll() is null, TimeSpan.FromSeconds(20), "the cluster does not come to rest");
        ReignRow reign = ClusterModel.From(Group.Newest).Reigns["default_1"];
        bool isPrimary = World.Random.Next(2) == 0;
        string full = reign.InSync.First(name => (name == reign.Primary) == isPrimary);
        Fill(seats.First(seat => seat.Joined!.Name == full), World.Random.Next(2) == 0 ? DiskRoom.Promises : DiskRoom.None);
        World.RunUntil(() => false, TimeSpan.FromSeconds(2));
        SimulatedInstance other = alive.First(one => one.Name != full && reign.InSync.Contains(one.Name));
        int before = promises.LastOf(other);
        Demand(() => promises.LastOf(other) > before + 5, TimeSpan.FromSeconds(3), $"the full disk of {full}, which was {(isPrimary ? "primary" : "a replica")}, stops all writes");
        Heal();
        Demand(() => FindIll() is null, TimeSpan.FromSeconds(20), "the healed cluster does not come to rest");
        Rest();
    }

    private void Rest()
    {
        isWriting = false;
        Demand(() => promises.Difference(alive) is null, TimeSpan.FromSeconds(5), "replicas are not equal");
    }

    private void ComeUp()
    {
        Boot(seats[0]);
        World.RunUntil(() => alive[0].Incarnation > 0, TimeSpan.FromSeconds(5));
        TimeSpan joining = World.Random.Next(2) == 0 ? TimeSpan.FromMilliseconds(50) : JoiningMax;
        seats.Skip(1).ToList().ForEach(seat => World.Schedule(World.Draw(joining), null, () => Boot(seat)));
        if (World.Random.Next(2) == 0)
        {
            DisturbJoining();
        }

        Demand(() => FindIll() is null, TimeSpan.FromSeconds(20), "the cluster does not come up");
    }

    /// <summary>What is logged is printed when a single seed is repeated.</summary>
    internal ILogger LogOf(string name) => IsTold ? new Told(this, name) : NullLogger.Instance;

    internal Promises Promises => promises;

    private void Tell(string what)
    {
        if (IsTold)
        {
            Console.WriteLine($"{World.Elapsed.TotalSeconds:F4} {what}");
        }
    }

    private void Check()
    {
        if (IsTold && Group.Newest.Index != toldIndex)
        {
            toldIndex = Group.Newest.Index;
            Tell($"catalog {toldIndex}: {string.Join("; ", ClusterModel.From(Group.Newest).Reigns.Values.Select(Text))}");
        }

        // a promise may have been broken inside of a process that caught it
        promises.Check(alive);
        if (broken is not null)
        {
            throw broken;
        }
    }

    private void Boot(Seat seat) => alive.Add(new SimulatedInstance(this, seat));

    internal BrokenPromiseException Broken(string what, bool isSafety) =>
        broken ??= new($"PICODATA_SEED={seed}{(Planted == PlantedBug.None ? "" : $" ({Planted})")}, at {World.Elapsed.TotalSeconds:F4} s: {what}", isSafety);

    private static string Text(ReignRow reign) => $"{reign.Replicaset} term {reign.Term}/{reign.Epoch} primary {reign.Primary} in sync {string.Join(",", reign.InSync)}";

    private void Demand(Func<bool> condition, TimeSpan limit, string otherwise)
    {
        long lookAt = 0;
        if (!World.RunUntil(() => World.Now >= lookAt && (lookAt = World.Now + TimeSpan.TicksPerMillisecond * 10) > 0 && condition(), limit))
        {
            throw Broken($"{otherwise}: {FindIll() ?? promises.Difference(alive)}; {Describe()}", isSafety: false);
        }
    }

    /// <summary>What keeps the cluster from being whole, or null.</summary>
    private string? FindIll()
    {
        ClusterModel model = ClusterModel.From(Group.Newest);
        if (alive.Count < seats.Count || model.Instances.Count < seats.Count || alive.Any(instance => instance.Incarnation == 0))
        {
            return $"{alive.Count} of {seats.Count} processes run, {model.Instances.Count} have joined, not all are activated";
        }

        if (model.Instances.Values.FirstOrDefault(row => !row.IsOnline) is { } absent)
        {
            return $"{absent.Name} is {absent.CurrentState}, is to be {absent.TargetState}";
        }

        foreach (string replicaset in model.Replicasets.Keys)
        {
            if (!model.Reigns.TryGetValue(replicaset, out ReignRow? reign) || reign.InSync.Count != model.MembersOf(replicaset).Count())
            {
                return $"{replicaset}: not all members are in sync";
            }

            if (!alive.Any(instance => instance.Name == reign.Primary && instance.IsOpen))
            {
                return $"{replicaset}: {reign.Primary} does not answer";
            }
        }

        return null;
    }

    private string Describe()
    {
        ClusterModel model = ClusterModel.From(Group.Newest);
        IEnumerable<string> instances = alive.Where(one => one.Seat.Joined is not null).Select(one =>
            $"{one.Name} {one.Node} at {one.Node?.Position} promised {one.Node?.PromisedTerm} reign {one.Node?.Reign?.Term}/{one.Node?.Reign?.Epoch} open {one.IsOpen} incarnation {one.Incarnation}");
        return string.Join("; ", [.. instances, .. model.Reigns.Values.Select(Text), $"leader {Group.Leader}, voters {string.Join(",", Group.Voters)}", .. World.Failures.Select(failure => failure.ToString())]);
    }

    private sealed class Told(ClusterSimulation simulation, string name) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            simulation.Tell($"{name}: {formatter(state, exception)} {exception?.Message}");
    }
}
