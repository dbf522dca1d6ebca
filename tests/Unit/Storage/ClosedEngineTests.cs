using Picodata.Core;
using Picodata.Storage;
using Xunit;
using static Picodata.Unit.Storage.TestEngine;

namespace Picodata.Unit.Storage;

/// <summary>No reader meets freed memory, whichever of it and the engine ends first.</summary>
public sealed class ClosedEngineTests
{
    private const uint Table = SystemSpaces.FirstUserSpace;

    [Fact]
    public void The_last_reader_frees_the_rows()
    {
        TestEngine engine = Filled(10);
        List<string> rows = engine.Rows(Table);
        Transaction reader = engine.Begin(IsolationLevel.RepeatableRead, readOnly: true);
        reader.OpenView();
        ReadView image = engine.Engine.OpenReadView();

        engine.Dispose();
        Assert.NotEqual(0, engine.Engine.Arena.SlabBytes);
        Assert.Equal(rows, Rows(reader, Table));
        reader.Dispose();
        Assert.NotEqual(0, engine.Engine.Arena.SlabBytes);
        image.Dispose();
        Assert.Equal(0, engine.Engine.Arena.SlabBytes);
    }

    [Theory]
    [InlineData(10)]
    [InlineData(Engine.LargeCommit + 1)]
    public void Without_readers_the_rows_are_freed_at_once_and_no_reader_is_admitted(int count)
    {
        TestEngine engine = Filled(count);
        Assert.Equal(count, engine.Rows(Table).Count);

        engine.Dispose();
        Assert.Equal(0, engine.Engine.Arena.SlabBytes);
        Assert.Equal(SqlStates.ConnectionFailure, Assert.Throws<DbException>(engine.Engine.OpenReadView).SqlState);
        Assert.Equal(SqlStates.ConnectionFailure, Assert.Throws<DbException>(() => engine.Rows(Table)).SqlState);
    }

    private static TestEngine Filled(int count)
    {
        var engine = new TestEngine();
        engine.CreateTable(Table);
        using Transaction filling = engine.Begin();
        for (int id = 0; id < count; id++)
        {
            Done(filling.Insert(Table, Tuple(id, 0, "row")));
        }

        filling.Commit();
        return engine;
    }
}
