using Picodata.Cluster;
using Picodata.Core;
using Picodata.Harness.Disk;
using Picodata.Replication;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>N1-N3 of <see cref="LastPosition"/>.</summary>
public sealed class LastPositionTests
{
    private const string Place = "/data";

    private static readonly LastPosition Noted = new(ClusterBuilder.Uuid(1), 7, new ReplicaPosition(3, 4711), IsStopped: true);

    private readonly ModelledDisk disk = new();

    public LastPositionTests() => disk.CreateDirectory(Place);

    private string File => Path.Combine(Place, LastPosition.FileName);

    [Fact]
    public void It_is_read_as_written_and_a_damaged_one_says_nothing()
    {
        Assert.Null(LastPosition.Read(disk, Place));
        (Noted with { Boots = 6 }).Write(disk, Place, isDurable: true);
        Noted.Write(disk, Place, isDurable: false);
        Assert.Equal(Noted, LastPosition.Read(disk, Place));
        using (IFile file = disk.OpenReadWrite(File))
        {
            file.Write(5, [0xff]);
        }

        Assert.Null(LastPosition.Read(disk, Place));
    }

    [Fact]
    public void Rows_are_old_when_they_end_before_it_or_when_the_file_is_another_one()
    {
        Noted.Write(disk, Place, isDurable: true);
        Assert.Null(LastPosition.Read(disk, Place)!.WhyRowsAreOld(new ReplicaPosition(3, 4711)));
        Assert.Null(LastPosition.Read(disk, Place)!.WhyRowsAreOld(new ReplicaPosition(4, 4000)));
        Assert.Contains("had earlier reached LSN 4711", LastPosition.Read(disk, Place)!.WhyRowsAreOld(new ReplicaPosition(3, 4710)));
        disk.Place(File, disk.Fetch(File));
        Assert.Contains("restored from a copy", LastPosition.Read(disk, Place)!.WhyRowsAreOld(new ReplicaPosition(3, 4711)));
    }
}
