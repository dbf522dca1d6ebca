namespace Picodata.Cluster;

/// <summary>What a start does with a directory that has rows.</summary>
public enum EntryWay
{
    /// <summary>Nobody knows of a cluster: one begins with these rows.</summary>
    Found,

    /// <summary>The directory belongs to a cluster, and the cluster's catalog is gone from it: the others have it.</summary>
    AskForCatalog,

    /// <summary>The instance comes back into the cluster that its catalog describes.</summary>
    Return,

    /// <summary>It must not start; the reason says what to do.</summary>
    Refuse,
}

/// <param name="Reason">Only of a refusal.</param>
public sealed record EntryDecision(EntryWay Way, string Reason = "");

/// <summary>
/// What a start decides from its directory alone. Pure.
///
/// E1 A directory with a catalog never founds a second cluster by itself: only a copy of the only instance of one does, and the operator's order.
/// E2 Rows whose instance may have acknowledged more are old, however often they are started, until they were replaced or somebody has decided to go on with them.
/// </summary>
public static class EntryRules
{
    /// <param name="identity">What the directory knows of its instance.</param>
    /// <param name="place">The directory, for a refusal.</param>
    /// <param name="instance">UUID in the directory's rows.</param>
    /// <param name="applied">The catalog in the directory's rows; an empty one when there is none.</param>
    /// <param name="hasReigns">The rows come from a replicaset of a cluster.</param>
    /// <param name="address">iproto address that the instance announces.</param>
    public static EntryDecision Decide(InstanceIdentity identity, string place, Guid instance, CatalogImage applied, bool hasReigns, string address)
    {
        if (applied.Index == 0)
        {
            return identity.ClusterUuid != Guid.Empty && identity.Voters.Any(voter => voter != address) ? new EntryDecision(EntryWay.AskForCatalog)
                : identity.Verdict != IdentityVerdict.Own && hasReigns
                    ? Refuse($"{place} holds the rows of a replicaset without the catalog of its cluster: it was copied while the instance was still receiving them; use another copy")
                : new EntryDecision(EntryWay.Found);
        }

        InstanceRow? row = ClusterModel.From(applied).FindInstance(instance);
        return row is null ? Refuse($"the catalog in {place} has no entry for instance {instance:D}, to which these files belong")
            : row.IsExpelled ? Refuse($"instance {row.Name} was expelled from the cluster: it cannot come back with its data; start a new instance in an empty directory")
            : new EntryDecision(EntryWay.Return);
    }

    /// <summary>True when nobody else belongs to the cluster.</summary>
    public static bool StandsAlone(ClusterModel model, InstanceRow self) => model.Instances.Values.All(other => other.IsExpelled || other.Name == self.Name);

    /// <summary>True when a directory's instance is the only one of its cluster.</summary>
    /// <param name="applied">See <see cref="Decide"/>; without one the voters tell.</param>
    public static bool StandsAlone(InstanceIdentity identity, Guid instance, CatalogImage applied, string address)
    {
        var model = ClusterModel.From(applied);
        return model.FindInstance(instance) is { } self ? StandsAlone(model, self) : identity.Voters.All(voter => voter == address);
    }

    /// <summary>
    /// True when the catalog's Raft group is founded again on what is applied here: the directory is a copy of the only instance of a cluster, or the beginning of a new cluster was cut off behind
    /// its first write. The identity file names another cluster then than the rows do.
    /// </summary>
    public static bool FoundsAgain(InstanceIdentity identity, ClusterModel model, InstanceRow self)
    {
        bool isOwn = identity.Verdict == IdentityVerdict.Own, isOfAnother = identity.ClusterUuid != model.ClusterUuid;
        return StandsAlone(model, self) ? !isOwn || isOfAnother : isOwn && isOfAnother && model.TextProperty(RescueRules.RescuedKey) == self.Uuid.ToString("D");
    }

    /// <summary>True when the rows may lack what the instance has acknowledged: whoever is in sync owes all of it, and an election must never find it with less (E2).</summary>
    public static bool AreRowsOld(InstanceIdentity identity, bool foundsAgain) => !foundsAgain && (identity.Verdict != IdentityVerdict.Own || identity.AreRowsOld);

    /// <summary>Why a copy does not start while its original runs, and what else can be done with it.</summary>
    /// <param name="place">The copy.</param>
    /// <param name="address">Where the original runs.</param>
    public static string CopyOfRunning(string place, ClusterModel model, InstanceRow self, string address)
    {
        bool isOnly = model.Reigns.TryGetValue(self.ReplicasetName, out ReignRow? reign) && reign.InSync.All(name => name == self.Name) && model.HoldsRows(self.ReplicasetName);
        return $"{place} is a copy of instance {self.Name}, which runs at {address}: "
            + (isOnly ? "keep the original running, because no other instance has its newest rows, or" : "stop the original first if the copy is to replace it, or")
            + " start this copy with --rescue as a cluster of its own. To add an instance, start it in an empty directory with --peer";
    }

    /// <summary>Whose rows a copy of an instance's directory lacks; null unless tables are spread.</summary>
    /// <param name="place">The copy.</param>
    public static string? RowsLacking(string place, ClusterModel model, InstanceRow self)
    {
        if (model.DataReplicaset is not { } home || !model.OtherHolders.Any())
        {
            return null;
        }

        IEnumerable<string> others = model.OtherHolders.Prepend(home).Where(name => name != self.ReplicasetName)
            .Select(name => $"{name} ({string.Join(", ", model.MembersOf(name).Select(member => member.Name))})");
        return $"sharded tables have rows on several replicasets, and {place} lacks those on {string.Join("; ", others)}: to get all rows, start copies of these replicasets too, or restore a backup";
    }

    private static EntryDecision Refuse(string reason) => new(EntryWay.Refuse, reason);
}
