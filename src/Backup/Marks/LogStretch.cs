using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>What one replicaset has changed after a mark, divided at a target. Bookkeeping rows do not count as changes.</summary>
internal sealed class LogStretch
{
    /// <summary>The changes up to the target.</summary>
    public long Wanted { get; private set; }

    /// <summary>The time of the first of them.</summary>
    public DateTimeOffset? FirstTime { get; private set; }

    /// <summary>The last position up to the target.</summary>
    public LogPlace LastWanted { get; private set; }

    /// <summary>True if buckets move up to the target: then other replicasets take part, which the mark may not name.</summary>
    public bool MovesBuckets { get; private set; }

    /// <summary>The changes after the target.</summary>
    public long Later { get; private set; }

    /// <summary>True if the log has a transaction after the target: then nothing before the target is missing.</summary>
    public bool PassesTarget { get; private set; }

    /// <summary>Where the reading ended.</summary>
    public LogPlace End { get; private set; }

    /// <param name="upTo">No transaction after this LSN is read.</param>
    /// <param name="isLater">Says by LSN and time whether a transaction comes after the target.</param>
    public static LogStretch Read(
        IFileSystem files, ArchiveIndex archive, LogPlace start, long upTo, Func<long, DateTimeOffset, bool> isLater,
        CancellationToken cancel)
    {
        var stretch = new LogStretch { LastWanted = start };
        using var cursor = new ArchiveCursor(files, archive, start);
        while (cursor.Place.Lsn < upTo && cursor.MoveNext(out LogTransaction transaction))
        {
            cancel.ThrowIfCancellationRequested();
            bool isChange = SchemaKeys.ChangesRows(transaction);
            stretch.PassesTarget |= isLater(cursor.Place.Lsn, cursor.Time!.Value);
            if (stretch.PassesTarget)
            {
                stretch.Later += isChange ? 1 : 0;
                continue;
            }

            stretch.LastWanted = cursor.Place;
            stretch.MovesBuckets |= isChange && SpreadingMaps.AreLeftBy(transaction, home: "");
            stretch.Wanted += isChange ? 1 : 0;
            stretch.FirstTime ??= isChange ? cursor.Time : null;
        }

        stretch.End = cursor.Place;
        return stretch;
    }
}
