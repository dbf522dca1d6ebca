using System.Text.Json.Serialization;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>What the home asks of a replicaset that writes a part. Sent as JSON.</summary>
/// <param name="Directory">The backup's directory, as the home's primary sees it.</param>
/// <param name="Mark">The content of the file <c>unfinished</c> there. A replicaset that finds it shares the directory.</param>
/// <param name="Since">The position of the replicaset's part in the parent backup; null for a snapshot.</param>
/// <param name="DataKey">Null or empty if the backup is not encrypted.</param>
/// <param name="IsIncremental">The next backup is likely to need the log after this one.</param>
/// <param name="IsCopyOnly">See <see cref="BackupOrder.IsCopyOnly"/>.</param>
internal sealed record PartOrder(
    string Directory, byte[] Mark, DateTimeOffset Moment, IReadOnlyList<uint> TableIds, LogPlace? Since, byte[]? DataKey,
    bool IsIncremental, bool IsCopyOnly);

/// <summary>What a replicaset has written. Sent as JSON.</summary>
/// <param name="WhyFull">Why the part is a snapshot although the order named a parent.</param>
/// <param name="Memory">See <see cref="BackedPart.Memory"/>.</param>
/// <param name="ArchiveProtection">See <see cref="PartWriter.ArchiveProtection"/>.</param>
internal sealed record PartResult(
    IReadOnlyList<BackedFile> Files, IReadOnlyList<BackedTable> Tables, string? WhyFull, long Memory, string? ArchiveProtection);

/// <summary>
/// The first byte of a message from a replicaset that writes a part. The messages about files are sent only if the backup's directory
/// is not shared. One file is open at a time.
/// </summary>
internal enum PartMessage : byte
{
    /// <summary>The name of a new file follows.</summary>
    Create = 1,

    /// <summary>The next bytes of the file follow.</summary>
    Write = 2,

    /// <summary>The most bytes that the file will have follow, as a 64-bit number.</summary>
    Reserve = 3,

    Sync = 4,

    /// <summary>The name of a file that is not needed follows.</summary>
    Delete = 5,

    /// <summary>Two 64-bit numbers follow: the bytes of rows that were read, and of all rows.</summary>
    Progress = 6,

    /// <summary>The <see cref="PartResult"/> follows.</summary>
    Done = 7,
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(PartOrder))]
[JsonSerializable(typeof(PartResult))]
internal sealed partial class PartJson : JsonSerializerContext;
