using Picodata.Core;
using Picodata.Harness.Administrators;
using Picodata.Harness.Disk;

namespace Picodata.Unit.Administrators;

/// <summary>What copying tools do to files, as far as whoever finds the copy can notice: which are read when, which are left alone, and which stay the same file.</summary>
internal sealed class DiskCopies(MountedDisks disks, CopyTool tool, Func<Task> meanwhile)
{
    /// <summary>Copies cannot be told from their originals.</summary>
    public bool KeepsNumbers { get; init; }

    /// <summary>Lists a directory, then copies one file after the other, while others work.</summary>
    public async Task RunAsync(string from, string to)
    {
        disks.CreateDirectory(to);
        if (KeepsNumbers)
        {
            disks[to].Number(to, disks.Identify(from).Inode);
        }

        FileEntry[] listed = [.. disks.List(from)];
        foreach (FileEntry entry in listed)
        {
            string source = Path.Combine(from, entry.Name), target = Path.Combine(to, entry.Name);
            if (entry.IsDirectory)
            {
                await RunAsync(source, target);
                continue;
            }

            await meanwhile();
            if (disks.FileExists(source))
            {
                Copy(source, target);
            }
        }

        if (tool == CopyTool.RsyncDelete)
        {
            foreach (FileEntry surplus in disks.List(to).ExceptBy(listed.Select(entry => entry.Name), entry => entry.Name))
            {
                Remove(disks, Path.Combine(to, surplus.Name), surplus.IsDirectory);
            }
        }
    }

    public static void Remove(IFileSystem files, string path, bool isDirectory)
    {
        if (!isDirectory)
        {
            files.Delete(path);
            return;
        }

        foreach (FileEntry entry in files.List(path))
        {
            Remove(files, Path.Combine(path, entry.Name), entry.IsDirectory);
        }

        files.DeleteDirectory(path);
    }

    private void Copy(string source, string target)
    {
        byte[] bytes = disks[source].Fetch(source);
        FileEntry read = EntryOf(source);
        bool isThere = disks.FileExists(target);
        if (isThere && tool == CopyTool.RsyncDelete && EntryOf(target) is var old && old.Length == read.Length && old.ModifiedUtc == read.ModifiedUtc)
        {
            return; // rsync's quick check: size and time say that it is the same
        }

        if (isThere && tool == CopyTool.Cp)
        {
            using IFile file = disks.OpenReadWrite(target); // the same file, with other bytes
            file.Truncate(0);
            file.Write(0, bytes);
            file.Sync();
            return;
        }

        disks[target].Place(target, bytes, tool is CopyTool.RsyncDelete or CopyTool.Tar ? read.ModifiedUtc : null);
        if (KeepsNumbers)
        {
            disks[target].Number(target, disks.Identify(source).Inode);
        }
    }

    private FileEntry EntryOf(string path) => disks.List(Path.GetDirectoryName(path)!).First(entry => entry.Name == Path.GetFileName(path));
}
