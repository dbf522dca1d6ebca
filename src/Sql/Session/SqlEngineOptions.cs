using Picodata.Sql.Commands;

namespace Picodata.Sql;

/// <summary>What the engine must know of the instance that it serves; written into the system tables of a new directory.</summary>
public sealed record SqlEngineOptions
{
    public string InstanceName { get; init; } = "default_1_1";

    public required Guid InstanceUuid { get; init; }

    public required Guid ReplicasetUuid { get; init; }

    public string ReplicasetName { get; init; } = "default_1";

    public string ClusterName { get; init; } = "demo";

    public required Guid ClusterUuid { get; init; }

    public string Tier { get; init; } = "default";

    /// <summary>What the operator said of the instance's identity, as opposed to what was assumed; checked against what the directory holds.</summary>
    public StatedIdentity Stated { get; init; } = new();

    /// <summary>Number of buckets of the tier.</summary>
    public int BucketCount { get; init; } = 3000;

    /// <summary>All tiers of the cluster as they are now; null for an engine on its own, which has the one.</summary>
    public Func<IReadOnlyList<TableTier>>? Tiers { get; init; }

    public int ReplicationFactor { get; init; } = 1;

    /// <summary>Labels of where the instance stands, names in upper case.</summary>
    public IReadOnlyDictionary<string, string> FailureDomain { get; init; } = new Dictionary<string, string>();

    /// <summary>Password to give to admin when it has none yet; null leaves it without.</summary>
    public string? AdminPassword { get; init; }

    /// <summary>Memory of the instance for what clients send and get, and their statements hold.</summary>
    public Core.MemoryShare ClientMemory { get; init; } = Core.MemoryShare.Free;

    /// <summary>The statements that may have a thread of their own at the same time.</summary>
    public int MostThreads { get; init; } = SystemParameter.MostConnections;

    /// <summary>False while the process must keep its remaining file descriptors for itself.</summary>
    public Func<bool> MayOpenFile { get; init; } = static () => true;

    /// <summary>Judges an answer to a log-in's question, given who answers, whether rightly and whether over HTTP, where guesses of the whole cluster are counted; null when nobody answers there. Null at that very place.</summary>
    public Func<string, bool, bool, ValueTask<LoginVerdict?>>? JudgeAtHome { get; init; }

    /// <summary>Checks the passwords of users who are USING ldap; null where none is configured.</summary>
    public ILdapServer? Ldap { get; init; }

    /// <summary>Bytes that only this cluster knows, the same on all instances: what names of nobody are asked for is made of them. Null: others at each start.</summary>
    public byte[]? LoginSecret { get; init; }

    /// <summary>Addresses that peers and clients reach the instance by, for <c>_pico_peer_address</c>; null when there is none.</summary>
    public string? IprotoAddress { get; init; }

    /// <inheritdoc cref="IprotoAddress"/>
    public string? PgprotoAddress { get; init; }

    /// <inheritdoc cref="IprotoAddress"/>
    public string? HttpAddress { get; init; }

    /// <summary>Version of the program.</summary>
    public string Version { get; init; } = "0.3.0";

    /// <summary>For Picodata's system functions; null for an engine on its own.</summary>
    public SystemViews.IClusterFacts? ClusterFacts { get; init; }

    /// <summary>Nodes of a plan that cost this much or more run in batches. Answers do not depend on it.</summary>
    public double BatchCost { get; init; } = Execution.PlanCompiler.UsualBatchCost;

    /// <summary>
    /// True for an engine on its own: it writes the rows of <c>_pico_instance</c>, <c>_pico_replicaset</c>, <c>_pico_tier</c>,
    /// <c>_pico_peer_address</c> and <c>_pico_property</c> itself. In a cluster they are the catalog's.
    /// </summary>
    public bool OwnsTopology { get; init; } = true;

    /// <summary>
    /// Not null where somebody else writes what is here (docs/internals/global-rows.md): completes when it is as new as all that was acknowledged before the call. The engine then
    /// writes nothing, and its sessions only read.
    /// </summary>
    public Func<CancellationToken, ValueTask>? WaitCurrent { get; init; }

    /// <summary>The cluster is a standby: its rows and definitions change only as those of its source do.</summary>
    public bool FollowsArchive { get; init; }

    /// <summary>True on a replicaset that has no rows of sharded tables.</summary>
    public bool HoldsGlobalRowsOnly { get; init; }

    /// <summary>Gives the bytes of random uuids, which applications use as secrets. Thread-safe. Null: they follow from the engine's seed.</summary>
    public Random? Unguessable { get; init; }

    /// <summary>A command works on files on which no instance runs: prepared transactions stay what they are, and hold no locks.</summary>
    public bool IsOffline { get; init; }

    /// <summary>The way to rows on other replicasets; null where all rows are here.</summary>
    public IShards? Shards { get; init; }

    /// <summary>The sizes of spread tables, at a primary outside the home.</summary>
    public ISpreadSizes? Sizes { get; init; }

    /// <summary>The way to rows that other replicasets send to this one; null where all rows are here.</summary>
    public IExchangePeers? ExchangePeers { get; init; }

    /// <summary>Places exchange rows for joins and groupings that would bring this many home, or more. Answers do not depend on it.</summary>
    public double LeastExchanged { get; init; } = PushDown.UsualLeastExchanged;

    /// <summary>Null where no backups can be made.</summary>
    public BackupMaker? MakeBackup { get; init; }

    /// <summary>Null where no backups can be read.</summary>
    public DatabaseRestorer? RestoreDatabase { get; init; }

    /// <summary>Null without a plugin host.</summary>
    public PluginStatementRunner? RunPluginStatement { get; init; }

    /// <summary>Null where the log is not archived.</summary>
    public Func<IReadOnlyList<SystemViews.RecoverySpan>>? RecoveryWindow { get; init; }

    /// <summary>Says since when and why a sharded cluster has no restorable points in time; null while it has.</summary>
    public Func<string?> RestorePointProblem { get; init; } = static () => null;

    /// <summary>Tells how far the backup is that is being made.</summary>
    public Func<SystemViews.BackupProgress?>? BackupProgress { get; init; }

    /// <summary>Lists the backups that are there.</summary>
    public Func<IReadOnlyList<SystemViews.BackupEntry>>? Backups { get; init; }

    /// <summary>Refuses values of ALTER SYSTEM that mean nothing to the server, by a <see cref="Core.DbException"/>. Gets the parameter's name in lower case.</summary>
    public Action<string, Core.Datum>? CheckParameter { get; init; }

    /// <summary>
    /// Refuses a commit by a <see cref="Core.DbException"/>. It gets the definitions as the commit would leave them, if they have a seal.
    /// </summary>
    public Action<DefinitionState>? CheckDefinitions { get; init; }

    /// <summary>Sets the parameter <c>shredding</c>. Only for the engine that creates a cluster.</summary>
    public bool EnablesShredding { get; init; }

    /// <summary>pg_reload_conf: reads certificates anew; false when some could not be used. Null where there are none.</summary>
    public Func<bool>? Reload { get; init; }

    /// <summary>Where sessions count what they do, for monitoring.</summary>
    public SqlCounters Counters { get; init; } = new();

    /// <summary>Null where nobody audits.</summary>
    public Core.IAuditLog? Audit { get; init; }

    /// <summary>Where changes of the tables go that belong to the cluster; null for an engine on its own.</summary>
    public IClusterRows? ClusterRows { get; init; }
}
