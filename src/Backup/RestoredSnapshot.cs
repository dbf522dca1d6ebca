using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Writes the snapshot of a restored directory. It has the source's rows, but for those that say who the instance is
/// (<see cref="StandaloneRows"/>) and index definitions in a form that Tarantool refuses (<see cref="IndexParts"/>). Used once.
/// </summary>
internal sealed class RestoredSnapshot(StorageEnvironment environment, Func<Guid> newUuid, RestoreOrder order)
{
    private const int CopiedAtOnce = 1 << 20;

    private readonly Guid instance = newUuid();
    private readonly TableCensus headRead = new();
    private RowSum indexesWritten;

    /// <summary>Encodes every row.</summary>
    /// <param name="read">Gives the rows in the order of a snapshot.</param>
    public void Write(VClock clock, Action<RowTaker> read)
    {
        using ReceivedSnapshot target = ReceivedSnapshot.Begin(environment, order.Directory, instance, clock, []);
        read(Translating(clock, target.Add));
        target.Complete();
    }

    /// <summary>Encodes the first blocks of a snapshot, which hold all rows that change. Copies the others as they are.</summary>
    public void Copy(IFileSystem source, string path, Action<long, long> progress, CancellationToken cancel)
    {
        var head = new List<(uint SpaceId, byte[] Tuple)>();
        using LogFileReader reader = LogFileReader.Open(source, path, new LogReadOptions());
        RowTaker take = Translating(reader.Header.VClock, (spaceId, tuple) => head.Add((spaceId, tuple.ToArray())));
        while ((head.Count == 0 || head[^1].SpaceId <= SystemSpaces.Cluster) && SnapshotRows.TryReadBlock(reader, take))
        {
            cancel.ThrowIfCancellationRequested();
        }

        RowRenumbering? renumbering = head.Count == reader.RowsRead ? null : new RowRenumbering(head.Count, reader.RowsRead);
        using ReceivedSnapshot target =
            ReceivedSnapshot.Begin(environment, order.Directory, instance, reader.Header.VClock, [], renumbering);
        head.ForEach(row => target.Add(row.SpaceId, row.Tuple));
        using IFile file = source.OpenRead(path);
        byte[] buffer = new byte[CopiedAtOnce];
        for (long at = reader.Position, end = reader.Length - BlockFormat.EofMarker.Length; at < end; progress(at, end))
        {
            cancel.ThrowIfCancellationRequested();
            int read = file.Read(at, buffer.AsSpan(0, (int)Math.Min(buffer.Length, end - at)));
            target.AddBlocks(read > 0 ? buffer.AsSpan(0, read) : throw new IOException($"{path} became shorter while it was read"));
            at += read;
        }

        target.Complete();
    }

    /// <summary>Compares the source's rows of the spaces in which rows change with the source's census.</summary>
    public IEnumerable<string> HeadDifferences(IEnumerable<BackedTable> source) =>
        BackupCheck.Differences(source.Where(table => table.Id <= SystemSpaces.Cluster), headRead.Tables());

    /// <summary>The census that the written rows must have, given that of the rows that were read.</summary>
    public IReadOnlyList<BackedTable> Expect(IEnumerable<BackedTable> read) =>
        [.. read.Select(table => table.Id == SystemSpaces.Index ? table with { Fingerprint = indexesWritten.ToString() } : table)];

    private RowTaker Translating(VClock clock, RowTaker add)
    {
        DateTimeOffset now = environment.Time.GetUtcNow();
        FormerCluster? former = order.Cluster is { } cluster ? new FormerCluster(cluster, clock.Signature, now) : null;
        var own = new StandaloneRows(instance, newUuid(), former);
        return (spaceId, tuple) =>
        {
            if (spaceId <= SystemSpaces.Cluster)
            {
                headRead.Add(spaceId, tuple);
            }

            if (own.Before(spaceId, tuple) is { } told)
            {
                add(SystemSpaces.Schema, told);
            }

            if (own.TryTranslate(spaceId, tuple, out ReadOnlySpan<byte> row))
            {
                add(spaceId, spaceId == SystemSpaces.Index ? Unify(row) : row);
            }
        };
    }

    private ReadOnlySpan<byte> Unify(ReadOnlySpan<byte> index)
    {
        ReadOnlySpan<byte> written = IndexParts.Unify(index) is { } unified ? unified : index;
        indexesWritten.Add(written);
        return written;
    }
}
