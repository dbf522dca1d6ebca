using Microsoft.Extensions.Logging;

namespace Picodata.Server;

/// <summary>
/// Files belong to the user whose process makes them: 0600 in directories 0700, whatever umask it was started with; 0640 in 0750 where the group may read. They hold all rows, and what logs users in.
/// The umask of the process says so, since Raft's files and others are not made by <see cref="RealFileSystem"/>.
/// </summary>
internal static class FileRights
{
    private const UnixFileMode GroupReads = UnixFileMode.GroupRead | UnixFileMode.GroupExecute, Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
    private const UnixFileMode AnybodyElse = GroupReads | UnixFileMode.GroupWrite | Others, ReadableByAll = (UnixFileMode)0b110_100_100;

    /// <summary>Folders that an instance makes in its directory. With others in it, that directory is more than an instance's, and keeps its mode.</summary>
    private static readonly IReadOnlyList<string> Folders = ["raft", "backup", "archive", "before-restore", "lost+found"];

    /// <summary>As the process was started.</summary>
    private static int given = 0b010_010;

    /// <summary>The umask that this process was started with, for what is not the instance's alone.</summary>
    public static int Given => given;

    /// <summary>From now on nobody else reads what this process makes. Once, before anything is made.</summary>
    public static void CloseAll() => given = Posix.umask((int)AnybodyElse);

    /// <summary>Gives a file that is meant for others too the mode that it would have had without <see cref="CloseAll"/>.</summary>
    /// <param name="wanted">Before the user's umask.</param>
    public static void Share(string path, UnixFileMode wanted = ReadableByAll) => SetMode(path, wanted & (UnixFileMode)~given);

    /// <summary>What is made in a directory from now on can be read by its group when the directory can.</summary>
    public static void FollowGroupOf(string directory)
    {
        if (Directory.Exists(directory))
        {
            LetGroupRead((ModeOf(directory) & UnixFileMode.GroupRead) != 0);
        }
    }

    /// <summary>Decides who reads the files of an instance, and mends those that others can read.</summary>
    /// <param name="isNew">The directory holds no data yet: then its mode is nobody's decision.</param>
    public static void Settle(InstanceConfig config, bool isNew, ILogger log)
    {
        string directory = config.InstanceDir;
        LetGroupRead(config.GroupAccess ?? (!isNew && (ModeOf(directory) & UnixFileMode.GroupRead) != 0));
        UnixFileMode refused = config.GroupAccess ?? !isNew ? UnixFileMode.GroupWrite | Others : AnybodyElse;
        int mended = 0;
        if (Directory.EnumerateDirectories(directory).All(folder => Folders.Contains(Path.GetFileName(folder))) && (ModeOf(directory) & UnixFileMode.StickyBit) == 0)
        {
            mended += Narrow(directory, refused) ? 1 : 0;
            if (config.GroupAccess == true)
            {
                Change(directory, ModeOf(directory) | GroupReads);
            }
        }

        mended += Directory.EnumerateFiles(directory).Count(file => Narrow(file, refused)) + Folders.Sum(folder => NarrowAll(Path.Combine(directory, folder), refused));
        Tell(mended, directory, log);
        foreach (string elsewhere in config.BackupPlaces.Where(place => Path.IsPathRooted(place) && !place.StartsWith(directory + "/", StringComparison.Ordinal)))
        {
            // an archive may hold very many files on a slow disk: the start does not wait
            _ = Task.Run(() => Tell(Below(elsewhere).Sum(path => NarrowAll(path, refused)), elsewhere, log));
        }
    }

    private static void LetGroupRead(bool allowed) => _ = Posix.umask((int)(allowed ? UnixFileMode.GroupWrite | Others : AnybodyElse));

    private static void Tell(int mended, string directory, ILogger log)
    {
        if (mended > 0)
        {
            log.LogWarning("other users of this machine could read {Count} files and directories in {Directory}; their access was removed", mended, directory);
        }
    }

    /// <summary>Takes rights from a file or a directory with all below; how many had them.</summary>
    private static int NarrowAll(string path, UnixFileMode refused) => (Narrow(path, refused) ? 1 : 0) + Below(path).Sum(inner => NarrowAll(inner, refused));

    private static string[] Below(string directory)
    {
        try
        {
            return Directory.Exists(directory) && new DirectoryInfo(directory).LinkTarget is null ? Directory.GetFileSystemEntries(directory) : [];
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    /// <summary>True when the path had such rights and has them no more. Links and sockets are left alone.</summary>
    private static bool Narrow(string path, UnixFileMode refused)
    {
        try
        {
            var item = new FileInfo(path);
            return (item.Exists || Directory.Exists(path)) && item.LinkTarget is null && !path.EndsWith(".sock", StringComparison.Ordinal)
                && (ModeOf(path) & refused) != 0 && Change(path, ModeOf(path) & ~refused);
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>False where the file system keeps no modes, or the file is another user's: neither is an error.</summary>
    private static bool Change(string path, UnixFileMode mode)
    {
        try
        {
            SetMode(path, mode);
            return ModeOf(path) == mode;
        }
        catch (Exception refused) when (refused is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private static UnixFileMode ModeOf(string path) => OperatingSystem.IsWindows() ? UnixFileMode.None : File.GetUnixFileMode(path);

    private static void SetMode(string path, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, mode);
        }
    }
}
