using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// Lists the transactions of all replicasets after a backup. The pieces of a transaction that wrote at several of them are one entry:
/// they lie between the same two marks. An entry without rows in the home's log gets the home's LSN at the first mark that has it, so
/// <see cref="RecoveryTarget.Before"/> that LSN is a mark without it. Used once.
/// </summary>
public sealed class ClusterChanges(IFileSystem files, ArchivedChanges home, IReadOnlyList<string> archives, BackupKeys keys)
{
    /// <summary>An entry waits so long for the mark that brings its other pieces.</summary>
    private static readonly TimeSpan MarkPatience = TimeSpan.FromSeconds(10);

    private readonly UnsealedFiles source = new(files, keys);
    private readonly Dictionary<Guid, Part> parts = [];
    private readonly Queue<ArchivedChange> waiting = [];

    /// <summary>What could not be read, one finding a line. Complete when all entries were given.</summary>
    public IReadOnlyList<string> Damage => [.. home.Damage, .. parts.Values.SelectMany(part => part.Findings())];

    private ArchiveIndex HomeLog => field ??= ArchiveIndex.Read(source, archives, home.Cluster);

    public IEnumerable<ArchivedChange> Read()
    {
        try
        {
            long last = home.Backup.Lsn;
            foreach (MarkedPart part in home.Backup.Cut.Parts)
            {
                Open(part);
            }

            foreach (ArchivedChange change in home.ReadWithMarks())
            {
                last = change.LastLsn;
                foreach (ArchivedChange done in change.Mark is { } mark ? UpTo(mark) : Add(change))
                {
                    yield return done;
                }
            }

            // After a gap, the later commits of other replicasets would get an LSN from long before them.
            IEnumerable<ArchivedChange> unmarked = home.HasGap ? [] : parts.Values.SelectMany(part => Read(part, long.MaxValue, last + 1));
            foreach (ArchivedChange done in Join([.. waiting, .. unmarked]))
            {
                yield return done;
            }
        }
        finally
        {
            foreach (Part part in parts.Values)
            {
                part.Cursor.Dispose();
            }
        }
    }

    private static IEnumerable<ArchivedChange> Join(List<ArchivedChange> pieces) => pieces
        .Select((piece, i) => (Piece: piece, Key: (piece.Transaction, piece.Transaction is null ? i : 0)))
        .GroupBy(entry => entry.Key, entry => entry.Piece)
        .Select(same => same.Aggregate((first, other) => first.With(other)))
        .OrderBy(change => change.Time);

    private List<ArchivedChange> Add(ArchivedChange change)
    {
        waiting.Enqueue(change);
        return Take(older => older.Time < change.Time - MarkPatience);
    }

    private IEnumerable<ArchivedChange> UpTo(ClusterMark mark) =>
        Join([.. Take(change => change.LastLsn <= mark.Home.Lsn),
            .. mark.Parts.SelectMany(part => Read(Open(part), part.Place.Lsn, mark.Home.Lsn))]);

    private List<ArchivedChange> Take(Func<ArchivedChange, bool> isDue)
    {
        var due = new List<ArchivedChange>();
        while (waiting.TryPeek(out ArchivedChange? oldest) && isDue(oldest))
        {
            due.Add(waiting.Dequeue());
        }

        return due;
    }

    private List<ArchivedChange> Read(Part part, long upTo, long homeLsn)
    {
        var found = new List<ArchivedChange>();
        while (part.Cursor.Place.Lsn < upTo && part.Cursor.MoveNext(out LogTransaction transaction))
        {
            if (SchemaKeys.ChangesRows(transaction) && home.DescribeRows(transaction, homeLsn, part.Cursor.Time!.Value)
                is { Tables.Count: > 0 } change)
            {
                found.Add(change with { Replicasets = [part.Name] });
            }
        }

        part.Marked = upTo == long.MaxValue ? part.Marked : upTo;
        return found;
    }

    private Part Open(MarkedPart marked)
    {
        if (!parts.TryGetValue(marked.Uuid, out Part? part))
        {
            Guid cluster = InheritedParts.ClusterOf(source, archives, HomeLog, marked.Uuid, HomeLog.NotedMarks());
            ArchiveIndex archive = ArchiveIndex.ReadPart(source, archives, cluster, marked.Uuid);
            LogPlace start = home.Backup.PartOf(marked.Uuid)?.Place ?? default;
            parts[marked.Uuid] = part = new Part(marked.Replicaset, archive, new ArchiveCursor(source, archive, start));
        }

        return part;
    }

    private sealed record Part(string Name, ArchiveIndex Archive, ArchiveCursor Cursor)
    {
        /// <summary>Its LSN at the newest mark.</summary>
        public long Marked { get; set; }

        public IEnumerable<string> Findings() => Cursor.Place.Lsn < Marked
            ? [.. Archive.Damage,
                $"the transactions of replicaset {Name} after its LSN {Cursor.Place.Lsn}: none of the given archives has them"]
            : Archive.Damage;
    }
}
