using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Replication;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>What an instance tells of itself to monitoring: metrics, probes, and the log when it lacks a partner.</summary>
internal sealed class InstanceGauges(
    InstanceContext here, Membership member, InstanceRows rows, SqlInRole sql, StatusDesk status, InstanceBackups backups,
    StandbyDesk standby)
{
    /// <summary>Advice may name many instances; a label is kept for as long as the monitoring keeps anything.</summary>
    private const int LongestLabel = 300;

    private volatile string? advised;

    /// <summary>Why clients should not be sent here, or null when they may.</summary>
    public string? WhyNotReady =>
        member.SelfIfKnown is not { } row || row.CurrentState.Variant != StateVariant.Online ? $"state is {member.SelfIfKnown?.CurrentState.Variant ?? StateVariant.Offline}"
        : member.CatalogIfOpen?.LeaderAddress is null ? "no Raft leader known"
        : rows.Data?.Node is { } node && (node.IsCutOff || (node.UnwritableFor > TimeSpan.Zero && node.Role != ReplicationRole.Primary)) ? node.Problem
        : null;

    /// <summary>What hinders a primary that clients should be sent to all the same, because nobody else has the rows for them; null when nothing does.</summary>
    public string? Trouble => rows.Data?.Node is { } node && node.UnwritableFor > TimeSpan.Zero ? node.Problem : null;

    /// <summary>True when the own replicaset has had all its members.</summary>
    public bool IsReplicasetReady =>
        member.SelfIfKnown is { } row && member.CatalogIfOpen is { } words && ClusterModel.From(words.Image).Replicasets.TryGetValue(row.ReplicasetName, out ReplicasetRow? replicaset) && replicaset.State == ReplicasetState.Ready;

    /// <summary>Measures everything that is a state. Any thread, any moment of the instance's life.</summary>
    public void Measure(Scrape scrape)
    {
        scrape.Set("pico_audit_events_lost_total", here.Audit.Lost);
        scrape.Set("pico_client_memory_bytes", here.ClientMemory.Used);
        scrape.Set("pico_client_memory_limit_bytes", here.ClientMemory.Limit);
        scrape.Set("pico_work_memory_bytes", here.Files.Memory.Work.Used);
        scrape.Set("pico_work_memory_limit_bytes", here.Files.Memory.Work.Limit);
        here.Scrubs.Measure(scrape);
        standby.Measure(scrape);
        if (member.SelfIfKnown is { } self)
        {
            scrape.Instance = (self.Name, self.Tier, self.ReplicasetName);
            scrape.Set("pico_info_uptime", ProcessGauges.Uptime.TotalSeconds, Path.GetFileName(Path.TrimEndingDirectorySeparator(here.Files.Directory)), member.Identity.ClusterName);
        }

        if (rows.Data is { } path)
        {
            StorageGauges.Measure(scrape, path.Database, here.Config.HasTableMetrics);
            MeasureReplication(scrape, path.Node);
            backups.Measure(scrape);
        }

        if (here.Config.HasTableMetrics && sql.Beside is Coordination coordination)
        {
            foreach (SpreadObstacle obstacle in coordination.SpreadObstacles)
            {
                scrape.Set("pico_table_unspread", 1, obstacle.StoredName, obstacle.Reason, Label(obstacle.Remedy));
            }
        }

        if (member.CatalogIfOpen is { } words && member.SelfIfKnown is { } row)
        {
            MeasureCatalog(scrape, words, row);
            MeasureCluster(scrape, ClusterModel.From(words.Image), words);
        }
    }

    private static string Label(string text) => text.Length > LongestLabel ? text[..LongestLabel] + " ..." : text;

    private void MeasureReplication(Scrape scrape, IReplicationNode node)
    {
        foreach (ReplicationRole role in Enum.GetValues<ReplicationRole>())
        {
            scrape.Set("pico_replication_role", node.Role == role ? 1 : 0, role.ToString());
        }

        scrape.Set("pico_replication_term", node.Position.Term);
        scrape.Set("pico_replication_lsn", node.Position.Lsn);
        scrape.Set("tnt_read_only", node.Role == ReplicationRole.Primary ? 0 : 1);
        scrape.Set("tnt_synchro_queue_term", node.Position.Term);
        scrape.Set("tnt_info_lsn", node.Position.Lsn);
        scrape.Set("pico_replication_commit_lsn", node.CommitLsn);
        scrape.Set("pico_replication_problem", node.Problem is null ? 0 : 1);
        if (node.Problem is { } problem)
        {
            scrape.Set("pico_replication_trouble", 1, Label(problem));
        }

        scrape.Set("pico_disk_takes_writes", node.UnwritableFor > TimeSpan.Zero ? 0 : 1);
        scrape.Set("pico_may_answer", member.Lease.Allows(node.Answers, node.PrimaryTerm) ? 1 : 0);
        foreach (ReplicaProgress replica in node.Progress)
        {
            scrape.Set("pico_replication_lag_rows", Math.Max(0, node.Position.Lsn - replica.Acknowledged), replica.Name);
            scrape.Set("pico_replication_lag_seconds", replica.SilentFor.TotalSeconds, replica.Name);
        }
    }

    private static void MeasureCatalog(Scrape scrape, ReplicatedCatalog words, InstanceRow row)
    {
        ClusterModel model = ClusterModel.From(words.Image);
        foreach (StateVariant state in Enum.GetValues<StateVariant>())
        {
            scrape.Set("pico_instance_state", row.CurrentState.Variant == state ? 1 : 0, row.Name, state.ToString(), row.Tier);
        }

        string role = words.IsLeader ? "Leader" : words.IsVoter ? "Follower" : "Learner";
        foreach (string state in new[] { "Leader", "Follower", "Learner" })
        {
            scrape.Set("pico_raft_state", role == state ? 1 : 0, state);
        }

        scrape.Set("pico_raft_term", words.Term);
        scrape.Set("pico_raft_applied_index", words.Image.Index);
        scrape.Set("pico_raft_leader_id", model.Addresses.FirstOrDefault(address => address.Kind == "iproto" && address.Address == words.LeaderAddress)?.RaftId ?? 0);
    }

    private void MeasureCluster(Scrape scrape, ClusterModel model, ReplicatedCatalog words)
    {
        foreach (ReplicasetRow replicaset in model.Replicasets.Values.Where(row => row.IsLive))
        {
            int members = model.MembersOf(replicaset.Name).Count();
            int wanted = model.Tiers.TryGetValue(replicaset.Tier, out TierRow? tier) ? tier.ReplicationFactor : members;
            scrape.Set("pico_replicaset_in_sync", model.Reigns.GetValueOrDefault(replicaset.Name)?.InSync.Count ?? 0, replicaset.Name);
            scrape.Set("pico_replicaset_members", members, replicaset.Name);
            scrape.Set("pico_replicaset_missing_members", Math.Max(0, wanted - members), replicaset.Name);
        }

        if (advised is { } advice)
        {
            scrape.Set("pico_replicaset_advice", 1, member.Self.ReplicasetName, Label(advice));
        }

        if (!words.IsLeader)
        {
            return; // who does not lead hears of the others by the catalog only, much later
        }

        IReadOnlyDictionary<string, InstanceSight> sights = member.Desk.Look();
        foreach (InstanceRow row in model.Instances.Values.Where(row => !row.IsExpelled))
        {
            scrape.Set("pico_cluster_instance_up", sights.GetValueOrDefault(row.Name) is { IsHeard: true } ? 1 : 0, row.Name, row.ReplicasetName);
        }

        foreach (LossVerdict verdict in ClusterStatus.Losses(model, sights, status.VotersInForce(model, sights)))
        {
            scrape.Set("pico_cluster_survives", verdict.IsSurvived ? 1 : 0, verdict.Loss.ToString());
            scrape.Set("pico_cluster_serves_without", verdict.KeepsService ? 1 : 0, verdict.Loss.ToString());
        }
    }

    /// <summary>Says in the log when the own replicaset lacks members, and what would help; once, until that changes.</summary>
    public void Advise(ClusterModel model)
    {
        string? advice = PartnerAdvice.For(model).FirstOrDefault(found => found.Replicaset == member.Self.ReplicasetName).Text;
        if (advice != advised && advice is not null)
        {
            here.Log.LogWarning("{Advice}", advice);
        }

        advised = advice;
    }
}
