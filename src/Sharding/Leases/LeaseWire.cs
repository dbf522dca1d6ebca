using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The service <c>lease</c>, between the primary of a replicaset and the home (docs/internals/leases.md).
///
/// The holder opens a stream with [version, UUID of the cluster, its replicaset, its term]. Frames are as those of
/// <see cref="BranchWire"/>:
///   ASK      holder: its own timestamp. Begins or renews the lease, once the stream has had a CONFIRM.
///   STATE    home: a <see cref="LeaseState"/>. It follows each ASK, and each change of the claims.
///   CONFIRM  holder: the last claim of the newest STATE, then the claims that still wait for its transactions.
///   RETURN   holder: it runs no more transactions.
/// </summary>
internal static class LeaseWire
{
    public const string Service = "lease";

    private const int Version = 1;

    /// <summary>How long a holder may use a lease, from before its ASK. It lasts through a failover of the home.</summary>
    public static TimeSpan LifeOf(TimeSpan failoverTime) => failoverTime * 2.5;

    /// <summary>How long the home counts it, from after that ASK. So the holder's time ends first.</summary>
    public static TimeSpan AtHome(TimeSpan failoverTime) => LifeOf(failoverTime) * 1.1;

    public static TimeSpan RenewalPause(TimeSpan failoverTime) => failoverTime / 4;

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

    /// <summary>Reads the holder from an opening. Throws <see cref="PeerException"/> for another version or cluster.</summary>
    public static (string Replicaset, long Term) ReadOpening(ReadOnlySpan<byte> opening, Guid cluster)
    {
        var reader = new MsgPackReader(opening);
        return reader.TryReadArrayHead(out int fields) && fields >= 4 && reader.TryReadInt64(out long version) && version == Version
            && reader.ReadString() == cluster.ToString("D")
            ? (reader.ReadString(), reader.ReadInt64())
            : throw new PeerException(PeerFailure.Refused, $"invalid request for a lease: expected version {Version}, cluster {cluster}");
    }
}

/// <summary>What a claim asks of a holder's transactions.</summary>
internal enum ClaimKind
{
    /// <summary>None may write the table.</summary>
    Writes = 1,

    /// <summary>None may use the table.</summary>
    Whole = 2,

    /// <summary>An announcement: a map is changing, so no statement may begin on its table. Table 0 stands for definitions.</summary>
    Change = 3,

    /// <summary>An announcement: rows of a global table are changing, so no statement may read it.</summary>
    Rows = 4,

    /// <summary>None may write some buckets of the table. It locks nothing, so a claim of <see cref="Writes"/> precedes it.</summary>
    Buckets = 5,
}

/// <param name="Id">Grows within a reign of the home, and differs from those of other reigns.</param>
/// <param name="First">With <paramref name="Last"/>, the range of a claim of <see cref="ClaimKind.Buckets"/>.</param>
internal readonly record struct Claim(long Id, ClaimKind Kind, uint SpaceId, int First = 0, int Last = 0)
{
    public static Claim Read(ref MsgPackReader reader) =>
        new(reader.ReadInt64(), (ClaimKind)reader.ReadInt64(), reader.ReadUInt32(), (int)reader.ReadInt64(), (int)reader.ReadInt64());

    public void Write(MsgPackWriter body)
    {
        foreach (long number in (ReadOnlySpan<long>)[Id, (long)Kind, SpaceId, First, Last])
        {
            body.WriteInt64(number);
        }
    }

    /// <param name="bucket">It may be <see cref="Sql.SpreadTable.AllBuckets"/>.</param>
    public bool Covers(uint spaceId, int bucket) =>
        spaceId == SpaceId && (bucket == Sql.SpreadTable.AllBuckets || (First <= bucket && bucket <= Last));
}

/// <summary>All that a holder has to know. Each state replaces the earlier ones, so none can be missed.</summary>
/// <param name="Granted">The timestamp of the last ASK of this stream that was granted; null for none.</param>
/// <param name="Version">Changes whenever a claim ends. What its transaction has committed is acknowledged.</param>
/// <param name="Period">As the version, but it ignores the claims that only protect rows of global tables.</param>
/// <param name="LastClaim">The claims up to this one that are not listed have ended, or do not concern the holder.</param>
internal sealed record LeaseState(long? Granted, long Version, long Period, long LastClaim, IReadOnlyList<Claim> Claims)
{
    public static LeaseState Read(ReadOnlySpan<byte> body)
    {
        var reader = new MsgPackReader(body);
        long? granted = reader.TryReadNil() ? null : reader.ReadInt64();
        return new LeaseState(granted, reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64(), reader.ReadRest(Claim.Read));
    }

    public void Write(MsgPackWriter body)
    {
        body.WriteInt64OrNil(Granted);
        body.WriteInt64(Version);
        body.WriteInt64(Period);
        body.WriteInt64(LastClaim);
        foreach (Claim claim in Claims)
        {
            claim.Write(body);
        }
    }
}
