using Picodata.Storage;
using Xunit;

namespace Picodata.Unit.Storage;

public sealed class RootTableTests
{
    [Fact]
    public void A_copy_that_is_used_again_equals_its_source_whichever_is_older()
    {
        var (random, table) = (new Random(1), new RootTable(64));
        (RootTable Copy, nint[] Expected)[] copies = [.. Enumerable.Range(0, 4).Select(_ => (table.RentCopy(), Array.Empty<nint>()))];
        for (int step = 1, used = 1; step <= 3000; step++, used += random.Next(8) == 0 ? 1 : 0)
        {
            if (used > table.Capacity)
            {
                table.Grow(table.Capacity * 2);
            }

            table[random.Next(used)] = step;
            (RootTable source, nint[] expected) = random.Next(2) == 0 ? (table, Read(table, used)) : copies[random.Next(4)];
            int target = random.Next(4);

            copies[target].Copy.CopyFrom(source, expected.Length);

            copies[target].Expected = expected;
            Assert.All(copies, one => Assert.Equal(one.Expected, Read(one.Copy, one.Expected.Length)));
        }
    }

    private static nint[] Read(RootTable table, int count) => [.. Enumerable.Range(0, count).Select(slot => table[slot])];
}
