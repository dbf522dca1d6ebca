using Picodata.Harness.Disk;
using Picodata.Storage;
using Picodata.Storage.Files;
using Xunit;

namespace Picodata.Unit.Files;

public class BootstrapRowsTests
{
    [Fact]
    public void They_equal_a_fresh_tarantool_byte_for_byte()
    {
        TarantoolDirectory fresh = TarantoolDirectory.Named("fresh");
        ModelledDisk disk = fresh.Disk();
        using LogFileReader reader = LogFileReader.Open(disk, "/data/00000000000000000000.snap", new LogReadOptions());
        var expected = new List<(uint, string)>();
        while (reader.TryReadBlock(out LogBlock block))
        {
            foreach (LogRow row in block.Rows)
            {
                expected.Add((row.Body.SpaceId, Convert.ToHexStringLower(block.Bytes(row.Body.Tuple))));
            }
        }

        IReadOnlyList<BootstrapRow> made = BootstrapRows.Create(fresh.Instance, fresh.Cluster);
        Assert.Equal(expected, made.Select(row => (row.SpaceId, Convert.ToHexStringLower(row.Tuple.Span))));
    }

    [Fact]
    public void They_are_ordered_and_whole()
    {
        IReadOnlyList<BootstrapRow> rows = BootstrapRows.Create(Guid.NewGuid(), Guid.NewGuid());
        Assert.Equal(513, rows.Count);
        Assert.Equal(rows.Select(row => row.SpaceId).Order(), rows.Select(row => row.SpaceId));
        int[] counts = [.. new[] { SystemSpaces.Schema, SystemSpaces.Collation, SystemSpaces.Space, SystemSpaces.Index, SystemSpaces.Func, SystemSpaces.User, SystemSpaces.Priv, SystemSpaces.Cluster }
            .Select(id => rows.Count(row => row.SpaceId == id))];
        Assert.Equal([3, 277, 25, 53, 67, 5, 82, 1], counts);
    }
}
