using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>What a path leads to that somebody wants to verify or restore.</summary>
public enum BackupSourceKind
{
    /// <summary>A backup: a directory with a manifest.</summary>
    Backup,

    /// <summary>A copy of an instance's directory, made by any tool.</summary>
    Copy,

    /// <summary>A directory in which backups stand.</summary>
    Shelf,

    /// <summary>None of these.</summary>
    Nothing,
}

/// <summary>Tells what a path leads to, and what to do when it is not what was wanted.</summary>
public static class BackupSource
{
    /// <summary>Throws <see cref="IOException"/> for a directory that cannot be looked into.</summary>
    public static BackupSourceKind KindOf(IFileSystem files, string path) =>
        files.FileExists(Path.Combine(path, BackupManifest.FileName)) ? BackupSourceKind.Backup
        : IsUnfinished(files, path) ? BackupSourceKind.Nothing
        : Restoration.IsCopy(files, path) ? BackupSourceKind.Copy
        : BackupShelf.Names(files, path).Any() ? BackupSourceKind.Shelf
        : BackupSourceKind.Nothing;

    /// <summary>Throws <see cref="BackupException"/> when a path is not a backup: where one is.</summary>
    public static void Require(IFileSystem files, string path)
    {
        if (WhyNone(files, path) is { } reason)
        {
            throw new BackupException(reason);
        }
    }

    /// <summary>Why there is no backup, and where one is; null when there is one.</summary>
    internal static string? WhyNone(IFileSystem files, string path) => KindOf(files, path) switch
    {
        BackupSourceKind.Backup => null,
        BackupSourceKind.Copy => $"{BackupManifest.FileName} is missing in {path}: either the manifest was removed, or this is a copy of an instance's directory, which `picodata run --instance-dir` and `picodata restore` accept as it is",
        BackupSourceKind.Shelf => $"{path} is a directory of backups, not a backup: specify one of them; the newest is {Path.Combine(path, BackupShelf.Names(files, path).Last())}",
        _ => WhyNothing(files, path),
    };

    /// <summary>For what is <see cref="BackupSourceKind.Nothing"/>.</summary>
    public static string WhyNothing(IFileSystem files, string path)
    {
        path = Path.TrimEndingDirectorySeparator(path);
        string parent = BackupPath.Parent(path);
        string beside = parent.Length > 0 && BackupShelf.Names(files, parent).LastOrDefault() is { } newest ? $"; the newest backup next to it is {Path.Combine(parent, newest)}" : "";
        return files.FileExists(path) ? $"{path} is a file: specify the directory of a backup"
            : !files.DirectoryExists(path) ? $"{path}: there is no such directory{beside}"
            : IsUnfinished(files, path) ? $"{BackupManifest.FileName} is missing in {path}: the backup was never completed{(beside.EndsWith(path, StringComparison.Ordinal) ? "" : beside)}"
            : files.List(path).Count == 0 ? $"{path} is empty: is it mounted?"
            : InstanceData.FindBelow(files, path) is { } copy ? $"{path} is neither a backup nor a copy of an instance's directory, but {copy} is such a copy: restore from that path"
            : $"{path} holds neither a backup, nor a copy of an instance's directory, nor a subdirectory with one: {BackupManifest.FileName} is missing";
    }

    private static bool IsUnfinished(IFileSystem files, string path) => files.FileExists(Path.Combine(path, BackupManifest.Mark)) && !files.FileExists(Path.Combine(path, BackupManifest.FileName));
}
