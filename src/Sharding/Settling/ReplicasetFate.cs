namespace Picodata.Sharding;

/// <summary>What the cluster's catalog says of a replicaset (docs/internals/settling.md).</summary>
public enum ReplicasetFate
{
    /// <summary>It may answer, now or later.</summary>
    Member,

    /// <summary>It was expelled with its rows. Its word counts no more, and its transactions and buckets wait for the operator.</summary>
    Lost,

    /// <summary>It was expelled, and nothing waits for it.</summary>
    Settled,
}
