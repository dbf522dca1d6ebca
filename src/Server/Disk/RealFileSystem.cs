using System.Runtime.InteropServices;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// The machine's disk. Everything that durability rests on is called by name (fdatasync, fsync of directories, flock,
/// fallocate), so that each errno is seen as it is. Linux only: other systems give these calls other meanings.
/// Files that it removes or replaces go to the <see cref="Shredder"/>. Thread-safe.
/// </summary>
public sealed class RealFileSystem : IFileSystem
{
    internal const int CreationMode = 0x1A0; // 0640; the umask may take the group away (FileRights)

    /// <summary>A regular file that is locked beside the directory: on NFS a lock of a directory is known to one machine only.</summary>
    private const string LockName = ".lock";

    public RealFileSystem()
    {
        if (!OperatingSystem.IsLinux())
            throw new PlatformNotSupportedException("Picodata.NET runs on Linux only");
    }

    /// <summary>
    /// Bytes, at a total size, that files opened here leave free: writing into them is <see cref="DiskFullException"/>, and <see cref="AvailableBytes"/> does not count them. Null: none.
    /// </summary>
    public Func<long, long>? KeepsFree { get; init; }

    public IFile OpenRead(string path) => Open(path, Posix.ReadOnly);

    public IFile OpenReadWrite(string path) => Open(path, Posix.ReadWrite);

    public IFile Create(string path) => Open(path, Posix.ReadWrite | Posix.CreateNew);

    public PendingFile CreatePending(string path, string? workingPath = null)
    {
        workingPath ??= path + RenamedFile.Ending;
        if (FileExists(workingPath))
            Delete(workingPath);

        // After a crash the kernel frees an unnamed file without overwriting it.
        PendingFile? unnamed = Shredder.AppliesTo(path) ? null : UnnamedFile.TryCreate(this, path, workingPath, CreationMode);
        return unnamed ?? new RenamedFile(this, path, workingPath);
    }

    public void DropCache(string path)
    {
        const int DontNeed = 4;
        int descriptor = Posix.open(path, Posix.ReadOnly | Posix.CloseOnExec, 0);
        if (descriptor >= 0)
        {
            _ = Posix.posix_fadvise(descriptor, 0, 0, DontNeed);
            _ = Posix.close(descriptor);
        }
    }

    public bool IsOpen(string path)
    {
        int descriptor = Posix.open(path, Posix.ReadOnly | Posix.CloseOnExec, 0);
        if (descriptor < 0)
            return false;
        bool isOpen = Posix.HasOtherOpeners(descriptor) == true;
        _ = Posix.close(descriptor);
        return isOpen;
    }

    public bool FileExists(string path) => File.Exists(path) || IsHidden(path);

    public bool DirectoryExists(string path) => Directory.Exists(path) || IsHidden(path);

    public void CreateDirectory(string path) => Translate(path, () => Directory.CreateDirectory(path));

    public void Rename(string from, string to) => Shredder.Replace(to, () => Posix.Retry(() => Posix.rename(from, to), "rename", from));

    public void Delete(string path)
    {
        if (!Shredder.TryTake(path) && Posix.unlink(path) != 0)
            throw Posix.Error("unlink", path);
    }

    public void DeleteDirectory(string path)
    {
        if (Posix.rmdir(path) != 0)
            throw Posix.Error("rmdir", path);
    }

    public void SyncDirectory(string path)
    {
        int descriptor = Posix.Retry(() => Posix.open(path, Posix.ReadOnly | Posix.CloseOnExec, 0), "open", path);
        try
        {
            while (Posix.fsync(descriptor) != 0)
            {
                int errno = Marshal.GetLastPInvokeError();
                if (errno == Posix.Invalid)
                    return; // this file system knows no sync of directories: names are as durable there as they can be
                if (errno != Posix.Interrupted)
                    throw Posix.Error("fsync", path, errno);
            }
        }
        finally
        {
            _ = Posix.close(descriptor);
        }
    }

    public IReadOnlyList<FileEntry> List(string path)
    {
        var entries = new List<FileEntry>();
        Translate(path, () =>
        {
            foreach (FileSystemInfo item in new DirectoryInfo(path).EnumerateFileSystemInfos())
            {
                try
                {
                    bool isDirectory = item is DirectoryInfo;
                    entries.Add(new FileEntry(item.Name, isDirectory ? 0 : ((FileInfo)item).Length, isDirectory, item.LastWriteTimeUtc));
                }
                catch (FileNotFoundException)
                {
                    // removed between the directory's answer and ours: as if it had gone before
                }
            }
        });
        entries.Sort(static (left, right) => string.CompareOrdinal(left.Name, right.Name));
        return entries;
    }

    /// <remarks>flock belongs to the open file description: the kernel frees it when the process ends in whatever way.</remarks>
    public IDisposable LockDirectory(string path)
    {
        int descriptor = Posix.Retry(() => Posix.open(path, Posix.ReadOnly | Posix.CloseOnExec, 0), "open", path);
        while (Posix.flock(descriptor, Posix.LockExclusive | Posix.LockNonBlocking) != 0)
        {
            int errno = Marshal.GetLastPInvokeError();
            if (errno == Posix.Interrupted)
                continue;
            _ = Posix.close(descriptor);
            throw errno == Posix.WouldBlock ? new DirectoryLockedException(path) : Posix.Error("flock", path, errno);
        }
        try
        {
            return new DirectoryLock(descriptor, Path.Combine(path, LockName), LockFile(path));
        }
        catch
        {
            _ = Posix.close(descriptor);
            throw;
        }
    }

    public long AvailableBytes(string path)
    {
        var drive = new DriveInfo(path);
        return Math.Max(0, drive.AvailableFreeSpace - (KeepsFree?.Invoke(drive.TotalSize) ?? 0));
    }

    public long TotalBytes(string path) => new DriveInfo(path).TotalSize;

    public unsafe FileIdentity Identify(string path)
    {
        // struct statx: 256 bytes, the same on all architectures
        Span<ulong> found = stackalloc ulong[32];
        fixed (ulong* start = found)
        {
            nint buffer = (nint)start;
            Posix.Retry(() => Posix.statx(Posix.AtCurrentDirectory, path, 0, Posix.StatxInode | Posix.StatxBirth, buffer), "statx", path);
        }
        ulong device = found[17]; // major and minor
        bool hasBirth = ((uint)found[0] & Posix.StatxBirth) != 0;
        long birth = hasBirth ? ((long)found[10] * 1_000_000_000) + (uint)found[11] : 0;
        return new FileIdentity(device, found[4], birth);
    }

    /// <summary>False when there is nothing, or something of another kind. What cannot be looked at is not missing: that is an error.</summary>
    private static unsafe bool IsHidden(string path)
    {
        byte* found = stackalloc byte[256];
        if (path.Length == 0 || Posix.statx(Posix.AtCurrentDirectory, path, 0, Posix.StatxInode, (nint)found) == 0)
            return false;
        int errno = Marshal.GetLastPInvokeError();
        return errno is Posix.NoEntry or Posix.NotDirectory ? false : throw Posix.Error("stat", path, errno);
    }

    private PosixFile Open(string path, int flags)
    {
        int descriptor = Posix.Retry(() => Posix.open(path, flags | Posix.CloseOnExec, CreationMode), "open", path);
        return new PosixFile(path, descriptor, flags == Posix.ReadOnly ? null : KeepsFree);
    }

    /// <summary>
    /// Locks the regular file; gives its descriptor, or -1 where no file can be made or locked: then the directory's own lock is all there is. Whoever holds it removes it at his end, so the
    /// file that was locked has to be the one that still has the name.
    /// </summary>
    private int LockFile(string directory)
    {
        string path = Path.Combine(directory, LockName);
        while (true)
        {
            int descriptor = Posix.open(path, Posix.ReadWrite | Posix.Create | Posix.CloseOnExec, CreationMode);
            if (descriptor < 0)
            {
                int refused = Marshal.GetLastPInvokeError();
                if (refused == Posix.Interrupted)
                    continue;
                return refused is Posix.ReadOnlyDisk or Posix.NoAccess or Posix.NotPermitted or Posix.NoSpace or Posix.QuotaExceeded ? -1 : throw Posix.Error("open", path, refused);
            }
            if (Posix.LockBytes(descriptor) == 0)
            {
                if (IsStill(path, descriptor))
                    return descriptor;
                _ = Posix.close(descriptor);
                continue;
            }
            int errno = Marshal.GetLastPInvokeError();
            _ = Posix.close(descriptor);
            switch (errno)
            {
                case Posix.Interrupted:
                    continue;
                case Posix.WouldBlock or Posix.NoAccess:
                    throw new DirectoryLockedException(directory);
                case Posix.NoLocks or Posix.NotSupported or Posix.NotImplemented or Posix.Invalid:
                    return -1;
                default:
                    throw Posix.Error("fcntl", path, errno);
            }
        }
    }

    private bool IsStill(string path, int descriptor)
    {
        try
        {
            return Identify(path) == Identify($"/proc/self/fd/{descriptor}");
        }
        catch (FileNotFoundException)
        {
            return false;
        }
    }

    private static void Translate(string path, Action action)
    {
        try
        {
            action();
        }
        catch (UnauthorizedAccessException refused)
        {
            throw new IOException($"{path}: {refused.Message}", refused);
        }
    }

    /// <param name="file">Descriptor of the regular file, or -1.</param>
    private sealed class DirectoryLock(int directory, string path, int file) : IDisposable
    {
        private int directory = directory;

        public void Dispose()
        {
            int owned = Interlocked.Exchange(ref directory, -1);
            if (owned < 0)
                return;
            if (file >= 0)
            {
                // an empty directory stays one
                _ = Posix.unlink(path);
                _ = Posix.close(file);
            }
            _ = Posix.close(owned);
        }
    }
}
