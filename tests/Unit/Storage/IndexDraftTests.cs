using Picodata.Storage;
using Xunit;
using static Picodata.Unit.Storage.TestEngine;

namespace Picodata.Unit.Storage;

/// <summary>A tree that has followed its table by differences equals one that is built from the final rows.</summary>
public sealed class IndexDraftTests
{
    private const uint T = 1025;

    /// <summary>The table grows and shrinks, so the versions of its tree differ in height.</summary>
    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 40)]
    [InlineData(3, 5000)]
    public void A_draft_follows_random_writes(int seed, int firstRows)
    {
        using var world = new TestEngine();
        var random = new Random(seed);
        world.CreateTable(T);
        Write(world, random, firstRows, deletions: 0);
        byte[] followed = IndexRow(T, 1, false, "1 integer ?");
        using IndexDraft draft = IndexDraft.Build(world.Engine, followed)!;
        foreach ((int count, double deletions) in new[] { (3, 0.3), (6000, 0), (1, 0), (40_000, 1), (200, 0.2), (3000, 0.1) })
        {
            Assert.Equal(0, draft.CatchUp());
            Write(world, random, count, deletions);
            draft.CatchUp();
        }

        Write(world, random, 100, deletions: 0.3);
        Create(world, followed);
        Assert.False(draft.IsValid, "the index did not take the draft's tree");
        Create(world, IndexRow(T, 2, false, "1 integer ?"));

        Write(world, random, 100, deletions: 0.3);
        Assert.Equal(world.Rows(T, 2), world.Rows(T, 1));
        Assert.Equal(world.Rows(T).Count, world.Rows(T, 1).Count);
    }

    private static void Create(TestEngine world, byte[] index)
    {
        using Transaction ddl = world.Begin();
        Done(ddl.Insert(SystemSpaces.Index, index));
        ddl.Commit();
    }

    private static void Write(TestEngine world, Random random, int count, double deletions)
    {
        using Transaction writer = world.Begin();
        for (int i = 0; i < count; i++)
        {
            int key = random.Next(6000);
            byte[] row = Tuple(key, random.Next(9) == 0 ? null : random.Next(500), "x");
            if (random.NextDouble() < deletions)
            {
                writer.Delete(T, Tuple(key));
            }
            else if (writer.Update(T, Tuple(key), row).Outcome == WriteOutcome.Gone)
            {
                Done(writer.Insert(T, row));
            }
        }

        writer.Commit();
    }
}
