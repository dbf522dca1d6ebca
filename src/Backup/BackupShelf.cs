using System.Text;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>A directory of the shelf.</summary>
/// <param name="Manifest">Null when it is no whole backup.</param>
/// <param name="Problem">Why not; null when it is one, as far as the manifest alone can tell.</param>
public sealed record ShelvedBackup(string Name, BackupManifest? Manifest, string? Problem)
{
    /// <summary>It is being made, or its instance was killed meanwhile: nobody was told that it is there.</summary>
    public bool IsUnfinished { get; init; }
}

/// <summary>The directory in which backups stand, each in its own by its name.</summary>
public static class BackupShelf
{
    /// <summary>An empty file that tells a half-deleted backup from a damaged one.</summary>
    private const string DeletionMark = "deleting";

    /// <summary>A bucket is far away: hundreds of manifests would take long one after the other.</summary>
    private const int AskedAtOnce = 8;

    /// <summary>All backups, oldest first; none when the directory is not there.</summary>
    /// <param name="passesOver">What the disk does not give is a <see cref="ShelvedBackup.Problem"/> like damage: for who only looks. Else it is an <see cref="IOException"/>: who removes must know all.</param>
    public static IReadOnlyList<ShelvedBackup> List(IFileSystem files, string root, bool passesOver = false)
    {
        if (!files.DirectoryExists(root))
            return [];
        string[] names = [.. Names(files, root)];
        return BackupPath.IsInBucket(root)
            ? [.. names.Chunk(AskedAtOnce).SelectMany(some => Task.WhenAll(some.Select(name => Task.Run(() => Describe(files, root, name, passesOver)))).GetAwaiter().GetResult())]
            : [.. names.Select(name => Describe(files, root, name, passesOver))];
    }

    /// <summary>Throws <see cref="BackupException"/> unless there are backups in the directory.</summary>
    public static void Require(IFileSystem files, string root)
    {
        if (!Names(files, root).Any())
            throw new BackupException($"{root} holds no backups: specify the directory in which they stand, and check that it is mounted");
    }

    /// <summary>The newest backup of a cluster, as far as its own manifest tells; null when there is none.</summary>
    public static BackupLink? Newest(IFileSystem files, string root, Guid cluster) =>
        List(files, root).LastOrDefault(backup => backup.Manifest?.ClusterUuid == cluster) is { Manifest: { } manifest } found ? new BackupLink(Path.Combine(root, found.Name), manifest) : null;

    /// <summary>Directories of a cluster's incremental backups: each is a run of the log, as an archive has them.</summary>
    internal static IEnumerable<string> Runs(IFileSystem files, string root, Guid cluster) => Runs(List(files, root), root, cluster);

    /// <inheritdoc cref="Runs(IFileSystem, string, Guid)"/>
    internal static IEnumerable<string> Runs(IEnumerable<ShelvedBackup> backups, string root, Guid cluster) =>
        backups.Where(backup => backup.Manifest is { Parent: not null } manifest && manifest.ClusterUuid == cluster).Select(backup => Path.Combine(root, backup.Name));

    /// <summary>Names of the backups that need one of these, because they continue it or one that does; oldest first.</summary>
    public static IReadOnlyList<string> BuiltOn(IFileSystem files, string root, IEnumerable<string> names)
    {
        HashSet<string> needed = [.. names];
        var later = new List<string>();
        foreach (ShelvedBackup backup in List(files, root))
        {
            // names increase: who continues a backup comes behind it
            if (backup.Manifest?.Parent is not { } parent || !needed.Contains(parent.Name))
                continue;
            needed.Add(backup.Name);
            later.Add(backup.Name);
        }
        return later;
    }

    /// <summary>
    /// Removes a backup or what was to become one; refuses a directory that is neither, and a backup that others are built on. The manifest goes first: what an interruption
    /// leaves is no backup any more.
    /// </summary>
    public static void Delete(IFileSystem files, string directory)
    {
        directory = Path.TrimEndingDirectorySeparator(directory);
        if (!files.DirectoryExists(directory) || !BackupName.IsName(Path.GetFileName(directory)) || files.List(directory).Any(entry => entry.IsDirectory))
            throw new BackupException($"{directory} is not a backup: nothing was removed");
        if (BackupPin.In(files, BackupPath.Parent(directory)).Contains(Path.GetFileName(directory)))
            throw new BackupException($"{directory} was not removed, because it is pinned: run `picodata backup unpin` first");
        IReadOnlyList<string> later = BuiltOn(files, BackupPath.Parent(directory), [Path.GetFileName(directory)]);
        if (later.Count > 0)
            throw new BackupException($"{directory} was not removed, because incremental backups depend on it; delete these first, or together with it: {string.Join(", ", later)}");
        FileTree.Remove(files, directory + RepairData.FolderEnding);
        try
        {
            using IFile mark = files.Create(Path.Combine(directory, DeletionMark));
            mark.Sync();
            files.SyncDirectory(directory);
        }
        catch (IOException)
        {
            // The disk may be full, or an earlier attempt has left the mark.
        }

        Remove(files, directory);
    }

    /// <summary>Removes the rest of each backup whose deletion was interrupted.</summary>
    internal static void FinishDeletions(IFileSystem files, string root, Action<string> removed)
    {
        foreach (string directory in Names(files, root).Select(name => Path.Combine(root, name)).ToArray())
        {
            try
            {
                if (files.FileExists(Path.Combine(directory, DeletionMark)) && !files.FileExists(Path.Combine(directory, BackupManifest.FileName))
                    && !BackupPin.In(files, root).Contains(Path.GetFileName(directory)))
                {
                    Remove(files, directory);
                    removed(directory);
                }
            }
            catch (Exception busy) when (busy is IOException or UnauthorizedAccessException)
            {
                // Its own deletion may still be running. It stays in the list of backups, and must not stop this prune.
            }
        }
    }

    /// <summary>
    /// Removes what a process of this instance left when it was killed during a backup. A directory that holds nothing but a mark without a name is anybody's, when it is old enough that nobody is about to fill it.
    /// </summary>
    internal static void RemoveLeftovers(IFileSystem files, BackupOrder next)
    {
        foreach (string name in Names(files, next.Root).ToArray())
        {
            string directory = Path.Combine(next.Root, name);
            if (!files.FileExists(Path.Combine(directory, BackupManifest.FileName)) && (IsOf(files, directory, next) || (IsOld(name, next) && files.List(directory).All(entry => entry is { Name: BackupManifest.Mark, Length: 0 }))))
                Remove(files, directory);
        }
    }

    internal static void Remove(IFileSystem files, string directory)
    {
        // the manifest first, the mark last: whatever an interruption leaves tells what it is
        foreach (FileEntry entry in files.List(directory).OrderBy(entry => entry.Name switch { BackupManifest.FileName => 0, BackupManifest.Mark or DeletionMark => 2, _ => 1 }))
        {
            if (entry.Name is BackupManifest.Mark or DeletionMark)
                files.SyncDirectory(directory);
            files.Delete(Path.Combine(directory, entry.Name));
            if (entry.Name == BackupManifest.FileName)
                files.SyncDirectory(directory);
        }
        files.DeleteDirectory(directory);
        BackupProof.Remove(files, directory);
    }

    /// <summary>Names of all that looks like a backup, oldest first.</summary>
    internal static IEnumerable<string> Names(IFileSystem files, string root) =>
        !files.DirectoryExists(root) ? [] : files.List(root).Where(entry => entry.IsDirectory && BackupName.IsName(entry.Name)).Select(entry => entry.Name);

    private static ShelvedBackup Describe(IFileSystem files, string root, string name, bool passesOver)
    {
        string directory = Path.Combine(root, name);
        try
        {
            if (files.FileExists(Path.Combine(directory, BackupManifest.FileName)))
                return new ShelvedBackup(name, BackupManifest.Read(files, directory), null);
            if (files.FileExists(Path.Combine(directory, DeletionMark)))
                return new ShelvedBackup(name, null, "its deletion was interrupted; the next prune completes it") { IsUnfinished = true };
            return files.FileExists(Path.Combine(directory, BackupManifest.Mark)) || files.List(directory).Count == 0
                ? new ShelvedBackup(name, null, "unfinished: the backup is in progress, or its instance was killed while making it") { IsUnfinished = true }
                : new ShelvedBackup(name, null, $"{BackupManifest.FileName} is missing: the backup was partly deleted, or the file was removed");
        }
        catch (Exception unreadable) when (unreadable is InvalidDataException || (passesOver && unreadable is IOException))
        {
            return new ShelvedBackup(name, null, unreadable.Message);
        }
    }

    /// <summary>Marks of older versions name the instance alone.</summary>
    private static bool IsOf(IFileSystem files, string directory, BackupOrder next)
    {
        string mark = Path.Combine(directory, BackupManifest.Mark);
        if (!files.FileExists(mark))
            return false;
        using IFile file = files.OpenRead(mark);
        Span<byte> found = stackalloc byte[128];
        found = found[..file.Read(0, found)];
        return found.SequenceEqual(next.MarkText) || found.SequenceEqual(Encoding.ASCII.GetBytes(next.Owner.ToString("D")));
    }

    private static bool IsOld(string name, BackupOrder next) => !(BackupName.TimeOf(name) > BackupName.TimeOf(next.About.Name) - TimeSpan.FromHours(1));
}

/// <summary>A backup cannot be made, used or removed, for a reason that a person can do something about.</summary>
public class BackupException(string message) : Exception(message);
