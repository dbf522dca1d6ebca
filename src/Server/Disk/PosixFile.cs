using System.Runtime.InteropServices;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>One open file of the real disk. <see cref="Read"/> may run beside everything but <see cref="Dispose"/>.</summary>
/// <param name="keepsFree">As of <see cref="RealFileSystem.KeepsFree"/>; null: it takes what there is.</param>
internal sealed class PosixFile(string path, int descriptor, Func<long, long>? keepsFree = null) : IFile
{
    private int descriptor = descriptor;

    /// <summary>With a limit: up to here the file has its place on the disk. -1: not looked at yet.</summary>
    private long ownedTo = -1;

    public string Path { get; } = path;

    public long Length
    {
        get
        {
            // no cursor is kept: all reads and writes name their offset, so moving the kernel's is harmless
            long length = Posix.lseek(Descriptor, 0, 2);
            return length >= 0 ? length : throw Posix.Error("lseek", Path);
        }
    }

    private int Descriptor => descriptor >= 0 ? descriptor : throw new ObjectDisposedException(Path);

    public unsafe int Read(long offset, Span<byte> buffer)
    {
        int done = 0;
        fixed (byte* start = buffer)
        {
            while (done < buffer.Length)
            {
                nint got = Posix.pread(Descriptor, start + done, buffer.Length - done, offset + done);
                if (got == 0)
                    break;
                if (got > 0)
                    done += (int)got;
                else if (Marshal.GetLastPInvokeError() != Posix.Interrupted)
                    throw Posix.Error("pread", Path);
            }
        }
        return done;
    }

    public unsafe void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        Claim(offset + bytes.Length);
        int done = 0;
        fixed (byte* start = bytes)
        {
            while (done < bytes.Length)
            {
                nint put = Posix.pwrite(Descriptor, start + done, bytes.Length - done, offset + done);
                if (put >= 0)
                    done += (int)put;
                else if (Marshal.GetLastPInvokeError() != Posix.Interrupted)
                    throw Posix.Error("pwrite", Path);
            }
        }
    }

    public void Reserve(long offset, long length)
    {
        Claim(offset + length);
        while (Posix.fallocate(Descriptor, Posix.KeepSize, offset, length) != 0)
        {
            int errno = Marshal.GetLastPInvokeError();
            if (errno is Posix.NotSupported or Posix.NotImplemented)
                return;
            if (errno != Posix.Interrupted)
                throw Posix.Error("fallocate", Path, errno);
        }
    }

    public void Truncate(long length)
    {
        Posix.Retry(() => Posix.ftruncate(Descriptor, length), "ftruncate", Path);
        ownedTo = Math.Min(ownedTo, length);
    }

    /// <remarks>Without its flags for waiting, the call does not clear a write error: the next fdatasync still reports it.</remarks>
    public void StartWriteback(long offset, long length) => _ = Posix.sync_file_range(Descriptor, offset, length, Posix.StartWrite);

    /// <remarks>fdatasync also writes the length when it changed; only times are left out.</remarks>
    public void Sync()
    {
        while (Posix.fdatasync(Descriptor) != 0)
        {
            // a failed sync must not be called again on the same pages: a second answer of success would mean nothing
            int errno = Marshal.GetLastPInvokeError();
            if (errno != Posix.Interrupted)
                throw Posix.Error("fdatasync", Path, errno);
        }
    }

    /// <summary>Refuses to grow into the room that is kept free.</summary>
    private void Claim(long end)
    {
        if (keepsFree is null)
            return;
        ownedTo = ownedTo < 0 ? Length : ownedTo;
        if (end <= ownedTo)
            return;
        (long available, long total) = Posix.Room(Descriptor, Path);
        if (available - (end - ownedTo) < keepsFree(total))
            throw new DiskFullException($"{Path}: no space is left except the {keepsFree(total) >> 10} KiB reserved for the cluster's voting state");
        ownedTo = end;
    }

    public void Dispose()
    {
        int owned = Interlocked.Exchange(ref descriptor, -1);
        if (owned >= 0)
            _ = Posix.close(owned);
    }
}
