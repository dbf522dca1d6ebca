using Picodata.Replication;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Cluster;

/// <summary>What a copy of a directory holds.</summary>
/// <param name="Replicaset">Its UUID. A mark may have the name for a replicaset that was removed since.</param>
/// <param name="SharesRows">It has rows of sharded tables.</param>
public sealed record CopyEnd(Guid Replicaset, ReplicaPosition Position, bool SharesRows);

/// <summary>Asks the home for the newest mark that all copies reach. The answer is the mark's row, or nil.</summary>
/// <param name="Copies">One for each replicaset that holds rows, other than the home.</param>
public sealed record MarkQuestion(IReadOnlyList<CopyEnd> Copies)
{
    public const string Procedure = ".proc_recovery_mark";

    /// <summary>A marked position was acknowledged, so every log that has come as far in that term or a later one has it.</summary>
    public bool IsReached(ClusterMark mark) =>
        mark.Absent.Count == 0
        && mark.Parts.All(part => Copies.Any(copy =>
            copy.Replicaset == part.Uuid && copy.Position.Term >= part.Place.Term && copy.Position.Lsn >= part.Place.Lsn))
        && Copies.All(copy => !copy.SharesRows || mark.Parts.Any(part => part.Uuid == copy.Replicaset));

    public byte[] Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(Copies.Count);
        foreach (CopyEnd copy in Copies)
        {
            writer.WriteArrayHead(4);
            writer.WriteString(copy.Replicaset.ToString("D"));
            writer.WriteInt64(copy.Position.Term);
            writer.WriteInt64(copy.Position.Lsn);
            writer.WriteBoolean(copy.SharesRows);
        }

        return writer.ToArray();
    }

    public static MarkQuestion Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        var copies = new CopyEnd[reader.ReadArrayHead()];
        for (int i = 0; i < copies.Length; i++)
        {
            reader.ReadArrayHead();
            copies[i] = new CopyEnd(
                Guid.Parse(reader.ReadString()), new ReplicaPosition(reader.ReadInt64(), reader.ReadInt64()), reader.ReadBoolean());
        }

        return new MarkQuestion(copies);
    }
}

/// <summary>Tells an instance of a lost cluster to take its rows back to a mark, or asks what that would drop.</summary>
public sealed record RewindOrder(Guid Cluster, ClusterMark Mark)
{
    /// <summary>The answer is nil, and comes before the instance begins.</summary>
    public const string Procedure = ".proc_recovery_rewind";

    /// <summary>The answer is [commits, has changes].</summary>
    public const string CostProcedure = ".proc_recovery_rewind_cost";

    /// <summary>The position of a replicaset at the mark; null if it had no sharded rows then.</summary>
    public LogPlace? PlaceOf(string replicaset, string? home) =>
        replicaset == home ? Mark.Home : Mark.Parts.FirstOrDefault(part => part.Replicaset == replicaset)?.Place;

    public byte[] Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(2);
        writer.WriteString(Cluster.ToString("D"));
        writer.WriteBinary(Mark.ToRow());
        return writer.ToArray();
    }

    public static RewindOrder Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        reader.ReadArrayHead();
        Guid cluster = Guid.Parse(reader.ReadString());
        ClusterMark? mark = ClusterMark.Read(SystemSpaces.Schema, reader.ReadBinary());
        return new RewindOrder(cluster, mark ?? throw new InvalidDataException("the rewind request has no mark"));
    }
}
