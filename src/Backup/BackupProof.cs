using System.Text.Json;
using System.Text.Json.Serialization;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>That a backup was restored on trial, and all of its rows were compared: the file <c>NAME.restored</c> beside it. Without it nobody has tried, or it was not noted; what was tried may have been damaged since.</summary>
/// <param name="At">When that was done.</param>
/// <param name="Seconds">How long it took.</param>
/// <param name="By">Name of the instance on whose machine.</param>
public sealed record BackupProof(DateTimeOffset At, double Seconds, string By)
{
    /// <summary>Endings of the file's name: <c>NAME.verified</c> says the same of reading every byte, which proves less.</summary>
    public const string Restored = ".restored", Verified = ".verified";

    private const int MaxLength = 1 << 16;

    /// <summary>What a verification has found; null when the backup was whole.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Damage { get; init; }

    public void Write(IFileSystem files, string backup, string ending = Restored)
    {
        Remove(files, backup, ending);
        using IFile file = files.Create(PathOf(backup, ending));
        file.Write(0, JsonSerializer.SerializeToUtf8Bytes(this, ProofJson.Default.BackupProof));
        file.Sync();
    }

    /// <summary>Null when there is none that can be read.</summary>
    public static BackupProof? Read(IFileSystem files, string backup, string ending = Restored)
    {
        if (!files.FileExists(PathOf(backup, ending)))
            return null;
        using IFile file = files.OpenRead(PathOf(backup, ending));
        byte[] bytes = new byte[Math.Min(file.Length, MaxLength)];
        try
        {
            return JsonSerializer.Deserialize(bytes.AsSpan(0, file.Read(0, bytes)), ProofJson.Default.BackupProof);
        }
        catch (JsonException)
        {
            return null; // it was cut off
        }
    }

    /// <summary>For backups that go.</summary>
    internal static void Remove(IFileSystem files, string backup)
    {
        Remove(files, backup, Restored);
        Remove(files, backup, Verified);
    }

    internal static void Remove(IFileSystem files, string backup, string ending)
    {
        if (files.FileExists(PathOf(backup, ending)))
            files.Delete(PathOf(backup, ending));
    }

    private static string PathOf(string backup, string ending) => Path.TrimEndingDirectorySeparator(backup) + ending;
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(BackupProof))]
internal sealed partial class ProofJson : JsonSerializerContext;
