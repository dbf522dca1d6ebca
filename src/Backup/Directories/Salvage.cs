using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Tells why the rows that a table has in one image do not fit its definition in a newer one; null if they do.</summary>
public delegate string? RowObstacle(DatabaseImage stored, DatabaseImage newest, uint spaceId);

/// <summary>
/// The rows of a cluster whose home is lost, put together from the home's backup and the directories of the other replicasets.
/// Every replicaset gives its newest rows, so they are not of one point in time. Used by one thread.
///
/// G1 The catalog and the global tables come from the replicaset that has followed the home furthest.
/// G2 A row that two replicasets have is taken from a directory, not from the backup.
/// G3 Rows that do not fit the newest definition of their table are left out, and reported.
/// </summary>
public sealed class Salvage : IDisposable
{
    private readonly List<string> leftOut = [];
    private readonly RowObstacle obstacle;
    private readonly CancellationToken cancel;

    private Salvage(PointInTime point, RowObstacle obstacle, CancellationToken cancel) =>
        (Point, this.obstacle, this.cancel) = (point, obstacle, cancel);

    /// <summary>Names the backup and the cluster.</summary>
    public PointInTime Point { get; }

    /// <summary>The home's LSN that the catalog has.</summary>
    public long Lsn { get; private set; }

    /// <summary>Where the rows of each replicaset come from, one a line.</summary>
    public IReadOnlyList<string> Origins { get; private set; } = [];

    /// <summary>What is or may be missing, one finding a line. Never empty.</summary>
    public IReadOnlyList<string> LeftOut => leftOut;

    internal ReplayedRows Rows { get; } = new();

    /// <summary>Throws <see cref="BackupException"/> or <see cref="CorruptionException"/> if the sources cannot be used.</summary>
    /// <param name="point">What <paramref name="search"/> has found.</param>
    public static Salvage Load(
        IFileSystem files, PointInTimeSearch search, PointInTime point, IReadOnlyList<string> directories, RowObstacle obstacle,
        Action<string, long, long> progress, CancellationToken cancel)
    {
        if (point.Manifest.IsMerged)
        {
            throw new BackupException(
                $"{point.Backup} was made while an instance ran a version before 0.3.0, and does not record which rows are the home's: "
                + "restore it without --with-directory");
        }

        var context = new ReplayContext(new UnsealedFiles(files, search.Keys), progress, cancel);
        using var sources = new SalvageSources(context, BackupChain.Read(files, point.Backup, search.Keys), point);
        sources.Load(files, directories, replicaset => search.ArchiveOfPart(point.Cluster, replicaset));
        var salvage = new Salvage(point, obstacle, cancel);
        try
        {
            salvage.Merge(sources);
            return salvage;
        }
        catch
        {
            salvage.Dispose();
            throw;
        }
    }

    public void Dispose() => Rows.Dispose();

    private void Merge(SalvageSources sources)
    {
        SalvagedReplicaset home = sources.Home, newest = sources.All.Reverse().MaxBy(replicaset => replicaset.HomeLsn)!;
        Lsn = newest.HomeLsn;
        Origins =
        [
            .. sources.All.Select(replicaset => $"sharded rows of {replicaset.Name}: from {replicaset.Origin}"),
            $"definitions, users and global tables: from {newest.Origin}",
        ];
        leftOut.Add(
            $"everything that the home, {home.Name}, committed to its sharded rows after {RecoveryTarget.Format(sources.HomeTime)}. "
            + "Later transactions that also wrote elsewhere are partly restored");
        leftOut.AddRange(sources.LeftOut);

        using DatabaseImage catalog = newest.Rows.OpenImage();
        HashSet<uint> sharded = [.. catalog.ShardedSpaces().Select(space => space.Id)];
        catalog.Restrict(space => !sharded.Contains(space));
        while (catalog.MoveNext())
        {
            Rows.Add(catalog.SpaceId, catalog.Tuple);
        }

        Rows.OpenImage().Dispose();
        if (newest != home)
        {
            AddHomesOwn(home.Rows, catalog);
        }

        foreach (SalvagedReplicaset replicaset in sources.All)
        {
            using DatabaseImage image = replicaset.Rows.OpenImage();
            foreach (SpaceDef table in image.ShardedSpaces().Where(table => replicaset.Rows.CountOf(table.Id) > 0))
            {
                AddTable(replicaset, image, table, catalog);
            }
        }
    }

    /// <summary>The system rows that other replicasets do not follow: the values of sequences, and the home's notes.</summary>
    private void AddHomesOwn(ReplayedRows home, DatabaseImage catalog)
    {
        using DatabaseImage image = home.OpenImage();
        image.Restrict(space => space is SystemSpaces.Schema or SystemSpaces.SequenceData);
        while (image.MoveNext())
        {
            bool isWanted = image.SpaceId == SystemSpaces.Schema
                ? SchemaKeys.IsOwn(image.Tuple)
                : HasSequence(catalog, image.Tuple);
            if (isWanted && !Rows.HasKeyOf(image.SpaceId, image.Tuple))
            {
                Rows.Add(image.SpaceId, image.Tuple);
            }
        }
    }

    private static bool HasSequence(DatabaseImage catalog, ReadOnlySpan<byte> value)
    {
        var row = new MsgPackReader(value);
        row.ReadArrayHead();
        var key = new MsgPackWriter(16);
        key.WriteArrayHead(1);
        key.WriteUInt64(row.ReadUInt64());
        using IndexCursor sequence = catalog.OpenCursor(SystemSpaces.Sequence, KeyRange.Prefix(key.ToArray()));
        return sequence.MoveNext();
    }

    private void AddTable(SalvagedReplicaset replicaset, DatabaseImage image, SpaceDef stored, DatabaseImage catalog)
    {
        string rows = $"{replicaset.Rows.CountOf(stored.Id)} rows of {stored.Name} at {replicaset.Name}";
        if (obstacle(image, catalog, stored.Id) is { } change)
        {
            leftOut.Add($"{rows}: the table has changed since; {change}. `restore --table` restores its earlier state");
            return;
        }

        long moved = 0;
        using IndexCursor cursor = image.OpenCursor(stored.Id, KeyRange.All);
        while (cursor.MoveNext())
        {
            cancel.ThrowIfCancellationRequested();
            if (Rows.HasKeyOf(stored.Id, cursor.Current))
            {
                moved++;
            }
            else
            {
                Rows.Add(stored.Id, cursor.Current);
            }
        }

        if (moved > 0)
        {
            leftOut.Add(
                $"deletions among {rows}: {moved} of them had moved to another replicaset, and any that were deleted there reappear");
        }
    }
}
