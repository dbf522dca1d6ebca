using Microsoft.Extensions.Logging.Abstractions;
using Picodata.ClusterUnit.Replication;
using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Harness.Disk;
using Picodata.Harness.Scheduling;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Sql.Deparsing;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// Accounts on three or four replicasets, with the real coordinator, the real wire and modelled disks. Each transfer changes two accounts and writes a row about itself, so the accounts can be computed from those rows: a transfer that
/// is lost, half or done twice shows.
/// </summary>
internal sealed class SpreadBank : IAsyncDisposable
{
    public const int Accounts = 16;

    private const int Balance = 1_000_000;
    private const uint Table = TestOwner.Table;
    private static readonly SpreadTable Spread = new(Table, 30, [0], [0]);

    public static readonly SpreadTable[] Tables = [Spread, SpreadLists.Spread];

    /// <summary>Short, so that leases run out.</summary>
    public static readonly TimeSpan ShortFailover = TimeSpan.FromMilliseconds(40);

    private readonly Lock gate = new();
    private readonly Random random;
    private readonly Dictionary<long, (long From, long To, long Amount)> transfers = [];
    private readonly HashSet<long> acknowledged = [], refused = [];
    private readonly List<long[]> bulks = [];
    private ModelledDisk disk = Surroundings.NewDisk();
    private Database home = null!;
    private Coordinator coordinator = null!;
    private Owners owners = null!;
    private (HomeRows Rows, OwnerSessions Sessions) atHome;
    private int term;
    private int directStatements, wideBlocks, coordinated;

    private SpreadBank(int seed, TimeSpan failoverTime) => (random, FailoverTime, Calls) = (new Random(seed), failoverTime, new OwnerCalls(Places));

    public OwnerCalls Calls { get; }

    public BankBackups Backups => field ??= new BankBackups(this);

    public BankDefinitions Definitions { get; } = new();

    /// <summary>False: the coordinator takes the places for ones of 0.2.0.</summary>
    public bool KnowsParts { get; set; } = true;

    /// <summary>False: a coordinator that has not yet seen true locks rows at the home, shakes hands, and uses its gate.</summary>
    public bool KnowsTickets { get; set; } = true;

    public static TimeSpan AbsentAfter => TimeSpan.FromMinutes(1);

    public SkippingTime CoordinatorTime { get; } = new();

    /// <summary>Direct blocks that were committed at several owners.</summary>
    public int WideBlocks => wideBlocks;

    public TimeSpan FailoverTime { get; }

    public Dictionary<string, IBankPlace> Places { get; } = [];

    /// <summary>Those that run direct statements: the owners, and last the home.</summary>
    public string[] Primaries => [.. Places.Keys, "home"];

    public int Acknowledged => acknowledged.Count;

    /// <summary>Those that were answered.</summary>
    public int DirectStatements => directStatements;

    /// <summary>Statements that an owner has coordinated and answered.</summary>
    public int Coordinated => coordinated;

    /// <summary>Of the present reign.</summary>
    public Database Home => home;

    /// <summary>Of the present reign.</summary>
    public Coordinator Coordinator => coordinator;

    /// <summary>Of the present reign.</summary>
    public Owners Owners => owners;

    /// <param name="hasNorth">A third owner has half of the buckets that the home would have.</param>
    public static async Task<SpreadBank> StartAsync(int seed, bool isReplicated, TimeSpan? failoverTime = null, bool hasNorth = false, Func<SpreadBank, Task>? beforeSpreading = null, bool isUpgraded = true)
    {
        var bank = new SpreadBank(seed, failoverTime ?? ShortFailover) { KnowsTickets = isUpgraded };
        foreach (string name in ((string[])["east", "west", "north"])[..(hasNorth ? 3 : 2)])
        {
            var way = new HomeWay(name, () => $"home{bank.term}:1", bank.FailoverTime, bank.Calls) { Parts = database => bank.Backups.PartsOf(name, database), Definitions = bank.Definitions };
            bank.Places.Add(name, isReplicated ? await ReplicatedPlace.StartAsync(way) : new SinglePlace(await TestOwner.StartAsync(TestOwner.Name, new MemoryNetwork(), way)));
        }
        await bank.OpenHomeAsync();
        using (Transaction setup = bank.home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
        {
            TestTables.Create(setup, Table, withSecondary: true);
            TestTables.Create(setup, SpreadLists.Spread.SpaceId, withSecondary: false);
            TestTables.Create(setup, SpreadLists.Whole, withSecondary: false);
            SpreadSequences.Create(setup);
            for (int account = 0; account < Accounts; account++)
                TestTables.Put(setup, Table, account, Balance);
            await bank.home.WaitDurableAsync(setup.Commit(), CancellationToken.None);
        }
        await (beforeSpreading?.Invoke(bank) ?? Task.CompletedTask);
        foreach (SpreadTable table in Tables)
        {
            await bank.MoveAsync(table, "east", bucket => bucket % 3 == 0);
            await bank.MoveAsync(table, "west", bucket => bucket % 3 == 1);
            await (hasNorth ? bank.MoveAsync(table, "north", bucket => bucket % 6 == 2) : Task.CompletedTask);
        }
        bool HaveLeases() => !bank.coordinator.Gate.IsUpgraded || bank.FailoverTime == TimeSpan.Zero
            || bank.Places.Values.All(place => place.Direct.HasAllTables);
        await Poll.UntilAsync(HaveLeases, "all owners have leases", pauseMs: 1, time: Surroundings.Time);
        return bank;
    }

    /// <summary>Moves money until the end; errors are those that clients see.</summary>
    /// <param name="kill">Ends what waits for locks too, as the end of the process does.</param>
    public async Task TransferAsync(int seed, CancellationToken end, CancellationToken kill)
    {
        var chance = new Random(seed);
        while (!end.IsCancellationRequested)
        {
            long id, from = chance.Next(Accounts), to = chance.Next(Accounts), amount = chance.Next(1, 100);
            lock (gate)
                transfers.Add(id = 1000 + transfers.Count, (from, to, amount));
            using Transaction transaction = home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            using IShardedTransaction sharded = coordinator.Begin(transaction, IsolationLevel.ReadCommitted);
            try
            {
                await RunAsync(transaction, sharded, kill, () => Add(sharded, Math.Min(from, to), from < to ? -amount : amount));
                await RunAsync(transaction, sharded, kill, () => Add(sharded, Math.Max(from, to), from < to ? amount : -amount));
                await RunAsync(transaction, sharded, kill, () => sharded.Insert(Spread, TestTables.Tuple(id, amount)));
                await RunAsync(transaction, sharded, kill, () => Refer(sharded, id % Accounts));
                await home.WaitDurableAsync(await sharded.CommitAsync(), CancellationToken.None);
                Note(acknowledged, id);
            }
            catch (DbException failure)
            {
                if (failure.SqlState != SqlStates.StatementCompletionUnknown)
                    Note(refused, id);
                await Surroundings.DelayAsync(1); // as clients pause before they try again
            }
            catch (OperationCanceledException)
            {
                Note(refused, id);
            }
        }
    }

    /// <summary>Writes transfers of nothing, as direct statements, until the end: new rows that the home does not hear of.</summary>
    public async Task NoteDirectlyAsync(CancellationToken end)
    {
        while (!end.IsCancellationRequested)
        {
            long id;
            lock (gate)
                transfers.Add(id = 1000 + transfers.Count, (0, 0, 0));
            try
            {
                Note(await TryDirectlyAsync(Spread, id, transaction => transaction.Insert(Table, TestTables.Tuple(id, 0))) ? acknowledged : refused, id);
            }
            catch (DbException unknown) when (unknown.SqlState == SqlStates.StatementCompletionUnknown)
            {
                // it may be there or not
            }
            await Surroundings.DelayAsync(Surroundings.Chance.Next(8) == 0 ? 1 : 0);
        }
    }

    /// <summary>Moves money by direct blocks, and by single statements that an owner coordinates, until the end. What the owners do not commit is rolled back.</summary>
    public async Task TransferDirectlyAsync(int seed, CancellationToken end)
    {
        var chance = new Random(seed);
        while (!end.IsCancellationRequested)
        {
            long id, from = chance.Next(Accounts), to = chance.Next(Accounts), amount = chance.Next(1, 100);
            lock (gate)
                transfers.Add(id = 1000 + transfers.Count, (from, to, amount));
            using var block = new TestBlock(this) { Waits = id % 2 == 0 ? new TestWaits(FailoverTime) : null };
            try
            {
                bool isDone = chance.Next(3) == 0 ? await TryCoordinateAsync(AnyOwner(chance), TransferStep(id, from, to, amount))
                    : await block.TryRunAsync(Spread, from, transaction => Add(transaction, from, -amount)) && await block.TryRunAsync(Spread, to, transaction => Add(transaction, to, amount))
                    && await block.TryRunAsync(Spread, id, transaction => transaction.Insert(Table, TestTables.Tuple(id, amount))) && await TryCommitAsync(block);
                await (isDone ? Task.CompletedTask : block.RollbackAsync());
                Note(isDone ? acknowledged : refused, id);
            }
            catch (DbException failure)
            {
                if (failure.SqlState != SqlStates.StatementCompletionUnknown)
                    Note(refused, id);
            }
            await Surroundings.DelayAsync(chance.Next(3) == 0 ? 1 : 0);
        }
    }

    /// <summary>Gives the keys for transfers of nothing that one transaction writes: all of them are there in the end, or none.</summary>
    public long[] BeginBulk(int count)
    {
        lock (gate)
        {
            long[] ids = [.. Enumerable.Range(1000 + transfers.Count, count).Select(id => (long)id)];
            Array.ForEach(ids, id => transfers.Add(id, (0, 0, 0)));
            bulks.Add(ids);
            return ids;
        }
    }

    /// <summary>Notes what the client of <see cref="BeginBulk"/> was told.</summary>
    public void EndBulk(long[] ids, bool isCommitted) => Array.ForEach(ids, id => Note(isCommitted ? acknowledged : refused, id));

    /// <inheritdoc cref="TestBlock.TryCommitAsync"/>
    public async Task<bool> TryCommitAsync(TestBlock block)
    {
        bool isCommitted = await block.TryCommitAsync();
        Interlocked.Add(ref wideBlocks, isCommitted && block.Owners > 1 ? 1 : 0);
        return isCommitted;
    }

    /// <summary>Offers a statement to each owner: whose map admits it runs it. False when nobody has.</summary>
    public async Task<bool> TryDirectlyAsync(SpreadTable table, long key, Func<Transaction, WriteResult> body)
    {
        await Task.Yield();
        foreach (string name in Primaries)
        {
            if (await DirectAt(name).TryRunAsync(table, TestTables.Tuple(key), body))
            {
                Interlocked.Increment(ref directStatements);
                return true;
            }
        }
        return false;
    }

    public OwnerSessions DirectAt(string name) => name == "home" ? atHome.Sessions : Places[name].Direct;

    public string AnyOwner(Random chance) => chance.GetItems(Primaries, 1)[0];

    /// <inheritdoc cref="OwnerSessions.TryCoordinateAsync(SpreadStep)"/>
    public async Task<bool> TryCoordinateAsync(string owner, SpreadStep step)
    {
        await Task.Yield();
        bool isDone = Primaries.Contains(owner) && await DirectAt(owner).TryCoordinateAsync(step);
        Interlocked.Add(ref coordinated, isDone ? 1 : 0);
        return isDone;
    }

    public void CountCoordinated() => Interlocked.Increment(ref coordinated);

    /// <summary>The home's power goes at an operation that is soon to come.</summary>
    public Task LoseHomeAsync()
    {
        disk.PowerLossAt = disk.Operations + random.Next(1, 8);
        return Poll.UntilAsync(() => disk.IsDark, "a commit at home", seconds: 20, time: Surroundings.Time);
    }

    /// <summary>After everybody has stopped: another reign, from what the disk has kept.</summary>
    public async Task BeginReignAsync(Survival survival)
    {
        ModelledDisk found = disk.AfterPowerLoss(survival, random.Next());
        await CloseHomeAsync();
        disk = found;
        await OpenHomeAsync();
    }

    /// <param name="keepsKeys">As the mover does between two moves.</param>
    /// <param name="next">Further buckets whose keys are listed.</param>
    /// <returns>False when it has not come to its turn in so many tries.</returns>
    public async Task<bool> MoveAsync(
        SpreadTable table, string place, Func<int, bool> which, bool keepsKeys = false, int tries = int.MaxValue, int[]? next = null)
    {
        for (; tries > 0; tries--)
        {
            try
            {
                await coordinator.MoveAsync(table, [.. Enumerable.Range(1, table.BucketCount).Where(which)], next ?? [], place, CancellationToken.None);
                if (!keepsKeys)
                    coordinator.EndMoves();
                return true;
            }
            catch (DbException busy) when (busy.SqlState is SqlStates.LockNotAvailable or SqlStates.DeadlockDetected or SqlStates.ConnectionFailure)
            {
                await Surroundings.DelayAsync(1); // writers are long, or an owner is away: another time, as the mover does
            }
        }
        coordinator.EndMoves();
        return false;
    }

    /// <summary>Everybody has stopped and all places are there.</summary>
    public async Task CheckAsync(string when)
    {
        SortedDictionary<long, long> rows = await ReadAsync(when, Spread, (_, sharded) => Read(sharded));
        CheckRows(rows, acknowledged, when);
        await Poll.UntilAsync(() => Places.Values.All(place => place.Database.PreparedTransactions().Count == 0), $"{when}: something is prepared still", seconds: 20, time: Surroundings.Time);
        var all = new SortedDictionary<long, long>(Places.Values.SelectMany(place => TestTables.Read(place.Database, Table)).Concat(TestTables.Read(home, Table)).ToDictionary());
        Assert.Equal(rows, all);
        Array.ForEach(Tables, table => CheckPlaces(table, when));
    }

    /// <summary>S1. A scan also finds a row that a move has left behind, but a search by its key does not.</summary>
    private void CheckPlaces(SpreadTable table, string when)
    {
        IReadOnlyList<(int Last, string Owner)> ranges = coordinator.RangesOf(table);
        foreach ((string name, Database rows) in Places.Select(place => (place.Key, place.Value.Database)).Append((coordinator.Home, home)))
        {
            using DatabaseImage image = rows.OpenImage();
            int[] astray = [.. BankBackups.Read(image)(table.SpaceId).Select(row => BucketHash.Of(row, table.KeyFields, table.BucketCount))
                .Where(bucket => ranges.First(range => bucket <= range.Last).Owner != name)];
            Assert.True(astray.Length == 0, $"{when}: {name} has rows of table {table.SpaceId} in buckets {string.Join(' ', astray)}");
        }
    }

    /// <summary>Transfers that clients know to be committed.</summary>
    public IReadOnlyCollection<long> AcknowledgedNow()
    {
        lock (gate)
            return [.. acknowledged];
    }

    /// <summary>Everybody has stopped: are these rows a state that the accounts were in behind some transfers?</summary>
    public void CheckRows(SortedDictionary<long, long> rows, IReadOnlyCollection<long> some, string when)
    {
        long[] expected = [.. Enumerable.Repeat((long)Balance, Accounts)];
        foreach (long id in rows.Keys.Where(key => key >= Accounts))
        {
            (long from, long to, long amount) = transfers[id];
            expected[from] -= amount;
            expected[to] += amount;
        }
        Assert.True(expected.SequenceEqual(rows.Values.Take(Accounts)), $"{when}: balances {string.Join(' ', rows.Values.Take(Accounts))}, by the transfers {string.Join(' ', expected)}");
        Assert.True(some.All(rows.ContainsKey), $"{when}: acknowledged and lost: {string.Join(' ', some.Except(rows.Keys))}");
        Assert.False(
            bulks.Exists(ids => ids.Any(rows.ContainsKey) && !ids.All(rows.ContainsKey)), $"{when}: a part of a bulk insert is there");
        Assert.False(refused.Overlaps(rows.Keys), $"{when}: told as failed, and there: {string.Join(' ', refused.Intersect(rows.Keys))}");
    }

    public async ValueTask DisposeAsync()
    {
        await CloseHomeAsync();
        foreach (IBankPlace place in Places.Values)
            await place.DisposeAsync();
    }

    private void Note(HashSet<long> outcome, long id)
    {
        lock (gate)
            outcome.Add(id);
    }

    private async Task OpenHomeAsync()
    {
        term++;
        home = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, Surroundings.StorageOn(disk), CancellationToken.None);
        await home.WaitDurableAsync(home.BeginReign(term).Number, CancellationToken.None);
        await Definitions.FollowAsync(home);
        owners = OwnersOf(term);
        coordinator = new Coordinator(home, "home", owners, new CoordinatorEnvironment
        {
            Random = new Random(random.Next()),
            FailoverTime = FailoverTime,
            OtherReplicasets = () => Places.Keys,
            KnowsParts = () => KnowsParts,
            AreMembersCurrent = () => KnowsTickets,
            AbsentAfter = AbsentAfter,
            Time = CoordinatorTime,
            FateOf = Calls.FateOf,
            MostUnheardWrites = 3,
            HoldTime = TimeSpan.FromMilliseconds(random.Next(2) == 0 ? 0.1 : 20), // the first runs out in most cases
        });
        var way = new HomeWay("home", () => null, FailoverTime, Calls) { Definitions = Definitions };
        var rows = new HomeRows(coordinator, TestOwner.Cluster, way.From(new MemoryNetwork(), "home", _ => default), NullLogger.Instance);
        atHome = (rows, new OwnerSessions(home, () => rows.Service?.Direct, way));
        foreach (IBankPlace place in Places.Values)
            place.Network.Listen($"home{term}:1", new HomeDoor(coordinator, rows));
    }

    /// <summary>The way to the places for the coordinator of a reign.</summary>
    public Owners OwnersOf(int term)
    {
        var ways = new WaysToPlaces(Places, $"home{term}:1");
        return new Owners(
            new CuttingNetwork(ways) { Pause = PauseAsync },
            new OwnersOptions { Cluster = TestOwner.Cluster, Name = "home", Term = () => term, Process = new Guid(term, 0, 0, new byte[8]), AddressOf = ways.AddressOf, Definitions = () => Definitions.Version, Time = Surroundings.Time },
            NullLogger.Instance);
    }

    /// <summary>Now and then a frame is overtaken by others.</summary>
    public static async Task PauseAsync()
    {
        for (int turns = Surroundings.Chance.Next(4) == 0 ? Surroundings.Chance.Next(30) : 0; turns > 0; turns--)
            await Task.Yield();
    }

    private async Task CloseHomeAsync()
    {
        await atHome.Sessions.CloseAsync();
        await atHome.Rows.DisposeAsync();
        await coordinator.DisposeAsync();
        await owners.DisposeAsync();
        await Definitions.LeaveAsync();
        try
        {
            await home.DisposeAsync();
        }
        catch (Exception lost) when (lost is IOException or DbException)
        {
            // the power has gone
        }
    }

    /// <summary>All rows by one statement; an owner that has just come back may refuse the first.</summary>
    public async Task<T> ReadAsync<T>(string when, SpreadTable table, Func<Transaction, IShardedTransaction, T> read)
    {
        for (int attempt = 1; ; attempt++)
        {
            using Transaction transaction = home.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            using IShardedTransaction sharded = coordinator.Begin(transaction, IsolationLevel.ReadCommitted);
            try
            {
                transaction.BeginStatement();
                TestTables.Done(transaction.LockTable(table.SpaceId, TableLockMode.Shared));
                await sharded.BeginStatementAsync([new ShardAccess(table, default, NeedsView: true)], readsHome: true, CancellationToken.None);
                return read(transaction, sharded);
            }
            catch (DbException away) when (away.SqlState == SqlStates.ConnectionFailure && attempt < 20)
            {
                await Surroundings.DelayAsync(50);
            }
            catch (DbException failure)
            {
                throw new InvalidOperationException($"{when}: {failure.Message}", failure);
            }
        }
    }

    private static SortedDictionary<long, long> Read(IShardedTransaction sharded)
    {
        var rows = new SortedDictionary<long, long>();
        using IndexCursor cursor = sharded.OpenCursor(Spread, 0, KeyRange.All, descending: false);
        while (cursor.MoveNext())
        {
            var row = new MsgPackReader(cursor.Current);
            row.ReadArrayHead();
            rows.Add(row.ReadInt64(), row.ReadInt64());
        }
        return rows;
    }

    /// <summary>A statement of a session, run again when it had to wait.</summary>
    public static async Task RunAsync(
        Transaction transaction, IShardedTransaction sharded, CancellationToken kill, Func<WriteResult> write, bool needsView = false)
    {
        while (true)
        {
            transaction.BeginStatement();
            WriteResult result = transaction.LockTable(Table, TableLockMode.Write);
            try
            {
                if (result.Outcome == WriteOutcome.Done)
                {
                    await sharded.BeginStatementAsync([new ShardAccess(Spread, default, needsView)], readsHome: false, kill);
                    result = write();
                }
                if (result.Outcome == WriteOutcome.Done)
                {
                    sharded.EndStatement();
                    transaction.EndStatement();
                    return;
                }
                if (result.Outcome != WriteOutcome.MustWait)
                    throw new InvalidOperationException($"a transfer met {result.Outcome}");
            }
            catch
            {
                sharded.RollbackStatement();
                transaction.RollbackStatement();
                throw;
            }
            sharded.RollbackStatement();
            transaction.RollbackStatement();
            await result.Wait!.WaitAsync(kill);
        }
    }

    private static SpreadStep TransferStep(long id, long from, long to, long amount) => new([Spread.WriteOf(id)], Writes: true, rows =>
        Add(rows, from, -amount) is { Outcome: not WriteOutcome.Done } first ? first
        : Add(rows, to, amount) is { Outcome: not WriteOutcome.Done } second ? second
        : rows.Insert(Spread, TestTables.Tuple(id, amount)));

    /// <summary>As the check of a foreign key. Its place may have a part with this lock alone.</summary>
    private static WriteResult Refer(IShardedTransaction sharded, long account) =>
        sharded.ShareKey(Spread, TestTables.Tuple(account), out ReadOnlySpan<byte> row) is { } wait
            ? new WriteResult(WriteOutcome.MustWait, Wait: wait)
            : new WriteResult(row.IsEmpty ? WriteOutcome.Gone : WriteOutcome.Done);

    private static WriteResult Add(IShardedTransaction sharded, long account, long amount) =>
        sharded.LockRow(Spread, TestTables.Tuple(account), out ReadOnlySpan<byte> row) is { Outcome: not WriteOutcome.Done } obstacle
            ? obstacle : sharded.Update(Spread, TestTables.Tuple(account), With(row, amount));

    private static WriteResult Add(Transaction direct, long account, long amount) =>
        direct.LockRow(Table, TestTables.Tuple(account), isShown: true, out ReadOnlySpan<byte> row) is { Outcome: not WriteOutcome.Done } obstacle
            ? obstacle : direct.Update(Table, TestTables.Tuple(account), With(row, amount));

    private static byte[] With(ReadOnlySpan<byte> account, long amount)
    {
        var row = new MsgPackReader(account);
        row.ReadArrayHead();
        return TestTables.Tuple(row.ReadInt64(), row.ReadInt64() + amount);
    }
}
