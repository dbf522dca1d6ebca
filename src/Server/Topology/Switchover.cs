using System.Collections.Immutable;
using Picodata.Cluster;

namespace Picodata.Server;

/// <summary>Makes an instance the primary of its replicaset.</summary>
internal sealed class Switchover(string instance) : TopologyChange
{
    public override string Result => $"{instance} is the primary of its replicaset";

    public override string? Statement(ClusterModel model)
    {
        InstanceRow row = Find(model);
        if (!row.IsOnline)
        {
            throw new ConfigException(
                $"instance '{instance}' is {row.StateText}; start it, or choose another member of {row.ReplicasetName}");
        }

        return model.Replicasets[row.ReplicasetName].TargetMaster == instance
            ? null
            : $"UPDATE _pico_replicaset SET target_master_name = {PgClient.Literal(instance)} "
                + $"WHERE name = {PgClient.Literal(row.ReplicasetName)}";
    }

    public override string? Pending(ClusterModel model, ImmutableArray<string> voters)
    {
        string replicaset = Find(model).ReplicasetName;
        ReignRow? reign = model.Reigns.GetValueOrDefault(replicaset);
        return reign?.InSync.Contains(instance) != true ? $"waiting until {instance} is in sync"
            : reign.Primary != instance || model.Replicasets[replicaset].CurrentMaster != instance ? $"{reign.Primary} is handing over"
            : null;
    }

    private InstanceRow Find(ClusterModel model) => model.Instances.GetValueOrDefault(instance) is { IsExpelled: false } row
        ? row
        : throw Unknown("instance", instance, model.Instances.Values.Where(other => !other.IsExpelled).Select(other => other.Name));
}
