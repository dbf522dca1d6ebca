using System.Runtime.InteropServices;

namespace Picodata.Server;

/// <summary>What <c>statx</c> says of a name.</summary>
/// <param name="Links">The number of its hard links.</param>
internal readonly record struct FileStatus(int Mode, uint Links, uint Owner, long Length, ulong Device)
{
    private const int KindMask = 0xF000, Regular = 0x8000, Folder = 0x4000, NoFollow = 0x100;
    private const uint BasicFields = 0x7FF;

    public bool IsRegular => (Mode & KindMask) == Regular;

    public bool IsDirectory => (Mode & KindMask) == Folder;

    /// <summary>Null when there is no such name.</summary>
    public static unsafe FileStatus? Of(string path, bool followsLinks = false)
    {
        // struct statx has 256 bytes, and is the same on all architectures.
        ulong* found = stackalloc ulong[32];
        while (Posix.statx(Posix.AtCurrentDirectory, path, followsLinks ? 0 : NoFollow, BasicFields, (nint)found) != 0)
        {
            int errno = Marshal.GetLastPInvokeError();
            if (errno != Posix.Interrupted)
            {
                return errno is Posix.NoEntry or Posix.NotDirectory ? null : throw Posix.Error("stat", path, errno);
            }
        }

        return new FileStatus(((ushort*)found)[14], ((uint*)found)[4], ((uint*)found)[5], (long)found[5], found[17]);
    }
}
