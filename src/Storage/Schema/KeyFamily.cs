using System.Text;

namespace Picodata.Storage;

/// <summary>What the rows of a <see cref="KeyFamily"/> describe. This decides where they are copied to.</summary>
public enum KeySubject
{
    /// <summary>Definitions of the whole cluster. Every replicaset gets them, and every restore keeps them.</summary>
    Definitions,

    /// <summary>Announcements. Every replicaset gets them, and a restore leaves them out.</summary>
    Announcements,

    /// <summary>The UUID of a replicaset. A restore replaces it.</summary>
    Identity,

    /// <summary>Positions in the logs of a replicaset. A restore leaves them out.</summary>
    Positions,

    /// <summary>Bucket maps and transactions over several replicasets. A restore into one replicaset leaves them out.</summary>
    Sharding,

    /// <summary>Other state of one replicaset. A restore keeps it.</summary>
    LocalState,
}

/// <summary>
/// The table of the keys of <c>_schema</c>. Replication to other replicasets, backups and restores treat a row as its family says.
///
/// 1. A key is spelled here and nowhere else. The keys under <see cref="Catalog"/> are spelled in the SQL engine's table of kinds.
/// 2. A text that ends with a colon or an underscore is a prefix. Any other text is a whole key.
/// 3. A key belongs to the first family that matches it.
/// </summary>
public sealed class KeyFamily
{
    private static readonly List<KeyFamily> Families = [];

    private readonly byte[] bytes;
    private readonly bool isPrefix;

    private KeyFamily(string text, KeySubject subject, bool isBookkeeping = false)
    {
        (Text, Subject, IsBookkeeping) = (text, subject, isBookkeeping);
        (bytes, isPrefix) = (Encoding.UTF8.GetBytes(text), text is "" or [.., ':' or '_']);
        Families.Add(this);
    }

    public static KeyFamily Prepared { get; } = new("pico:prepared:", KeySubject.Sharding, isBookkeeping: true);

    public static KeyFamily Decided { get; } = new("pico:decided:", KeySubject.Sharding, isBookkeeping: true);

    public static KeyFamily Applied { get; } = new("pico:applied:", KeySubject.Sharding, isBookkeeping: true);

    public static KeyFamily Settled { get; } = new("pico:settled:", KeySubject.Sharding, isBookkeeping: true);

    /// <summary>The last transaction that has moved rows to or from a replicaset other than the home.</summary>
    public static KeyFamily LastMove { get; } = new("pico:moved", KeySubject.Sharding, isBookkeeping: true);

    /// <summary>The home sends a map to the other replicasets if it has a fifth field (<see cref="GlobalRows"/>).</summary>
    public static KeyFamily BucketMap { get; } = new("pico:shards:", KeySubject.Sharding);

    public static KeyFamily Mark { get; } = new("pico:mark", KeySubject.Positions, isBookkeeping: true);

    public static KeyFamily Reign { get; } = new("pico:reign:", KeySubject.Positions, isBookkeeping: true);

    public static KeyFamily BackupLog { get; } = new("pico:backup_log", KeySubject.Positions, isBookkeeping: true);

    /// <summary>The position at which the members of a replicaset last compared their rows.</summary>
    public static KeyFamily Comparison { get; } = new("pico:compare", KeySubject.Positions, isBookkeeping: true);

    /// <summary>The index whose tree the members of a replicaset build ahead (<see cref="AnnouncedIndexes"/>).</summary>
    public static KeyFamily IndexDraft { get; } = new("pico:draft", KeySubject.Positions, isBookkeeping: true);

    /// <summary>The position in the home's log up to which a replicaset has the global rows.</summary>
    public static KeyFamily HomePosition { get; } = new("pico:home", KeySubject.Positions);

    public static KeyFamily News { get; } = new("pico:news", KeySubject.Announcements, isBookkeeping: true);

    public static KeyFamily BackupSecond { get; } = new("pico:backup", KeySubject.LocalState, isBookkeeping: true);

    public static KeyFamily RestorePoint { get; } = new("pico:restore_point", KeySubject.LocalState, isBookkeeping: true);

    public static KeyFamily FormerClusters { get; } = new("pico:continues", KeySubject.LocalState, isBookkeeping: true);

    /// <summary>A standby cluster's position in the logs of its source, and the source's bucket maps there.</summary>
    public static KeyFamily Standby { get; } = new("pico:standby:", KeySubject.LocalState, isBookkeeping: true);

    /// <summary>The first row of a transaction that PREPARE TRANSACTION has named.</summary>
    public static KeyFamily NamedTransaction { get; } = new("pico:xact:", KeySubject.LocalState);

    /// <summary>The further rows of such a transaction.</summary>
    public static KeyFamily NamedTransactionPart { get; } = new("pico:xact_", KeySubject.LocalState);

    /// <summary>Matches all keys above, and those that a later version adds beside them.</summary>
    public static KeyFamily Operational { get; } = new("pico:", KeySubject.LocalState);

    /// <summary>The SQL catalog. A new kind of catalog object is therefore replicated and backed up without an entry here.</summary>
    public static KeyFamily Catalog { get; } = new("sql:", KeySubject.Definitions);

    /// <summary>Tarantool 2 keeps the UUID of the replicaset under this key.</summary>
    public static KeyFamily Cluster { get; } = new("cluster", KeySubject.Identity);

    /// <summary>Tarantool 3 keeps it under this key.</summary>
    public static KeyFamily ReplicasetUuid { get; } = new("replicaset_uuid", KeySubject.Identity);

    public static KeyFamily FormatVersion { get; } = new("version", KeySubject.LocalState);

    public static KeyFamily LastSpaceId { get; } = new("max_id", KeySubject.Definitions);

    /// <summary>Keys that another program has written.</summary>
    public static KeyFamily Foreign { get; } = new("", KeySubject.Definitions);

    public static IReadOnlyList<KeyFamily> All => Families;

    /// <summary>The key, or the prefix of the keys.</summary>
    public string Text { get; }

    public KeySubject Subject { get; }

    /// <summary>True when a transaction that writes only such rows changes nothing that a restore needs.</summary>
    public bool IsBookkeeping { get; }

    /// <summary>True when the home sends all its rows to the other replicasets.</summary>
    public bool IsGlobal => Subject is KeySubject.Definitions or KeySubject.Announcements;

    /// <param name="key">The first field of a row, in UTF-8.</param>
    public static KeyFamily Of(ReadOnlySpan<byte> key)
    {
        int index = 0;
        while (!Families[index].Matches(key))
        {
            index++;
        }

        return Families[index];
    }

    public bool Matches(ReadOnlySpan<byte> key) => isPrefix ? key.StartsWith(bytes) : key.SequenceEqual(bytes);

    public bool Matches(string key) => isPrefix ? key.StartsWith(Text, StringComparison.Ordinal) : key == Text;

    public override string ToString() => Text;
}
