using System.Collections.Immutable;

namespace Picodata.Sharding;

/// <summary>A time in which one lease holds without a gap, and no change of definitions or maps and no strong lock ends.</summary>
/// <param name="lease">The same object for all periods of one lease.</param>
/// <param name="version">As <see cref="LeaseState.Period"/>.</param>
internal sealed class LeasePeriod(object lease, long version)
{
    public object Lease => lease;

    public long Version => version;
}

/// <summary>The lease and the claims at one moment. Immutable.</summary>
/// <param name="Period">Null before the first grant.</param>
/// <param name="AskedAt">A timestamp of before the last ASK that was granted.</param>
/// <param name="Standing">As <see cref="HeldClaims.Standing"/> gives them.</param>
internal sealed record LeaseView(LeasePeriod? Period, long AskedAt, Dictionary<(ClaimKind Kind, uint SpaceId), long> Standing)
{
    /// <summary>Completes when there is a newer view.</summary>
    public TaskCompletionSource Outdated { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <inheritdoc cref="HeldClaims.AnnouncedRows"/>
    public ImmutableDictionary<uint, long> AnnouncedRows { get; init; } = ImmutableDictionary<uint, long>.Empty;

    /// <inheritdoc cref="HeldClaims.Buckets"/>
    public Claim[] Buckets { get; init; } = [];

    /// <summary>True when the home has to note the new rows of a bucket, because it is going to move.</summary>
    public bool IsClaimed(uint spaceId, int bucket)
    {
        foreach (Claim claim in Buckets)
        {
            if (claim.Covers(spaceId, bucket))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>The timestamp of an announcement that concerns a table, or all tables for 0. Null when none stands.</summary>
    public long? AnnouncementOf(uint spaceId) =>
        Standing.TryGetValue((ClaimKind.Change, 0), out long since) || Standing.TryGetValue((ClaimKind.Change, spaceId), out since)
            || Standing.TryGetValue((ClaimKind.Rows, spaceId), out since)
            ? since
            : null;

    /// <summary>True when no claim keeps a new statement from a table.</summary>
    public bool Allows(uint spaceId, bool writes) => Standing.Count == 0
        || !(AnnouncementOf(spaceId) is not null || Standing.ContainsKey((ClaimKind.Whole, spaceId))
            || (writes && Standing.ContainsKey((ClaimKind.Writes, spaceId))));
}
