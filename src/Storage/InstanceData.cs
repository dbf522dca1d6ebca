using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Recovery;

namespace Picodata.Storage;

/// <summary>What a directory says of the data in it, for whoever has not opened it: judged as its start judges.</summary>
public static class InstanceData
{
    /// <summary>Name of the file by which an instance knows its own directory again (<c>InstanceIdentity</c>).</summary>
    public const string IdentityFile = "identity";

    /// <summary>Name of the file that is there while an instance joins a cluster: what the directory holds then does not count.</summary>
    public const string JoinFile = "instance_uuid";

    /// <summary>Name of the file that makes a directory with a snapshot a backup (docs/reference/backup-format.md).</summary>
    public const string ManifestFile = "manifest.json";

    private const int MaxDepth = 24, MaxEntries = 20_000;

    /// <summary>True when there is a snapshot or a log, usable or not: a new instance must not begin here.</summary>
    public static bool IsIn(IFileSystem files, string directory) =>
        files.DirectoryExists(directory) && files.List(directory).Any(entry => !entry.IsDirectory && LogFileName.TryParse(entry.Name, out _, out _, out _));

    /// <summary>
    /// Throws <see cref="CorruptionException"/> where a start would refuse the directory for what the names and headers of its files tell.
    /// </summary>
    public static void Require(IFileSystem files, string directory)
    {
        InstanceDirectory found = InstanceDirectory.Read(files, directory, new RecoveryReport(forced: false, Microsoft.Extensions.Logging.Abstractions.NullLogger.Instance));
        if (found.NewestSnapshot() is not { } snapshot)
        {
            RequireNoneBelow(files, directory);
        }
        else if (LogChain.MissingEnd(snapshot, found.Logs, found.Marks, found.HasServed) is { } missing)
        {
            throw missing;
        }
    }

    /// <summary>
    /// Refuses a directory without data of its own that has an instance's data somewhere below: backup programs restore a directory with its whole path. Whoever joins a cluster is let through.
    /// </summary>
    public static void RequireNoneBelow(IFileSystem files, string directory)
    {
        if (!files.FileExists(Path.Combine(directory, JoinFile)) && FindBelow(files, directory) is { } found)
        {
            throw new CorruptionException(
                DamageKinds.NoSnapshot, directory, -1, "an instance's data, or an empty directory", $"an instance's data in {found}",
                $"start it with --instance-dir {found}; to create a new instance, choose an empty directory");
        }
    }

    /// <summary>The nearest directory below that holds an instance's snapshots; null when there is none, or when the search would take too long. Backups do not count.</summary>
    public static string? FindBelow(IFileSystem files, string directory)
    {
        var next = new Queue<(string Path, int Depth)>([(directory, 0)]);
        for (int entries = 0; entries < MaxEntries && next.TryDequeue(out (string Path, int Depth) at);)
        {
            IReadOnlyList<FileEntry> listed = ListReadable(files, at.Path);
            entries += listed.Count + 1;
            if (at.Depth > 0 && IsData(listed))
            {
                return at.Path;
            }

            foreach (FileEntry folder in listed.Where(entry => entry.IsDirectory && at.Depth < MaxDepth))
            {
                next.Enqueue((Path.Combine(at.Path, folder.Name), at.Depth + 1));
            }
        }
        return null;
    }

    private static bool IsData(IReadOnlyList<FileEntry> entries) =>
        entries.Any(entry => !entry.IsDirectory && LogFileName.TryParse(entry.Name, out LogFileKind kind, out _, out _) && kind == LogFileKind.Snap)
        && !entries.Any(entry => entry.Name == ManifestFile);

    private static IReadOnlyList<FileEntry> ListReadable(IFileSystem files, string directory)
    {
        try
        {
            return files.List(directory);
        }
        catch (IOException)
        {
            return []; // lost+found, for one: nothing that this process may read can be its data
        }
    }
}
