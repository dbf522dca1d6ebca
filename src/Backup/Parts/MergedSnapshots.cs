using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Reads the snapshots of a full backup as one: the home's rows, with the sharded rows of all parts in the order of their primary keys.
/// It holds one block of each file in memory. Used by one thread.
/// </summary>
internal sealed class MergedSnapshots : IDisposable
{
    private const int RowsAtOnce = 1024;

    private readonly List<Source> sources = [];

    /// <summary>The definitions that have passed. They give the order of each table.</summary>
    private readonly ReplayedRows definitions = new();

    private (uint SpaceId, IndexOrder? Order) current;

    public MergedSnapshots(IFileSystem files, BackupLink backup)
    {
        try
        {
            sources.Add(new Source(SnapshotRows.Open(files, backup.SnapshotPath), 0));
            foreach (BackedPart part in backup.Manifest.Parts.Where(part => part.TableIds.Count > 0))
            {
                string path = part.SnapshotIn(backup)
                    ?? throw new BackupException($"{backup.Directory} has no snapshot of replicaset {part.Replicaset}");
                sources.Add(new Source(SnapshotRows.Open(files, path), SystemSpaces.FirstUserSpace));
            }
        }
        catch
        {
            Dispose();
            throw;
        }
    }

    /// <summary>The bytes of the files that were read.</summary>
    public long Position => sources.Sum(source => source.Reader.Position);

    public long Length => sources.Sum(source => source.Reader.Length);

    /// <summary>Gives the next rows; false at the end. Throws <see cref="CorruptionException"/> at the first damage.</summary>
    public bool TryRead(RowTaker take)
    {
        if (sources is [var only])
        {
            return SnapshotRows.TryReadBlock(only.Reader, take);
        }

        int given = 0;
        for (; given < RowsAtOnce && Least() is { } next; given++)
        {
            if (next.SpaceId < SystemSpaces.PicoTable)
            {
                definitions.Add(next.SpaceId, next.Tuple);
            }

            take(next.SpaceId, next.Tuple);
            next.Step();
        }

        return given > 0;
    }

    public void Dispose()
    {
        sources.ForEach(source => source.Reader.Dispose());
        definitions.Dispose();
    }

    private Source? Least()
    {
        Source? least = null;
        foreach (Source source in sources)
        {
            if (source.HasRow() && (least is null || IsBefore(source, least)))
            {
                least = source;
            }
        }

        return least;
    }

    private bool IsBefore(Source left, Source right)
    {
        if (left.SpaceId != right.SpaceId)
        {
            return left.SpaceId < right.SpaceId;
        }

        if (current.SpaceId != left.SpaceId)
        {
            using DatabaseImage image = definitions.OpenImage();
            current = (left.SpaceId, image.OrderOf(left.SpaceId));
        }

        return current.Order?.Compare(left.Tuple, right.Tuple) < 0;
    }

    /// <param name="firstSpace">Rows of spaces before this one are passed over.</param>
    private sealed class Source(LogFileReader reader, uint firstSpace)
    {
        private LogBlock? block;
        private int at;
        private bool isOver;

        public LogFileReader Reader => reader;

        public uint SpaceId => block!.Rows[at].Body.SpaceId;

        public ReadOnlySpan<byte> Tuple => block!.Bytes(block.Rows[at].Body.Tuple);

        public void Step() => at++;

        public bool HasRow()
        {
            while (!isOver)
            {
                if (block is null || at == block.Rows.Length)
                {
                    (isOver, block, at) = (!reader.TryReadBlock(out LogBlock next), next, 0);
                }
                else if (SpaceId < firstSpace)
                {
                    at++;
                }
                else
                {
                    return true;
                }
            }

            return false;
        }
    }
}
