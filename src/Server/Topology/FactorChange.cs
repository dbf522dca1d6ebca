using System.Collections.Immutable;
using Picodata.Cluster;

namespace Picodata.Server;

/// <summary>Sets the replication factor of a tier. Instances that join afterwards fill its replicasets up.</summary>
/// <param name="tier">Null for the default tier.</param>
internal sealed class FactorChange(string? tier, int factor) : TopologyChange
{
    public override string Result => $"every replicaset of the tier has at least {factor} in sync";

    public override string? Statement(ClusterModel model) => Find(model) is var row && row.ReplicationFactor == factor
        ? null
        : $"UPDATE _pico_tier SET replication_factor = {factor} WHERE name = {PgClient.Literal(row.Name)}";

    public override string? Pending(ClusterModel model, ImmutableArray<string> voters)
    {
        string name = Find(model).Name;
        string[] replicasets = [.. model.Replicasets.Values.Where(row => row.Tier == name && row.IsLive).Select(row => row.Name)];
        int missing = replicasets.Sum(one => Math.Max(0, factor - model.MembersOf(one).Count(member => !member.IsExpelled)));
        string[] copying = [.. replicasets.Where(one => (model.Reigns.GetValueOrDefault(one)?.InSync.Count ?? 0) < factor)];
        return missing > 0 ? $"start {missing} more {(missing == 1 ? "instance" : "instances")} of tier {name}"
            : copying.Length > 0 ? $"waiting until the replicas of {string.Join(", ", copying)} are in sync"
            : VoterChoice.Next(model, voters, row => row.IsOnline) is not null ? "waiting until the new instances vote"
            : null;
    }

    private TierRow Find(ClusterModel model) => model.Tiers.Values.FirstOrDefault(row => tier is null ? row.IsDefault : row.Name == tier)
        ?? throw Unknown("tier", tier ?? "default", model.Tiers.Values.Select(row => row.Name));
}
