using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Unit.Durability;
using Xunit;

namespace Picodata.Unit.Sharding;

/// <summary>Accounts in the spread table of <see cref="TestShards"/>: keys from 0 on, each with the same balance at first.</summary>
internal static class TestBank
{
    public const int Accounts = 24, Balance = 1_000_000;

    public static async Task FillAsync(TestShards shards) => await InTransactionAsync(shards, IsolationLevel.ReadCommitted, session => session.RunAsync(
        new ShardAccess(TestShards.Spread, default, NeedsView: false),
        readsHome: false,
        sharded =>
        {
            for (int i = 0; i < Accounts; i++)
                TestTables.Done(sharded.Insert(TestShards.Spread, TestTables.Tuple(i, Balance)));
            return null;
        }));

    public static async Task InTransactionAsync(TestShards shards, IsolationLevel isolation, Func<TestSession, Task> work)
    {
        while (true)
        {
            using TestSession session = shards.Begin(isolation);
            try
            {
                await work(session);
                await session.CommitAsync();
                return;
            }
            catch (DbException again) when (again.SqlState is SqlStates.SerializationFailure or SqlStates.DeadlockDetected)
            {
                // as clients do
            }
        }
    }

    public static Task AddAsync(TestSession session, long key, long amount) => session.RunAsync(
        TestShards.Spread.WriteOf(key),
        readsHome: false,
        sharded => Change(sharded, key, old => old + amount));

    public static Task SetAsync(TestSession session, long key, long value) => session.RunAsync(
        TestShards.Spread.WriteOf(key),
        readsHome: false,
        sharded => Change(sharded, key, _ => value));

    public static Task? Change(IShardedTransaction sharded, long key, Func<long, long> value)
    {
        WriteResult result = sharded.LockRow(TestShards.Spread, TestTables.Tuple(key), out ReadOnlySpan<byte> tuple);
        if (result.Outcome == WriteOutcome.Done)
            result = sharded.Update(TestShards.Spread, TestTables.Tuple(key), TestTables.Tuple(key, value(ValueOf(tuple))));
        return result.Outcome switch
        {
            WriteOutcome.MustWait => result.Wait,
            WriteOutcome.Conflict => throw new DbException(SqlStates.SerializationFailure, "conflict"),
            var outcome => outcome == WriteOutcome.Done ? null : throw new InvalidOperationException($"account {key}: {outcome}"),
        };
    }

    public static async Task<long> GetAsync(TestSession session, long key)
    {
        long value = 0;
        await session.RunAsync(TestShards.Spread.ReadOf(key), readsHome: false, sharded =>
        {
            Assert.True(sharded.TryGet(TestShards.Spread, 0, TestTables.Tuple(key), out ReadOnlySpan<byte> tuple), $"account {key} is gone");
            value = ValueOf(tuple);
            return null;
        });
        return value;
    }

    public static async Task<Dictionary<long, long>> ScanAsync(TestSession session)
    {
        var rows = new Dictionary<long, long>();
        await session.RunAsync(new ShardAccess(TestShards.Spread, default, NeedsView: true), readsHome: false, sharded =>
        {
            using IndexCursor cursor = sharded.OpenCursor(TestShards.Spread, 0, KeyRange.All, descending: false);
            while (cursor.MoveNext())
            {
                var row = new MsgPackReader(cursor.Current);
                row.ReadArrayHead();
                rows.Add(row.ReadInt64(), row.ReadInt64());
            }
            return null;
        });
        return rows;
    }

    public static long ValueOf(ReadOnlySpan<byte> tuple)
    {
        var row = new MsgPackReader(tuple);
        row.ReadArrayHead();
        row.Skip();
        return row.ReadInt64();
    }
}
