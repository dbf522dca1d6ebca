using Picodata.Core;
using Picodata.Storage;
using Xunit;
using static Picodata.Unit.Storage.TestEngine;

namespace Picodata.Unit.Storage;

/// <summary>Deleted rows leave gaps that rows of another size cannot use.</summary>
public sealed class RowGapTests : IDisposable
{
    private const uint Table = SystemSpaces.FirstUserSpace;
    private const int Limit = 8 << 20, GapLimit = 4 << 20, Rows = 3000, Width = 2000;

    private readonly TestEngine world = new(Limit);

    public void Dispose() => world.Dispose();

    [Fact]
    public void Gaps_stay_within_their_memory_and_serve_rows_of_their_size()
    {
        world.Engine.Room.GapLimit = GapLimit;
        world.CreateTable(Table);
        FillAndThinOut(first: 0, Width);
        FillAndThinOut(Rows, Width * 3 / 4);

        DbException refused = Assert.Throws<DbException>(() => FillAndThinOut(2 * Rows, Width / 2));
        Assert.Equal(SqlStates.OutOfMemory, refused.SqlState);
        Assert.Contains("gaps", refused.Message, StringComparison.Ordinal);
        Assert.InRange(world.Engine.UsedMemory, 1, Limit / 4);
        Assert.InRange(world.Engine.Arena.TouchedBytes, Limit, Limit + GapLimit + (4 * RowTree.NodeSize));

        FillAndThinOut(2 * Rows, Width, count: Rows * 9 / 10);
        using (Transaction all = world.Begin())
        {
            Done(all.Truncate(Table));
            all.Commit();
        }

        FillAndThinOut(first: 0, Width / 2);
    }

    [Fact]
    public void The_commit_of_a_prepared_transaction_needs_no_gap()
    {
        world.CreateTable(Table);
        FillAndThinOut(first: 0, Width);
        FillAndThinOut(Rows, Width * 3 / 4);
        world.Engine.Room.GapLimit = 1;
        using Transaction writer = world.Begin();
        Assert.Throws<DbException>(() => writer.Insert(Table, Tuple(-1, 0, new string('x', 500))));
        writer.IsUnderOthersLocks = true;
        Done(writer.Insert(Table, Tuple(-1, 0, new string('x', 500))));
    }

    [Fact]
    public void A_segment_of_a_search_index_does_not_take_gaps_beyond_their_limit()
    {
        RowRoom room = world.Engine.Room;
        world.CreateTable(Table);
        FillAndThinOut(first: 0, Width);
        FillAndThinOut(Rows, Width * 3 / 4);
        Enumerable.Range(0, 10).ToList().ForEach(_ => world.Engine.TryFreeReleased());
        room.RequireSegment(Limit / 2);

        room.GapLimit = GapLimit;
        Assert.InRange(room.Free, 1, Limit / 2);
        room.RequireSegment((int)room.Free);
        Assert.Contains("gaps", Assert.Throws<DbException>(() => room.RequireSegment(Limit / 2)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Only_new_gaps_call_for_a_snapshot()
    {
        RowRoom room = world.Engine.Room;
        room.GapLimit = GapLimit;
        world.CreateTable(Table);
        FillAndThinOut(first: 0, Width);
        Enumerable.Range(0, 10).ToList().ForEach(_ => world.Engine.TryFreeReleased());
        Assert.True(room.WantsSnapshot());
        room.NoteSnapshot(room.Gaps);
        Assert.False(room.WantsSnapshot());
    }

    /// <summary>Leaves every twentieth of its new rows.</summary>
    private void FillAndThinOut(int first, int width, int count = Rows)
    {
        string text = new('x', width);
        using (Transaction filling = world.Begin())
        {
            Enumerable.Range(first, count).ToList().ForEach(key => Done(filling.Insert(Table, Tuple(key, 0, text))));
            filling.Commit();
        }

        using Transaction thinning = world.Begin();
        Enumerable.Range(first, count).Where(key => key % 20 != 0).ToList().ForEach(key => Done(thinning.Delete(Table, Tuple(key))));
        thinning.Commit();
    }
}
