using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Replication;

/// <summary>
/// The service <c>global</c>: how the primary of another replicaset gets the global rows from the home replicaset's (docs/internals/global-rows.md). Version 1:
///
/// The other primary opens the stream. The opening is a MessagePack array: version, UUID of the cluster, name of the instance, term and LSN of its position (0, 0: an image
/// is wanted). A refusal is a <see cref="PeerException"/>. Then frames as in <see cref="ReplicationWire"/>:
///
/// from the home:
///   5 IMAGE        an image begins; all in it is committed
///   6 IMAGE_ROWS   as there
///   7 IMAGE_END    number of rows, term, LSN
///   3 BATCH        term, last LSN, then unpacked length (4), CRC-32C (4), rows: the global rows of whole transactions up to that LSN, all committed
///   4 PROGRESS     term, LSN: there are no global rows up to there that were not sent; at least every <see cref="ReplicationWire.Heartbeat"/>
///   10 ANSWER      number of a question, term, LSN: everything that was committed when the question came has been sent
/// from the other:
///   9 ASK          number of the question, growing; one at a time
///
/// What does not fit ends the stream.
/// </summary>
internal static class GlobalWire
{
    public const int Version = 1, BatchHead = 24;
}

/// <summary>What the other primary says when it opens the stream.</summary>
internal sealed record GlobalOpening(Guid Cluster, string Name, GlobalPosition Position)
{
    public byte[] Encode()
    {
        var writer = new MsgPackWriter();
        writer.WriteArrayHead(5);
        writer.WriteInt64(GlobalWire.Version);
        writer.WriteString(Cluster.ToString("D"));
        writer.WriteString(Name);
        writer.WriteInt64(Position.Term);
        writer.WriteInt64(Position.Lsn);
        return writer.ToArray();
    }

    /// <summary>Throws <see cref="PeerException"/> for what is none.</summary>
    public static GlobalOpening Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new MsgPackReader(bytes);
        return reader.TryReadArrayHead(out int fields) && fields >= 5 && reader.TryReadInt64(out long version) && version == GlobalWire.Version
            && reader.TryReadString(out ReadOnlySpan<byte> uuid) && Guid.TryParse(uuid, out Guid cluster) && reader.TryReadString(out ReadOnlySpan<byte> name)
            && reader.TryReadInt64(out long term) && reader.TryReadInt64(out long lsn)
            ? new GlobalOpening(cluster, System.Text.Encoding.UTF8.GetString(name), new GlobalPosition(term, lsn))
            : throw new PeerException(PeerFailure.Refused, $"invalid request for global rows: expected protocol version {GlobalWire.Version}");
    }
}
