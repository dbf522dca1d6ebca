using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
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

    /// <summary>The other side: how the primary of another replicaset writes its part.</summary>
    public static PartMaker Maker(InstanceContext here, Membership member, Database database) => (image, order, send, cancel) =>
    {
        try
        {
            new PartWriter(here.Config.Buckets.Files(cancel), database, image, order, send).Write(here.Chance.NextUuid, cancel);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            throw new DbException(
                failed is DiskFullException ? SqlStates.DiskFull : SqlStates.IoError,
                $"instance {member.Self.Name} could not write the part of replicaset {member.Self.ReplicasetName}: {failed.Message}",
                hint: "nothing is left of the backup, and the data are unchanged",
                cause: failed);
        }
    };

    /// <param name="remark">Receives what the administrator should know.</param>
    public IReadOnlyList<PartSource> Sources(Action<string> remark) =>
    [
        .. positions.Parts.Select((part, i) =>
            new PartSource(
                part, cut.TablesOf(part.Replicaset), (order, receive, stop) => cut.MakePartAsync(part.Replicaset, order, receive, stop))
            {
                Progress = (done, total) => progress[i] = (done, total),
                IsFull = reason => remark($"the part of replicaset {part.Replicaset} holds all its rows: {reason}"),
            }),
    ];
}
