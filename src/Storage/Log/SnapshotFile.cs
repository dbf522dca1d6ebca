using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage.Log;

/// <summary>
/// Writes a read view as a snapshot: without a name, synced, then named, then the name synced (S5). A failure removes what
/// was begun and is the caller's to report; a snapshot that has its name is complete.
/// </summary>
internal static class SnapshotFile
{
    /// <param name="pace">Called after every write, to hold the writer back; null writes at full speed.</param>
    public static void Write(ReadView view, LogHeader header, StorageEnvironment environment, string directory, SnapWriterOptions options, Action? pace, CancellationToken cancel)
    {
        using PendingFile pending = environment.Files.CreatePending(Path.Combine(directory, LogFileName.Of(LogFileKind.Snap, header.VClock.Signature)));
        using (var writer = new SnapWriter(pace is null ? pending.Content : new PacedFile(pending.Content, pace), header, options))
        {
            AddRows(view, writer, cancel);
            writer.Complete();
        }
        pending.Commit();
    }

    private static void AddRows(ReadView view, SnapWriter writer, CancellationToken cancel)
    {
        int untilCheck = 0;
        foreach (SpaceDef space in view.Spaces)
        {
            if (space.IsTemporary || space.IsView || space.Primary is null)
                continue;
            using IndexCursor cursor = view.OpenCursor(space.Id);
            while (cursor.MoveNext())
            {
                writer.AddRow(space.Id, cursor.Current, space.IsLocal);
                if (++untilCheck == 1024)
                {
                    untilCheck = 0;
                    cancel.ThrowIfCancellationRequested();
                }
            }
        }
    }

    /// <summary>Passes everything on and tells of every write.</summary>
    private sealed class PacedFile(IFile inner, Action pace) : IFile
    {
        public string Path => inner.Path;

        public long Length => inner.Length;

        public int Read(long offset, Span<byte> buffer) => inner.Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            inner.Write(offset, bytes);
            pace();
        }

        public void Reserve(long offset, long length) => inner.Reserve(offset, length);

        public void Truncate(long length) => inner.Truncate(length);

        public void Sync() => inner.Sync();

        public void Dispose()
        {
            // the file belongs to whoever made it
        }
    }
}
