using System.Globalization;
using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Sharding;

namespace Picodata.Server;

/// <summary>The instance's side of <c>picodata recover</c>: what it knows when a majority is gone, and the order to begin anew.</summary>
internal sealed class RecoveryDesk(InstanceContext here, Membership member, InstanceRows rows, InstanceAudit news) : IDisposable
{
    private readonly CancellationTokenSource ordered = new();

    /// <summary>Cancelled when there is an order.</summary>
    public CancellationToken WhenOrdered => ordered.Token;

    /// <summary>What the operator has ordered this process to begin anew with, in the same directory; null: nothing.</summary>
    public RecoveryChoice? Ordered { get; private set; }

    public async ValueTask<ReadOnlyMemory<byte>> TellSightAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        (await SightAsync(cancel, withNewestCommit: !arguments.Span.SequenceEqual(RecoverySight.WithoutNewestCommit.Span))).Encode();

    /// <summary>What this instance knows of itself and its cluster.</summary>
    public async ValueTask<RecoverySight> SightAsync(CancellationToken cancel, bool withNewestCommit = false)
    {
        DataPath? path = rows.Data;
        DateTimeOffset? newest = path is null ? rows.OldRows?.Newest : withNewestCommit ? await NewestCommitAsync(path, cancel) : null;
        bool hasMajority = await HasMajorityAsync(cancel);
        return new RecoverySight(member.Self.Name, member.Self.Uuid, member.Catalog.Image, member.Catalog.Voters, hasMajority, path?.Node.Position ?? rows.OldRows?.Position, newest)
        {
            HasVote = member.Catalog.IsVoter,
            AreRowsOld = member.Directory.AreRowsOld,
            Heard = member.Catalog.LeaderAddress != here.Config.IprotoAdvertise ? [] : [.. member.Desk.Look().Where(seen => seen.Value.IsHeard && seen.Value.Report.Role != ReplicationRole.NeedsCopy).Select(seen => seen.Key)],
            Leads = member.Catalog.LeaderAddress == here.Config.IprotoAdvertise && member.Desk.Look().Any(seen => seen.Value.IsHeard),
            Place = member.Directory.Place,
            StoppedInBoot = path is null ? rows.OldRows?.StoppedInBoot : null,
            SharesRows = path is null ? rows.OldRows?.SharesRows : rows.SharesRows(path.Database),
            Layout = !withNewestCommit ? default : path is null ? rows.OldRows?.Layout ?? default : StoredLayout.Of(path.Database).Encode(),
        };
    }

    /// <summary>The time only informs the operator, so a log with a transaction too large to read must not stop a recovery.</summary>
    private async Task<DateTimeOffset?> NewestCommitAsync(DataPath path, CancellationToken cancel)
    {
        try
        {
            return await Task.Run(path.Database.NewestSharedTime, cancel);
        }
        catch (OutOfMemoryException)
        {
            here.Log.LogWarning("the time of the newest commit is unknown: there is not enough memory to read the log");
            return null;
        }
    }

    private async ValueTask<bool> HasMajorityAsync(CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(PeerLooks.Limit);
        try
        {
            await member.Catalog.ReadBarrierAsync(limit.Token);
            return true;
        }
        catch (Exception nobody) when (nobody is CatalogUnavailableException or PeerException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Refuses, or takes the order; the process begins with it behind the answer.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> TakeOrderAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        RecoveryOrder order = RecoveryOrder.Decode(arguments.Span);
        ClusterModel model = member.Model;
        if (order.RowsAlone)
        {
            RequireCluster(order.Cluster);
            await GoOnWithRowsAsync(order.Strayed.Contains(member.Self.ReplicasetName), cancel);
            return new byte[] { 0xc0 };
        }

        await RequireLostAsync(order.Cluster, cancel);
        if (order.Follow is null)
        {
            // what the start would refuse is refused here, where the instance goes on
            RescueRules.Decide(model, member.Self, isNamed: true, order.Cluster, [], here.Time.GetUtcNow(), kept: order.Kept);
        }

        // who is kept does not join: the new cluster knows it
        bool isKept = order.Kept.Contains(member.Self.Name);
        here.Log.LogWarning(
            "the operator gives up cluster {Cluster}: instance {Name} {Order}", order.Cluster, member.Self.Name,
            order.Follow is not { } address ? "starts a new cluster with its rows" : isKept ? $"joins {address} and keeps its rows" : $"gives up its vote and its rows, and joins {address}");
        string lsn = (rows.Data?.Database.LogLsn ?? rows.OldRows?.Position.Lsn ?? 0).ToString(CultureInfo.InvariantCulture);
        news.TellMember(
            "give_up_cluster", AuditSeverity.High, member.Self, order.Follow is null || isKept ? $"`{member.Self.Name}` leaves its cluster and keeps its rows up to LSN {lsn}" : $"`{member.Self.Name}` leaves its cluster and gives up its rows, which end at LSN {lsn}",
            ("cluster_uuid", order.Cluster.ToString("D")), ("last_lsn", lsn), ("follows", order.Follow ?? ""));
        if (isKept)
        {
            member.Directory.TrustRows();
        }

        BeginAnew(new RecoveryChoice(false, false)
        {
            Follow = isKept ? null : order.Follow,
            Successor = isKept ? order.Follow : null,
            Rescue = order.Follow is null ? new RescueOrder(order.Cluster, IsChecked: true) { Kept = order.Kept, Places = order.Places, Strayed = order.Strayed } : null,
        });
        return new byte[] { 0xc0 };
    }

    /// <summary>Refuses an order for another cluster, or for one that lives.</summary>
    public async Task RequireLostAsync(Guid cluster, CancellationToken cancel)
    {
        RequireCluster(cluster);
        if (await HasMajorityAsync(cancel))
        {
            throw new PeerException(PeerFailure.Refused, $"the cluster is running: instance {member.Self.Name} has just reached a majority of its voters");
        }
    }

    private void RequireCluster(Guid cluster)
    {
        if (cluster != member.Model.ClusterUuid)
        {
            throw new PeerException(PeerFailure.Refused, $"instance {member.Self.Name} belongs to cluster {member.Model.ClusterUuid:D}, not to {cluster:D}");
        }
    }

    /// <summary>The catalog says first that this instance goes on alone; then its rows are taken for all that there is, and the process begins with them.</summary>
    private async Task GoOnWithRowsAsync(bool hasStrays, CancellationToken cancel)
    {
        if (member.Catalog.LeaderAddress is not { } leader || !await HasMajorityAsync(cancel))
        {
            throw new PeerException(PeerFailure.Refused, "the cluster has no leader right now: run `picodata recover --plan` again");
        }

        RecoverySight known = await RecoverySight.AskAsync(here.Network, leader, cancel);
        ClusterModel model = known.Model;
        ReignRow reign = model.Reigns[member.Self.ReplicasetName];
        if (reign.InSync.FirstOrDefault(known.Heard.Contains) is { } whole)
        {
            throw new PeerException(PeerFailure.Refused, $"{whole} has all acknowledged commits, and the leader can reach it: no rows need to be given up");
        }

        if ((rows.Data?.Node.Position ?? rows.OldRows?.Position) is not { } position)
        {
            throw new PeerException(PeerFailure.Refused, $"the rows of {member.Self.Name} are not open yet: run `picodata recover --plan` again");
        }

        if (!(await member.Catalog.ProposeAsync(ReplicasetRecovery.Propose(model, member.Self, position.Lsn, hasStrays).Build(here.Chance.NextUuid()), cancel)).IsApplied)
        {
            throw new PeerException(PeerFailure.Refused, "the cluster has changed since the plan was made: run `picodata recover --plan` again");
        }

        here.Log.LogWarning("the operator gives up what {Replicaset} has acknowledged after LSN {Lsn}: instance {Name} continues with the rows that it has", reign.Replicaset, position.Lsn, member.Self.Name);
        news.TellMember(
            "give_up_rows", AuditSeverity.High, member.Self, $"`{member.Self.Name}` continues as primary of `{reign.Replicaset}`; what the replicaset acknowledged after LSN {position.Lsn} is given up",
            ("replicaset", reign.Replicaset), ("last_lsn", position.Lsn.ToString(CultureInfo.InvariantCulture)), ("term", position.Term.ToString(CultureInfo.InvariantCulture)));
        member.Directory.TrustRows();
        BeginAnew(new RecoveryChoice(false, false));
    }

    /// <summary>Behind the answer.</summary>
    public void BeginAnew(RecoveryChoice choice)
    {
        Ordered = choice with { KeepsAddresses = true };
        _ = Task.Run(() =>
        {
            ordered.Cancel();
            here.End("the instance is restarting to carry out a recovery");
        }, CancellationToken.None);
    }

    public void Dispose() => ordered.Dispose();
}
