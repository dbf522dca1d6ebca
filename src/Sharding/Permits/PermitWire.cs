using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The service <c>permit</c>: how an owner's primary gets the home's permit for direct statements (docs/internals/direct.md).
///
/// The owner opens a stream with [version, UUID of the cluster, its replicaset]. Frames are as those of <see cref="BranchWire"/>:
///   ASK       owner: ids of spaces. One at a time; each renews the permit.
///   GRANT     home: the coordinator's UUID, the LSN up to which the global rows have to be there, then the maps of all permitted tables.
///             No maps: nothing is given or renewed.
///   RECALL    home: somebody waits for the permit. The owner returns it behind its open blocks.
///   RETURNED  owner: it uses no GRANT that answers an earlier ASK.
///
/// The owner counts a permit's time from before its ASK, the home from behind it, and a tenth longer. So the owner's ends first.
/// </summary>
internal static class PermitWire
{
    public const string Service = "permit";

    private const int Version = 2;

    /// <summary>How long the home keeps a permit that the owner has for this time.</summary>
    public static TimeSpan AtHome(TimeSpan permitTime) => permitTime * 1.1;

    public static byte[] Opening(Guid cluster, string replicaset)
    {
        var writer = new MsgPackWriter(128);
        writer.WriteArrayHead(3);
        writer.WriteInt64(Version);
        writer.WriteString(cluster.ToString("D"));
        writer.WriteString(replicaset);
        return writer.ToArray();
    }

    /// <summary>The replicaset that has opened a stream. Throws <see cref="PeerException"/> for another version or cluster.</summary>
    public static string ReadOpening(ReadOnlySpan<byte> opening, Guid cluster)
    {
        var reader = new MsgPackReader(opening);
        return reader.TryReadArrayHead(out int fields) && fields >= 3 && reader.TryReadInt64(out long version) && version == Version && reader.ReadString() == cluster.ToString("D")
            ? reader.ReadString()
            : throw new PeerException(PeerFailure.Refused, $"not an opening of the service of permits, version {Version}, in cluster {cluster}");
    }

    /// <summary>True for what ends a stream and nothing else.</summary>
    public static bool IsLoss(Exception failure) =>
        failure is IOException or OperationCanceledException or InvalidDataException or ObjectDisposedException or PeerException or DbException or TimeoutException;
}
