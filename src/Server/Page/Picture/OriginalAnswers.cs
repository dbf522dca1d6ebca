using System.Text.Json.Serialization;

namespace Picodata.Server;

// The answers of Picodata's routes. Names of fields are Picodata's, the misspelt ones too.

internal sealed record ConfigAnswer(bool IsAuthEnabled);

/// <summary>Bytes for rows and indexes at primaries.</summary>
internal sealed record MemoryAnswer(long Usable, long Used)
{
    /// <summary>Percent, with two decimals.</summary>
    public double Usage() => Usable == 0 ? 0 : Math.Round(100.0 * Used / Usable, 2);
}

internal sealed record ClusterAnswer(
    double CapacityUsage, string ClusterName, string ClusterVersion, string CurrentInstaceVersion, int ReplicasetsCount, int InstancesCurrentStateOffline, MemoryAnswer Memory,
    int InstancesCurrentStateOnline, string[] Plugins);

internal sealed record TierAnswer(
    ReplicasetAnswer[] Replicasets, int ReplicasetCount, int Rf, int BucketCount, int InstanceCount, [property: JsonPropertyName("can_vote")] bool CanVote, string Name, string[] Services,
    MemoryAnswer Memory, double CapacityUsage);

/// <param name="State">That of its primary.</param>
internal sealed record ReplicasetAnswer(string Version, string State, string ReplicasetState, int InstanceCount, Guid Uuid, MemberAnswer[] Instances, double CapacityUsage, MemoryAnswer Memory, string Name);

/// <param name="IsLeader">It is the primary of its replicaset.</param>
internal sealed record MemberAnswer(
    Guid Uuid, string HttpAddress, string Version, IReadOnlyDictionary<string, string> FailureDomain, bool IsLeader, bool IsVoter, bool IsRaftLeader, string CurrentState, string TargetState,
    string Name, string BinaryAddress, string PgAddress);

internal sealed record TierMemoryAnswer(string Name, long Usable, long Used, ReplicasetMemoryAnswer[] Replicasets);

internal sealed record ReplicasetMemoryAnswer(string Name, long Usable, long Used);

/// <param name="Replication">By <c>raft_id</c> of the members of its replicaset.</param>
internal sealed record InstanceAnswer(
    Guid Uuid, string Name, long RaftId, string ReplicasetName, Guid ReplicasetUuid, string CurrentState, string TargetState, string Tier, string PicodataVersion,
    string InstanceDir, string BackupDir, string AdminSocket, string ShareDir, string? Audit, LogSettings Log, MemtxSettings Memtx, IReadOnlyDictionary<long, ReplicationAnswer> Replication);

/// <param name="Upstream">Of the primary, at a replica.</param>
/// <param name="Downstream">Of a replica, at the primary.</param>
internal sealed record ReplicationAnswer(long Id, Guid Uuid, long Lsn, StreamAnswer? Upstream, StreamAnswer? Downstream);

/// <param name="Status"><c>follow</c> or <c>disconnected</c>.</param>
/// <param name="Idle">As <paramref name="Lag"/>.</param>
/// <param name="Lag">Seconds for which the replica has owed an acknowledgement.</param>
internal sealed record StreamAnswer(string Status, double Idle, string Peer, double Lag);

internal sealed record HealthAnswer(
    string Status, string[] Issues, long Timestamp, long UptimeSeconds, string Name, Guid Uuid, string Version, long RaftId, string Tier, string Replicaset, string CurrentState, string TargetState,
    string? TargetStateReason, DateTimeOffset? TargetStateChangeTime, long LimboOwner, RaftAnswer Raft, BucketsAnswer Buckets, ClusterIdentityAnswer Cluster);

internal sealed record RaftAnswer(string State, long Term, long? LeaderId, string? LeaderName, long AppliedIndex, long CommitedIndex, long CompactedIndex, long PersistedIndex);

internal sealed record BucketsAnswer(long Active, long Pinned, long Sending, long Receiving, long Garbage, long Total);

internal sealed record ClusterIdentityAnswer(Guid Uuid, string Version);
