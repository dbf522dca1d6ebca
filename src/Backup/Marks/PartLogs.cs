using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>Reads the logs of the replicasets forward from a backup, to find out which marks they reach. Used by one thread.</summary>
/// <param name="open">Returns the archive of a replicaset.</param>
internal sealed class PartLogs(
    IFileSystem files, BackupManifest backup, Func<Guid, ArchiveIndex> open, CancellationToken cancel) : IDisposable
{
    private readonly Dictionary<Guid, (ArchiveIndex Archive, ArchiveCursor Cursor)> logs = [];

    /// <summary>What could not be read in any of them.</summary>
    public IEnumerable<string> Damage => logs.Values.SelectMany(log => log.Archive.Damage);

    public ArchiveIndex ArchiveOf(Guid replicaset) => Open(replicaset).Archive;

    /// <summary>Where the replay of a replicaset begins.</summary>
    public LogPlace StartOf(Guid replicaset) => backup.PartOf(replicaset)?.Place ?? default;

    /// <summary>How far a replicaset's log was read.</summary>
    public LogPlace Reached(Guid replicaset) => Open(replicaset).Cursor.Place;

    /// <summary>Reads every row up to a position. Positions are asked for in the order of the log.</summary>
    public bool Reaches(MarkedPart part)
    {
        // A position that was given up may be higher than those of later marks, so the cursor must not go there.
        (ArchiveIndex archive, ArchiveCursor cursor) = Open(part.Uuid);
        bool isKept = archive.Keeps(part.Place);
        while (isKept && cursor.Place.Lsn < part.Place.Lsn && cursor.MoveNext(out _))
        {
            cancel.ThrowIfCancellationRequested();
        }

        return isKept && cursor.Place == part.Place;
    }

    public void Dispose()
    {
        foreach ((_, ArchiveCursor cursor) in logs.Values)
        {
            cursor.Dispose();
        }
    }

    private (ArchiveIndex Archive, ArchiveCursor Cursor) Open(Guid replicaset)
    {
        if (!logs.TryGetValue(replicaset, out (ArchiveIndex Archive, ArchiveCursor Cursor) log))
        {
            ArchiveIndex archive = open(replicaset);
            logs[replicaset] = log = (archive, new ArchiveCursor(files, archive, StartOf(replicaset)));
        }

        return log;
    }
}
