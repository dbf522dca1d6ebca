using Picodata.Backup;
using Picodata.Cluster;
using Picodata.Replication;
using Picodata.Sharding;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>Opens the SQL engine that fits the instance's role.</summary>
/// <param name="settle">Adds what other parts of the instance give the engine: backups, the audit log.</param>
internal sealed class RoleEngine(
    InstanceContext here, Membership member, InstanceRows rows, GlobalRows global, SpreadRows spread, Func<SqlEngineOptions, DataPath, Coordinator?, SqlEngineOptions> settle)
{
    /// <summary>On the home's primary sessions write; on its replicas, and over the global rows of others, they read.</summary>
    public async Task<EngineInRole> OpenAsync(bool onlyReads, CancellationToken cancel)
    {
        bool isHome = member.IsHome;
        DataPath path = rows.Data!;
        IAsyncDisposable? beside =
            onlyReads ? new ReplicaRows(path.Database, member.Self.ReplicasetName, WaitOnReplica(path, isHome), here.Time)
            : !isHome ? spread.ServeBranches(path)
            : StandbyPosition.Of(path.Database) is { } position ? new StandbyFollower(here, path.Database, position)
            : spread.Coordinate(path);
        try
        {
            SqlEngine engine = await OpenAsync(path, isHome, onlyReads, beside, cancel);
            (beside as Coordination)?.Begin(engine);
            (beside as StandbyFollower)?.Begin(engine);
            return new EngineInRole(engine, beside);
        }
        catch when (beside is not null)
        {
            await beside.DisposeAsync();
            throw;
        }
    }

    private Task<SqlEngine> OpenAsync(DataPath path, bool isHome, bool onlyReads, IAsyncDisposable? beside, CancellationToken cancel)
    {
        ReplicationNode node = path.Node;
        Coordinator? coordinator = (beside as Coordination)?.Coordinator;
        return here.Files.OpenEngineAsync(path.Database, member.Identity.ClusterUuid, member.Self.Name, member.Self.ReplicasetName, cancel, options => settle(options with
        {
            Tier = member.Self.Tier,
            Tiers = TellTiers,
            ClusterRows = new ClusterRows(member.Catalog, here.Chance, limit => rows.Images.BringHomeAsync(() => member.Catalog.Image, limit), () => isHome && node.Role == ReplicationRole.Primary, here.Time, here.Ending),
            WaitCurrent = (isHome, onlyReads) switch
            {
                (true, false) => beside is StandbyFollower ? _ => ValueTask.CompletedTask : null,
                (false, false) => global.Follower().WaitCurrentAsync,
                _ => WaitOnReplica(path, isHome),
            },
            FollowsArchive = beside is StandbyFollower,
            HoldsGlobalRowsOnly = !isHome,
            Shards = coordinator,
            Sizes = (beside as BranchService)?.Sizes,
            ExchangePeers = spread.ExchangePeers(),
        }, path, coordinator));
    }

    private Func<CancellationToken, ValueTask> WaitOnReplica(DataPath path, bool isHome) =>
        isHome ? path.Node.WaitCurrentAsync : cancel => global.WaitOnReplicaAsync(path.Node, cancel);

    private TableTier[] TellTiers()
    {
        ClusterModel model = member.Model;
        return [.. model.Tiers.Values.Select(tier => new TableTier(tier.Name, tier.BucketCount, tier.IsDefault, model.Instances.Values.Any(row => row.Tier == tier.Name && !row.IsExpelled)))];
    }
}
