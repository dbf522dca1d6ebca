using Picodata.Peers;
using Picodata.Server;
using Picodata.Storage;
using Picodata.Unit.Golden;
using Xunit;
using static Picodata.Unit.Storage.TestEngine;

namespace Picodata.Unit.Storage;

/// <summary>What large commits have replaced is freed though nothing else is committed, and no statement is refused for it.</summary>
public sealed class ReleasedMemoryTests
{
    [Fact]
    [Trait("speed", "slow")]
    public async Task Updates_of_all_rows_never_fill_the_memory_with_old_ones()
    {
        await using SqlBench bench = await SqlBench.OpenAsync();
        using PgClient client = await bench.ConnectAsync();
        await client.QueryAsync("CREATE TABLE t (id INT PRIMARY KEY, v INT, filler TEXT); INSERT INTO t SELECT i, 0, repeat('x', 60) FROM generate_series(1, 20000) AS g(i)", default);
        long alone = bench.Database.UsedMemory;
        bench.Database.Engine.Room.Limit = 5 * alone;
        for (int round = 1; round <= 40; round++)
        {
            await client.QueryAsync($"UPDATE t SET v = {round}", default);
            using DatabaseImage image = bench.Database.OpenImage(); // as BACKUP has one
        }

        Poll.Until(
            () => bench.Database.UsedMemory < 2 * alone,
            seconds: 20,
            detail: () => $"{bench.Database.UsedMemory} bytes are used, and {alone} needed");
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void Only_a_view_from_before_the_commit_keeps_the_old_rows(bool truncates, bool hasOlderView)
    {
        const uint table = SystemSpaces.FirstUserSpace;
        const int rows = 2000, length = 1000;
        using var engine = new TestEngine();
        engine.CreateTable(table);
        void Write(Func<Transaction, int, WriteResult> write, int count)
        {
            using Transaction writer = engine.Begin();
            Enumerable.Range(0, count).ToList().ForEach(id => Done(write(writer, id)));
            writer.Commit();
        }

        Write((writer, id) => writer.Insert(table, Tuple(id, 0, new string('x', length))), rows);
        using ReadView? older = hasOlderView ? engine.Engine.OpenReadView() : null;
        engine.Log.IsImmediate = false;
        Write((writer, id) => truncates ? writer.Truncate(table) : writer.Update(table, Tuple(id), Tuple(id, 1, "")), truncates ? 1 : rows);
        using ReadView newer = engine.Engine.OpenReadView();

        engine.Log.MakeDurable();
        Enumerable.Range(0, 16).ToList().ForEach(_ => engine.Engine.TryFreeReleased());
        engine.Engine.FreeGarbage(null);
        Assert.Equal(hasOlderView, engine.Engine.UsedMemory > rows * length);

        older?.Dispose();
        Assert.InRange(engine.Engine.UsedMemory, 0, rows * length / 2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_view_on_a_replica_keeps_the_rows_that_the_primary_replaces(bool isOpenedAfter)
    {
        const uint table = SystemSpaces.FirstUserSpace;
        const int rows = 200, length = 10_000;
        using var engine = new TestEngine();
        engine.CreateTable(table);
        void Ship(string text)
        {
            lock (engine.Engine.Gate)
            {
                engine.Engine.CommitShipped(
                    [.. Enumerable.Range(0, rows).Select(id => new RecoveredRow(RecoveredOperation.Replace, table, Tuple(id, 0, text)))],
                    engine.Log.Append);
            }
        }

        Ship(new string('x', length));
        using ReadView? before = isOpenedAfter ? null : engine.Engine.OpenReadView();
        Ship("");
        using ReadView after = engine.Engine.OpenReadView();

        engine.Engine.TryFreeReleased();
        Assert.Equal(!isOpenedAfter, engine.Engine.UsedMemory > rows * length);
    }
}
