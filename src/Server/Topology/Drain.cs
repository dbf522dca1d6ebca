using System.Collections.Immutable;
using Picodata.Cluster;

namespace Picodata.Server;

/// <summary>Moves all buckets of a replicaset to the others of its tier.</summary>
internal sealed class Drain(string replicaset) : TopologyChange
{
    public override string Result => $"{replicaset} has no buckets";

    public override string? Statement(ClusterModel model)
    {
        ReplicasetRow row = model.Replicasets.GetValueOrDefault(replicaset) is { IsLive: true } found
            ? found
            : throw Unknown("replicaset", replicaset, model.Replicasets.Values.Where(other => other.IsLive).Select(other => other.Name));
        if (model.HasPlacedTables(replicaset))
        {
            throw new ConfigException($"{replicaset} has placed databases or schemas; {PlacementRules.Advice}");
        }

        if (Buckets(model) > 0 && !model.Rebalances)
        {
            throw new ConfigException(
                $"buckets do not move in this cluster; run ALTER SYSTEM SET {ClusterModel.RebalancerKey} = true first");
        }

        if (Buckets(model) > 0 && !model.Replicasets.Values.Any(other => other != row && other.Tier == row.Tier && Takes(other)))
        {
            throw new ConfigException($"no other replicaset of tier {row.Tier} can take buckets; add one, or raise the weight of one");
        }

        return row is { Weight: 0, IsWeightByUser: true }
            ? null
            : $"UPDATE _pico_replicaset SET weight = 0, weight_origin = 'user' WHERE name = {PgClient.Literal(replicaset)}";
    }

    // the home always holds the schema and the tables that are not sharded
    public override string? Pending(ClusterModel model, ImmutableArray<string> voters) =>
        Buckets(model) is > 0 and var left ? $"{left} buckets are left"
        : replicaset != model.DataReplicaset && model.HoldsRows(replicaset) ? "waiting until the last rows have left"
        : null;

    private static bool Takes(ReplicasetRow row) => row is { State: ReplicasetState.Ready, Weight: > 0 };

    private long Buckets(ClusterModel model) =>
        model.Buckets.Where(range => range.CurrentReplicaset == replicaset || range.Owner == replicaset).Sum(range => range.Count);
}
