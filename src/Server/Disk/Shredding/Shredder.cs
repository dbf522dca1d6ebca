using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// Decides which files are shredded. <see cref="RealFileSystem"/> asks it about every file that it removes or replaces, in instances and
/// in commands, so no caller has to know of shredding. One for the process. Thread-safe.
///
/// S1 A file is shredded if its directory, or one above it, holds <see cref="Marker"/>. The nearest such directory has its queue.
/// S2 A marker counts only if it belongs to root or to this user, or to the file's owner. A stranger's marker in /tmp attracts nothing.
/// S3 Every file is assumed to hold rows, except those that <see cref="HoldsNoRows"/> lists.
/// S4 An instance that shreds reports each file with rows that it removes outside of all marked directories.
/// </summary>
internal static class Shredder
{
    public const string Marker = "pico_shredding_marker";

    private static readonly HashSet<string> WithoutRows =
    [
        InstanceData.IdentityFile, InstanceData.JoinFile, InstanceData.ManifestFile, "replication.term", "position",
        "raft.probe", "trial", "marks", "idle", "unfinished", "instance_name", "effective-config.yaml", "inherited-config.yaml",
        "program.txt", "program.tar.gz", "integrity.seen",
    ];

    private static readonly ConcurrentDictionary<string, Lazy<ShredWorker>> Workers = new(StringComparer.Ordinal);

    private static volatile string[] covered = [];

    /// <summary>Gets the events <c>shredding_*</c>.</summary>
    public static Action<AuditEvent>? Listener { get; set; }

    /// <summary>True in an instance. It paces the work, and leaves what is unfinished to its next start.</summary>
    public static bool IsInBackground { get; set; }

    public static bool IsMarked(string directory) => FileStatus.Of(Path.Combine(directory, Marker)) is not null;

    public static void Mark(string directory)
    {
        string path = Path.Combine(directory, Marker);
        _ = Posix.close(Posix.Retry(() => Posix.open(path, Posix.Create | Posix.CloseOnExec, RealFileSystem.CreationMode), "open", path));
        new RealFileSystem().SyncDirectory(directory);
    }

    /// <summary>The trees that this instance keeps marked. One that does not exist yet is marked when it is first used.</summary>
    public static void Cover(IEnumerable<string> directories) => covered = [.. directories.Select(Path.TrimEndingDirectorySeparator)];

    /// <summary>Marks a covered directory that exists, and continues its queue.</summary>
    public static void Resume(string directory)
    {
        if (Directory.Exists(directory) && RootOf(Path.Combine(directory, Marker), null) is { } root)
        {
            WorkerOf(root).Wake();
        }
    }

    /// <summary>True when a file that is written under this name would be shredded.</summary>
    public static bool AppliesTo(string path) => !HoldsNoRows(path) && RootOf(path, null) is not null;

    /// <summary>Takes a file out of its directory, to be shredded. False when the caller must remove it.</summary>
    public static bool TryTake(string path)
    {
        if (WorkerFor(path) is not { } worker)
        {
            return false;
        }

        if (!worker.Queue.TryTake(path))
        {
            Tell(ShredQueue.Failed(path, $"the file is on another file system than the nearest {Marker}"));
            return false;
        }

        worker.Wake();
        return true;
    }

    /// <summary>Runs a rename that may replace the file at <paramref name="path"/>, and shreds that file.</summary>
    public static void Replace(string path, Action rename)
    {
        if (WorkerFor(path) is not { } worker)
        {
            rename();
            return;
        }

        using (new RealFileSystem().OpenRead(path))
        {
            if (!worker.Queue.TryLink(path))
            {
                Tell(ShredQueue.Failed(path, "the file was replaced, and could not be kept by a hard link"));
            }

            rename();
        }

        worker.Wake();
    }

    /// <summary>For the end of a command: shreds what it has removed. Returns the files that must still wait, with the reasons.</summary>
    public static IReadOnlyList<string> Finish() => IsInBackground ? [] : [.. Workers.Values.SelectMany(worker => worker.Value.RunNow())];

    private static void Tell(AuditEvent what) => Listener?.Invoke(what);

    private static bool HoldsNoRows(string path)
    {
        string name = Path.GetFileName(path);
        name = name.EndsWith(RenamedFile.Ending, StringComparison.Ordinal) ? name[..^RenamedFile.Ending.Length] : name;
        return WithoutRows.Contains(name) || Path.GetExtension(name) is ".restored" or ".verified";
    }

    private static ShredWorker? WorkerFor(string path)
    {
        if (FileStatus.Of(path) is not { IsRegular: true } file)
        {
            return null;
        }

        // The root is looked up first. That marks a new backup directory even if only small files are removed in it.
        string? root = RootOf(path, file.Owner);
        if (file.Length == 0 || HoldsNoRows(path))
        {
            return null;
        }

        if (root is null && covered.Length > 0)
        {
            Tell(ShredQueue.Failed(path, $"no directory above the file has {Marker}"));
        }

        return root is null ? null : WorkerOf(root);
    }

    private static ShredWorker WorkerOf(string root) => Workers.GetOrAdd(
        root, key => new(() => new ShredWorker(new ShredQueue(key, Tell, TimeProvider.System) { IsPaced = IsInBackground }))).Value;

    /// <summary>S1, S2.</summary>
    private static string? RootOf(string path, uint? owner)
    {
        for (string? above = Path.GetDirectoryName(Path.GetFullPath(path)); above is not null; above = Path.GetDirectoryName(above))
        {
            if (FileStatus.Of(Path.Combine(above, Marker)) is { Owner: var marked })
            {
                if (marked == 0 || marked == owner || marked == Posix.geteuid())
                {
                    return above;
                }
            }
            else if (covered.Contains(above) && TryMark(above))
            {
                return above;
            }
        }

        return null;
    }

    /// <summary>A full disk must not keep files from being removed.</summary>
    private static bool TryMark(string directory)
    {
        try
        {
            Mark(directory);
            return true;
        }
        catch (IOException)
        {
            return false;
        }
    }
}
