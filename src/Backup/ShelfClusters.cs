using Picodata.Core;

namespace Picodata.Backup;

/// <summary>
/// Whose backups and archived logs stand in one place: several clusters may share it, and many have the same name.
///
/// C1 Clusters are told apart by UUID. One that was restored, or begun on a copy, has another UUID than the one before it, and names that: together they are a line.
/// C2 A cluster is the last of its line unless another one of its name goes on from it, and it has done nothing since that began. A name means the last one of a line.
/// C3 Who is meant: what was said; else the directory's own cluster, when it has left anything; else the configuration's name; else the only one. Where several are left, or none, nobody is chosen, and all are named.
/// </summary>
public sealed class ShelfClusters
{
    private readonly string place;

    private ShelfClusters(string place, IReadOnlyList<BackedCluster> all) => (this.place, All) = (place, all);

    /// <summary>All that have backups here, and those that go on from one that has; in the order of their newest moments.</summary>
    public IReadOnlyList<BackedCluster> All { get; }

    /// <summary>Reads manifests, and of each archive the headers and ends of the newest logs.</summary>
    /// <param name="shelf">Directory of the backups.</param>
    /// <param name="archives">Directories of archives; those that do not exist hold nothing.</param>
    public static ShelfClusters Read(IFileSystem files, string shelf, IReadOnlyList<string> archives) => Read(files, shelf, BackupShelf.List(files, shelf), archives);

    internal static ShelfClusters Read(IFileSystem files, string shelf, IReadOnlyList<ShelvedBackup> backups, IReadOnlyList<string> archives)
    {
        ILookup<Guid, ShelvedBackup> byCluster = backups.Where(backup => backup.Manifest is not null).OrderBy(backup => backup.Manifest!.Lsn).ToLookup(backup => backup.Manifest!.ClusterUuid);
        IEnumerable<Guid> archived = archives.Where(files.DirectoryExists).SelectMany(files.List).Where(entry => entry.IsDirectory).Select(entry => Guid.TryParseExact(entry.Name, "D", out Guid uuid) ? uuid : Guid.Empty);
        var found = new Dictionary<Guid, BackedCluster>();
        foreach (Guid uuid in byCluster.Select(group => group.Key).Concat(archived).Where(uuid => uuid != Guid.Empty).Distinct())
        {
            found[uuid] = Describe(files, archives, uuid, [.. byCluster[uuid]], byCluster);
        }

        BackedCluster[] complete = [.. found.Values.Select(cluster => Complete(cluster, found))];
        return new ShelfClusters(shelf, [.. complete.Where(cluster => cluster.Backups.Count > 0 || cluster.Continues.Any(former => byCluster.Contains(former.ClusterUuid))).OrderBy(cluster => cluster.Newest)]);
    }

    public BackedCluster? Find(Guid uuid) => All.FirstOrDefault(cluster => cluster.Uuid == uuid);

    /// <summary>C3. Throws <see cref="BackupException"/> with a list when nobody, or more than one, can be meant.</summary>
    public BackedCluster Choose(ClusterWish wish)
    {
        if (wish.Said is { } said)
        {
            return (Guid.TryParse(said, out Guid uuid) ? Find(uuid) : Named(said)) ?? throw Refuse($"{place} has no backup of cluster {said}");
        }

        if (wish.Own is { } own && Find(own) is { } itself)
        {
            return itself;
        }

        if (wish.Configured is { } name)
        {
            return Named(name) ?? throw Refuse($"{place} has no backup of cluster {name}, which the configuration names");
        }

        BackedCluster[] last = [.. All.Where(IsLast)];
        return last.Length == 1 ? last[0] : throw Refuse($"{place} has backups of {(last.Length == 0 ? "no cluster" : "several clusters")}");
    }

    /// <summary>Backups that lead to moments of a cluster, newest first: its own, and of those that it goes on from the ones whose place its log holds.</summary>
    /// <param name="log">Its own.</param>
    internal IReadOnlyList<ShelvedBackup> LeadingTo(BackedCluster cluster, ArchiveIndex log) =>
    [
        .. cluster.Backups.Reverse(),
        .. cluster.Continues.SelectMany(former => (Find(former.ClusterUuid)?.Backups ?? []).Where(backup => (former.Lsn is not { } last || backup.Manifest!.Lsn <= last) && log.Holds(backup.Manifest!.Place)).Reverse()),
    ];

    /// <summary>A cluster and those here that it goes on from, the newest first.</summary>
    public IEnumerable<BackedCluster> LineOf(BackedCluster cluster) => cluster.Continues.Select(former => Find(former.ClusterUuid)).OfType<BackedCluster>().Prepend(cluster);

    /// <summary>Those that go on from a cluster, and have done something.</summary>
    internal IEnumerable<BackedCluster> After(Guid cluster) => All.Where(later => later.Continues.Any(former => former.ClusterUuid == cluster));

    private static BackedCluster Describe(IFileSystem files, IReadOnlyList<string> archives, Guid uuid, ShelvedBackup[] backups, ILookup<Guid, ShelvedBackup> others)
    {
        ArchiveIndex archive = ArchiveIndex.Read(files, archives, uuid, from: long.MaxValue);
        ArchivedLog? log = archive.Newest();
        BackupManifest? newest = backups.LastOrDefault()?.Manifest;
        IReadOnlyList<FormerCluster> continues = newest?.Continues ?? log?.Continues ?? [];
        if (continues.Count == 0 && newest is null && log is not null && others.FirstOrDefault(other => other.Any(backup => backup.Manifest!.Instances.Any(instance => instance.Uuid == log.Instance))) is { } origin)
        {
            continues = [new FormerCluster(origin.Key, null, null)]; // an archive of a version that did not name them: a copy of a directory keeps its instance's UUID
        }

        return new BackedCluster(uuid, newest?.ClusterName ?? "", continues, backups, log is null ? null : archive.EndOf(log));
    }

    /// <summary>Adds what only those before it tell.</summary>
    private static BackedCluster Complete(BackedCluster cluster, Dictionary<Guid, BackedCluster> known)
    {
        var line = new List<FormerCluster>(cluster.Continues);
        string name = cluster.Name;
        for (int i = 0; i < line.Count; i++)
        {
            if (!known.TryGetValue(line[i].ClusterUuid, out BackedCluster? former))
            {
                continue;
            }

            name = name.Length > 0 ? name : former.Name;
            line.AddRange(former.Continues.Where(older => older.ClusterUuid != cluster.Uuid && !line.Any(other => other.ClusterUuid == older.ClusterUuid)));
        }
        return cluster with { Continues = line, Name = name };
    }

    private BackedCluster? Named(string name)
    {
        BackedCluster[] found = [.. All.Where(cluster => cluster.Name == name && IsLast(cluster))];
        return found.Length > 1 ? throw Refuse($"{place} has backups of several clusters called {name}") : found.FirstOrDefault();
    }

    /// <summary>C2.</summary>
    private bool IsLast(BackedCluster cluster) => !After(cluster.Uuid).Any(later =>
        later.Name == cluster.Name && later.Continues.First(former => former.ClusterUuid == cluster.Uuid).Until is { } until && cluster.Newest <= until);

    private BackupException Refuse(string problem) => new(All.Count == 0 ? problem : $"{problem}. Choose a cluster with --cluster NAME or --cluster UUID:\n  {string.Join("\n  ", All.Reverse())}");
}
