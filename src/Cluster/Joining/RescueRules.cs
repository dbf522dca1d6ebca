using System.Collections.Immutable;
using System.Globalization;

namespace Picodata.Cluster;

/// <summary>What a rescue makes of a catalog, and what the operator has to know of it.</summary>
/// <param name="Image">The catalog of the cluster that begins anew, one index behind the one that the directory held.</param>
/// <param name="Warnings">What may be missing, or is not as it was.</param>
public sealed record Rescue(CatalogImage Image, ImmutableArray<string> Warnings);

/// <summary>
/// Rescue: a cluster begins anew on one directory of a larger cluster that is lost for good, or of which a copy shall stand alone. Pure.
///
/// S1 The cluster gets a new UUID; the old one is kept in <c>former_cluster_uuids</c>. Connections between instances prove the UUID, so members of the old group and
///    of the new one never exchange a word, whichever of them come back, and however their catalogs and logs have gone on.
/// S2 All other instances are expelled, their reigns end, the rescued one is primary and the only one in sync of its replicaset; the governor then
///    gives it a new term like any primary that was started anew.
/// S3 Only a member of the replicaset that holds the rows can be rescued: on another one there would be an empty cluster.
/// S4 A member that its own catalog does not count as in sync may lack acknowledged rows: it is rescued only when the cluster to be given up is named by its UUID.
/// S5 An order that was carried out is not carried out again: after a rescue the plain order is ignored by the instance that it was given to, and an order
///    with a UUID by every cluster of another UUID. So an order that is left in a unit file does no harm.
/// S6 Where tables are spread (docs/internals/sharding.md) one directory lacks rows that others hold: so it is with S4, and the warnings say whose rows are missing.
/// S7 Others can come along with their rows (`picodata recover`, <see cref="MovedCluster"/>): of each replicaset the first that is named rules it. Each finds itself in the new catalog and takes
///    that over at its next start (<see cref="TakesOver"/>), whatever happens in between; no other directory of the same instance can.
/// S8 A copy that begins a cluster while its original runs gives nothing up: it stands beside the old cluster, whose members go on as if they had never heard of it.
/// </summary>
public static class RescueRules
{
    /// <summary>Keys of <c>_pico_property</c>: UUIDs that the cluster had before rescues, newest first, joined by commas; UUID of the instance that was rescued last.</summary>
    public const string FormerUuidsKey = "former_cluster_uuids", RescuedKey = "rescued_instance_uuid";

    /// <summary>Key of <c>_pico_property</c>: the directories that may go over with their rows, joined by commas (<see cref="PlaceOf"/>); missing: any may.</summary>
    public const string PlacesKey = "rescued_places";

    /// <summary>An instance and the directory that it lives in, as <see cref="PlacesKey"/> has them.</summary>
    public static string PlaceOf(Guid instance, Guid place) => $"{instance:D}={place:D}";

    /// <summary>What a member of a cluster that was given up is told when it comes back; part of the message of the refusal.</summary>
    public const string GivenUp = "was given up by its operator";

    /// <summary>What every instance is told that a cluster refuses as one of another.</summary>
    public const string KeepDirectory = "Nothing in this directory was changed, and it may hold rows that no other instance has: keep it. To join the cluster, start a new instance in another directory";

    /// <summary>The same, with the reason, for one whose cluster was not given up.</summary>
    public const string OfAnotherCluster = $"the directory of the connecting instance belongs to another cluster, or to this one before it was restored. {KeepDirectory}, "
        + "or restore into it with `picodata restore --join --replace`, which moves its files aside. To keep using its own cluster instead, stop the instance that refused it";

    /// <summary>True when the cluster has begun anew on what was left of another one.</summary>
    public static bool Continues(ClusterModel anew, Guid former) => anew.ClusterUuid != former && anew.TextProperty(FormerUuidsKey)?.Contains(former.ToString("D"), StringComparison.Ordinal) == true;

    /// <summary>Why the order does nothing on this catalog, or null when it is to be carried out (S5).</summary>
    /// <param name="named">UUID of the cluster to give up, or null: the plain order.</param>
    public static string? WhyDone(ClusterModel model, InstanceRow self, Guid? named) =>
        named is { } cluster && cluster != model.ClusterUuid ? $"the cluster is {model.ClusterUuid:D}, not {cluster:D}: --rescue is ignored"
        : named is null && model.TextProperty(RescuedKey) == self.Uuid.ToString("D") ? $"this instance was rescued before: --rescue is ignored, remove the flag (to rescue it again, specify the lost cluster: --rescue={model.ClusterUuid:D})"
        : null;

    /// <summary>True when an instance of a cluster that was given up is wanted in the new one, with its rows.</summary>
    /// <param name="anew">Catalog of the new cluster.</param>
    /// <param name="place">The directory that asks, <see cref="InstanceIdentity.Place"/>.</param>
    public static bool TakesOver(ClusterModel anew, Guid former, Guid instance, Guid place) =>
        Continues(anew, former) && anew.FindInstance(instance) is { TargetState.Variant: not StateVariant.Expelled }
        && (anew.TextProperty(PlacesKey) is not { } places || places.Split(',').Contains(PlaceOf(instance, place)));

    /// <summary>The catalog of the new cluster, or <see cref="Core.PeerException"/> (refused) with the reason.</summary>
    /// <param name="isNamed">The operator named the cluster that is given up, or there is nobody else: rows that may be missing are no reason to refuse.</param>
    /// <param name="addresses">Addresses of the instance from now on.</param>
    /// <param name="elsewhere">Other replicasets that hold rows of the tables in the directory.</param>
    /// <param name="kept">Names of instances that go over to the new cluster with their rows (S7).</param>
    /// <param name="places">The directories of the new cluster, that of the instance among them; empty: not known.</param>
    /// <param name="isBeside">The original of the copy runs (S8).</param>
    /// <param name="strayed">See <see cref="RecoveryOrder.Strayed"/>.</param>
    public static Rescue Decide(
        ClusterModel model, InstanceRow self, bool isNamed, Guid newCluster, IReadOnlyList<PeerAddressRow> addresses, DateTimeOffset now, IReadOnlyCollection<string>? elsewhere = null,
        IReadOnlyCollection<string>? kept = null, IReadOnlyCollection<string>? places = null, bool isBeside = false, IReadOnlyCollection<string>? strayed = null)
    {
        InstanceRow[] others = [.. (kept ?? []).Where(name => name != self.Name).Select(name => model.Instances[name])];
        elsewhere = [.. (elsewhere ?? []).Where(name => !others.Any(row => row.ReplicasetName == name))];
        if (model.DataReplicaset is { } holder && holder != self.ReplicasetName)
        {
            string what = model.HoldsRows(self.ReplicasetName) ? "holds rows of sharded tables only: the schema, users and other tables are" : "holds no rows: all rows of the cluster are";
            throw JoinRules.Refused($"instance {self.Name} {what} in replicaset {holder}; rescue one of its members: {Members(model, holder)}");
        }

        var warnings = ImmutableArray.CreateBuilder<string>();
        if (elsewhere.Count > 0)
        {
            string missing = $"sharded tables have rows on several replicasets, and those on {string.Join("; ", elsewhere.Select(name => $"{name} ({Members(model, name)})"))} are not in this directory";
            if (!isNamed)
            {
                throw JoinRules.Refused($"{missing}: a cluster created from it would lack them. If they are lost or not needed, confirm by specifying the cluster to give up: --rescue={model.ClusterUuid:D}");
            }

            warnings.Add($"{missing}: statements that need them fail until `picodata settle` has filled or given up their buckets");
        }

        model.Reigns.TryGetValue(self.ReplicasetName, out ReignRow? reign);
        if (reign is not null && !reign.InSync.Contains(self.Name))
        {
            string inSync = string.Join(", ", reign.InSync);
            if (!isNamed)
            {
                throw JoinRules.Refused(
                    $"instance {self.Name} was not in sync: acknowledged rows may be missing here; rescue one of {inSync} if any of them is left; otherwise confirm by specifying the cluster to give up: --rescue={model.ClusterUuid:D}");
            }

            warnings.Add($"instance {self.Name} was not in sync (the in-sync set was {inSync}): acknowledged rows may be missing");
        }

        int minInSync = model.OptionsOf(self.Tier).MinInSync;
        if (minInSync > 1)
        {
            warnings.Add(string.Create(CultureInfo.InvariantCulture, $"`min_in_sync` is {minInSync}: writes are refused until more instances have joined, or you run ALTER SYSTEM SET min_in_sync = 1"));
        }

        ProposalBuilder rows = Rows(model, self, others, newCluster, addresses, now);
        if (!isBeside)
        {
            rows.PutProperty(FormerUuidsKey, model.TextProperty(FormerUuidsKey) is { } older ? $"{model.ClusterUuid:D},{older}" : $"{model.ClusterUuid:D}");
        }

        if (places is { Count: > 0 })
        {
            rows.PutProperty(PlacesKey, string.Join(',', places));
        }

        foreach (string replicaset in strayed ?? [])
        {
            rows.PutProperty(ClusterModel.StraysKey(replicaset), 0);
        }

        CatalogProposal changes = rows.Build(newCluster);
        return new Rescue(new CatalogEffect(model.Image.Index + 1, model.Image.Term, changes.Changes).ApplyTo(model.Image), warnings.ToImmutable());
    }

    private static string Members(ClusterModel model, string replicaset) => string.Join(", ", model.MembersOf(replicaset).Select(member => $"{member.Name} ({model.AddressOf(member)})"));

    private static ProposalBuilder Rows(ClusterModel model, InstanceRow self, InstanceRow[] kept, Guid newCluster, IReadOnlyList<PeerAddressRow> addresses, DateTimeOffset now)
    {
        ProposalBuilder rows = new ProposalBuilder(model).ChangeTopology()
            .PutProperty(ClusterModel.ClusterUuidKey, newCluster.ToString("D"))
            .PutProperty(RescuedKey, self.Uuid.ToString("D"));
        foreach (InstanceRow other in model.Instances.Values.Where(row => !row.IsExpelled && row.Name != self.Name))
        {
            var state = new InstanceState(kept.Contains(other) ? StateVariant.Offline : StateVariant.Expelled, other.TargetState.Incarnation);
            rows.Put(other with { CurrentState = state, TargetState = state, TargetStateReason = "rescue", TargetStateChangeTime = ProposalBuilder.Time(now) });
        }

        foreach (PeerAddressRow address in model.Addresses.Where(address => !kept.Any(row => row.RaftId == address.RaftId)))
        {
            rows.Delete(address);
        }

        foreach (PeerAddressRow address in addresses)
        {
            rows.Put(address);
        }

        foreach (ReplicasetRow replicaset in model.Replicasets.Values)
        {
            if (kept.Prepend(self).FirstOrDefault(row => row.ReplicasetName == replicaset.Name) is { } only)
            {
                rows.Put(replicaset with { CurrentMaster = only.Name, TargetMaster = only.Name, TargetConfigVersion = replicaset.TargetConfigVersion + 1 });
                if (model.Reigns.TryGetValue(replicaset.Name, out ReignRow? reign))
                {
                    rows.Put(reign with { Epoch = reign.Epoch + 1, Primary = only.Name, InSync = [only.Name] });
                }
            }
            else
            {
                rows.Put(replicaset with { State = ReplicasetState.Expelled, Weight = 0 }).DeleteReign(replicaset.Name);
            }
        }

        return rows;
    }
}
