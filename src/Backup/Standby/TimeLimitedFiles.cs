using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// Reads from a file system that may hang, such as a mount of a lost site. Each call runs on another thread, and the caller gets an
/// <see cref="IOException"/> after a time limit. While that thread still hangs, further calls fail at once. Thread-safe.
/// </summary>
public sealed class TimeLimitedFiles(IFileSystem files, TimeSpan limit, TimeProvider time, CancellationToken cancel) : ForwardingFiles
{
    /// <summary>Small reads share one change of thread.</summary>
    private const int LeastRead = 16 << 10;

    private volatile Hang? hang;

    public override IFile OpenRead(string path) => Run(path, () => new LimitedFile(this, files.OpenRead(path)));

    public override bool FileExists(string path) => Run(path, () => files.FileExists(path));

    public override bool DirectoryExists(string path) => Run(path, () => files.DirectoryExists(path));

    public override IReadOnlyList<FileEntry> List(string path) => Run(path, () => files.List(path));

    protected override IFileSystem Of(string path) => throw new NotSupportedException($"{path} is only read");

    private T Run<T>(string path, Func<T> call)
    {
        if (hang is { Call.IsCompleted: false } known)
        {
            throw new IOException(known.Message);
        }

        Task<T> running = Task.Run(call, cancel);
        try
        {
            return running.WaitAsync(limit, time, cancel).GetAwaiter().GetResult();
        }
        catch (TimeoutException)
        {
            hang = new Hang(running, $"{path} does not respond");
            throw new IOException(hang.Message);
        }
    }

    private sealed record Hang(Task Call, string Message);

    private sealed class LimitedFile(TimeLimitedFiles owner, IFile file) : PiecedFile
    {
        private ReadOnlyMemory<byte> piece;
        private long start;

        public override string Path => file.Path;

        public override long Length { get; } = file.Length;

        /// <summary>Closing may hang too.</summary>
        public override void Dispose() => _ = Task.Run(file.Dispose);

        protected override ReadOnlySpan<byte> PieceFrom(long offset, int wanted)
        {
            if (offset < start || offset >= start + piece.Length)
            {
                byte[] bytes = new byte[Math.Min(Math.Max(wanted, LeastRead), Length - offset)];
                (piece, start) = (bytes.AsMemory(0, owner.Run(Path, () => file.Read(offset, bytes))), offset);
            }

            return piece.IsEmpty ? throw new IOException($"{Path} became shorter while it was read") : piece.Span[(int)(offset - start)..];
        }
    }
}
