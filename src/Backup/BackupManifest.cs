using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>
/// What a backup holds: the file <c>manifest.json</c>, specified in docs/reference/backup-format.md. A directory with it is a whole backup, one without is none.
/// The line before the last is the SHA-256 of all bytes before that line.
/// </summary>
public sealed record BackupManifest
{
    public const string FileName = InstanceData.ManifestFile;

    /// <summary>A signature of the manifest, where a key was configured.</summary>
    public const string SignatureName = FileName + ".sig";

    /// <summary>Holds the tables of an encrypted backup.</summary>
    internal const string TablesName = "tables.json";

    /// <summary>The manifest while it is written.</summary>
    internal const string InProgress = FileName + ".inprogress";

    /// <summary>A file that stands beside the others until the backup is complete: the UUID of the instance that makes it.</summary>
    internal const string Mark = "unfinished";

    /// <summary>This program reads this format and all before. It writes it for backups with parts, and for partial ones.</summary>
    public const int KnownFormat = 3;

    /// <summary>The format of all other backups, which 0.2.0 reads too.</summary>
    internal const int PlainFormat = 2;

    private const string SumStart = "  \"manifest_sha256\": \"", SumEnd = "\"\n}\n";
    private const int SumLength = 64, MaxLength = 256 << 20;

    /// <summary>Null in manifests without the member.</summary>
    private readonly IReadOnlyList<FormerCluster>? continues;

    public int Format { get; init; } = PlainFormat;

    public required string Name { get; init; }

    /// <summary>Version of the program that made it.</summary>
    public required string Version { get; init; }

    /// <summary>Tells builds of one version apart: SHA-256 over the program's files (docs/reference/backup-format.md). Null in older backups.</summary>
    public string? ProgramSha256 { get; init; }

    /// <summary>The moment whose rows it holds.</summary>
    public required DateTimeOffset Moment { get; init; }

    public required string ClusterName { get; init; }

    public required Guid ClusterUuid { get; init; }

    /// <summary>The instance that made it.</summary>
    public required string Instance { get; init; }

    /// <summary>Replicaset whose log it is cut from.</summary>
    public required string Replicaset { get; init; }

    /// <summary>Others that had rows of spread tables: these are in it too.</summary>
    public IReadOnlyList<string> OtherReplicasets { get; init; } = [];

    /// <summary>What the other replicasets have written. None in backups of versions before 0.3.0: their snapshot has all rows.</summary>
    public IReadOnlyList<BackedPart> Parts { get => field ?? []; init; }

    /// <summary>Replicasets that held rows and could not be reached. With any of them the backup is partial.</summary>
    public IReadOnlyList<string> MissingReplicasets { get => field ?? []; init; }

    /// <summary>Clusters that this one goes on from, the one that it was made of first. None in backups of versions that did not know.</summary>
    public IReadOnlyList<FormerCluster> Continues
    {
        get => continues ?? [];
        init => continues = value;
    }

    /// <summary>Position of the cut in that log: everything up to it is in, nothing behind it.</summary>
    public long Lsn { get; init; }

    /// <summary>Term of the row at that position: with the term's start and the cluster's UUID it tells to which history the LSN belongs. Null in backups of versions that did not archive.</summary>
    public long? Term { get; init; }

    /// <summary>LSN of that term's first row.</summary>
    public long TermStart { get; init; }

    /// <summary>The backup that this one continues: it holds the log since that one's cut. Null for a full one, which holds all rows.</summary>
    public ParentBackup? Parent { get; init; }

    /// <summary>Null: nothing is encrypted.</summary>
    public BackupEncryption? Encryption { get; init; }

    /// <summary>Null in backups of versions before 0.3.0.</summary>
    public BackupOmissions? Omitted { get; init; }

    public IReadOnlyList<BackedFile> Files { get; init; } = [];

    public IReadOnlyList<BackedTable> Tables { get; init; } = [];

    public IReadOnlyList<BackedInstance> Instances { get; init; } = [];

    /// <summary>SHA-256 of what was read, as its own last line has it: names this backup and no other. Empty before it was written.</summary>
    [JsonIgnore]
    public string Sha256 { get; init; } = "";

    [JsonIgnore]
    public long Bytes => Files.Sum(file => file.Length);

    [JsonIgnore]
    public LogPlace Place => new(Term ?? -1, TermStart, Lsn);

    [JsonIgnore]
    public long Rows => Tables.Sum(table => table.Rows);

    [JsonIgnore]
    public bool IsPartial => MissingReplicasets.Count > 0;

    /// <summary>The home's snapshot has the rows of other replicasets too, so no log continues it.</summary>
    [JsonIgnore]
    public bool IsMerged => OtherReplicasets.Count > 0 && Parts.Count == 0;

    /// <summary>Estimates the memory that the rows of the other replicasets take. One without a figure counts as much as the home.</summary>
    public long MemoryElsewhere(long atHome) => IsMerged ? atHome * OtherReplicasets.Count : Parts.Sum(part => part.Memory > 0 ? part.Memory : atHome);

    /// <summary>Its positions, as a mark has them.</summary>
    internal ClusterMark Cut => new(
        Moment, Place, [.. Parts.Where(part => part.TableIds.Count > 0).Select(part => new MarkedPart(part.Replicaset, part.Uuid, part.Place))], MissingReplicasets);

    internal BackedPart? PartOf(Guid replicaset) => Parts.FirstOrDefault(part => part.Uuid == replicaset);

    internal byte[] Encode()
    {
        string text = JsonSerializer.Serialize(this, ManifestJson.Default.BackupManifest).ReplaceLineEndings("\n");
        byte[] body = Encoding.UTF8.GetBytes(text[..text.LastIndexOf('\n')] + ",\n");
        return [.. body, .. Encoding.ASCII.GetBytes(SumStart + Convert.ToHexStringLower(SHA256.HashData(body)) + SumEnd)];
    }

    /// <summary>
    /// Reads a backup's manifest; the tables of an encrypted one only when the keys open it. Throws <see cref="InvalidDataException"/> when it is not as it was written, or not signed as the keys ask for, <see cref="IOException"/> when it is not there.
    /// </summary>
    public static BackupManifest Read(IFileSystem files, string directory, BackupKeys? keys = null)
    {
        byte[] bytes = ReadWhole(files, Path.Combine(directory, FileName));
        BackupManifest manifest = Decode(bytes);
        keys?.Require(files, directory, bytes);
        return manifest.Encryption is null || keys?.Open(manifest) is null ? manifest : manifest with { Tables = ReadTables(new UnsealedFiles(files, keys), directory) };
    }

    private static IReadOnlyList<BackedTable> ReadTables(UnsealedFiles files, string directory)
    {
        try
        {
            return JsonSerializer.Deserialize(ReadWhole(files, Path.Combine(directory, TablesName)), ManifestJson.Default.IReadOnlyListBackedTable)!;
        }
        catch (Exception damaged) when (damaged is CorruptionException or JsonException or FileNotFoundException)
        {
            throw new InvalidDataException($"{TablesName}: {damaged.Message}", damaged);
        }
    }

    /// <summary>For a file that tells itself how it is encrypted.</summary>
    internal static byte[] EncodeKeys(BackupEncryption? encryption) => JsonSerializer.SerializeToUtf8Bytes(encryption, ManifestJson.Default.BackupEncryption!);

    /// <summary>Throws <see cref="JsonException"/>.</summary>
    internal static BackupEncryption? DecodeKeys(ReadOnlySpan<byte> bytes) => JsonSerializer.Deserialize(bytes, ManifestJson.Default.BackupEncryption);

    internal byte[] EncodeTables() => JsonSerializer.SerializeToUtf8Bytes(Tables, ManifestJson.Default.IReadOnlyListBackedTable);

    /// <summary>A file that is no larger than a manifest may be.</summary>
    internal static byte[] ReadWhole(IFileSystem files, string path)
    {
        using IFile file = files.OpenRead(path);
        if (file.Length > MaxLength)
            throw new InvalidDataException($"{Path.GetFileName(path)}: the file is too large ({file.Length} bytes)");
        byte[] bytes = new byte[file.Length];
        return bytes[..file.Read(0, bytes)];
    }

    internal static BackupManifest Decode(ReadOnlySpan<byte> bytes)
    {
        int body = bytes.Length - SumStart.Length - SumLength - SumEnd.Length;
        if (body < 0 || !bytes[body..].StartsWith(Encoding.ASCII.GetBytes(SumStart)) || !bytes.EndsWith(Encoding.ASCII.GetBytes(SumEnd)))
            throw new InvalidDataException($"{FileName}: it does not end with its own checksum: it was truncated or edited");
        string kept = Encoding.ASCII.GetString(bytes.Slice(body + SumStart.Length, SumLength)), found = Convert.ToHexStringLower(SHA256.HashData(bytes[..body]));
        if (kept != found)
            throw new InvalidDataException($"{FileName}: it was changed after it was written (SHA-256 {found} instead of {kept})");
        try
        {
            BackupManifest manifest = JsonSerializer.Deserialize(bytes, ManifestJson.Default.BackupManifest)!;
            return manifest.Format is > 0 and <= KnownFormat
                ? manifest with { Sha256 = kept }
                : throw new InvalidDataException($"{FileName}: format {manifest.Format} is not known to this program, which reads up to {KnownFormat}: use picodata {manifest.Version} or newer");
        }
        catch (JsonException unreadable)
        {
            throw new InvalidDataException($"{FileName}: {unreadable.Message}", unreadable);
        }
    }
}

/// <summary>The backup that an incremental one continues; it stands beside it.</summary>
/// <param name="Name">Its name, which is that of its directory.</param>
/// <param name="ManifestSha256">What the last line of its manifest says.</param>
public sealed record ParentBackup(string Name, string ManifestSha256);

/// <summary>A file of a backup.</summary>
/// <param name="Sha256">In hexadecimal digits, lower case, as <c>sha256sum</c> prints it.</param>
public sealed record BackedFile(string Name, long Length, string Sha256);

/// <summary>A table's rows at the cut; tables without rows are not in the list.</summary>
/// <param name="Id">Id of its space.</param>
/// <param name="Fingerprint">See <see cref="Storage.RowSum"/>.</param>
public sealed record BackedTable(uint Id, string Name, long Rows, string Fingerprint);

/// <summary>An instance that the cluster had.</summary>
/// <param name="Configuration">File of the backup with its configuration; null when it could not be asked.</param>
public sealed record BackedInstance(string Name, Guid Uuid, string Replicaset, string Tier, string? Configuration);

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, WriteIndented = true)]
[JsonSerializable(typeof(BackupManifest))]
[JsonSerializable(typeof(IReadOnlyList<BackedTable>))]
[JsonSerializable(typeof(BackupEncryption))]
internal sealed partial class ManifestJson : JsonSerializerContext;
