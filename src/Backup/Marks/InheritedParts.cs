using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Backup;

/// <summary>
/// A rescued home archives its inherited log again, under the new cluster's UUID. The replicasets that its old marks name are not
/// members of the new cluster, so their logs are only in the former cluster's archive.
/// </summary>
internal static class InheritedParts
{
    /// <summary>The cluster whose archive has a replicaset's log for some marks of a home.</summary>
    /// <param name="marks">If a mark of the new cluster has the replicaset, it has gone on there, and the former log may differ.</param>
    public static Guid ClusterOf(
        IFileSystem files, IReadOnlyList<string> roots, ArchiveIndex home, Guid replicaset, IEnumerable<ClusterMark> marks)
    {
        IReadOnlyList<FormerCluster> formers = home.Logs.Count == 0 ? [] : home.Newest()?.Continues ?? [];
        return formers.Count == 0 || HasLog(home.Cluster)
            ? home.Cluster
            : formers.FirstOrDefault(former => HasLog(former.ClusterUuid) && !HasGoneOn(former))?.ClusterUuid ?? home.Cluster;

        bool HasLog(Guid cluster) =>
            roots.Any(root => files.DirectoryExists(ArchiveRun.DirectoryOf(ArchiveRun.RootOfParts(root, cluster), replicaset)));

        bool HasGoneOn(FormerCluster former) =>
            former.Lsn is not { } last || marks.Any(mark => mark.Home.Lsn > last && mark.Parts.Any(part => part.Uuid == replicaset));
    }
}
