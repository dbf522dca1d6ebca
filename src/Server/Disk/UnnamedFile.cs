using System.Runtime.InteropServices;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// A pending file that has no name at all until it is published (O_TMPFILE, linkat). A program that copies the directory cannot list a
/// name that will vanish, and the kernel frees the file when the process dies.
/// </summary>
internal sealed class UnnamedFile : PendingFile
{
    private readonly RealFileSystem files;
    private readonly string path, workingPath;
    private readonly int descriptor;

    private UnnamedFile(RealFileSystem files, string path, string workingPath, int descriptor)
    {
        (this.files, this.path, this.workingPath, this.descriptor) = (files, path, workingPath, descriptor);
        Content = new PosixFile(path, descriptor, files.KeepsFree);
    }

    public override IFile Content { get; }

    public override FileIdentity Identity => files.Identify(LinkOf(descriptor));

    /// <summary>Null if the file system has no unnamed files, or /proc is not mounted. An ordinary open reports all other errors.</summary>
    public static UnnamedFile? TryCreate(RealFileSystem files, string path, string workingPath, int mode)
    {
        int descriptor = Posix.open(DirectoryOf(path), Posix.Unnamed | Posix.ReadWrite | Posix.CloseOnExec, mode);
        if (descriptor >= 0 && !Path.Exists(LinkOf(descriptor)))
        {
            _ = Posix.close(descriptor);
            return null;
        }

        return descriptor < 0 ? null : new UnnamedFile(files, path, workingPath, descriptor);
    }

    /// <remarks>linkat cannot replace a name. To replace one, the file has its working name between two system calls.</remarks>
    public override void Publish()
    {
        if (TryLink(path))
        {
            return;
        }

        while (!TryLink(workingPath))
        {
            files.Delete(workingPath);
        }

        files.Rename(workingPath, path);
    }

    /// <remarks>The link count is part of the inode, and a sync of the directory need not write it.</remarks>
    public override void SyncName()
    {
        Posix.Retry(() => Posix.fsync(descriptor), "fsync", path);
        files.SyncDirectory(DirectoryOf(path));
    }

    protected override void Close() => Content.Dispose();

    private static string LinkOf(int descriptor) => $"/proc/self/fd/{descriptor}";

    private static string DirectoryOf(string path) => Path.GetDirectoryName(path) is { Length: > 0 } directory ? directory : ".";

    /// <summary>False if the name is taken.</summary>
    private bool TryLink(string name)
    {
        while (Posix.linkat(Posix.AtCurrentDirectory, LinkOf(descriptor), Posix.AtCurrentDirectory, name, Posix.FollowLink) != 0)
        {
            int errno = Marshal.GetLastPInvokeError();
            if (errno != Posix.Interrupted)
            {
                return errno == Posix.Exists ? false : throw Posix.Error("linkat", name, errno);
            }
        }

        return true;
    }
}
