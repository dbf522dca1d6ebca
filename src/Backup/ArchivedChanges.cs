using System.Globalization;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Lists the transactions of the home's log after a backup. Tables are named as far as the backup and the log name them.</summary>
/// <param name="keys">Open what is encrypted; where they ask for signatures, what is not signed is left out.</param>
public sealed class ArchivedChanges(IFileSystem files, BackupManifest backup, IReadOnlyList<string> archives, BackupKeys? keys = null)
{
    private readonly UnsealedFiles source = new(files, keys ?? BackupKeys.None);
    private readonly Dictionary<uint, string> names = backup.Tables.ToDictionary(table => table.Id, table => table.Name);

    /// <summary>Those of a cluster from a moment on; null when no backup of a shelf leads to any.</summary>
    public static ArchivedChanges? Of(IFileSystem files, string shelf, IReadOnlyList<string> archives, ShelfClusters clusters, BackedCluster cluster, DateTimeOffset from, BackupKeys keys)
    {
        ArchiveIndex log = ArchiveIndex.Read(new UnsealedFiles(files, BackupKeys.None), archives, cluster.Uuid);
        IReadOnlyList<ShelvedBackup> leading = clusters.LeadingTo(cluster, log);

        // A recovery may have replaced the home's logs by a snapshot. The former cluster's backups then lead to none of the new commits.
        bool IsFollowed(BackupManifest one) => one.ClusterUuid == cluster.Uuid || log.After(one.Place) is not null;
        leading = leading.Where(backup => IsFollowed(backup.Manifest!)).ToArray() is [_, ..] followed ? followed : leading;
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

    /// <summary>True if reading has stopped at a gap, with later transactions in the archive. Set when the reading ends.</summary>
    internal bool HasGap { get; private set; }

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
    public IEnumerable<ArchivedChange> Read() => ReadWithMarks().Where(change => change.Mark is null);

    /// <inheritdoc cref="Read"/>
    internal IEnumerable<ArchivedChange> ReadWithMarks()
    {
        ArchiveIndex archive = ArchiveIndex.Read(source, archives, Cluster);
        long end = archive.End;
        using var cursor = new ArchiveCursor(source, archive, backup.Place);
        while (Next(cursor) is { } change)
            yield return change;
        HasGap = cursor.Place.Lsn < end;
        string gap = $"the transactions after LSN {cursor.Place.Lsn}: the archive has a gap there. Those after a later backup need --from";
        Damage = HasGap ? [.. archive.Damage, gap] : archive.Damage;
    }

    /// <summary>What a transaction of any replicaset did to the rows of tables.</summary>
    internal ArchivedChange DescribeRows(in LogTransaction transaction, long lsn, DateTimeOffset time)
    {
        var counts = new SortedDictionary<uint, (int Inserted, int Changed, int Deleted)>();
        Guid? shared = null;
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            RowBody body = row.Body;
            if (body.SpaceId < SystemSpaces.FirstUserSpace)
            {
                shared ??= SchemaKeys.SharedTransaction(body.SpaceId, transaction.Block.Bytes(body.Tuple.Exists ? body.Tuple : body.Key));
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
        TableChange[] tables = [.. counts.Select(pair => new TableChange(Name(pair.Key), pair.Value.Inserted, pair.Value.Changed, pair.Value.Deleted))];
        return new ArchivedChange(lsn, lsn, time, [], tables) { Transaction = shared };
    }

    private ArchivedChange? Next(ArchiveCursor cursor)
    {
        while (cursor.MoveNext(out LogTransaction transaction))
        {
            LogRow first = transaction.Rows[0];
            ReadOnlySpan<byte> tuple = transaction.Block.Bytes(first.Body.Tuple.Exists ? first.Body.Tuple : first.Body.Key);
            bool forgetsDecisions = first.Header.Type == RequestType.Delete && SchemaKeys.Decision(first.Body.SpaceId, tuple) is not null;
            if (forgetsDecisions || (transaction.Rows.Length == 1 && SchemaKeys.IsNews(first.Body.SpaceId, tuple)))
                continue;
            List<string> definitions = Definitions(transaction);
            return DescribeRows(transaction, cursor.Place.Lsn, cursor.Time!.Value) with { FirstLsn = first.Header.Lsn, Definitions = definitions, Mark = ClusterMark.Read(first.Body.SpaceId, tuple) };
        }
        return null;
    }

    private List<string> Definitions(in LogTransaction transaction)
    {
        var definitions = new List<string>(OtherDefinitions?.Invoke(transaction) ?? []);
        foreach (ref readonly LogRow row in transaction.Rows)
        {
            RowBody body = row.Body;
            if (body.SpaceId < SystemSpaces.FirstUserSpace && Define(row.Header.Type, body.SpaceId, transaction.Block.Bytes(body.Tuple.Exists ? body.Tuple : body.Key)) is { } definition)
                definitions.Add(definition);
        }
        return [.. definitions.Distinct()];
    }

    private string? Define(RequestType type, uint spaceId, ReadOnlySpan<byte> tuple)
    {
        if (SchemaKeys.RestorePoint(spaceId, tuple) is { } point)
            return $"RESTORE POINT \"{point}\"";
        if (SchemaKeys.Map(spaceId, tuple) is var (table, _))
            return $"BUCKETS OF {Name(table)}";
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
