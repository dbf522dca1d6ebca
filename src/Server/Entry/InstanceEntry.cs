using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>How an instance comes into its cluster: it wakes up, founds one, or joins one.</summary>
internal sealed class InstanceEntry(InstanceContext here, Membership member, InstanceRows rows, PeerDiscovery discovery, NewBeginning beginning, PeerLooks peers)
{
    private readonly LostCatalog lost = new(here, member, peers);

    /// <summary>
    /// The data of a directory that has some, opened before anything else: that takes the directory's lock, and a second process in it is told of the first
    /// rather than of a port that is taken.
    /// </summary>
    public async Task<Database?> OpenExistingAsync(CancellationToken stop)
    {
        if (here.Files.BeginsAnew)
        {
            // from here on a start in this directory can only join, whatever it holds
            here.Files.PendingUuid();
        }

        if (here.Files.Rewind is { } rewind)
        {
            await RewindDesk.RewindAsync(here, await here.Files.OpenDatabaseAsync(null, null, stop), rewind, stop);
        }

        return here.Files.HasPendingUuid ? null : await new DamagedStart(here, member, peers).OpenAsync(stop);
    }

    /// <summary>Name, data, catalog and heartbeats are there when it ends; gives the reason for the activation.</summary>
    /// <param name="existing">What <see cref="OpenExistingAsync"/> found.</param>
    public async Task<string> EnterAsync(Database? existing, CancellationToken stop)
    {
        InstanceIdentity directory = InstanceIdentity.Load(here.Files.Disk, here.Files.Directory);
        member.Take(directory);
        if (here.Files.HasPendingUuid)
        {
            // a join was cut off: what the directory holds may be anything up to a whole copy, and the cluster knows better
            DiscoveryOutcome found = await member.WithinBootAsync("the cluster was not found", discovery.DiscoverAsync, stop);
            return found.Leader is { } known
                ? await JoinAsync(directory, known, stop)
                : throw new ConfigException($"{here.Files.Directory} belongs to an instance whose join was interrupted, but no cluster was found at {string.Join(", ", here.Files.Peers)}; specify a running instance with --peer");
        }

        if (existing is not null)
        {
            return await WakeAsync(directory, existing, stop);
        }

        if (directory.Verdict != IdentityVerdict.Absent)
        {
            throw new ConfigException(
                $"{here.Files.Directory} belonged to instance {directory.InstanceUuid:D} of cluster {directory.ClusterUuid:D}, but its *.snap files are gone; "
                + "put them back, or expel that instance and start in an empty directory");
        }

        return await member.WithinBootAsync("the cluster was not found", discovery.DiscoverAsync, stop) is { Leader: { } leader } ? await JoinAsync(directory, leader, stop) : await FoundAsync(directory, stop);
    }

    private async Task<string> WakeAsync(InstanceIdentity directory, Database database, CancellationToken stop)
    {
        var applied = rows.AppliedIn(database);
        CatalogImage image = database.Schema.Space("_raft_state") is null ? CatalogImage.Empty : applied.Load();
        directory.LookAtRows(database.InstanceUuid, InstanceRows.End(database), EntryRules.StandsAlone(directory, database.InstanceUuid, image, here.Config.IprotoAdvertise), database.Recovery.HasGivenUp);
        EntryDecision decision = EntryRules.Decide(directory, here.Files.Directory, database.InstanceUuid, image, database.Reigns().Count > 0, here.Config.IprotoAdvertise);
        switch (decision.Way)
        {
            case EntryWay.Refuse:
                throw new ConfigException(decision.Reason);
            case EntryWay.Found:
                // written by Tarantool, by Picodata, by a release that knew no clusters, or by a restore
                await RefuseSecondAsync(database, stop);
                return await FoundOnAsync(directory, database, stop);
            case EntryWay.AskForCatalog:
                image = await lost.TakeAsync(directory, database, applied, stop);
                break;
        }

        ClusterModel model = ClusterModel.From(image);
        InstanceRow row = model.FindInstance(database.InstanceUuid)!;
        bool isOwn = directory.Verdict == IdentityVerdict.Own;
        if (!isOwn)
        {
            here.Log.LogWarning("{Directory} is not the directory in which this instance last ran: {Reason}", here.Files.Directory, directory.Reason);
            if (EntryRules.RowsLacking(here.Files.Directory, model, row) is { } lacking)
            {
                here.Log.LogWarning("{Lacking}", lacking);
            }
        }

        model = await beginning.BeginAnewAsync(directory, database, model, row, stop);
        row = model.FindInstance(database.InstanceUuid)!;
        bool foundsAgain = EntryRules.FoundsAgain(directory, model, row);
        if (isOwn && !foundsAgain)
        {
            await CheckRestartAsync(directory, model, row, stop);
        }

        member.Introduce(member.Identity with { ClusterName = model.ClusterName, FormerClusters = model.TextProperty(RescueRules.FormerUuidsKey) ?? "" });
        member.Introduce(model.ClusterUuid, row);
        if (!foundsAgain)
        {
            model = await beginning.ReturnAsync(directory, applied, model, row, isOwn, stop);
            row = model.FindInstance(database.InstanceUuid)!;
        }

        if (isOwn && !foundsAgain && here.Files.HasMoved && !IsReturning(directory) && model.AddressOf(row) is { } old && old != here.Config.IprotoAdvertise)
        {
            foundsAgain = await LeaveAddressAsync(directory, applied, model, row, old, stop);
        }

        bool hasGivenUp = database.Recovery.HasGivenUp && !foundsAgain && !EntryRules.StandsAlone(model, row);
        bool areRowsOld = hasGivenUp || EntryRules.AreRowsOld(directory, foundsAgain);
        directory.Boot(foundsAgain ? Guid.Empty : model.ClusterUuid, database.InstanceUuid, areRowsOld);
        await rows.Images.AttachAsync(applied, CatalogImage.Empty, stop);
        await member.StartCatalogAsync(rows.Images, foundsAgain ? CatalogStart.FoundAgain : CatalogStart.Resume, foundsAgain ? [] : peers.Of(model, row), model.RoundTrip, stop);
        if (foundsAgain)
        {
            directory.Belong(model.ClusterUuid);
        }

        if (!areRowsOld)
        {
            rows.Start(database);
            return "wakeup";
        }

        here.Log.LogWarning("the rows in {Directory} may be older than what this instance has acknowledged: they will be copied again from the primary; if there is no primary, see `picodata recover --plan`", here.Files.Directory);
        await rows.DistrustAsync(database, stop);
        return "wakeup";
    }

    /// <summary>A copy whose first start was cut off. It has no vote, so it may stand at any address, as it might then.</summary>
    private static bool IsReturning(InstanceIdentity directory) => directory is { AreRowsOld: true, Raft: null };

    /// <summary>Refuses a directory whose instance runs elsewhere, also with <c>--new-address</c>, and a configuration that differs from the cluster's.</summary>
    private async Task CheckRestartAsync(InstanceIdentity directory, ClusterModel model, InstanceRow row, CancellationToken stop)
    {
        member.Introduce(model.ClusterUuid, row);
        if (await peers.FindTwinAsync(model, row, stop) is { } twin)
        {
            throw new ConfigException(IsReturning(directory) ? EntryRules.CopyOfRunning(here.Files.Directory, model, row, twin)
                : $"instance \"{row.Name}\" is already running at {twin}: a copy of this directory has taken its place. Keep this directory; to use it again, first stop the instance at {twin}, then start this one with --new-address");
        }

        if (RestartRules.Check(model, row, Configured(here.Files.HasMoved || here.Files.KeepsAddresses || IsReturning(directory))) is { } different)
        {
            throw new ConfigException(different);
        }
    }

    /// <summary>The same restore on several machines must not end in several clusters with the same rows.</summary>
    private async Task RefuseSecondAsync(Database database, CancellationToken stop)
    {
        ImmutableArray<string> others = [.. here.Config.Peers.Where(peer => peer != here.Config.IprotoAdvertise)];
        if (others.Length > 0 && FormerCluster.Of(database).Count > 0 && await peers.LivingLeaderAsync(others, stop) is { } leader)
        {
            throw new ConfigException(
                $"{here.Files.Directory} holds restored rows and would start a new cluster, but {leader} already leads {here.Config.ClusterName}: to join that cluster, restore here with --join --replace; to start a separate one, run without --peer");
        }
    }

    /// <summary>
    /// Raft knows a voter by its address, so a voter that moves gives its vote up and is admitted anew. Only when the others have a majority without it: else their
    /// group would never lead again. The only one of a cluster founds its group again, on everything that the old one had committed: then true.
    /// </summary>
    private async Task<bool> LeaveAddressAsync(InstanceIdentity directory, AppliedCatalog applied, ClusterModel model, InstanceRow row, string old, CancellationToken stop)
    {
        if (EntryRules.StandsAlone(model, row))
        {
            directory.Boot(model.ClusterUuid, row.Uuid, directory.AreRowsOld);
            await rows.Images.AttachAsync(applied, CatalogImage.Empty, stop);
            var options = new CatalogOptions { Directory = here.Files.Directory, Address = old, Seeds = [], Start = CatalogStart.Resume };
            await using ReplicatedCatalog last = await ReplicatedCatalog.StartAsync(options, new CatalogEnvironment(here.Files.Disk, here.Network, here.Time, here.Chance, here.Loggers, directory, rows.Images), stop);
            await last.WaitForLeadershipAsync(stop);
            return true;
        }

        if (await peers.LivingLeaderAsync(peers.Of(model, row), stop) is null)
        {
            throw new ConfigException(
                $"instance {row.Name} cannot move to {here.Config.IprotoAdvertise} while the cluster has no leader: "
                + $"start the other instances first, or start this one at {old} as before. "
                + $"If a copy of this directory last ran at {old}, start that copy instead: it has the vote");
        }

        if (directory.Raft is not null)
        {
            directory.SetRaft(null);
        }

        here.Log.LogInformation("instance {Name} has moved from {Old} to {New}", row.Name, old, here.Config.IprotoAdvertise);
        return false;
    }

    /// <param name="hasMoved">The addresses are not to be compared.</param>
    private ConfiguredSelf Configured(bool hasMoved) => new(
        here.Config.Stated.ClusterName,
        here.Config.InstanceName,
        here.Config.ReplicasetName,
        here.Config.IsGiven("instance.tier") ? here.Config.Tier : null,
        hasMoved ? null : here.Config.IprotoAdvertise,
        here.Config.PgEnabled && !hasMoved ? here.Config.PgAdvertise : null,
        here.Config.HttpEnabled && !hasMoved ? here.Config.HttpAdvertise : null,
        here.Config.HasTiers ? here.Config.Tiers : null,
        here.Config.IsGiven("cluster.default_replication_factor") ? here.Config.ReplicationFactor : null);

    private async Task<string> FoundAsync(InstanceIdentity directory, CancellationToken stop)
    {
        here.Config.Standby.CheckFounding(isStandby: false);
        Database database = await here.Files.OpenDatabaseAsync(null, here.Chance.NextUuid(), stop);
        return await FoundOnAsync(directory, database, stop);
    }

    private async Task<string> FoundOnAsync(InstanceIdentity directory, Database database, CancellationToken stop)
    {
        bool isStandby = Backup.StandbyPosition.Of(database) is not null;
        here.Config.Standby.CheckFounding(isStandby);
        // a founding that was cut off goes on under the same UUID
        Guid cluster = directory.ClusterUuid != Guid.Empty && directory.InstanceUuid == database.InstanceUuid && directory.Verdict == IdentityVerdict.Own ? directory.ClusterUuid : here.Chance.NextUuid();
        Guid replicaset = database.ReplicasetUuid == Guid.Empty ? here.Chance.NextUuid() : database.ReplicasetUuid;
        JoinRequest first = here.Files.JoinRequest(database.InstanceUuid);
        TierDefinition tier = here.Config.Tiers.First(tier => tier.Name == here.Config.Tier);
        if (!tier.CanVote)
        {
            throw new ConfigException($"the first instance of a cluster must be of a tier that may vote, but tier \"{here.Config.Tier}\" has can_vote: false");
        }

        ClusterModel empty = ClusterModel.From(CatalogImage.Empty);
        ProposalBuilder begin = Bootstrap.Propose(empty, first, here.Config.Tiers, cluster, replicaset, here.Config.RoundTrip);
        string replicasetName = here.Config.ReplicasetName ?? $"{here.Config.Tier}_1", name = first.InstanceName ?? $"{replicasetName}_1";
        InstanceRows.WriteAs(tier.Options, database);
        // the system tables, and the users with the first password, before anything is replicated
        await (await here.Files.OpenEngineAsync(
            database, cluster, name, replicasetName, stop,
            options => options with { EnablesShredding = here.Config.Shredding, FollowsArchive = isStandby }))
            .DisposeAsync();
        directory.Boot(cluster, database.InstanceUuid);
        member.Introduce(member.Identity with { ClusterUuid = cluster, InstanceUuid = database.InstanceUuid, InstanceName = name });
        await rows.Images.AttachAsync(rows.AppliedIn(database), CatalogImage.Empty, stop);
        await member.StartCatalogAsync(rows.Images, CatalogStart.Found, [], here.Config.RoundTrip, stop);
        await member.Catalog.WaitForLeadershipAsync(stop);
        CatalogProposal opening = begin.Build(here.Chance.NextUuid());
        await member.WithinBootAsync("the catalog of the new cluster was not written", limited => member.Catalog.InsistAsync(opening, limited).AsTask(), stop);
        // not applied: an earlier start has written it
        if (member.Model.FindInstance(database.InstanceUuid) is not { } self)
        {
            throw new ConfigException($"{here.Files.Directory} holds the catalog of cluster {member.Model.ClusterUuid:D}, which does not know the instance {database.InstanceUuid:D} that its rows belong to: bring the rest of the directory back, or move its folder {ReplicatedCatalog.RaftFolder} away to start a new cluster with these rows");
        }

        member.Introduce(cluster, self);
        rows.Start(database);
        here.Log.LogInformation("cluster {Name} ({Uuid}) was created by instance {Instance}", here.Config.ClusterName, cluster, self.Name);
        return "boot";
    }

    private async Task<string> JoinAsync(InstanceIdentity directory, string leader, CancellationToken stop)
    {
        Guid uuid = here.Files.PendingUuid();
        ReceivedSnapshot.PutForeignAside(here.Files.Environment, here.Files.Directory, uuid);
        if (directory.Raft is not null)
        {
            // the vote of whoever was here before
            directory.SetRaft(null);
        }

        member.Introduce(member.Identity with { InstanceUuid = uuid });
        JoinAnswer place;
        try
        {
            place = await member.WithinBootAsync(
                "no instance accepted the request to join",
                limited => member.Client.JoinAsync(here.Files.JoinRequest(uuid), () => [leader, .. here.Files.Peers.Where(peer => peer != leader)], limited).AsTask(), stop);
        }
        catch (PeerException refused) when (refused.Code == PeerErrors.IsMember)
        {
            // the place is kept for the UUID in the file: without it neither this directory nor a later start could take it
            throw new ConfigException($"{refused.Message}\nthe join was interrupted, and the cluster has already registered this instance: start it with its original options; options that can change may be changed at a later start");
        }
        catch (PeerException) when (here.Files.ForgetName())
        {
            // the name that it had before a restore is another's by now, perhaps
            return await JoinAsync(directory, leader, stop);
        }
        catch (PeerException refused)
        {
            here.Files.ForgetPendingUuid();
            throw new ConfigException(refused.Message);
        }

        here.Log.LogInformation("joined cluster {Cluster} as {Name} of replicaset {Replicaset}", place.ClusterName, place.Instance.Name, place.Instance.ReplicasetName);
        member.Introduce(place.ClusterUuid, place.Instance);
        directory.Boot(place.ClusterUuid, uuid);
        ImmutableArray<string> seeds = [leader, .. place.Addresses.Where(row => row.Kind == "iproto").Select(row => row.Address).Where(address => address != leader && address != here.Config.IprotoAdvertise)];
        await member.StartCatalogAsync(rows.Images, CatalogStart.Resume, seeds, place.RoundTrip, stop);
        here.Services.Postpone(RecoverySight.Procedure, "the instance is joining, and has no copy of its replicaset's rows yet");
        Database database = place.IsMaster
            ? await BeginReplicasetAsync(place, stop)
            : await rows.CopyFromPrimaryAsync(uuid, [], stop);
        await rows.Images.AttachAsync(rows.AppliedIn(database), member.Catalog.Image, stop);
        rows.Start(database);
        if (RestartRules.Check(member.Model, place.Instance, Configured(here.Files.HasMoved)) is { } different)
        {
            here.Log.LogWarning("the configuration differs from the cluster's settings, which are used instead; correct it, or the next start will be refused: {Difference}", different);
        }

        return "join";
    }

    /// <summary>The first of its replicaset has nothing to copy: it makes the system tables itself.</summary>
    private async Task<Database> BeginReplicasetAsync(JoinAnswer place, CancellationToken stop)
    {
        Database database = await here.Files.OpenDatabaseAsync(place.Instance.Uuid, place.Instance.ReplicasetUuid, stop);
        await (await here.Files.OpenEngineAsync(database, place.ClusterUuid, place.Instance.Name, place.Instance.ReplicasetName, stop)).DisposeAsync();
        for (CatalogImage image = member.Catalog.Image; ClusterModel.From(image).FindInstance(place.Instance.Uuid) is null;)
        {
            // what the tier asks of its members comes with the catalog
            image = await member.Catalog.WaitBeyondAsync(image.Index, stop);
        }

        return database;
    }
}
