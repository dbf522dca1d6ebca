using System.Globalization;
using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>Beginning anew on what is left, by the operator's order only; what is decided is in <see cref="RescueRules"/>.</summary>
internal sealed class NewBeginning(InstanceContext here, Membership member, PeerLooks peers, InstanceAudit news)
{
    /// <summary>
    /// Makes the directory the beginning of a new cluster when the operator orders it (<c>--rescue</c>), or when it is a copy of the only instance of a cluster: the original
    /// may live, and must never take the copy for itself. The new catalog is written through the instance's own log, in one transaction, before anything else is
    /// touched; from there on every start, also one after a crash in the middle, is that of an instance that stands alone.
    /// </summary>
    public async Task<ClusterModel> BeginAnewAsync(InstanceIdentity directory, Database database, ClusterModel model, InstanceRow self, CancellationToken stop)
    {
        bool isOwn = directory.Verdict == IdentityVerdict.Own;
        if (EntryRules.StandsAlone(model, self) ? isOwn : !await IsOrderedAsync(isOwn, model, self, stop))
        {
            return model;
        }

        Rescue rescue;
        try
        {
            PeerAddressRow[] addresses = [.. here.Files.JoinRequest(self.Uuid).AddressesOf(self.RaftId)];
            bool mayLack = EntryRules.StandsAlone(model, self) || here.Files.Rescue?.Cluster is not null;
            IReadOnlyCollection<string> elsewhere = Coordinator.OwnersIn(database, self.ReplicasetName);
            member.Introduce(model.ClusterUuid, self);
            bool isBeside = !isOwn && await peers.FindTwinAsync(model, self, stop) is not null;
            rescue = RescueRules.Decide(model, self, mayLack, here.Chance.NextUuid(), addresses, here.Time.GetUtcNow(), elsewhere, here.Files.Rescue?.Kept, Places(directory, self), isBeside, here.Files.Rescue?.Strayed);
        }
        catch (PeerException refused)
        {
            throw new ConfigException(refused.Message);
        }

        (long lsn, long term) = (database.LogLsn, database.Reigns().LastOrDefault().Term);
        FormerCluster.Note(database, new FormerCluster(model.ClusterUuid, lsn, here.Time.GetUtcNow()));
        await new AppliedCatalog(database, here.Loggers.CreateLogger("Catalog")).SaveAsync(rescue.Image, stop);
        ClusterModel anew = ClusterModel.From(rescue.Image);
        string[] others = [.. model.Instances.Values.Where(row => !row.IsExpelled && anew.Instances[row.Name].IsExpelled).Select(row => row.Name)];
        here.Log.LogWarning(
            "instance {Name} starts a new cluster, {Uuid}, separate from cluster {Former}. Fenced off: {Others}",
            self.Name, anew.ClusterUuid, model.ClusterUuid, others.Length == 0 ? "nobody" : string.Join(", ", others));
        news.TellMember(
            "begin_new_cluster", AuditSeverity.High, self, $"instance `{self.Name}` starts a new cluster; what other instances committed after LSN {lsn} of `{self.ReplicasetName}` is given up",
            ("cluster_uuid", anew.ClusterUuid.ToString("D")), ("former_cluster_uuid", model.ClusterUuid.ToString("D")), ("last_lsn", lsn.ToString(CultureInfo.InvariantCulture)), ("term", term.ToString(CultureInfo.InvariantCulture)),
            ("fenced_off", string.Join(", ", others)), ("warnings", string.Join("; ", rescue.Warnings)));
        foreach (string warning in rescue.Warnings)
        {
            here.Log.LogWarning("{Warning}", warning);
        }

        return anew;
    }

    /// <summary>Who orders it without the directories of those that come along does not know them.</summary>
    private string[] Places(InstanceIdentity directory, InstanceRow self) =>
        here.Files.Rescue is { Kept.Count: > 0, Places.Count: 0 } ? [] : [RescueRules.PlaceOf(self.Uuid, directory.Place), .. here.Files.Rescue?.Places ?? []];

    /// <summary>True when <c>--rescue</c> is to be carried out. An instance does not leave a cluster that lives; a copy of it may.</summary>
    private async Task<bool> IsOrderedAsync(bool isOwn, ClusterModel model, InstanceRow self, CancellationToken stop)
    {
        if (here.Files.Rescue is not { } order)
        {
            return false;
        }

        if (RescueRules.WhyDone(model, self, order.Cluster) is { } done)
        {
            here.Log.LogWarning("{Reason}", done);
            return false;
        }

        if (isOwn && !order.IsChecked)
        {
            member.Introduce(model.ClusterUuid, self);
            if (await peers.LivingLeaderAsync(peers.Of(model, self), stop) is { } leader)
            {
                throw new ConfigException($"the cluster is running, and {leader} is its leader; start this instance without --rescue");
            }
        }

        return true;
    }

    /// <summary>The catalog to come back with: mostly the one that is here.</summary>
    public async Task<ClusterModel> ReturnAsync(InstanceIdentity directory, AppliedCatalog applied, ClusterModel model, InstanceRow self, bool isOwn, CancellationToken stop)
    {
        if (await AskBeforeReturnAsync(model, self, isOwn, stop) is { } anew)
        {
            here.Log.LogWarning("cluster {Former} was given up: this instance joins cluster {Uuid} and keeps its rows", model.ClusterUuid, anew.ClusterUuid);
            await applied.SaveAsync(anew.Image, stop);
            model = anew;
            member.Introduce(model.ClusterUuid, model.FindInstance(self.Uuid)!);
            // the new cluster counts on what is here, and on no more
            directory.TrustRows();
        }

        if (isOwn && directory.ClusterUuid != model.ClusterUuid && directory.Raft is not null)
        {
            // its vote was in the group that was given up
            directory.SetRaft(null);
        }

        return model;
    }

    /// <summary>
    /// What a start has to know from the others before it speaks for a member: refusals that nobody else would make. Gives another catalog when the cluster was given up while the instance was away, and it is wanted in
    /// the new one with its rows.
    /// </summary>
    private async Task<ClusterModel?> AskBeforeReturnAsync(ClusterModel model, InstanceRow self, bool isOwn, CancellationToken stop)
    {
        // who does not answer within a second says nothing
        if ((await peers.LookAsync(peers.Of(model, self), stop)).FirstOrDefault(look => look.Refusal?.Contains(RescueRules.GivenUp, StringComparison.Ordinal) == true) is { } look)
        {
            return isOwn && await FindSuccessorAsync(look.Address, model, self, stop) is { } anew
                ? anew
                : throw new ConfigException($"{look.Address}: {look.Refusal}");
        }

        if (!isOwn)
        {
            if (await peers.FindTwinAsync(model, self, stop) is { } twin)
            {
                // it would be superseded by old files
                throw new ConfigException(EntryRules.CopyOfRunning(here.Files.Directory, model, self, twin));
            }

            here.Log.LogWarning("the instance is waiting for the other members of the cluster; if they are copies too, see `picodata recover --plan`; if they are permanently lost, restart this instance with --rescue");
        }

        return null;
    }

    /// <summary>The catalog of the new cluster at this address, if that cluster expects the instance with its rows.</summary>
    public async Task<ClusterModel?> FindSuccessorAsync(string address, ClusterModel model, InstanceRow self, CancellationToken stop) =>
        await peers.AskOtherClusterAsync(address, stop) is { } anew
        && RescueRules.TakesOver(anew, model.ClusterUuid, self.Uuid, member.Directory.Place) ? anew : null;
}
