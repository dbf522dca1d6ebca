using Picodata.Core;

namespace Picodata.Cluster;

/// <summary>
/// The catalog's part in placing databases and schemas (docs/internals/placement.md). Pure.
/// A replicaset is claimed before it gets rows of a placed table, so it cannot leave with them. <see cref="BucketAssignment.Note"/>
/// ends the claim.
/// </summary>
public static class PlacementRules
{
    /// <summary>For an operator who wants a replicaset to leave.</summary>
    public const string Advice =
        "place them elsewhere with ALTER DATABASE or ALTER SCHEMA ... SET REPLICASET; `_pico_placement` lists them";

    /// <summary>Why a replicaset cannot take placed tables; null when it can.</summary>
    public static DbException? WhyNot(ClusterModel model, string name) =>
        model.Replicasets.GetValueOrDefault(name) is not { IsLive: true } row
        || model.MembersOf(name).All(member => member.TargetState.Variant == StateVariant.Expelled)
            ? new DbException(
                SqlStates.UndefinedObject, $"replicaset \"{name}\" does not exist", hint: "`picodata status` lists the replicasets")
        : name == model.DataReplicaset ? null
        : model.Tiers[row.Tier].BucketCount == 0 ? new DbException(
            SqlStates.ObjectNotInPrerequisiteState, $"replicaset \"{name}\" cannot hold rows: its tier '{row.Tier}' has no buckets",
            hint: "choose a replicaset of a tier whose bucket_count is not 0")
        : row.State != ReplicasetState.Ready ? new DbException(
            SqlStates.ObjectNotInPrerequisiteState, $"replicaset \"{name}\" is not ready",
            hint: "it needs as many instances as the replication_factor of its tier")
        : null;

    /// <summary>Writes the claim also when it stands, so that a note that was made before is refused.</summary>
    public static ProposalBuilder Claim(ClusterModel model, string name) =>
        new ProposalBuilder(model).ChangeTopology().PutProperty(ClusterModel.RowsKey(name), 1).PutProperty(ClusterModel.PlacedKey(name), 1);
}
