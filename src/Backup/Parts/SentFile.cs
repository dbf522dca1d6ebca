using System.Text;
using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// A file of a part that the home writes, because the replicaset cannot reach the backup's directory. Written from start to end.
/// </summary>
internal sealed class SentFile : IFile
{
    private const int PieceBytes = 1 << 20;

    private readonly Action<byte[]> send;

    public SentFile(string path, Action<byte[]> send)
    {
        (Path, this.send) = (path, send);
        send([(byte)PartMessage.Create, .. Encoding.UTF8.GetBytes(System.IO.Path.GetFileName(path))]);
    }

    public string Path { get; }

    public long Length { get; private set; }

    public void Write(long offset, ReadOnlySpan<byte> bytes)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(offset, Length);
        for (int start = 0; start < bytes.Length; start += PieceBytes)
        {
            send([(byte)PartMessage.Write, .. bytes[start..Math.Min(bytes.Length, start + PieceBytes)]]);
        }

        Length += bytes.Length;
    }

    public void Reserve(long offset, long length) => send([(byte)PartMessage.Reserve, .. BitConverter.GetBytes(offset + length)]);

    public void Sync() => send([(byte)PartMessage.Sync]);

    public int Read(long offset, Span<byte> buffer) => throw new InvalidOperationException($"{Path} is only written");

    public void Truncate(long length) => throw new InvalidOperationException($"{Path} only grows");

    public void Dispose()
    {
        // the home closes its file at the next one, or at the end of the part
    }
}
