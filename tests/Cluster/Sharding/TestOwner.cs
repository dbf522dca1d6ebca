using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Harness.Disk;
using Picodata.Harness.Scheduling;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Picodata.Unit.Sharding;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>The primary of another replicaset in this process, on a modelled disk, that can lose its power at any time. Has the tables <see cref="Table"/> and <see cref="Other"/>.</summary>
internal sealed class TestOwner(string name, MemoryNetwork network, HomeWay? home = null) : IPeerService, IAsyncDisposable
{
    public const uint Table = 3000, Other = 3001;
    public const string Name = "r2";
    public static readonly Guid Cluster = new("c0000000-0000-4000-8000-000000000001");

    private BranchService? service;

    public MemoryNetwork Network => network;

    public string Address => $"{name}:1";

    public ModelledDisk Disk { get; private set; } = Surroundings.NewDisk();

    public SkippingTime Time { get; } = new();

    public Database Database { get; private set; } = null!;

    public OwnerSessions Direct { get; private set; } = null!;

    /// <summary>LSNs that definitions were waited for.</summary>
    public List<long> Waited { get; } = [];

    /// <summary>What computes rows here; null for nothing.</summary>
    public IFragments? Fragments { get; set; }

    public int LooksForFragments { get; private set; }

    /// <summary>How long definitions take.</summary>
    public TimeSpan Lag { get; set; }

    /// <summary>Awaited before a hold or a branch's statement looks for its definitions.</summary>
    public Func<Task> BeforeDefinitions { get; set; } = () => Task.CompletedTask;

    /// <summary>The global rows that its lease waits for come after this.</summary>
    public Task GlobalRowsCome { get; set; } = Task.CompletedTask;

    /// <summary>False: the home runs 0.2.0, and shakes hands.</summary>
    public bool IsUpgraded { get; set; } = true;

    /// <summary>Answers the questions of parts when there is no <see cref="HomeWay"/>.</summary>
    public Func<ReadOnlyMemory<byte>, ValueTask<ReadOnlyMemory<byte>>> AskHome { get; set; } = _ => throw new PeerException(PeerFailure.Unreachable, "there is no home");

    public bool IsHeld => service!.IsHeld;

    /// <summary>Streams that were asked for.</summary>
    public int Streams { get; private set; }

    public static Task<TestOwner> StartAsync() => StartAsync(Name, new MemoryNetwork());

    public static async Task<TestOwner> StartAsync(string name, MemoryNetwork network, HomeWay? home = null)
    {
        var owner = new TestOwner(name, network, home);
        await owner.OpenAsync();
        using Transaction setup = owner.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        TestTables.Create(setup, Table, withSecondary: true);
        TestTables.Create(setup, Other, withSecondary: false);
        await owner.Database.WaitDurableAsync(setup.Commit(), CancellationToken.None);
        return owner;
    }

    /// <summary>A coordinator, of another process for each term.</summary>
    /// <param name="now">Its term when that changes.</param>
    public Owners Coordinator(TestDecisions decisions, int term = 1, IPeerNetwork? network = null, Func<long>? now = null)
    {
        var owners = new Owners(
            network ?? Network.From($"home{term}:1"),
            new OwnersOptions { Cluster = Cluster, Name = $"home{term}", Term = now ?? (() => term), Process = new Guid(term, 0, 0, new byte[8]), AddressOf = replicaset => $"{replicaset}:1", Definitions = () => 42 },
            NullLogger.Instance);
        owners.Ask(decisions, () => IsUpgraded);
        AskHome = decisions.AnswerAsync;
        return owners;
    }

    /// <summary>The power goes, and comes back; what was not synced is lost.</summary>
    public async Task LosePowerAsync(Survival survival = Survival.Nothing, int seed = 1)
    {
        ModelledDisk found = Disk.AfterPowerLoss(survival, seed);
        await CloseAsync();
        Disk = found;
        await OpenAsync();
    }

    /// <summary>Continues from a copy of its disk in a new term, as after <c>picodata recover</c>.</summary>
    public async Task GoBackToAsync(ModelledDisk copy)
    {
        long term = Database.Reigns()[^1].Term;
        await CloseAsync();
        Disk = copy;
        await OpenAsync(term);
    }

    /// <summary>Its reign ends in good order.</summary>
    public async Task StepDownAsync()
    {
        await Direct.CloseAsync();
        await service!.DisposeAsync();
    }

    /// <summary>The power goes for good. Gives what the disk has kept, as a database that serves nobody.</summary>
    public async Task<Database> LoseForGoodAsync()
    {
        await CloseAsync();
        var storage = Surroundings.StorageOn(Disk.AfterPowerLoss(Survival.Nothing, 1));
        return await Database.OpenAsync(new StorageOptions { Directory = "/data" }, storage, CancellationToken.None);
    }

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) => service!.AnswerPartAsync(arguments);

    public Task ServeAsync(string asked, ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        Streams++;
        return asked == BranchService.Service ? service!.ServeAsync(opening, stream, cancel) : throw new PeerException(PeerFailure.Refused, $"no service {asked}");
    }

    public SortedDictionary<long, long> Rows(uint table = Table) => TestTables.Read(Database, table);

    public async ValueTask DisposeAsync() => await CloseAsync();

    private async Task OpenAsync(long afterTerm = 0)
    {
        Database = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, Surroundings.StorageOn(Disk), CancellationToken.None);
        if (home is not null)
            await Database.WaitDurableAsync(Database.BeginReign(Math.Max(afterTerm, Database.Reigns().LastOrDefault().Term) + 1).Number, CancellationToken.None);
        OwnerPeers peers = home?.From(network, Address, CatchUpAsync)
            ?? new QuestionsToHome(arguments => AskHome(arguments)).For(name, () => IsUpgraded);
        service = new BranchService(Database, Cluster, WaitDefinitionsAsync, peers, Time, NullLogger.Instance)
        {
            Fragments = () =>
            {
                LooksForFragments++;
                return Fragments;
            },
            Parts = home?.Parts(Database) ?? new PartOptions(),
        };
        IDirectRows? direct = service.Direct;
        Direct = new OwnerSessions(Database, () => direct, home);
        Network.Listen(Address, this);
    }

    private async Task CloseAsync()
    {
        Network.Stop(Address);
        await StepDownAsync();
        try
        {
            await Database.DisposeAsync();
        }
        catch (Exception lost) when (lost is IOException or DbException)
        {
            // the power has gone
        }
    }

    private async ValueTask CatchUpAsync(CancellationToken cancel)
    {
        await GlobalRowsCome.WaitAsync(cancel);
        await home!.Definitions.CatchUpAsync(Database, cancel);
    }

    private async ValueTask WaitDefinitionsAsync(GlobalPosition position, CancellationToken cancel)
    {
        long lsn = position.Lsn;
        lock (Waited)
            Waited.Add(lsn);
        await BeforeDefinitions();
        if (Lag > TimeSpan.Zero)
            await Task.Delay(Lag, Surroundings.Time, cancel);
        await (home?.Definitions.BringAsync(Database, lsn, cancel) ?? default);
    }
}

/// <summary>Decisions that a test makes.</summary>
internal sealed class TestDecisions : IDecisions
{
    private readonly HashSet<Guid> decided = [];
    private readonly List<Guid> asked = [];

    /// <summary>What owners have asked about, each once.</summary>
    public IReadOnlyList<Guid> Asked
    {
        get
        {
            lock (asked)
                return [.. asked.Distinct()];
        }
    }

    /// <summary>False when an owner was told already that the transaction is not committed.</summary>
    public bool Decide(Guid transaction)
    {
        lock (asked)
            return !asked.Contains(transaction) && decided.Add(transaction);
    }

    /// <summary>As the home answers a part.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> arguments)
    {
        var outcomes = new List<bool?>();
        foreach ((Guid id, _) in QuestionIn(arguments.Span))
            outcomes.Add(await WasDecidedAsync(id, default));
        return PartWire.Answer(outcomes);
    }

    private static List<(Guid Id, bool Refuses)> QuestionIn(ReadOnlySpan<byte> arguments)
    {
        var reader = new MsgPackReader(arguments);
        reader.ReadArrayHead();
        reader.Skip();
        return PartWire.ReadQuestion(ref reader);
    }

    public ValueTask<bool> WasDecidedAsync(Guid transaction, CancellationToken cancel)
    {
        lock (asked)
        {
            asked.Add(transaction);
            return new ValueTask<bool>(decided.Contains(transaction));
        }
    }
}
