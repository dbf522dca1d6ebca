using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The service <c>permit</c>: how an owner's primary gets the home's permit for direct statements (docs/internals/direct.md).
///
/// The owner opens a stream with [version, UUID of the cluster, its replicaset, its term]. That ends the permits of its earlier terms, so it has its lease first.
/// Frames are as those of <see cref="BranchWire"/>:
///   ASK       owner: ids of spaces. One at a time; each renews the permit.
///   GRANT     home: the coordinator's UUID, the LSN up to which the global rows have to be there, then the maps of all permitted tables.
///             No maps: nothing is given or renewed.
///   RECALL    home: somebody waits for the permit. The owner returns it behind its open blocks.
///   RETURNED  owner: it uses no GRANT that answers an earlier ASK.
///
/// The owner counts a permit's time from before its ASK, the home from behind it, and a tenth longer. So the owner's ends first.
/// A permit outlives its stream. The first GRANT of the next one renews it, or ends it.
/// </summary>
internal static class PermitWire
{
    public const string Service = "permit";

    /// <summary>0.2.0 has 3. Its blocks need row locks at the home, so the releases refuse each other's streams.</summary>
    private const int Version = 4;

    /// <summary>How long an owner may use a grant. It lasts through a failover of the home.</summary>
    public static TimeSpan LifeOf(TimeSpan permitTime) => permitTime * 2.5;

    /// <summary>How long the home keeps it.</summary>
    public static TimeSpan AtHome(TimeSpan permitTime) => LifeOf(permitTime) * 1.1;

    public static byte[] Opening(Guid cluster, string replicaset, long term)
    {
        var writer = new MsgPackWriter(128);
        writer.WriteArrayHead(4);
        writer.WriteInt64(Version);
        writer.WriteString(cluster.ToString("D"));
        writer.WriteString(replicaset);
        writer.WriteInt64(term);
        return writer.ToArray();
    }

    /// <summary>Who has opened a stream. Throws <see cref="PeerException"/> for another version or cluster.</summary>
    public static PermitHolder ReadOpening(ReadOnlySpan<byte> opening, Guid cluster)
    {
        var reader = new MsgPackReader(opening);
        return reader.TryReadArrayHead(out int fields) && fields >= 4 && reader.TryReadInt64(out long version) && version == Version && reader.ReadString() == cluster.ToString("D")
            ? new PermitHolder(reader.ReadString(), reader.ReadInt64())
            : throw new PeerException(PeerFailure.Refused, $"invalid request for permits: expected protocol version {Version} and cluster {cluster}");
    }

    /// <summary>True for what ends a stream and nothing else.</summary>
    public static bool IsLoss(Exception failure) =>
        failure is IOException or OperationCanceledException or InvalidDataException or ObjectDisposedException or PeerException or DbException or TimeoutException;
}

/// <summary>The primary of an owner, in one of its terms.</summary>
internal readonly record struct PermitHolder(string Replicaset, long Term);
