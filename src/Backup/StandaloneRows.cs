using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Makes the rows of a replicaset those of an instance that stands alone. The members in <c>_cluster</c> become this one instance, and each
/// row of <c>_schema</c> is kept, replaced or left out as its <see cref="KeySubject"/> says. Rows come in the order of a snapshot; one thread.
/// </summary>
/// <param name="former">The cluster whose rows these are, when another one will begin with them; null: they stay that one's.</param>
internal sealed class StandaloneRows(Guid instance, Guid replicaset, FormerCluster? former = null)
{
    private bool isRegistered, isTold = former is null;

    /// <summary>For the snapshot of one replicaset among several: its maps, decisions and prepared records stay.</summary>
    public bool KeepsSharding { get; init; }

    /// <summary>True for spaces whose rows are not the same in all copies of a backup.</summary>
    public static bool TellWhoSomebodyIs(uint spaceId) => spaceId is SystemSpaces.Schema or SystemSpaces.Cluster;

    /// <summary>True for rows of a log that an instance on its own does not take: they say who others are.</summary>
    /// <param name="tupleOrKey">The row, or its primary key.</param>
    public static bool IsLeftOut(uint spaceId, ReadOnlySpan<byte> tupleOrKey)
    {
        if (spaceId != SystemSpaces.Schema)
            return spaceId == SystemSpaces.Cluster;
        return FamilyOf(tupleOrKey).Subject is KeySubject.Identity or KeySubject.Positions or KeySubject.Announcements;
    }

    /// <summary>A row of <c>_schema</c> that comes before this one: it names the clusters that the next one goes on from. Null where there is none.</summary>
    public byte[]? Before(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (isTold || spaceId < SystemSpaces.Schema || (spaceId == SystemSpaces.Schema && string.CompareOrdinal(KeyOf(tuple), KeyFamily.FormerClusters.Text) < 0))
            return null;
        isTold = true;
        return FormerCluster.Row([former!, .. FormerCluster.Read(spaceId, tuple) ?? []]);
    }

    /// <summary>False for a row that is left out.</summary>
    public bool TryTranslate(uint spaceId, ReadOnlySpan<byte> tuple, out ReadOnlySpan<byte> own)
    {
        own = tuple;
        if (spaceId == SystemSpaces.Cluster)
        {
            own = Row(writer => writer.WriteInt64(1), instance);
            return !isRegistered && (isRegistered = true);
        }
        if (spaceId != SystemSpaces.Schema)
            return true;
        KeyFamily family = FamilyOf(tuple);
        if (family.Subject == KeySubject.Identity)
            own = Row(writer => writer.WriteString(family.Text), replicaset);
        return family.Subject switch
        {
            KeySubject.Positions or KeySubject.Announcements => false,
            KeySubject.Sharding => KeepsSharding,
            _ => former is null || family != KeyFamily.FormerClusters,
        };
    }

    private static KeyFamily FamilyOf(ReadOnlySpan<byte> tupleOrKey)
    {
        var reader = new MsgPackReader(tupleOrKey);
        reader.ReadArrayHead();
        return KeyFamily.Of(reader.ReadStringBytes());
    }

    private static string KeyOf(ReadOnlySpan<byte> tupleOrKey)
    {
        var reader = new MsgPackReader(tupleOrKey);
        reader.ReadArrayHead();
        return reader.ReadString();
    }

    private static byte[] Row(Action<MsgPackWriter> writeKey, Guid uuid)
    {
        var writer = new MsgPackWriter(64);
        writer.WriteArrayHead(2);
        writeKey(writer);
        writer.WriteString(uuid.ToString("D"));
        return writer.ToArray();
    }
}
