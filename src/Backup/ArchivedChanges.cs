using System.Globalization;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>What a transaction did, for a person who looks for a mistake.</summary>
public sealed record ArchivedChange(long FirstLsn, long LastLsn, DateTimeOffset Time, string Text);

/// <summary>Lists the transactions behind a backup. Tables are named as far as the backup and the log name them.</summary>
/// <param name="keys">Open what is encrypted; where they ask for signatures, what is not signed is left out.</param>
public sealed class ArchivedChanges(IFileSystem files, BackupManifest backup, IReadOnlyList<string> archives, BackupKeys? keys = null)
{
    private readonly UnsealedFiles source = new(files, keys ?? BackupKeys.None);
    private readonly Dictionary<uint, string> names = backup.Tables.ToDictionary(table => table.Id, table => table.Name);

    /// <summary>Those of a cluster from a moment on; null when no backup of a shelf leads to any.</summary>
    public static ArchivedChanges? Of(IFileSystem files, string shelf, IReadOnlyList<string> archives, ShelfClusters clusters, BackedCluster cluster, DateTimeOffset from, BackupKeys keys)
    {
        IReadOnlyList<ShelvedBackup> leading = clusters.LeadingTo(cluster, ArchiveIndex.Read(new UnsealedFiles(files, BackupKeys.None), archives, cluster.Uuid));
        return (leading.FirstOrDefault(backup => backup.Manifest!.Moment <= from) ?? leading.LastOrDefault()) is { } begin
            ? After(files, shelf, archives, begin, cluster, keys)
            : null;
    }

    /// <summary>Those after each backup that leads to the moments of a cluster, the newest backup first.</summary>
    public static IEnumerable<ArchivedChanges> AfterEach(
        IFileSystem files, string shelf, IReadOnlyList<string> archives, ShelfClusters clusters, BackedCluster cluster, BackupKeys keys) =>
        clusters.LeadingTo(cluster, ArchiveIndex.Read(new UnsealedFiles(files, BackupKeys.None), archives, cluster.Uuid))
            .Select(begin => After(files, shelf, archives, begin, cluster, keys));

    private static ArchivedChanges After(
        IFileSystem files, string shelf, IReadOnlyList<string> archives, ShelvedBackup begin, BackedCluster cluster, BackupKeys keys)
    {
        string directory = Path.Combine(shelf, begin.Name);
        try
        {
            return new ArchivedChanges(files, BackupManifest.Read(files, directory, keys), archives, keys) { Cluster = cluster.Uuid, Directory = directory }; // read anew: with the names of its tables
        }
        catch (InvalidDataException refused)
        {
            throw new BackupException($"{directory}: {refused.Message}");
        }
    }

    /// <summary>What could not be read, one finding a line; complete when all was given.</summary>
    public IReadOnlyList<string> Damage { get; private set; } = [];

    /// <summary>Whose log it is, where that is another cluster, which goes on from the backup's.</summary>
    public Guid Cluster { get; init; } = backup.ClusterUuid;

    /// <summary>The backup that the transactions follow.</summary>
    public BackupManifest Backup => backup;

    /// <summary>Its directory, which <see cref="LoadCatalog"/> needs.</summary>
    public string Directory { get; init; } = "";

    /// <summary>Is given each transaction, and tells what that did to objects other than tables: this assembly does not know them.</summary>
    public Func<LogTransaction, IEnumerable<string>>? OtherDefinitions { get; set; }

    /// <summary>The system spaces before the first transaction.</summary>
    public ReplayedRows LoadCatalog(CancellationToken cancel) => BackedCatalog.Load(files, Directory, keys ?? BackupKeys.None, cancel);

    /// <summary>In the order of the log.</summary>
    public IEnumerable<ArchivedChange> Read()
    {
        ArchiveIndex archive = ArchiveIndex.Read(source, archives, Cluster);
        using var cursor = new ArchiveCursor(source, archive, backup.Place);
        while (Next(cursor) is { } change)
            yield return change;
        Damage = archive.Damage;
    }

    private ArchivedChange? Next(ArchiveCursor cursor)
    {
        while (cursor.MoveNext(out LogTransaction transaction))
        {
            if (transaction.Rows is not [{ Body: var body }] || !SchemaKeys.IsNews(body.SpaceId, transaction.Block.Bytes(body.Tuple)))
                return new ArchivedChange(transaction.Rows[0].Header.Lsn, cursor.Place.Lsn, cursor.Time!.Value, Describe(transaction));
        }
        return null;
    }

    private string Describe(in LogTransaction transaction)
    {
        var definitions = new List<string>(OtherDefinitions?.Invoke(transaction) ?? []);
        var counts = new SortedDictionary<uint, (int Inserted, int Changed, int Deleted)>();
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            RowBody body = row.Body;
            ReadOnlySpan<byte> tuple = transaction.Block.Bytes(body.Tuple.Exists ? body.Tuple : body.Key);
            if (body.SpaceId < SystemSpaces.FirstUserSpace)
            {
                if (Define(row.Header.Type, body.SpaceId, tuple) is { } definition)
                    definitions.Add(definition);
                continue;
            }
            (int inserted, int changed, int deleted) = counts.GetValueOrDefault(body.SpaceId);
            counts[body.SpaceId] = row.Header.Type switch
            {
                RequestType.Insert => (inserted + 1, changed, deleted),
                RequestType.Delete => (inserted, changed, deleted + 1),
                _ => (inserted, changed + 1, deleted),
            };
        }
        IEnumerable<string> rows = counts.Select(pair => $"{Name(pair.Key)}:{Count(pair.Value.Inserted, "inserted")}{Count(pair.Value.Changed, "changed")}{Count(pair.Value.Deleted, "deleted")}");
        return string.Join(", ", [.. definitions.Distinct(), .. rows]) is { Length: > 0 } text ? text : "system tables";
    }

    private static string Count(int rows, string what) => rows == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $" {rows} {what}");

    private string? Define(RequestType type, uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (SchemaKeys.RestorePoint(spaceId, tuple) is { } point)
            return $"RESTORE POINT \"{point}\"";
        if (spaceId is not (SystemSpaces.Space or SystemSpaces.Truncate))
            return null;
        var reader = new MsgPackReader(tuple);
        reader.ReadArrayHead();
        if (!reader.TryReadUInt32(out uint id) || id < SystemSpaces.FirstUserSpace)
            return null;
        if (spaceId == SystemSpaces.Truncate)
            return $"TRUNCATE {Name(id)}";
        if (type == RequestType.Delete)
            return $"DROP {Name(id)}";
        reader.Skip();
        names[id] = reader.ReadString();
        return $"{(type == RequestType.Insert ? "CREATE" : "ALTER")} {names[id]}";
    }

    private string Name(uint id) => names.GetValueOrDefault(id) ?? string.Create(CultureInfo.InvariantCulture, $"table {id}");
}
