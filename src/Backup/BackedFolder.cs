namespace Picodata.Backup;

/// <summary>Files that a backup holds beside the rows: a folder as one tar archive, compressed with gzip.</summary>
/// <param name="Name">Of the file in the backup.</param>
/// <param name="Bytes">Of its files; the archive has not many more.</param>
/// <param name="Write">Writes the whole archive to a stream, from its start to its end.</param>
public sealed record BackedFolder(string Name, long Bytes, Action<Stream> Write);

/// <summary>Puts what is written to a stream into a new file of a backup.</summary>
internal sealed class BackupFileStream(BackupFile file, CancellationToken cancel) : Stream
{
    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => file.Length;

    public override long Position
    {
        get => file.Length;
        set => throw new NotSupportedException();
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        cancel.ThrowIfCancellationRequested();
        file.Write(file.Length, buffer);
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Flush()
    {
        // the file is synced when it is complete
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
