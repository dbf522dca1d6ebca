using System.Text.Json.Serialization;

namespace Picodata.Server;

/// <summary>The cluster as one instance sees it at one moment: the answer of <c>/api/v1/picture</c>.</summary>
/// <param name="SeenBy">Name of that instance.</param>
/// <param name="Leader">Name of the Raft leader; null when none answers.</param>
/// <param name="VotersUp">Voters that answer and have their votes.</param>
/// <param name="Home">The replicaset whose primary runs the sessions.</param>
/// <param name="Advice">What would help replicasets that lack members.</param>
internal sealed record ClusterPicture(
    string Name, Guid Uuid, string SeenBy, DateTimeOffset At, string? Leader, int Voters, int VotersUp, string? Home, TierPicture[] Tiers, LossPicture[] Losses, string[] Advice);

/// <param name="Survive">The label in which partners must differ; null: all.</param>
internal sealed record TierPicture(string Name, int ReplicationFactor, int BucketCount, bool CanVote, bool IsAsync, int MinInSync, string? Survive, ReplicasetPicture[] Replicasets);

/// <param name="State">As in <c>_pico_replicaset</c>.</param>
/// <param name="HoldsRows">It may have rows that no other replicaset has.</param>
/// <param name="Copies">Members that are up and have all that was acknowledged.</param>
internal sealed record ReplicasetPicture(string Name, Guid Uuid, string State, ReplicasetService Service, bool HoldsRows, string? Primary, int Copies, BucketShare Buckets, InstancePicture[] Instances);

/// <summary>Buckets that a replicaset has, and those on the move.</summary>
internal sealed record BucketShare(long Here, long Coming, long Leaving);

/// <param name="Answers">To this instance, or to the leader.</param>
/// <param name="IsUp">It answers, and is to be Online.</param>
/// <param name="Lag">Null for a primary, and when its primary does not tell.</param>
/// <param name="Figures">Null when it does not tell them.</param>
internal sealed record InstancePicture(
    string Name, Guid Uuid, long RaftId, IReadOnlyDictionary<string, string> FailureDomain, string Version, string CurrentState, string TargetState, bool Answers, bool IsUp,
    MemberRole Role, bool IsVoter, long? Lsn, ReplicaLag? Lag, InstanceFigures? Figures, string? Trouble, string BinaryAddress, string PgAddress, string HttpAddress,
    ScrubLook[] Scrubs);

/// <summary>A <see cref="Cluster.LossVerdict"/>.</summary>
/// <param name="Label">Null for one instance, whose name is the value.</param>
internal sealed record LossPicture(string? Label, string Value, string[] Lost, string[] Shortened, bool LosesMajority);

/// <summary>What a replicaset does for clients now.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<ReplicasetService>))]
internal enum ReplicasetService
{
    Serving,

    /// <summary>It has had no primary yet.</summary>
    Starting,

    /// <summary>The primary is gone, and the cluster can name another.</summary>
    Failover,

    /// <summary>Fewer are in sync than <c>min_in_sync</c>, or the primary's disk takes nothing.</summary>
    ReadOnly,

    /// <summary>Its rows are there, but without a majority nobody may serve them.</summary>
    Stopped,

    /// <summary>Nobody who is up has all that was acknowledged.</summary>
    Lost,
}

/// <summary>What an instance is in its replicaset.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<MemberRole>))]
internal enum MemberRole
{
    Primary,
    InSync,
    Behind,
    Copying,
}
