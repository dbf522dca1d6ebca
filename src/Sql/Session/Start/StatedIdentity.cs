namespace Picodata.Sql;

/// <summary>Parts of an instance's identity that were given at this start; null where nothing was said.</summary>
public sealed record StatedIdentity
{
    public string? ClusterName { get; init; }

    public string? InstanceName { get; init; }

    public string? ReplicasetName { get; init; }

    public string? Tier { get; init; }

    public long? ReplicationFactor { get; init; }

    public long? BucketCount { get; init; }
}
