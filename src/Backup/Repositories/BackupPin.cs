using Picodata.Core;

namespace Picodata.Backup;

/// <summary>The file <c>NAME.pinned</c> beside a backup keeps it from being pruned or deleted there.</summary>
public static class BackupPin
{
    private const string Ending = ".pinned";

    /// <summary>The names of the pinned backups in a directory.</summary>
    public static HashSet<string> In(IFileSystem files, string root) => !files.DirectoryExists(root) ? [] :
    [
        .. files.List(root).Where(entry => entry.Name.EndsWith(Ending, StringComparison.Ordinal))
            .Select(entry => entry.Name[..^Ending.Length]),
    ];

    public static void Set(IFileSystem files, string backup, bool isPinned)
    {
        string path = Path.TrimEndingDirectorySeparator(backup) + Ending;
        if (isPinned)
        {
            BackupSource.Require(files, backup);
            WholeFile.Write(files, path, file => file.Write(0, "`picodata backup unpin` removes this file\n"u8));
        }
        else if (files.FileExists(path))
        {
            files.Delete(path);
        }
        else
        {
            throw new BackupException($"{backup} is not pinned");
        }
    }
}
