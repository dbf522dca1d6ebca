using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Sharding;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>The parts that the other replicasets write of one backup, as the home's primary follows them. Thread-safe.</summary>
internal sealed class BackupParts(ClusterCut cut, ClusterMark positions)
{
    private readonly (long Done, long Total)[] progress = new (long, long)[positions.Parts.Count];

    /// <summary>The bytes of rows that the replicasets have read, and have in all, as far as they have said.</summary>
    public (long Done, long Total) Progress => (progress.Sum(part => part.Done), progress.Sum(part => part.Total));

    /// <summary>
    /// The replicasets that may get buckets later. They write a part without rows, because the replay of their archives needs a start.
    /// </summary>
    public static IReadOnlyCollection<string> Spare(ClusterModel model) =>
    [
        .. model.Reigns.Values
            .Where(reign => reign.Replicaset != model.DataReplicaset)
            .Select(reign => model.Instances.GetValueOrDefault(reign.Primary)).OfType<InstanceRow>()
            .Where(primary => primary.CurrentState.Variant == StateVariant.Online && MayHoldRows(model, primary))
            .Select(primary => primary.ReplicasetName),
    ];

    public static bool MayHoldRows(ClusterModel model, InstanceRow instance) => model.Tiers[instance.Tier].BucketCount > 0;

    /// <summary>A warning for each replicaset without rows and without a part. Its archive has no start in this backup.</summary>
    public IEnumerable<string> DescribeMissingSpares(ClusterModel model) => model.Instances.Values
        .Where(instance => !instance.IsExpelled && MayHoldRows(model, instance) && model.ReignOf(instance.ReplicasetName) is not null)
        .Select(instance => instance.ReplicasetName)
        .Except([model.DataReplicaset, .. cut.Absent, .. positions.Parts.Select(part => part.Replicaset)])
        .Select(name => $"replicaset {name} holds no rows and could not be reached. Make another backup when it is back: "
            + "once it has rows, this backup may lead to no later point in time");

    /// <param name="protection">The home's <see cref="InstanceConfig.ArchiveProtection"/>.</param>
    /// <param name="remark">Receives what the administrator should know.</param>
    public IReadOnlyList<PartSource> Sources(string protection, Action<string> remark) =>
    [
        .. positions.Parts.Select((part, i) =>
            new PartSource(
                part, cut.TablesOf(part.Replicaset), (order, receive, stop) => cut.MakePartAsync(part.Replicaset, order, receive, stop))
            {
                Progress = (done, total) => progress[i] = (done, total),
                IsFull = reason => remark($"the part of replicaset {part.Replicaset} holds all its rows: {reason}"),
                HasArchive = own =>
                {
                    if (own is not null && own != protection)
                    {
                        remark($"the archive of replicaset {part.Replicaset} is {own}, but the home's is {protection}: "
                            + "give all instances the same backup_signing_key and backup_encryption_key");
                    }
                },
            }),
    ];
}
