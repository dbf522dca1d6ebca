using System.Collections.Immutable;

namespace Picodata.Cluster;

/// <summary>
/// The catalog's part in settling a replicaset that is lost for good (docs/internals/settling.md). Pure.
///
/// L1 A replicaset is lost while it is expelled and still counts as holding rows. A rescue without it leaves the same state.
/// L2 Its name is not given to a new replicaset meanwhile: maps and prepared parts name it, and the new one would look like it, but empty.
/// </summary>
public static class LostReplicaset
{
    /// <summary>The <c>target_state_reason</c> of its members.</summary>
    private const string Reason = "settle";

    /// <summary>L1.</summary>
    public static bool IsLost(ClusterModel model, string name) =>
        IsExpelled(model, name) && model.Property(ClusterModel.RowsKey(name)) is not null;

    public static IEnumerable<(string Name, Guid Uuid)> All(ClusterModel model) =>
        model.Replicasets.Values.Where(row => IsLost(model, row.Name)).Select(row => (row.Name, row.Uuid));

    public static bool IsExpelled(ClusterModel model, string name) =>
        model.Replicasets.GetValueOrDefault(name)?.State == ReplicasetState.Expelled;

    /// <summary>Why a replicaset cannot be settled at all; null when it can, once its members are gone.</summary>
    public static string? WhyNot(ClusterModel model, string name) =>
        !model.Replicasets.ContainsKey(name) ? $"there is no replicaset {name}; `picodata status` lists them"
        : name == model.DataReplicaset ? $"{name} is the home, which holds the schema and cannot be settled; see `picodata recover --plan`"
        : !IsExpelled(model, name) && !model.HoldsRows(name) ? $"{name} holds no rows; remove its instances with `picodata expel`"
        : null;

    /// <summary>
    /// The UUIDs that the cluster may have had while the replicaset was a member, the newest first: a rescue gives it a new one.
    /// </summary>
    public static IReadOnlyList<Guid> ClustersOf(ClusterModel model, string name)
    {
        IEnumerable<Guid> former = model.TextProperty(RescueRules.FormerUuidsKey)?.Split(',').Select(Guid.Parse) ?? [];
        InstanceRow[] rows = [.. model.Instances.Values.Where(row => row.ReplicasetUuid == model.Replicasets[name].Uuid)];
        bool isLeftBehind = rows.All(row => row.IsExpelled && row.TargetStateReason != Reason)
            && rows.Any(row => row.TargetStateReason == "rescue");
        return isLeftBehind && former.Any() ? [.. former] : [model.ClusterUuid, .. former];
    }

    /// <summary>For messages that would else say that nothing can be done.</summary>
    public static string Advice(string name) =>
        $"`picodata settle {name}` shows how its buckets would be filled from a backup (--path, --archive) "
        + "or given up (--give-up); add --execute to apply the plan";

    /// <summary>Expels the replicaset with all its members at once, and names heirs for its buckets.</summary>
    public static ProposalBuilder Expel(ClusterModel model, string name, DateTimeOffset now)
    {
        ReplicasetRow replicaset = model.Replicasets[name];
        ProposalBuilder rows = new ProposalBuilder(model).ChangeTopology().DeleteReign(name).PutProperty(ClusterModel.RowsKey(name), 1)
            .Put(replicaset with { State = ReplicasetState.Expelled, Weight = 0 });
        foreach (InstanceRow member in model.MembersOf(name))
        {
            InstanceState state = member.TargetState with { Variant = StateVariant.Expelled };
            rows.PutTarget(member with { CurrentState = state }, state, Reason, now).DeleteProcess(member.Uuid);
            foreach (PeerAddressRow address in model.Addresses.Where(address => address.RaftId == member.RaftId))
            {
                rows.Delete(address);
            }
        }

        return BucketAssignment.Bequeath(rows, model, replicaset);
    }

    /// <summary>
    /// The replicaset that gets the rows of each bucket of a tier, from bucket 1 on: its owner, or the home when it has none.
    /// </summary>
    public static string[] Heirs(ClusterModel model, string tier) =>
    [
        .. model.Buckets.Where(row => row.Tier == tier)
            .SelectMany(row => Enumerable.Repeat(IsExpelled(model, row.Owner) ? model.DataReplicaset! : row.Owner, (int)row.Count)),
    ];

    /// <summary>Notes that no transaction waits for the replicaset, and no table has buckets there.</summary>
    public static ProposalBuilder Finish(ClusterModel model, string name)
    {
        string tier = model.Replicasets[name].Tier;
        ImmutableArray<BucketRow> buckets = BucketAssignment.Merge(model.Buckets.Where(row => row.Tier == tier).Select(row =>
            row.CurrentReplicaset == name || row.CurrentReplicaset == row.Owner ? BucketAssignment.Arrive(row) : row));
        return BucketAssignment.Replace(new ProposalBuilder(model).DeleteProperty(ClusterModel.RowsKey(name)), model, tier, buckets);
    }
}
