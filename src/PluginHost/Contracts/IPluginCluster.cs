using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>An instance of the cluster, by the catalog.</summary>
public sealed record ClusterMember(string Name, string Tier, string Replicaset, bool IsOnline, bool IsPrimary, bool IsExpelled);

/// <summary>What the plugin host knows of the cluster, and its ways to other instances. Thread-safe.</summary>
public interface IPluginCluster
{
    InstanceFacts Self { get; }

    IReadOnlyList<ClusterMember> Members { get; }

    /// <summary>The name of the instance that runs the statements; null while there is none.</summary>
    string? HomePrimary { get; }

    /// <summary>Null when there is no such tier.</summary>
    int? BucketCountOf(string tier);

    /// <summary>Null while no replicaset has the bucket.</summary>
    string? ReplicasetOf(string tier, int bucket);

    /// <summary>Waits for a change of the catalog or of a role, but for a second at most.</summary>
    Task WaitForChangeAsync(CancellationToken cancel);

    /// <summary>Reaches <see cref="PluginRuntime.AnswerAsync"/> of an instance. Throws <see cref="Core.PeerException"/>.</summary>
    Task<StepAnswer> AskAsync(string instance, Step step, TimeSpan limit, CancellationToken cancel);

    /// <summary>Reaches <see cref="PluginRuntime.DispatchAsync"/> of an instance. Throws <see cref="Core.PeerException"/>.</summary>
    ValueTask<ReadOnlyMemory<byte>> CallAsync(string instance, ReadOnlyMemory<byte> call, CancellationToken cancel);
}
