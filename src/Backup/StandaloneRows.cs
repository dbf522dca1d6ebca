using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Makes the rows of a replicaset those of an instance that stands alone. Three things say who somebody is: the replicaset's UUID in <c>_schema</c>, its reigns there
/// (<c>pico:reign:*</c>, with <c>pico:home</c> of replicasets that follow another, and <c>pico:backup_log</c>, an LSN), and the members in <c>_cluster</c>. Which replicaset has which rows, and what several are about to commit
/// together (<c>pico:shards:*</c>, <c>pico:decided:*</c>, <c>pico:prepared:*</c>), means nothing to it either. Rows come in the order of a snapshot; one thread.
/// </summary>
/// <param name="former">The cluster whose rows these are, when another one will begin with them; null: they stay that one's.</param>
internal sealed class StandaloneRows(Guid instance, Guid replicaset, FormerCluster? former = null)
{
    private static readonly string[] Sharding = ["pico:shards:", "pico:decided:", "pico:prepared:", "pico:applied:", "pico:settled:"];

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
        string key = KeyOf(tupleOrKey);
        return IsReplicaset(key) || IsHistory(key);
    }

    /// <summary>A row of <c>_schema</c> that comes before this one: it names the clusters that the next one goes on from. Null where there is none.</summary>
    public byte[]? Before(uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (isTold || spaceId < SystemSpaces.Schema || (spaceId == SystemSpaces.Schema && string.CompareOrdinal(KeyOf(tuple), FormerCluster.Key) < 0))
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
        string key = KeyOf(tuple);
        if (IsReplicaset(key))
            own = Row(writer => writer.WriteString(key), replicaset);
        return !IsHistory(key) && (KeepsSharding || !IsSharding(key)) && (former is null || key != FormerCluster.Key);
    }

    private static bool IsReplicaset(string key) => key is "cluster" or "replicaset_uuid";

    private static bool IsHistory(string key) => key is "pico:home" or "pico:backup_log" or "pico:news" or ClusterMark.Key || key.StartsWith("pico:reign:", StringComparison.Ordinal);

    private static bool IsSharding(string key) => Array.Exists(Sharding, prefix => key.StartsWith(prefix, StringComparison.Ordinal));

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
