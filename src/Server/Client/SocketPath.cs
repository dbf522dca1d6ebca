using System.Text;

namespace Picodata.Server;

/// <summary>
/// The way to a Unix socket: its path, of which the system takes 107 bytes, or where that is longer a way through its directory. That stays open, and the way valid, until this is disposed of.
/// </summary>
internal sealed class SocketPath : IDisposable
{
    private const int LongestBytes = 107;

    private readonly int directory = -1;

    /// <param name="path">The file; it need not be there.</param>
    public SocketPath(string path)
    {
        Text = path;
        if (IsLong && OperatingSystem.IsLinux())
        {
            string folder = Path.GetDirectoryName(Path.GetFullPath(path))!;
            directory = Posix.Retry(() => Posix.open(folder, Posix.ReadOnly | Posix.CloseOnExec, 0), "open", folder);
            Text = $"/proc/self/fd/{directory}/{Path.GetFileName(path)}";
        }

        if (IsLong)
        {
            Dispose();
            throw new ConfigException($"{path}: a socket path can have at most {LongestBytes} bytes: set a shorter one with --admin-sock (`instance.admin_socket`)");
        }
    }

    /// <summary>What to bind or connect to.</summary>
    public string Text { get; }

    private bool IsLong => Encoding.UTF8.GetByteCount(Text) > LongestBytes;

    public void Dispose()
    {
        if (directory >= 0)
        {
            _ = Posix.close(directory);
        }
    }
}
