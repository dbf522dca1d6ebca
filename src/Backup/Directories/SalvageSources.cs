using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>The newest rows that are left of one replicaset.</summary>
/// <param name="HomeLsn">The home's LSN up to which these rows have the catalog and the global tables.</param>
/// <param name="Origin">Where the rows come from, for people.</param>
internal sealed record SalvagedReplicaset(string Name, ReplayedRows Rows, long HomeLsn, string Origin);

/// <summary>
/// Loads what is left of each replicaset of a cluster that has lost its home: a directory where one is given, otherwise the backup and
/// the end of the archive. Prepared transactions are committed if any replicaset knows that they were. Used once, by one thread.
/// </summary>
internal sealed class SalvageSources(ReplayContext replays, BackupChain chain, PointInTime point) : IDisposable
{
    private readonly ReplayContext context = replays with { Decided = [] };
    private readonly List<SalvagedReplicaset> loaded = [];
    private readonly List<string> missing = [];
    private readonly HashSet<string> current = [];

    /// <summary>Those with a directory first, because their rows are the newest.</summary>
    public IReadOnlyList<SalvagedReplicaset> All => loaded;

    public SalvagedReplicaset Home => loaded[^1];

    /// <summary>The replicasets whose directories are given.</summary>
    public IReadOnlySet<string> Current => current;

    /// <summary>The time of the home's newest commit that is left.</summary>
    public DateTimeOffset HomeTime { get; private set; }

    /// <summary>What the rows of replicasets without a directory lack.</summary>
    public IReadOnlyList<string> LeftOut => missing;

    /// <summary>The replicasets at the point in time, and then at the backup.</summary>
    private IEnumerable<PartPoint> Parts => (point.Parts ?? []).Concat(point.Manifest.Parts.Select(PartPoint.AtCut));

    public void Load(IFileSystem files, IReadOnlyList<string> directories, Func<Guid, ArchiveIndex> archiveOf)
    {
        foreach (string directory in directories)
        {
            LoadDirectory(files, directory, archiveOf);
        }

        ReplayedRows home = BackupRows.LoadHome(context, chain, null);
        loaded.Add(new SalvagedReplicaset(point.Manifest.Replicaset, home, 0, ""));
        (LogPlace end, DateTimeOffset? time) = context.Replay(home, point.Archive, point.Manifest.Place, null);
        HomeTime = time ?? point.Manifest.Moment;
        loaded[^1] = Home with { HomeLsn = end.Lsn, Origin = FromBackup(end, HomeTime) };
        foreach (IGrouping<string, uint> owner in BackupRows.TablesOfOwners(home))
        {
            if (Lacks(owner.Key))
            {
                LoadPart(owner.Key, archiveOf);
            }
        }

        loaded.ForEach(replicaset => context.Decided!.UnionWith(SchemaKeys.Decisions(replicaset.Rows)));
        loaded.ForEach(replicaset => replicaset.Rows.CommitPrepared(context.Decided!.Contains, static _ => true));
    }

    /// <summary>True if there is neither a directory nor a backup of a replicaset.</summary>
    public bool Lacks(string replicaset) => !loaded.Exists(known => known.Name == replicaset);

    /// <summary>The rows that some tables had on all replicasets at the point in time. The caller disposes of them.</summary>
    public ReplayedRows LoadCluster(IEnumerable<uint> tables) =>
        BackupRows.Load(context with { Decided = null, Only = new TableChoice(tables) }, chain, point);

    public void Dispose() => loaded.ForEach(replicaset => replicaset.Rows.Dispose());

    private static long HomeLsnOf(ReplayedRows rows)
    {
        using DatabaseImage image = rows.OpenImage();
        return image.HomePosition()?.Lsn ?? 0;
    }

    private string FromBackup(LogPlace end, DateTimeOffset time) =>
        $"backup {point.Manifest.Name}{(time > point.Manifest.Moment ? " and the archive" : "")}, "
        + $"up to LSN {end.Lsn} of {RecoveryTarget.Format(time)}";

    private void LoadDirectory(IFileSystem files, string directory, Func<Guid, ArchiveIndex> archiveOf)
    {
        InstanceData.Require(files, directory);
        context.Progress($"loading {directory}", 0, 100);
        var log = new DirectoryLog(files, directory, context.Cancel);
        (ReplayedRows rows, long lsn) = log.Rows((in LogTransaction transaction) =>
        {
            SchemaKeys.AddCommitted(transaction, context.Decided!);
            return true;
        });
        DirectoryOwner owner;
        using (DatabaseImage image = rows.OpenImage())
        {
            owner = DirectoryOwner.Read(image, log.Instance);
        }

        bool isSecond = !current.Add(owner.Replicaset);
        loaded.Add(new SalvagedReplicaset(owner.Replicaset, rows, HomeLsnOf(rows), $"the directory {directory}, up to LSN {lsn}"));
        if (isSecond)
        {
            throw new BackupException(
                $"{directory} is a second directory of {owner.Replicaset}: specify only the directory of its last primary");
        }

        if (owner.Replicaset == (owner.Home ?? ""))
        {
            throw new BackupException(
                $"{directory} belongs to the home replicaset, so the home is not lost: start it with the others, "
                + "and run `picodata recover`");
        }

        if (Parts.Where(part => part.Uuid == owner.ReplicasetUuid && !part.IsUnmarked).Select(part => part.Place.Lsn)
            .Append(archiveOf(owner.ReplicasetUuid).End).Max() is var saved && saved > lsn)
        {
            throw new BackupException(
                $"{directory} ends at LSN {lsn}, but the backup or the archive has {owner.Replicaset} up to LSN {saved}: "
                + "specify the directory of its last primary, or none for this replicaset");
        }
    }

    private void LoadPart(string name, Func<Guid, ArchiveIndex> archiveOf)
    {
        if (Parts.FirstOrDefault(part => part.Replicaset == name)?.Uuid is not { } uuid)
        {
            missing.Add($"all rows of replicaset {name}: its directory was not given, and the backup has no part for it");
            return;
        }

        PartRows part = PartRows.Load(context, chain, uuid);
        loaded.Insert(loaded.Count - 1, new SalvagedReplicaset(name, part.Rows, 0, ""));
        part.Follow(archiveOf(uuid), null);
        DateTimeOffset time = part.Time ?? point.Manifest.Moment;
        loaded[^2] = loaded[^2] with { Origin = FromBackup(part.Place, time) };
        missing.Add($"everything that replicaset {name} committed after {RecoveryTarget.Format(time)}: its directory was not given");
    }
}
