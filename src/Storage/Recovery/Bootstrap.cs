using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage.Recovery;

/// <summary>A new instance in an empty directory: the rows of a fresh Tarantool 2.6, then their snapshot at the empty clock.</summary>
internal static class Bootstrap
{
    public static RecoveredState Run(Engine engine, StorageOptions options, StorageEnvironment environment, InstanceDirectory directory)
    {
        InstanceData.RequireNoneBelow(environment.Files, options.Directory);
        Guid instance = options.InstanceUuid ?? environment.Random.NextUuid();
        Guid replicaset = options.ReplicasetUuid ?? environment.Random.NextUuid();
        Load(engine, instance, replicaset);
        engine.FinishRecovery(1);
        return new RecoveredState(VClock.Empty, instance, null) { Leftovers = directory.Leftovers, NeedsCheckpoint = true };
    }

    /// <summary>All that a new instance holds, as its first snapshot would give it.</summary>
    public static void Load(Engine engine, Guid instance, Guid replicaset)
    {
        foreach (BootstrapRow row in BootstrapRows.Create(instance, replicaset))
            engine.LoadSnapshotRow(row.SpaceId, row.Tuple.Span);
        engine.FinishSnapshot();
    }
}
