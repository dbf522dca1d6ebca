using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>
/// What backups and archive have of one replicaset: its rows at the end of its own archive, which may be later than any mark.
/// For filling its buckets in a running cluster. Used by one thread.
/// </summary>
public sealed class LostPart : IDisposable
{
    private readonly ReplayContext context;
    private readonly BackupChain chain;
    private readonly PartRows part;

    private LostPart(ReplayContext context, BackupChain chain, PointInTime point, PartRows part) =>
        (this.context, this.chain, Point, this.part) = (context, chain, point, part);

    /// <summary>The newest point of the whole cluster that includes all replicasets. The part's own rows are not older.</summary>
    public PointInTime Point { get; }

    /// <summary>The time of the newest commit in the part.</summary>
    public DateTimeOffset Time => part.Time > Point.Time ? part.Time.Value : Point.Time;

    /// <summary>An archive has a log of the replicaset.</summary>
    public bool HasLog { get; private set; }

    /// <summary>What could not be read of its archive.</summary>
    public IReadOnlyList<string> Remarks { get; private set; } = [];

    /// <summary>The transactions that the replicaset has decided to commit, since the backup or not yet forgotten at it.</summary>
    public IReadOnlySet<Guid> Decided => context.Decided!;

    /// <summary>Those of them that it had not forgotten at its end. A part of each may still be prepared.</summary>
    public IReadOnlyList<Guid> Unforgotten => SchemaKeys.Decisions(part.Rows);

    /// <summary>A backup of a version that wrote no parts gives an empty one: all its rows are in <see cref="LoadCluster"/>.</summary>
    /// <param name="search">Names the backups, the archives, the keys and the cluster.</param>
    public static LostPart Open(
        IFileSystem files, PointInTimeSearch search, Guid replicaset, Action<string, long, long> progress, CancellationToken cancel)
    {
        PointInTime point = search.FindNewestWithAllReplicasets();
        var context = new ReplayContext(new UnsealedFiles(files, search.Keys), progress, cancel) { Decided = [] };
        BackupChain chain = BackupChain.Read(files, point.Backup, search.Keys);
        var lost = new LostPart(context, chain, point, PartRows.Load(context, chain, replicaset));
        try
        {
            if (!point.Manifest.IsMerged)
            {
                lost.Follow(search.ArchiveOfPart(point.Cluster, replicaset));
            }

            if (search.HasArchives && !lost.HasLog)
            {
                lost.Remarks =
                    [.. lost.Remarks, $"all its commits after the backup: no archive has a log of {replicaset:D} that follows the backup"];
            }

            return lost;
        }
        catch
        {
            lost.Dispose();
            throw;
        }
    }

    /// <summary>Applies the prepared transactions that were committed.</summary>
    public void Commit(Func<Guid, bool> wasCommitted) => part.Rows.CommitPrepared(wasCommitted, _ => true);

    /// <summary>
    /// The replicaset's definitions and rows. It has only some rows of global tables. Dispose of it before the next call.
    /// </summary>
    public DatabaseImage OpenImage() => part.Rows.OpenImage();

    /// <summary>The home's rows at <see cref="Point"/>, with its maps and definitions. The caller disposes of them.</summary>
    /// <param name="withRows">With the sharded rows of all replicasets. Otherwise without any rows of users' tables.</param>
    public ReplayedRows LoadCluster(bool withRows) => withRows
        ? BackupRows.Load(context with { Decided = null }, chain, Point)
        : BackupRows.LoadHome(context with { Decided = null, Only = new TableChoice([]) }, chain, Point);

    public void Dispose() => part.Dispose();

    private void Follow(ArchiveIndex archive)
    {
        context.Decided!.UnionWith(SchemaKeys.Decisions(part.Rows));
        part.Follow(archive, null);
        HasLog = archive.ArchivedEnd is not null;
        long end = Math.Max(archive.End, archive.NotedEnd);
        string[] gap = end > part.Place.Lsn
            ? [$"the archive reaches LSN {end}, but lacks the rows after LSN {part.Place.Lsn}"]
            : [];
        Remarks = [.. archive.DamageBehind(part.Place), .. gap];
    }
}
