using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Peers;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// The power of the home, or of an owner, goes at any single operation on its disk while transactions write in several places and buckets move. When it is back another coordinator finds, by what is in the files alone,
/// every transaction whole or not at all, and all that was acknowledged.
/// </summary>
public sealed class CrashedCoordinatorTests
{
    private static readonly SpreadTable Table = new(TestOwner.Table, 30, [0], [0]);

    [Fact]
    public Task At_operations_of_the_home() => LoseHomeAsync(Survival.Random, first: 1, stride: 9);

    [Fact]
    public Task At_operations_of_an_owner() => LoseOwnerAsync(first: 5, stride: 9);

    [Theory]
    [InlineData(nameof(Survival.Nothing))]
    [InlineData(nameof(Survival.Random))]
    [InlineData(nameof(Survival.Everything))]
    [Trait("speed", "long")]
    public Task At_every_operation_of_the_home(string survival) => LoseHomeAsync(Enum.Parse<Survival>(survival), first: 1, stride: 1);

    [Fact]
    [Trait("speed", "long")]
    public Task At_every_operation_of_an_owner() => LoseOwnerAsync(first: 1, stride: 1);

    private static async Task LoseHomeAsync(Survival survival, int first, int stride)
    {
        for (int at = first; ; at += stride)
        {
            await using TestHome home = await TestHome.StartAsync();
            home.Disk.PowerLossAt = home.Disk.Operations + at;
            List<(long Key, bool? IsThere)> told = await WorkAsync(home);
            bool isDark = home.Disk.IsDark;
            await home.LosePowerAsync(survival, at);
            await CheckAsync(home, told, $"operation {at} of the home");
            if (!isDark)
            {
                Assert.True(at > 10 && told.All(one => one.IsThere == true), $"{at} operations");
                return;
            }
        }
    }

    private static async Task LoseOwnerAsync(int first, int stride)
    {
        for (int at = first; ; at += stride)
        {
            await using TestHome home = await TestHome.StartAsync();
            TestOwner owner = home.Owners["r2"];
            owner.Disk.PowerLossAt = owner.Disk.Operations + at;
            List<(long Key, bool? IsThere)> told = await WorkAsync(home);
            owner.Disk.PowerLossAt = 0; // what goes on in the background does not count
            bool isDark = owner.Disk.IsDark;
            if (isDark)
                await owner.LosePowerAsync();
            await CheckAsync(home, told, $"operation {at} of an owner");
            if (!isDark)
            {
                Assert.True(at > 10 && told.All(one => one.IsThere == true), $"{at} operations");
                return;
            }
        }
    }

    /// <summary>Transactions that write everywhere, at owners only, at one owner and at home; between them buckets move. Gives the first key of each, and what a client was told: null when nobody knows.</summary>
    private static async Task<List<(long Key, bool? IsThere)>> WorkAsync(TestHome home)
    {
        var told = new List<(long, bool?)>();
        string[][] places = [["home", "r2", "r3"], ["r2", "r3"], ["r2"], ["home"], ["home", "r2"]];
        for (int i = 0; i < places.Length; i++)
        {
            long first = 1 + (i * 1000);
            told.Add((first, await TellAsync(() => InsertAsync(home, [.. places[i].Select(place => home.KeyAt(place, first))]))));
            await TellAsync(() => home.Coordinator.MoveAsync(Table, [i + 1, i + 11], places[i][^1], CancellationToken.None));
        }
        return told;
    }

    private static async Task<bool?> TellAsync(Func<Task> transaction)
    {
        try
        {
            await transaction();
            return true;
        }
        catch (DbException failure)
        {
            return failure.SqlState == SqlStates.StatementCompletionUnknown ? null : false;
        }
    }

    private static async Task InsertAsync(TestHome home, long[] keys)
    {
        using Transaction transaction = home.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction sharded = home.Coordinator.Begin(transaction, IsolationLevel.ReadCommitted);
        transaction.BeginStatement();
        await sharded.BeginStatementAsync([new ShardAccess(Table, default, NeedsView: false)], readsHome: false, CancellationToken.None);
        foreach (long key in keys)
            TestTables.Done(sharded.Insert(Table, TestTables.Tuple(key, keys[0])));
        sharded.EndStatement();
        transaction.EndStatement();
        await home.Database.WaitDurableAsync(await sharded.CommitAsync(), CancellationToken.None);
    }

    private static async Task CheckAsync(TestHome home, List<(long Key, bool? IsThere)> told, string where)
    {
        // what was left prepared is settled though nobody asks for it, and the decisions are forgotten
        await home.UntilSettledAsync();
        var rows = new Dictionary<long, long>();
        foreach (Database database in home.Databases)
        {
            foreach ((long key, long value) in TestTables.Read(database, TestOwner.Table))
                Assert.True(rows.TryAdd(key, value), $"{where}: row {key} is in two places");
        }
        int[] sizes = [3, 2, 1, 1, 2];
        for (int i = 0; i < told.Count; i++)
        {
            int found = rows.Keys.Count(key => key / 1000 == i);
            Assert.True(found == 0 || found == sizes[i], $"{where}: {found} of {sizes[i]} rows of transaction {i} are there");
            Assert.True(told[i].IsThere is not { } isThere || isThere == (found > 0), $"{where}: transaction {i} was told {told[i].IsThere}, and has {found} rows");
        }
        Assert.Equal(rows.Keys.Order(), await home.KeysAsync());
    }

    /// <summary>The home's primary with its coordinator, and the owners r2 and r3, over the real protocol.</summary>
    private sealed class TestHome : IPeerNetwork, IAsyncDisposable
    {
        private Owners owners = null!;
        private long term;

        public ModelledDisk Disk { get; private set; } = new();

        public Database Database { get; private set; } = null!;

        public Coordinator Coordinator { get; private set; } = null!;

        public Dictionary<string, TestOwner> Owners { get; } = [];

        public IEnumerable<Database> Databases => Owners.Values.Select(owner => owner.Database).Append(Database);

        public static async Task<TestHome> StartAsync()
        {
            var home = new TestHome();
            foreach (string name in new[] { "r2", "r3" })
                home.Owners.Add(name, await TestOwner.StartAsync());
            await home.OpenAsync();
            using (Transaction setup = home.Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false))
            {
                TestTables.Create(setup, TestOwner.Table, withSecondary: true);
                await home.Database.WaitDurableAsync(setup.Commit(), CancellationToken.None);
            }
            await home.Coordinator.MoveAsync(Table, [.. Enumerable.Range(11, 10)], "r2", CancellationToken.None);
            await home.Coordinator.MoveAsync(Table, [.. Enumerable.Range(21, 10)], "r3", CancellationToken.None);
            return home;
        }

        /// <summary>The first key from here on whose bucket is in a place.</summary>
        public long KeyAt(string place, long from)
        {
            IReadOnlyList<(int Last, string Owner)> ranges = Coordinator.RangesOf(Table);
            while (ranges.First(range => range.Last >= BucketHash.Of(TestTables.Tuple(from), [0], 30)).Owner != place)
                from++;
            return from;
        }

        public async Task LosePowerAsync(Survival survival, int seed)
        {
            ModelledDisk found = Disk.AfterPowerLoss(survival, seed);
            await CloseAsync();
            Disk = found;
            await OpenAsync();
        }

        public async Task UntilSettledAsync()
        {
            await Poll.UntilAsync(
                () => !Owners.Values.Any(owner => owner.Database.PreparedTransactions().Count > 0) && !DecisionRows.AreIn(Database),
                "all is settled",
                seconds: 20,
                detail: () => string.Join(", ", Owners.Select(owner => $"{owner.Key} has {owner.Value.Database.PreparedTransactions().Count} prepared"))
                    + $", decisions: {DecisionRows.AreIn(Database)}");
        }

        public async Task<List<long>> KeysAsync()
        {
            using Transaction transaction = Database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
            using IShardedTransaction sharded = Coordinator.Begin(transaction, IsolationLevel.ReadCommitted);
            transaction.BeginStatement();
            await sharded.BeginStatementAsync([new ShardAccess(Table, default, NeedsView: true)], readsHome: true, CancellationToken.None);
            var keys = new List<long>();
            using IndexCursor cursor = sharded.OpenCursor(Table, 0, KeyRange.All, descending: false);
            while (cursor.MoveNext())
            {
                var row = new Picodata.Storage.Files.MsgPackReader(cursor.Current);
                row.ReadArrayHead();
                keys.Add(row.ReadInt64());
            }
            return keys;
        }

        public ValueTask<ReadOnlyMemory<byte>> CallAsync(string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
            Owners[address].Network.From("home:1").CallAsync(Owners[address].Address, procedure, arguments, cancel);

        public ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel) =>
            Owners[address].Network.From("home:1").OpenAsync(Owners[address].Address, service, opening, cancel);

        public async ValueTask DisposeAsync()
        {
            await CloseAsync();
            foreach (TestOwner owner in Owners.Values)
                await owner.DisposeAsync();
        }

        private async Task OpenAsync()
        {
            Database = await Database.OpenAsync(new StorageOptions { Directory = "/data" }, new StorageEnvironment(Disk), CancellationToken.None);
            long present = ++term;
            Database.BeginReign(present);
            var options = new OwnersOptions { Cluster = TestOwner.Cluster, Name = "home", Term = () => present, Process = new Guid((int)term, 0, 0, new byte[8]), AddressOf = name => name, Definitions = () => 0 };
            owners = new Owners(this, options, NullLogger.Instance);
            Coordinator = new Coordinator(Database, "home", owners, new CoordinatorEnvironment { Random = new Random((int)term) });
            foreach (TestOwner owner in Owners.Values)
                owner.AskHome = Coordinator.AnswerPartAsync;
        }

        private async Task CloseAsync()
        {
            await Coordinator.DisposeAsync();
            await owners.DisposeAsync();
            try
            {
                await Database.DisposeAsync();
            }
            catch (Exception lost) when (lost is IOException or DbException)
            {
                // the power has gone
            }
        }
    }
}
