using Picodata.Core;
using Picodata.Storage;
using Xunit;
using static Picodata.Unit.Storage.TestEngine;

namespace Picodata.Unit.Storage;

/// <summary>Readers go on while a large commit has the gate, and see all of it or nothing.</summary>
public sealed class LoanTests
{
    private const uint Table = SystemSpaces.FirstUserSpace;
    private const int Count = Engine.LargeCommit + 500;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_reader_within_a_large_commit_keeps_the_state_before_it(bool fails)
    {
        using TestEngine engine = Filled();
        List<string> before = engine.Rows(Table, index: 1);
        Transaction? reader = null;
        engine.Log.Appending = () =>
        {
            var other = new Thread(() =>
            {
                Assert.Equal(before, engine.Rows(Table, index: 1));
                reader = engine.Begin(IsolationLevel.RepeatableRead);
                Done(reader.LockTable(Table, TableLockMode.Shared));
                reader.OpenView();
            });
            other.Start();
            Assert.True(other.Join(Patience), "the reader waits for the commit");
            engine.Log.Appending = fails ? throw new DbException(SqlStates.DiskFull, "no space") : null;
        };
        Assert.Equal(fails, Record.Exception(() => SetAll(engine, 1)) is DbException { SqlState: SqlStates.DiskFull });

        // what was freed too early would be used again by these
        engine.Log.Appending = null;
        SetAll(engine, 2);
        SetAll(engine, 3);
        Assert.Equal(before, Rows(reader!, Table, index: 1));
        reader!.Dispose();
        Assert.Empty(engine.Engine.Locks.Holders);
    }

    [Fact]
    public async Task Readers_beside_large_commits_see_whole_ones_in_their_order_and_nothing_leaks()
    {
        using TestEngine engine = Filled();
        Task writing = Task.Run(() => Enumerable.Range(1, 30).ToList().ForEach(round => SetAll(engine, round)), TestContext.Current.CancellationToken);
        await Task.WhenAll(writing, Task.Run(Read, TestContext.Current.CancellationToken), Task.Run(Read, TestContext.Current.CancellationToken));
        while (engine.Engine.HasMuchReleased)
        {
            engine.Engine.TryFreeReleased();
        }

        Enumerable.Range(0, 16).ToList().ForEach(_ => engine.Engine.TryFreeReleased());
        Assert.Equal(
            engine.Engine.Schema.Spaces.Select(space => engine.Engine.Statistics(space.Id)).Sum(space => space.RowBytes + space.IndexBytes), engine.Engine.UsedMemory);

        void Read()
        {
            for (long newest = 0; !writing.IsCompleted;)
            {
                using Transaction reader = engine.Begin();
                Done(reader.LockTable(Table, TableLockMode.Shared));
                Assert.True(reader.TryGet(Table, 0, Tuple(0), out ReadOnlySpan<byte> first));
                Assert.True(reader.TryGet(Table, 0, Tuple(Count - 1), out ReadOnlySpan<byte> last));
                Assert.Equal(Fields(first)[1], Fields(last)[1]);
                Assert.InRange((long)Fields(first)[1]!, newest, 30);
                newest = (long)Fields(first)[1]!;
            }
        }
    }

    private static TestEngine Filled()
    {
        var engine = new TestEngine();
        engine.CreateTable(Table, IndexRow(Table, 1, false, "1 integer ?"));
        using Transaction filling = engine.Begin();
        for (int id = 0; id < Count; id++)
        {
            Done(filling.Insert(Table, Tuple(id, 0, "row")));
        }

        filling.Commit();
        return engine;
    }

    private static void SetAll(TestEngine engine, int value)
    {
        using Transaction writer = engine.Begin();
        for (int id = 0; id < Count; id++)
        {
            Done(writer.Update(Table, Tuple(id), Tuple(id, value, "row")));
        }

        writer.Commit();
    }
}
