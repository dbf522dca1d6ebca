using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// A client of a <see cref="SpreadBank"/> that does DDL as a session does. It creates a table, spreads it, fills it by one transaction,
/// and then truncates or drops it. After a failure it goes on with a new table.
/// </summary>
internal sealed class SpreadSchema(SpreadBank bank, Func<long> clock)
{
    private const uint FirstTable = 4000;
    private const int Rows = 8;

    private readonly List<Life> lives = [];
    private int step;

    /// <summary>The life of one table, by the clock of the history.</summary>
    private sealed class Life(uint id)
    {
        public SpreadTable Table { get; } = new(id, 30, [0], [0]);

        public long FillBegan { get; set; } = long.MaxValue;

        public long Filled { get; set; } = long.MaxValue;

        public long EndBegan { get; set; } = long.MaxValue;

        public long Ended { get; set; } = long.MaxValue;
    }

    /// <summary>Commits that changed definitions.</summary>
    public int Changes { get; private set; }

    public async Task WorkAsync(int seed, CancellationToken end, CancellationToken kill)
    {
        var chance = new Random(seed);
        while (!end.IsCancellationRequested)
        {
            try
            {
                await StepAsync(chance, kill);
                step = (step + 1) % 4;
            }
            catch (Exception failure) when (failure is DbException or OperationCanceledException or TimeoutException)
            {
                step = 0;
                await Surroundings.DelayAsync(1);
            }
        }
    }

    /// <summary>A state that was cut between two times has each table full or empty, as the history allows.</summary>
    /// <param name="read">Returns the number of a table's rows.</param>
    public void Check(Func<uint, int> read, long began, long ended, string when)
    {
        foreach (Life life in lives)
        {
            int rows = read(life.Table.SpaceId);
            bool mayBeFull = life.FillBegan < ended && life.Ended > began, mayBeEmpty = life.Filled > began || life.EndBegan < ended;
            Assert.True(rows == 0 ? mayBeEmpty : rows == Rows && mayBeFull, $"{when}: table {life.Table.SpaceId} has {rows} rows");
        }
    }

    private async Task StepAsync(Random chance, CancellationToken kill)
    {
        if (step == 0)
        {
            lives.Add(new Life(FirstTable + (uint)lives.Count));
        }

        Life life = lives[^1];
        await (step switch
        {
            0 => DefineAsync(null, home => TestTables.Create(home, life.Table.SpaceId, withSecondary: true), kill),
            1 => bank.MoveAsync(life.Table, chance.GetItems([.. bank.Places.Keys], 1)[0], bucket => bucket % 2 == 0, tries: 2),
            2 => FillAsync(life, kill),
            _ => EndAsync(life, chance.Next(2) == 0 ? TestTables.Truncate : TestTables.Drop, kill),
        });
    }

    private async Task FillAsync(Life life, CancellationToken kill)
    {
        Database database = bank.Home;
        using Transaction home = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction sharded = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        await BeginAsync(home, sharded, life.Table, TableLockMode.Write, kill);
        for (int key = 0; key < Rows; key++)
        {
            TestTables.Done(sharded.Insert(life.Table, TestTables.Tuple(key, key)));
        }

        sharded.EndStatement();
        home.EndStatement();
        life.FillBegan = clock();
        await database.WaitDurableAsync(await sharded.CommitAsync(), CancellationToken.None);
        life.Filled = clock();
    }

    private async Task EndAsync(Life life, Action<Transaction, uint> change, CancellationToken kill)
    {
        await DefineAsync(life, home => change(home, life.Table.SpaceId), kill);
        life.Ended = clock();
    }

    /// <param name="ending">The table whose rows go.</param>
    private async Task DefineAsync(Life? ending, Action<Transaction> change, CancellationToken kill)
    {
        Database database = bank.Home;
        using Transaction home = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction sharded = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        if (ending is not null)
        {
            await BeginAsync(home, sharded, ending.Table, TableLockMode.Exclusive, kill);
            sharded.BringHome(ending.Table, mayDrop: true);
            sharded.EndStatement();
            home.EndStatement();
        }

        change(home);
        using IDisposable announced = await bank.Coordinator.AnnounceChangeAsync();
        ending?.EndBegan = clock();
        bank.Definitions.BeginChange();
        try
        {
            await database.WaitDurableAsync(await sharded.CommitAsync(), CancellationToken.None);
            Changes++;
        }
        finally
        {
            await bank.Definitions.PublishAsync(database);
        }
    }

    private static async Task BeginAsync(
        Transaction home, IShardedTransaction sharded, SpreadTable table, TableLockMode mode, CancellationToken kill)
    {
        home.BeginStatement();
        if (home.LockTable(table.SpaceId, mode).Wait is { } wait)
        {
            await wait.WaitAsync(TimeSpan.FromSeconds(1), Surroundings.Time, kill);
        }

        await sharded.BeginStatementAsync([new ShardAccess(table, default, NeedsView: true)], readsHome: true, kill);
    }
}
