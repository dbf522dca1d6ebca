using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Replication;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>What an instance tells of itself to monitoring: metrics, probes, and the log when it lacks a partner.</summary>
internal sealed class InstanceGauges(InstanceContext here, Membership member, InstanceRows rows, StatusDesk status, InstanceBackups backups)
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
    public void Measure(Gauges gauges)
    {
        gauges.Set("pico_audit_events_lost_total", "Events that could not be written to the audit log since the start", here.Audit.Lost);
        gauges.Set("pico_client_memory_bytes", "Memory that messages, statements and results of clients take", here.ClientMemory.Used);
        gauges.Set("pico_client_memory_limit_bytes", "Most that they may take", here.ClientMemory.Limit);
        if (rows.Data is { } path)
        {
            MeasureStorage(gauges, path.Database);
            MeasureReplication(gauges, path.Node);
            backups.Measure(gauges);
        }

        if (member.CatalogIfOpen is { } words && member.SelfIfKnown is { } row)
        {
            MeasureCatalog(gauges, words, row);
            MeasureCluster(gauges, ClusterModel.From(words.Image), words);
        }
    }

    private static string Label(string text) => text.Length > LongestLabel ? text[..LongestLabel] + " ..." : text;

    private static void MeasureStorage(Gauges gauges, Database database)
    {
        gauges.Set("pico_applied_lsn", "LSN of the newest commit applied in memory", database.AppliedLsn);
        gauges.Set("pico_durable_lsn", "Everything up to this LSN is acknowledged", database.DurableLsn);
        gauges.Set("pico_memtx_used_bytes", "Memory of rows and indexes", database.UsedMemory);
        gauges.Set("pico_memtx_limit_bytes", "Most that rows and indexes may take", database.Options.MemtxMemory);
        (long written, long failed, long removed) = database.CheckpointStatistics;
        gauges.Set("pico_checkpoints_total", "Snapshots written since the start", written);
        gauges.Set("pico_checkpoint_failures_total", "Snapshots that could not be written since the start", failed);
        gauges.Set("pico_files_removed_total", "Old snapshots and logs removed since the start", removed);
        gauges.Set("pico_log_synced", "1 when commits wait until the log is on the disk (the tier's wal_mode is fsync)", database.Options.WalMode == WalMode.Fsync ? 1 : 0);
        gauges.Set("pico_log_written_bytes_total", "Bytes written to the log since the start", database.LogStatistics.Bytes);
        gauges.Set("pico_commits_total", "Commits made durable since the start", database.LogStatistics.Commits);
        gauges.Set("pico_prepared_transactions", "Parts of transactions here that are prepared, and hold their locks until the home replicaset's primary says how they end", database.PreparedTransactions().Count);
        foreach (IGrouping<string, FileInfo> kind in new DirectoryInfo(database.Options.Directory).EnumerateFiles().Where(file => file.Extension is ".snap" or ".xlog").GroupBy(file => file.Extension[1..]))
        {
            gauges.Set("pico_files", "Snapshots and logs in the directory", kind.Count(), ("kind", kind.Key));
            gauges.Set("pico_files_bytes", "Their size", kind.Sum(file => file.Length), ("kind", kind.Key));
        }

        foreach (var space in database.Schema.Spaces.Where(space => !space.IsView && space.Primary is not null && space.Id >= SystemSpaces.FirstUserSpace))
        {
            SpaceStatistics statistics = database.Statistics(space.Id);
            gauges.Set("pico_table_len", "Rows of a table on this instance", statistics.Rows, ("table", space.Name));
            gauges.Set("pico_table_size_bytes", "Bytes of its rows and indexes", statistics.RowBytes + statistics.IndexBytes, ("table", space.Name));
        }
    }

    private void MeasureReplication(Gauges gauges, IReplicationNode node)
    {
        foreach (ReplicationRole role in Enum.GetValues<ReplicationRole>())
        {
            gauges.Set("pico_replication_role", "1 for the role that this instance has in its replicaset", node.Role == role ? 1 : 0, ("role", role.ToString()));
        }

        gauges.Set("pico_replication_term", "Term of the newest rows here", node.Position.Term);
        gauges.Set("pico_replication_lsn", "LSN of the replicaset's newest row that is synced here", node.Position.Lsn);
        gauges.Set("pico_replication_commit_lsn", "Highest LSN known to be on the whole in-sync set", node.CommitLsn);
        gauges.Set("pico_replication_problem", "1 while something hinders replication or writing here; `picodata status` says what", node.Problem is null ? 0 : 1);
        if (node.Problem is { } problem)
        {
            gauges.Set("pico_replication_trouble", "1 while there is a pico_replication_problem; the label says which", 1, ("trouble", Label(problem)));
        }

        gauges.Set("pico_disk_takes_writes", "0 while the disk of the instance's directory takes nothing", node.UnwritableFor > TimeSpan.Zero ? 0 : 1);
        gauges.Set("pico_may_answer", "0 on a primary means that it has no lease and answers nobody", member.Lease.Allows(node.Answers, node.PrimaryTerm) ? 1 : 0);
        foreach (ReplicaProgress replica in node.Progress)
        {
            gauges.Set("pico_replication_lag_rows", "Rows that a replica has not acknowledged; shown by the primary", Math.Max(0, node.Position.Lsn - replica.Acknowledged), ("replica", replica.Name));
            gauges.Set("pico_replication_lag_seconds", "How long it has owed an acknowledgement", replica.SilentFor.TotalSeconds, ("replica", replica.Name));
        }
    }

    private static void MeasureCatalog(Gauges gauges, ReplicatedCatalog words, InstanceRow row)
    {
        ClusterModel model = ClusterModel.From(words.Image);
        foreach (StateVariant state in Enum.GetValues<StateVariant>())
        {
            gauges.Set("pico_instance_state", "1 for the state that the cluster has this instance in", row.CurrentState.Variant == state ? 1 : 0, ("instance", row.Name), ("state", state.ToString()));
        }

        string role = words.IsLeader ? "Leader" : words.IsVoter ? "Follower" : "Learner";
        foreach (string state in new[] { "Leader", "Follower", "Learner" })
        {
            gauges.Set("pico_raft_state", "1 for the part that this instance has in the catalog's Raft group", role == state ? 1 : 0, ("state", state));
        }

        gauges.Set("pico_raft_term", "Raft term", words.Term);
        gauges.Set("pico_raft_applied_index", "Index of the catalog that is applied here", words.Image.Index);
        gauges.Set("pico_raft_leader_id", "raft_id of the leader, 0 when none is known", model.Addresses.FirstOrDefault(address => address.Kind == "iproto" && address.Address == words.LeaderAddress)?.RaftId ?? 0);
    }

    private void MeasureCluster(Gauges gauges, ClusterModel model, ReplicatedCatalog words)
    {
        foreach (ReplicasetRow replicaset in model.Replicasets.Values.Where(row => row.IsLive))
        {
            int members = model.MembersOf(replicaset.Name).Count();
            int wanted = model.Tiers.TryGetValue(replicaset.Tier, out TierRow? tier) ? tier.ReplicationFactor : members;
            gauges.Set("pico_replicaset_in_sync", "Members that hold everything that was acknowledged", model.Reigns.GetValueOrDefault(replicaset.Name)?.InSync.Count ?? 0, ("replicaset", replicaset.Name));
            gauges.Set("pico_replicaset_missing_members", "Members that the replication factor asks for and nobody is; its members' pico_replicaset_advice and `picodata status` say why", Math.Max(0, wanted - members), ("replicaset", replicaset.Name));
        }

        if (advised is { } advice)
        {
            gauges.Set(
                "pico_replicaset_advice", "1 while the own replicaset lacks members; the label says why, and what would help", 1,
                ("replicaset", member.Self.ReplicasetName), ("advice", Label(advice)));
        }

        if (!words.IsLeader)
        {
            return; // who does not lead hears of the others by the catalog only, much later
        }

        IReadOnlyDictionary<string, InstanceSight> sights = member.Desk.Look();
        foreach (LossVerdict verdict in ClusterStatus.Losses(model, sights, status.VotersInForce(model, sights)))
        {
            gauges.Set("pico_cluster_survives", "1 when the loss would cost neither rows nor service; shown by the Raft leader", verdict.IsSurvived ? 1 : 0, ("loss", verdict.Loss.ToString()));
            gauges.Set("pico_cluster_serves_without", "1 when service would go on, though an async tier may lose its last acknowledged rows; shown by the Raft leader", verdict.KeepsService ? 1 : 0, ("loss", verdict.Loss.ToString()));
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
