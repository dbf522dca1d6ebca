using Picodata.Cluster;
using Picodata.Replication;
using Picodata.Storage.Files;
using Xunit;

namespace Picodata.ClusterUnit;

/// <summary>Heartbeats between instances of different releases.</summary>
public sealed class HeartbeatTests
{
    private static readonly HeartbeatReport Report = new(3, "i1", ClusterBuilder.Uuid(1), 2, 5, ReplicationRole.Primary, new ReplicaPosition(4, 99), 98, 7, 6, 4, 4, ClusterBuilder.Uuid(2), 11)
    {
        Process = ClusterBuilder.Uuid(3),
    };

    [Fact]
    public void A_report_is_read_as_it_was_written()
    {
        HeartbeatReport full = Report with { Trouble = "no room is left", UnwritableFor = TimeSpan.FromSeconds(2) };
        Assert.Equal(full, HeartbeatReport.Read(Written(full)));
        Assert.Equal(Report, HeartbeatReport.Read(Written(Report)));
        Assert.EndsWith(" ...", HeartbeatReport.Read(Written(Report with { Trouble = new string('x', 10_000) })).Trouble);
    }

    /// <summary>The first release with clusters writes 16 fields, and reads as many, however many there are.</summary>
    [Fact]
    public void The_first_fields_are_those_of_the_first_release()
    {
        byte[] bytes = Written(Report with { Trouble = "no room is left", UnwritableFor = TimeSpan.FromSeconds(2) });
        var reader = new MsgPackReader(bytes);
        Assert.Equal(18, reader.ReadArrayHead());
        int head = reader.Position;
        for (int field = 0; field < 16; field++)
        {
            reader.Skip();
        }

        var former = new MsgPackWriter();
        former.WriteArrayHead(16);
        former.WriteRaw(bytes.AsSpan(head, reader.Position - head));
        Assert.Equal(Report, HeartbeatReport.Read(former.WrittenSpan));
    }

    private static byte[] Written(HeartbeatReport report)
    {
        var writer = new MsgPackWriter();
        report.Write(writer);
        return writer.ToArray();
    }
}
