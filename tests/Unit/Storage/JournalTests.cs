using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Storage;

public sealed class JournalTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(2000)]
    public void Entries_are_those_of_a_list_for_any_length_of_runs(int runLength)
    {
        using var world = new TestEngine();
        var random = new Random(runLength);
        var journal = new Journal();
        List<JournalEntry> model = [];
        (uint space, nint previous) = (0, 0);
        for (int step = 0; step < 40_000; step++)
        {
            if (model.Count > 0 && random.Next(4) == 0)
            {
                Assert.Equal(model[^1], journal.RemoveLast());
                model.RemoveAt(model.Count - 1);
                continue;
            }

            (space, previous) = random.Next(runLength) == 0 ? ((uint)random.Next(2), 8 * random.Next(2)) : (space, previous);
            model.Add(new JournalEntry(JournalKind.Put, space, world.Engine.Arena.AllocateRow([0x90]), previous, null));
            journal.Add(space, model[^1].Row, previous);
            int position = Math.Max(0, model.Count - 1 - random.Next(20));
            Assert.Equal(model[position], journal[position]);
        }

        Assert.Equal(model, journal.Entries);
    }
}
