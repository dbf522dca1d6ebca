using System.Runtime.InteropServices;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>The system calls of the disk layer, and what their errors mean. Numbers are Linux's, equal on x64 and arm64.</summary>
internal static partial class Posix
{
    public const int ReadOnly = 0, ReadWrite = 2, Create = 0x40, CreateNew = Create | 0x80, CloseOnExec = 0x80000;
    public const int LockExclusive = 2, LockNonBlocking = 4;
    public const int KeepSize = 1;
    public const uint StartWrite = 2;
    public const int Hangup = 1;
    public const int AtCurrentDirectory = -100, FollowLink = 0x400;
    public const uint StatxInode = 0x100, StatxBirth = 0x800;
    public const int NotPermitted = 1, NoEntry = 2, Interrupted = 4, BadDescriptor = 9, WouldBlock = 11, NoAccess = 13, Exists = 17, NotDirectory = 20, Invalid = 22, NoSpace = 28, ReadOnlyDisk = 30, NoLocks = 37, NotImplemented = 38,
        OtherDevice = 18, NotSupported = 95, QuotaExceeded = 122;

    /// <summary>O_TMPFILE. It contains O_DIRECTORY, which is the one number here that differs between x64 and arm64.</summary>
    public static readonly int Unnamed = 0x400000 | (RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x4000 : 0x10000);

    /// <summary>O_NOFOLLOW, which also differs.</summary>
    public static readonly int NoFollow = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 0x8000 : 0x20000;

    [LibraryImport("libc")]
    public static partial uint geteuid();

    [LibraryImport("libc")]
    public static partial int posix_fadvise(int descriptor, long offset, long length, int advice);

    [LibraryImport("libc", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int access(string path, int rights);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int linkat(int fromDirectory, string from, int toDirectory, string to, int flags);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int open(string path, int flags, int mode);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int close(int descriptor);

    /// <summary>Gives free memory of the C heap back to the system. Only glibc has it.</summary>
    [LibraryImport("libc")]
    public static partial int malloc_trim(nuint kept);

    /// <summary>Sets the bits that no new file gets; the former ones.</summary>
    [LibraryImport("libc")]
    public static partial int umask(int refused);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fsync(int descriptor);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fdatasync(int descriptor);

    [LibraryImport("libc")]
    public static partial int sync_file_range(int descriptor, long offset, long length, uint flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int flock(int descriptor, int operation);

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial int fcntl(int descriptor, int command, long* argument);

    /// <summary>
    /// Locks all bytes of a file for this open description of it; -1 when it cannot. Unlike <see cref="flock"/> it keeps nobody from reading: copying programs on .NET ask for a flock.
    /// </summary>
    public static unsafe int LockBytes(int descriptor)
    {
        // struct flock: type and whence with 2 bytes each, start, length (0: to the end), process (0); 32 bytes
        const int setOfDescription = 37, write = 1;
        long* wanted = stackalloc long[4] { write, 0, 0, 0 };
        return fcntl(descriptor, setOfDescription, wanted);
    }

    /// <summary>True when the file has another open description: the kernel then refuses a write lease. A granted lease is released at once.</summary>
    /// <returns>Null where the file system or the rights allow no lease.</returns>
    public static unsafe bool? HasOtherOpeners(int descriptor)
    {
        // A process that opens the file meanwhile breaks the lease with a signal. SIGIO, the default, would end this process; SIGURG is ignored.
        const int setSignal = 10, urgent = 23, setLease = 1024, write = 1, release = 2;
        if (fcntl(descriptor, setSignal, (long*)urgent) != 0)
            return null;
        if (fcntl(descriptor, setLease, (long*)write) != 0)
            return Marshal.GetLastPInvokeError() == WouldBlock ? true : null;
        _ = fcntl(descriptor, setLease, (long*)release);
        return false;
    }

    [LibraryImport("libc", SetLastError = true)]
    public static partial int fallocate(int descriptor, int mode, long offset, long length);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int ftruncate(int descriptor, long length);

    [LibraryImport("libc", SetLastError = true)]
    public static partial long lseek(int descriptor, long offset, int whence);

    [LibraryImport("libc", SetLastError = true)]
    public static unsafe partial nint pread(int descriptor, byte* buffer, nint count, long offset);

    [LibraryImport("libc", SetLastError = true)]
    public static unsafe partial nint pwrite(int descriptor, byte* buffer, nint count, long offset);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int rename(string from, string to);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int unlink(string path);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int rmdir(string path);

    [LibraryImport("libc", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int statx(int directory, string path, int flags, uint mask, nint buffer);

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial int fstatvfs(int descriptor, ulong* buffer);

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial int sigaction(int signal, nint* next, nint* former);

    [LibraryImport("libc", SetLastError = true)]
    private static unsafe partial int getrlimit(int resource, ulong* limits);

    /// <summary>How many files the process may have open at once; null where that is not known.</summary>
    public static unsafe ulong? OpenFilesLimit()
    {
        const int openFiles = 7;
        ulong* limits = stackalloc ulong[2];
        return OperatingSystem.IsLinux() && getrlimit(openFiles, limits) == 0 ? limits[0] : null;
    }

    /// <summary>Gives a signal its default again if this process ignores it; false, and nothing is changed, if not.</summary>
    public static unsafe bool StopIgnoring(int signal)
    {
        // struct sigaction: the handler comes first, 0 is the default, 1 ignores; the whole has 152 bytes
        const int words = 32, ignored = 1;
        nint* action = stackalloc nint[words];
        if (sigaction(signal, null, action) != 0 || action[0] != ignored)
            return false;
        new Span<nint>(action, words).Clear();
        return sigaction(signal, action, null) == 0;
    }

    /// <summary>Bytes that an ordinary user may still write on the file system of an open file, and its size.</summary>
    public static unsafe (long Available, long Total) Room(int descriptor, string path)
    {
        // struct statvfs: sizes of blocks, then all, free and available ones, 8 bytes each; 112 bytes in all
        ulong* found = stackalloc ulong[32];
        while (fstatvfs(descriptor, found) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
                throw Error("fstatvfs", path);
        }
        return ((long)(found[4] * found[1]), (long)(found[2] * found[1]));
    }

    /// <summary>Runs a call again while a signal interrupts it; throws what its error means.</summary>
    public static int Retry(Func<int> call, string name, string path)
    {
        while (true)
        {
            int result = call();
            if (result >= 0)
                return result;
            int errno = Marshal.GetLastPInvokeError();
            if (errno != Interrupted)
                throw Error(name, path, errno);
        }
    }

    /// <summary>The last call's error as an exception.</summary>
    public static IOException Error(string call, string path) => Error(call, path, Marshal.GetLastPInvokeError());

    public static IOException Error(string call, string path, int errno)
    {
        const int DeviceError = 5;
        string message = $"{call} {path}: {Marshal.GetPInvokeErrorMessage(errno)}";
        return errno switch
        {
            NoSpace or QuotaExceeded => new DiskFullException(message),
            DeviceError when call == "pread" => new BadSectorException(message),
            NoEntry => new FileNotFoundException(message, path),
            _ => new IOException(message, errno),
        };
    }
}
