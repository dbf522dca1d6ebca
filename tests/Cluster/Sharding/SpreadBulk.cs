using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>
/// A client of a <see cref="SpreadBank"/> that inserts, updates, upserts and deletes many rows by one statement each.
/// Its keys are new, so a duplicate key fails the run. Batches are small, so that each statement needs several.
/// </summary>
internal sealed class SpreadBulk(SpreadBank bank)
{
    private const int BatchRows = 8, MostRows = 40;

    private static readonly SpreadTable Table = SpreadBank.Tables[0];

    /// <summary>Transactions that were acknowledged.</summary>
    public int Committed { get; private set; }

    /// <param name="kill">Also ends waits for locks, as the end of the process does.</param>
    public async Task WorkAsync(int seed, CancellationToken end, CancellationToken kill)
    {
        var chance = new Random(seed);
        while (!end.IsCancellationRequested)
        {
            long[] ids = bank.BeginBulk(chance.Next(BatchRows + 1, MostRows));
            try
            {
                await WriteAsync(ids, kill);
                bank.EndBulk(ids, isCommitted: true);
                Committed++;
            }
            catch (DbException unknown) when (unknown.SqlState == SqlStates.StatementCompletionUnknown)
            {
                // the rows may be there or not
            }
            catch (Exception failure) when (failure is DbException or OperationCanceledException)
            {
                bank.EndBulk(ids, isCommitted: false);
            }

            await Surroundings.DelayAsync(chance.Next(1, 4));
        }
    }

    /// <summary>Also inserts rows that belong to no transfer, and deletes them. One that is left fails the check of the bank.</summary>
    private async Task WriteAsync(long[] ids, CancellationToken kill)
    {
        Database database = bank.Home;
        using Transaction home = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        using IShardedTransaction sharded = bank.Coordinator.Begin(home, IsolationLevel.ReadCommitted);
        long[] passing = [.. ids.Take(BatchRows).Select(id => id + (1L << 40))];
        ILookup<int, long> thirds = ids.Index().ToLookup(id => id.Index % 3, id => id.Item);
        long[] renamed = [.. thirds[1].Select(id => id + (1L << 41))];
        await SpreadBank.RunAsync(home, sharded, kill, () => Insert(sharded, [.. thirds[0], .. renamed, .. passing]));
        await SpreadBank.RunAsync(home, sharded, kill, () => Rename(sharded, renamed, [.. thirds[1]]), needsView: true);
        await SpreadBank.RunAsync(home, sharded, kill, () => Change(sharded, [.. thirds[0]], deletes: false), needsView: true);
        await SpreadBank.RunAsync(home, sharded, kill, () => Upsert(sharded, [.. ids.Except(thirds[0])], [.. thirds[2]]));
        await SpreadBank.RunAsync(home, sharded, kill, () => Change(sharded, passing, deletes: true), needsView: true);
        await database.WaitDurableAsync(await sharded.CommitAsync(), CancellationToken.None);
    }

    /// <summary>As the executor of INSERT: after an error it sends the rows that it holds, because their own error comes first.</summary>
    private static WriteResult Insert(IShardedTransaction sharded, long[] ids)
    {
        foreach (ReadOnlyMemory<byte>[] batch in ids.Select(id => (ReadOnlyMemory<byte>)TestTables.Tuple(id, 1)).Chunk(BatchRows))
        {
            try
            {
                if (sharded.InsertAll(Table, batch, out _) is { Outcome: not WriteOutcome.Done } obstacle)
                {
                    return obstacle;
                }
            }
            catch (DbException)
            {
                if (sharded.InsertAll(Table, batch, out _) is { Outcome: not WriteOutcome.Done } obstacle)
                {
                    return obstacle;
                }

                throw;
            }
        }

        return default;
    }

    /// <param name="fresh">The ids that have no row yet.</param>
    private static WriteResult Upsert(IShardedTransaction sharded, long[] ids, long[] fresh)
    {
        ReadOnlyMemory<byte>[] rows = [.. ids.Select(id => (ReadOnlyMemory<byte>)TestTables.Tuple(id, 0))];
        Task? wait = sharded.UpsertAll(Table, rows, new UpsertRule(Arbiter: 0, Locks: true), out UpsertOutcome[] outcomes);
        WriteResult result = wait is null ? default : new WriteResult(WriteOutcome.MustWait, Wait: wait);
        for (int i = 0; i < ids.Length && result.Outcome == WriteOutcome.Done; i++)
        {
            bool isNew = fresh.Contains(ids[i]);
            Assert.True(i >= outcomes.Length || outcomes[i].IsInserted == isNew, $"wrong outcome of the upsert of {ids[i]}");
            result = !isNew ? sharded.Update(Table, TestTables.Tuple(ids[i]), rows[i].Span)
                : i >= outcomes.Length ? sharded.Insert(Table, rows[i].Span)
                : default;
        }

        sharded.Settle();
        return result;
    }

    /// <summary>Changes the primary keys, so most rows change their place.</summary>
    private static WriteResult Rename(IShardedTransaction sharded, long[] from, long[] to)
    {
        ReadOnlyMemory<byte>[] keys = [.. from.Select(id => (ReadOnlyMemory<byte>)TestTables.Tuple(id))];
        WriteResult result = sharded.LockAllFound(Table, keys, RowLockMode.NoKeyUpdate, out _, deletes: false);
        return result.Outcome != WriteOutcome.Done ? result
            : sharded.UpdateAll(Table, keys, [.. to.Select(id => (ReadOnlyMemory<byte>)TestTables.Tuple(id, 1))], out _);
    }

    private static WriteResult Change(IShardedTransaction sharded, long[] ids, bool deletes)
    {
        WriteResult result = sharded.LockAllFound(
            Table, [.. ids.Select(id => (ReadOnlyMemory<byte>)TestTables.Tuple(id))], RowLockMode.Update, out _, deletes);
        for (int i = 0; i < ids.Length && result.Outcome == WriteOutcome.Done; i++)
        {
            byte[] key = TestTables.Tuple(ids[i]);
            result = deletes ? sharded.Delete(Table, key) : sharded.Update(Table, key, TestTables.Tuple(ids[i], 0));
        }

        sharded.Settle();
        return result;
    }
}
