using Picodata.Core;

namespace Picodata.Backup;

/// <summary>What is done with a directory and all that is in it.</summary>
public static class FileTree
{
    /// <summary>Removes a file, or a directory with its content; nothing when neither is there.</summary>
    public static void Remove(IFileSystem files, string path)
    {
        if (files.FileExists(path))
            files.Delete(path);
        if (!files.DirectoryExists(path))
            return;
        foreach (FileEntry entry in files.List(path))
            Remove(files, Path.Combine(path, entry.Name));
        files.DeleteDirectory(path);
    }
}
