using System.Text.Json;
using System.Text.Json.Serialization;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>
/// The part of a backup that a replicaset other than the home has written (docs/reference/backup-format.md). Its files stand beside the
/// home's,
/// and their names begin with the replicaset's UUID. It has a snapshot, or the log since the part in the backup's parent.
/// </summary>
/// <param name="TableIds">The tables of which the replicaset had buckets. The part holds its rows of these.</param>
public sealed record BackedPart(string Replicaset, Guid Uuid, long Term, long TermStart, long Lsn, IReadOnlyList<uint> TableIds)
{
    /// <summary>Follows the prefix in the name of the file with the part's counts and fingerprints.</summary>
    internal const string TablesName = "tables.json";

    /// <summary>The bytes that the replicaset's rows and indexes took in memory. 0 if that is not known.</summary>
    public long Memory { get; init; }

    [JsonIgnore]
    public LogPlace Place => new(Term, TermStart, Lsn);

    /// <summary>The beginning of the names of a replicaset's files.</summary>
    internal static string PrefixOf(Guid replicaset) => $"{replicaset:D}_";

    internal static bool IsOfPart(BackedFile file) => file.Name.IndexOf('_', StringComparison.Ordinal) == PrefixOf(Guid.Empty).Length - 1;

    /// <summary>Returns null if the part continues that of the backup's parent.</summary>
    internal string? SnapshotIn(BackupLink backup) => backup.Manifest.Files.Select(file => file.Name)
        .Where(name => name.StartsWith(PrefixOf(Uuid), StringComparison.Ordinal) && name.EndsWith(".snap", StringComparison.Ordinal))
        .Select(name => Path.Combine(backup.Directory, name))
        .FirstOrDefault();

    /// <summary>The counts and fingerprints of its rows.</summary>
    internal IReadOnlyList<BackedTable> TablesIn(IFileSystem files, BackupLink backup)
    {
        string path = Path.Combine(backup.Directory, PrefixOf(Uuid) + TablesName);
        try
        {
            return JsonSerializer.Deserialize(BackupManifest.ReadWhole(files, path), ManifestJson.Default.IReadOnlyListBackedTable)!;
        }
        catch (JsonException unreadable)
        {
            throw new CorruptionException("BAD_TABLES", path, -1, "a list of tables", unreadable.Message, "use another copy of the backup");
        }
    }
}
