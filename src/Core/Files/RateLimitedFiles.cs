namespace Picodata.Core;

/// <summary>Files for background work. Reads come from the device instead of the cache, and reads and writes keep to a rate.</summary>
public sealed class RateLimitedFiles(IFileSystem files, ByteRate rate) : ForwardingFiles
{
    public override IFile OpenRead(string path)
    {
        files.DropCache(path);
        return new LimitedFile(files.OpenRead(path), rate);
    }

    public override IFile Create(string path) => new LimitedFile(files.Create(path), rate);

    protected override IFileSystem Of(string path) => files;

    private sealed class LimitedFile(IFile file, ByteRate rate) : IFile
    {
        public string Path => file.Path;

        public long Length => file.Length;

        public int Read(long offset, Span<byte> buffer)
        {
            int read = file.Read(offset, buffer);
            rate.Take(read);
            return read;
        }

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            rate.Take(bytes.Length);
            file.Write(offset, bytes);
        }

        public void Reserve(long offset, long length) => file.Reserve(offset, length);

        public void Truncate(long length) => file.Truncate(length);

        public void Sync() => file.Sync();

        public void Dispose() => file.Dispose();
    }
}
