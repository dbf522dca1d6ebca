using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// The archived log of one replicaset after a standby's position. It keeps the transactions that were read and not yet taken.
/// Used by one thread at a time.
/// </summary>
internal sealed class FollowedLog(IFileSystem files, string replicaset, ArchiveIndex archive, LogPlace start, CancellationToken cancel)
    : IDisposable
{
    private readonly ArchiveCursor cursor = new(files, archive, start);
    private readonly List<SourceTransaction> ahead = [];

    public ArchiveIndex Archive => archive;

    /// <summary>The position of the last transaction that was taken.</summary>
    public LogPlace Place { get; private set; } = start;

    private string Discarded =>
        $"replicaset {replicaset} has discarded the commit with LSN {cursor.Place.Lsn}; restore the standby from a newer backup";

    /// <summary>The transactions after <see cref="Place"/>. They are read when the caller comes to them.</summary>
    public IEnumerable<SourceTransaction> Ahead()
    {
        for (int i = 0; i < ahead.Count || TryRead(); i++)
        {
            yield return ahead[i];
        }
    }

    /// <remarks>A later term that has begun at or before <see cref="Place"/> has given that LSN to another row.</remarks>
    public bool Reaches(LogPlace place) => (place.Lsn == Place.Lsn && !(place.Term > Place.Term && place.TermStart <= Place.Lsn))
        || Ahead().FirstOrDefault(transaction => transaction.Place.Lsn >= place.Lsn)?.Place == place;

    /// <param name="place">A position that the log <see cref="Reaches"/>.</param>
    public IReadOnlyList<SourceTransaction> Take(LogPlace place)
    {
        SourceTransaction[] taken = [.. ahead.TakeWhile(transaction => transaction.Place.Lsn <= place.Lsn)];
        ahead.RemoveRange(0, taken.Length);
        Place = place;
        return taken;
    }

    /// <summary>Finds what was archived since the last call.</summary>
    public void Renew()
    {
        cursor.Renew(Place.Lsn);
        if (!archive.Keeps(cursor.Place))
        {
            throw new BackupException(Discarded);
        }
    }

    /// <summary>Why the log cannot be read any further. Null if it can, or if nothing more has been archived.</summary>
    public string? Obstacle()
    {
        LogPlace end = cursor.Place;
        return !archive.Keeps(end) ? Discarded
            : archive.After(end) is not null ? null
            : (archive.Logs.Count == 0 ? archive.Damage : archive.DamageBehind(end)).FirstOrDefault() is { } damage ? Advise(damage)
            : archive.Logs.Count == 0 ? $"no archive has a log of replicaset {replicaset}, in a folder {archive.Cluster:D}; "
                + "check `instance.standby.archive`"
            : archive.End > end.Lsn ? $"the archive of replicaset {replicaset} has a gap after LSN {end.Lsn}; "
                + "supply the missing logs, or restore the standby from a newer backup"
            : null;
    }

    public void Dispose() => cursor.Dispose();

    private static string Advise(string finding) =>
        finding.Contains(SealedLog.Encrypted, StringComparison.Ordinal) ? $"{finding}; give that key with `instance.standby.key`"
        : finding.StartsWith(ArchivedLog.NotSigned, StringComparison.Ordinal)
            ? $"{finding[..finding.IndexOf(';')]}; compare `instance.standby.signed_by` with the source's `backup_signing_key`"
        : $"{finding}; supply an intact copy of the archive";

    private bool TryRead()
    {
        cancel.ThrowIfCancellationRequested();
        if (!cursor.MoveNext(out LogTransaction transaction))
        {
            return false;
        }

        ahead.Add(SourceTransaction.Copy(transaction, cursor.Place, cursor.Time!.Value));
        return true;
    }
}
