using System.Collections.Immutable;

namespace Picodata.Cluster;

/// <summary>
/// One thing to do next. <see cref="Subject"/> names what it is about: steps of one subject are done one after the other, of different ones at the same time.
/// </summary>
public abstract record GovernorStep(string Subject)
{
    /// <summary>The step in words, for the log.</summary>
    public sealed override string ToString() => this switch
    {
        Resign => "hand the leadership over to another voter",
        ChangeVoters step => $"set the voters to {string.Join(", ", step.Wanted)}",
        FindOffline step => $"mark instance {step.Instance} Offline ({step.Reason})",
        SetCurrent step => $"bring instance {step.Instance} to its target state",
        BeginReign step => $"make {step.Primary} the first primary of replicaset {step.Replicaset} (term {step.Term})",
        Elect step => $"elect a primary of replicaset {step.Replicaset} from {string.Join(", ", step.Ask)} "
            + $"(term {step.Term}, acknowledged LSN {step.AcknowledgedLsn}; {step.Reason})",
        Switchover step when step.From == step.To =>
            $"start term {step.Term} of replicaset {step.Replicaset} with the same primary {step.To} ({step.Reason})",
        Switchover step =>
            $"switch the primary of replicaset {step.Replicaset} from {step.From} to {step.To} (term {step.Term}; {step.Reason})",
        MakeReady step => $"mark replicaset {step.Replicaset} ready",
        MapBuckets step => $"give the buckets of tier {step.Tier} to replicaset {step.Replicaset}",
        AssignBuckets step => $"reassign the buckets of tier {step.Tier}",
        PrepareExpel step => $"prepare the removal of replicaset {step.Replicaset}",
        Expel step => $"expel instance {step.Instance}{(step.IsLast ? ", the last of its replicaset" : "")}",
        ConfirmVersions => "confirm the configuration versions",
        _ => GetType().Name,
    };

    /// <summary>This instance stops: another voter shall lead.</summary>
    public sealed record Resign() : GovernorStep("raft");

    /// <summary>The set of voters (iproto addresses) changes by one.</summary>
    public sealed record ChangeVoters(ImmutableArray<string> Wanted) : GovernorStep("raft");

    /// <summary>An instance was silent for too long: target Offline.</summary>
    public sealed record FindOffline(string Instance, string Reason) : GovernorStep("instance:" + Instance);

    /// <summary>The current state takes over the target state.</summary>
    public sealed record SetCurrent(string Instance) : GovernorStep("instance:" + Instance);

    /// <summary>A replicaset's first primary begins.</summary>
    public sealed record BeginReign(string Replicaset, string Primary, long Term) : GovernorStep("replicaset:" + Replicaset);

    /// <summary>A new reign out of the in-sync set, without the old primary's agreement.</summary>
    /// <param name="Ask">Members of the in-sync set that seem alive.</param>
    /// <param name="AcknowledgedLsn">What the old primary is known to have acknowledged.</param>
    /// <param name="Term">Of the new reign.</param>
    public sealed record Elect(string Replicaset, string Reason, ImmutableArray<string> Ask, long AcknowledgedLsn, long Term) : GovernorStep("replicaset:" + Replicaset);

    /// <summary>A planned change of the primary, or of its term alone; both are alive.</summary>
    public sealed record Switchover(string Replicaset, string From, string To, string Reason, long Term) : GovernorStep("replicaset:" + Replicaset);

    /// <summary>A replicaset has reached its replication factor.</summary>
    public sealed record MakeReady(string Replicaset) : GovernorStep("replicaset:" + Replicaset);

    /// <summary>A tier's buckets begin at its first replicaset that is ready; in the home's tier at the home.</summary>
    public sealed record MapBuckets(string Tier, string Replicaset) : GovernorStep("tier:" + Tier);

    /// <summary>Buckets of a tier shall be at other replicasets than they are (<see cref="BucketAssignment"/>).</summary>
    public sealed record AssignBuckets(string Tier) : GovernorStep("tier:" + Tier);

    /// <summary>The last member of a replicaset is being expelled: its buckets have to leave.</summary>
    public sealed record PrepareExpel(string Replicaset) : GovernorStep("replicaset:" + Replicaset);

    /// <summary>An instance leaves for ever.</summary>
    public sealed record Expel(string Instance, bool IsLast) : GovernorStep("instance:" + Instance);

    /// <summary>Everybody follows the catalog: what was to be configured counts as configured.</summary>
    public sealed record ConfirmVersions() : GovernorStep("versions");
}

/// <summary>What the governor knows besides the catalog. Spans are up to now.</summary>
/// <param name="Self">Name of the instance that leads.</param>
/// <param name="Former">Who led before: a majority has missed it for the time of an election. Null when nobody did.</param>
/// <param name="LeadingFor">Time since its election.</param>
/// <param name="Sights">By name of the instance (<see cref="HeartbeatDesk.Look"/>).</param>
/// <param name="Voters">iproto addresses of the Raft voters.</param>
public sealed record Observations(
    string Self,
    string? Former,
    TimeSpan LeadingFor,
    ImmutableDictionary<string, InstanceSight> Sights,
    ImmutableArray<string> Voters)
{
    /// <summary>By name of the instance, time since it was seen to be activated as the incarnation that it has; missing: before this leadership.</summary>
    public ImmutableDictionary<string, TimeSpan> ActiveFor { get; init; } = ImmutableDictionary<string, TimeSpan>.Empty;
}
