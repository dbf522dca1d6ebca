using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// The file <c>marks</c> in a run of the home's archive: a selection of the marks in its logs. It lets <see cref="RecoveryWindow"/> say
/// what can be restored without reading the logs or having their key. A restore does not use it. Used by one thread.
/// </summary>
internal sealed class MarkNotes
{
    public const string FileName = "marks";

    /// <summary>So many of the newest marks are kept, and about as many for each doubling of the age.</summary>
    private const int Recent = 8;

    private readonly List<Entry> kept = [];
    private long count;
    private long written;

    /// <summary>Returns nothing if the file is missing or torn.</summary>
    public static IReadOnlyList<ClusterMark> Read(IFileSystem files, string run)
    {
        try
        {
            byte[] text = BackupManifest.ReadWhole(files, Path.Combine(run, FileName));
            return JsonSerializer.Deserialize(text, MarkJson.Default.ClusterMarkArray) ?? [];
        }
        catch (Exception unreadable) when (unreadable is FileNotFoundException or JsonException or InvalidDataException)
        {
            return [];
        }
    }

    /// <summary>The marks on both sides of a change of the replicasets are always kept.</summary>
    public void Add(ClusterMark mark)
    {
        bool isChange = kept.Count == 0 || !NamesOf(kept[^1].Mark).SequenceEqual(NamesOf(mark));
        if (isChange && kept.Count > 0)
        {
            kept[^1] = kept[^1] with { Stays = true };
        }

        kept.Add(new Entry(mark, ++count, isChange));
        kept.RemoveAll(entry => !entry.Stays && entry.Number % (1L << BitOperations.Log2((ulong)(count - entry.Number) / Recent)) != 0);
    }

    /// <summary>Replaces the file if there are new marks. It costs no sync.</summary>
    public void Write(IFileSystem files, string run)
    {
        if (written == count)
        {
            return;
        }

        string path = Path.Combine(run, FileName), working = BackupPath.IsInBucket(run) ? path : path + LogFileName.InProgress;
        using (IFile file = files.Create(working))
        {
            file.Write(0, JsonSerializer.SerializeToUtf8Bytes([.. kept.Select(entry => entry.Mark)], MarkJson.Default.ClusterMarkArray));
            if (working == path)
            {
                file.Sync();
            }
        }

        if (working != path)
        {
            files.Rename(working, path);
        }

        written = count;
    }

    private static IEnumerable<string> NamesOf(ClusterMark mark) => [.. mark.Parts.Select(part => part.Replicaset), "", .. mark.Absent];

    private sealed record Entry(ClusterMark Mark, long Number, bool Stays);
}

[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(ClusterMark[]))]
internal sealed partial class MarkJson : JsonSerializerContext;
