using Picodata.Core;
using Picodata.Harness.Histories;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>One transaction of <see cref="SpreadLists"/>, whose statements are run as a session runs them: again when they had to wait, and shown when what they saw is durable.</summary>
internal sealed class ListClient(
    SpreadBank bank, History history, HistoryTransaction noted, IsolationLevel isolation, CancellationToken kill, TestBlock? block = null)
    : IDisposable
{
    private static readonly SpreadTable Spread = SpreadLists.Spread;

    private readonly Database database = bank.Home;
    private readonly Coordinator coordinator = bank.Coordinator;
    private readonly Transaction home = block?.BeginAtHome(isolation) ?? bank.Home.BeginTransaction(isolation, readOnly: false);
    private readonly List<SeenList> reads = [];
    private readonly List<Append> appends = [];
    private IShardedTransaction? sharded;

    private IShardedTransaction Sharded => sharded ??= coordinator.Begin(home, isolation);

    /// <summary>Before any statement.</summary>
    public Task TakeOverAsync() => block!.HandOverAsync(Sharded);

    /// <summary>SELECT by the key.</summary>
    public Task ReadAsync(long key) => RunAsync(TableLockMode.Shared, Spread.ReadOf(key), readsHome: false, () =>
    {
        reads.Add(Sharded.TryGet(Spread, 0, TestTables.Tuple(key), out ReadOnlySpan<byte> row) ? SpreadLists.Read(row) : new SeenList(key, []));
        return default;
    });

    /// <summary>SELECT from the table that is not spread.</summary>
    public Task ReadWholeAsync(long key) => RunAsync(TableLockMode.Shared, null, readsHome: true, () =>
    {
        reads.Add(home.TryGet(SpreadLists.Whole, 0, TestTables.Tuple(key), out ReadOnlySpan<byte> row) ? SpreadLists.Read(row) : new SeenList(key, []));
        return default;
    });

    /// <summary>SELECT of all rows of both tables.</summary>
    public Task ReadAllAsync() => RunAsync(TableLockMode.Shared, new ShardAccess(Spread, default, NeedsView: true), readsHome: true, () =>
    {
        reads.AddRange(SpreadLists.ReadAll(home, Sharded));
        return default;
    });

    /// <summary>INSERT .. ON CONFLICT DO UPDATE, or UPDATE by the key.</summary>
    public Task AppendAsync(long key) => RunAsync(TableLockMode.Write, Spread.WriteOf(key), readsHome: false, () =>
    {
        WriteResult result = Sharded.LockRow(Spread, TestTables.Tuple(key), out ReadOnlySpan<byte> row);
        return result.Outcome switch
        {
            WriteOutcome.Done => Sharded.Update(Spread, TestTables.Tuple(key), Longer(SpreadLists.Read(row))),
            WriteOutcome.Gone => Sharded.Insert(Spread, Longer(new SeenList(key, []))),
            _ => result,
        };
    });

    /// <summary>The same in the table that is not spread.</summary>
    public Task AppendWholeAsync(long key) => RunAsync(TableLockMode.Write, null, readsHome: true, () =>
    {
        WriteResult result = home.LockRow(SpreadLists.Whole, TestTables.Tuple(key), isShown: true, out ReadOnlySpan<byte> row);
        return result.Outcome switch
        {
            WriteOutcome.Done => home.Update(SpreadLists.Whole, TestTables.Tuple(key), Longer(SpreadLists.Read(row))),
            WriteOutcome.Gone => home.Insert(SpreadLists.Whole, Longer(new SeenList(key, []))),
            _ => result,
        };
    });

    /// <summary>UPDATE of the rows up to a key, which are found in a view.</summary>
    public Task AppendToSomeAsync(long last) => RunAsync(TableLockMode.Write, new ShardAccess(Spread, default, NeedsView: true), readsHome: true, () =>
    {
        reads.AddRange(SpreadLists.ReadAll(home, Sharded));
        SeenList[] found = [.. reads.Where(list => list.Key <= last && list.Key < SpreadLists.FirstWhole)];
        WriteResult result = Sharded.LockAllFound(
            Spread, [.. found.Select(list => (ReadOnlyMemory<byte>)TestTables.Tuple(list.Key))], RowLockMode.NoKeyUpdate,
            out IReadOnlyList<ReadOnlyMemory<byte>> rows);
        for (int i = 0; i < found.Length && result.Outcome == WriteOutcome.Done; i++)
            result = Sharded.Update(Spread, TestTables.Tuple(found[i].Key), Longer(SpreadLists.Read(rows[i].Span)));
        Sharded.Settle();
        return result;
    });

    public async Task CommitAsync()
    {
        noted.Commits();
        await database.WaitDurableAsync(sharded is null ? home.Commit() : await sharded.CommitAsync(), CancellationToken.None);
    }

    public void Dispose()
    {
        sharded?.Dispose();
        home.Dispose();
    }

    private byte[] Longer(SeenList list)
    {
        long element = noted.NextElement();
        appends.Add(new Append(list.Key, element, list.List));
        return TestTables.Tuple([list.Key, list.List.Count + 1, .. list.List, element]);
    }

    private async Task RunAsync(TableLockMode mode, ShardAccess? access, bool readsHome, Func<WriteResult> body)
    {
        long began = history.Now();
        while (await TryAsync(mode, access, readsHome, body) is { } wait)
            await wait.WaitAsync(kill);
        await database.WaitDurableAsync(home.ReadLsn, kill);
        noted.Note(began, [.. reads], [.. appends]);
    }

    /// <summary>Gives what to wait for before the statement is run again.</summary>
    private async Task<Task?> TryAsync(TableLockMode mode, ShardAccess? access, bool readsHome, Func<WriteResult> body)
    {
        reads.Clear();
        appends.Clear();
        home.BeginStatement();
        if (isolation == IsolationLevel.RepeatableRead && sharded?.HasViewsForLife != true)
        {
            await Sharded.BeginStatementAsync([], readsHome: true, kill);
            Sharded.EndStatement();
        }
        WriteResult result = LockTables(mode, access);
        if (result.Outcome == WriteOutcome.Done)
        {
            if (access is { } spread)
                await Sharded.BeginStatementAsync([spread], readsHome, kill);
            result = body();
        }
        if (result.Outcome == WriteOutcome.Done)
        {
            sharded?.EndStatement();
            home.EndStatement();
            return null;
        }
        sharded?.RollbackStatement();
        home.RollbackStatement();
        return result.Outcome switch
        {
            WriteOutcome.MustWait => result.Wait,
            WriteOutcome.Gone when isolation == IsolationLevel.ReadCommitted => Task.CompletedTask, // a row that was found has changed
            WriteOutcome.Gone or WriteOutcome.Conflict => throw new DbException(SqlStates.SerializationFailure, "the row was changed since the transaction began to read"),
            _ => throw new InvalidOperationException($"a list met {result.Outcome}"),
        };
    }

    private WriteResult LockTables(TableLockMode mode, ShardAccess? access)
    {
        WriteResult result = home.LockTable(SpreadLists.Whole, mode);
        return result.Outcome == WriteOutcome.Done && access is not null ? home.LockTable(Spread.SpaceId, mode) : result;
    }
}
