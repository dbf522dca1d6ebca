# Alerts for Prometheus. docs/reference/metrics.md is written from this file.
# Each cluster needs a job of its own, with "picodata" in its name.
groups:
  - name: picodata
    rules:
      - alert: PicodataInstanceLost
        expr: pico_cluster_instance_up == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Instance {{ $labels.name }} of replicaset {{ $labels.replicaset }} sends no heartbeats'
          description: 'Start the instance. If its machine is permanently lost, run `picodata expel` and start a new instance. `picodata status` shows which further losses the cluster survives.'

      - alert: PicodataNotScraped
        expr: up{job=~".*picodata.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Prometheus gets no metrics from {{ $labels.instance }}'
          description: 'If PicodataInstanceLost fires too, the instance is down. Otherwise check `instance.http.listen` and the network. While all instances have this alert, no other alert can fire.'

      - alert: PicodataNoRaftLeader
        expr: pico_raft_leader_id == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Instance {{ $labels.instance_name }} knows no Raft leader'
          description: 'Failover is impossible now. Start a majority of the voters, or repair the network. If the voters are permanently lost, run `picodata recover --plan`.'

      - alert: PicodataNoPrimary
        expr: min by (job, cluster_name, replicaset) (tnt_read_only * on (job, instance) group_left (cluster_name, replicaset) (pico_info_uptime > bool 0)) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Replicaset {{ $labels.replicaset }} has no primary'
          description: '`picodata status` shows what the replicaset waits for. Usually you must start a member that has all acknowledged commits.'

      - alert: PicodataPrimaryWithoutLease
        expr: pico_may_answer == 0 and on (job, instance) pico_replication_role{role="Primary"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Primary {{ $labels.instance }} has no lease and does not serve clients'
          description: 'The primary cannot reach the Raft leader, or the leader has no majority. Check the network between the instances.'

      - alert: PicodataReplicaOutOfSync
        expr: max by (job, replicaset) (pico_replicaset_members - pico_replicaset_in_sync) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'A member of replicaset {{ $labels.replicaset }} is not in sync'
          description: 'New rows are on fewer machines than planned. `picodata status` shows which member is behind, and whether it catches up.'

      - alert: PicodataMembersMissing
        expr: max by (job, replicaset) (pico_replicaset_missing_members) > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: 'Replicaset {{ $labels.replicaset }} has fewer members than its replication factor'
          description: 'Start another instance. `picodata status` and the label of pico_replicaset_advice say in which tier and failure domain.'

      - alert: PicodataReplicationTrouble
        expr: pico_replication_trouble == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Replication has a problem on {{ $labels.instance }}: {{ $labels.trouble }}'
          description: 'The label `trouble` names the problem. The log of the instance shows when it began.'

      - alert: PicodataDiskRefuses
        expr: pico_disk_takes_writes == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The disk of {{ $labels.instance }} does not accept writes'
          description: 'Free some space, or replace the disk. Do not delete snap or xlog files.'

      - alert: PicodataDiskFilling
        expr: pico_disk_free_bytes < 0.1 * pico_disk_size_bytes or pico_disk_free_bytes < pico_memtx_used_bytes
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of {{ $labels.instance }} has less than 10 % free, or less than the size of the rows'
          description: 'The next snapshot may not fit. Enlarge the disk, or move backups elsewhere. Logs pile up while the archive or a replica is behind.'

      - alert: PicodataCheckpointFailed
        expr: increase(pico_checkpoint_failures_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} could not write a snapshot'
          description: 'The log of the instance has the reason. Until a snapshot succeeds, logs pile up and a restart takes longer.'

      - alert: PicodataMemoryNearlyFull
        expr: pico_memtx_used_bytes > 0.9 * pico_memtx_limit_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Rows and indexes on {{ $labels.instance }} take more than 90 % of their memory'
          description: 'At the limit, writes fail with 53200. Raise `instance.memtx.memory` on all members, delete rows, or shard tables over more replicasets.'

      - alert: PicodataClientMemoryNearlyFull
        expr: pico_client_memory_bytes > 0.9 * pico_client_memory_limit_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Clients of {{ $labels.instance }} take more than 90 % of their memory'
          description: 'At the limit, statements fail with 53200. Find the large ones in `pg_stat_activity`, or raise `instance.client_memory`.'

      - alert: PicodataSlowCommits
        expr: histogram_quantile(0.9, rate(pico_commit_duration_seconds_bucket[5m])) > 0.2
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: '10 % of the commits on {{ $labels.instance }} take more than 200 ms'
          description: 'A commit waits for the slowest disk of the in-sync set, and for the network. pico_replication_lag_seconds shows which replica is late.'

      - alert: PicodataPreparedTransactionStuck
        expr: pico_prepared_xacts > 0 or pico_prepared_transactions > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has had prepared transactions for 15 minutes'
          description: 'Prepared transactions hold locks. Check `pg_prepared_xacts`, and end forgotten ones with COMMIT PREPARED or ROLLBACK PREPARED. `_pico_in_doubt` lists those that wait for another replicaset.'

      - alert: PicodataNoBackup
        expr: pico_backups == 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'The backup directory of {{ $labels.instance }} has no backup of this cluster'
          description: 'Run BACKUP, and set `backup_schedule`. After a failover, this alert can mean that the instances do not share their `instance.backup_dir`.'

      - alert: PicodataBackupOld
        expr: pico_backup_age_seconds > 26 * 3600
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: 'The newest backup is {{ $value | humanizeDuration }} old'
          description: 'Run BACKUP, and look for "backup FAILED" in the log. The limit of this rule assumes a daily `backup_schedule`.'

      - alert: PicodataBackupOverdue
        expr: pico_backup_overdue_seconds > 3600
        labels:
          severity: warning
        annotations:
          summary: 'The scheduled backup is {{ $value | humanizeDuration }} late'
          description: 'If the backup fails, the log has the reason. If backups take that long, raise the limit of this rule.'

      - alert: PicodataScheduledBackupFailed
        expr: increase(pico_backup_schedule_failures_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: 'A scheduled backup or its trial restore has failed'
          description: 'Look for "the scheduled backup FAILED" in the log. The backup is retried after five minutes, and less often if its check keeps failing.'

      - alert: PicodataBackupDirectoryUnreadable
        expr: pico_backup_dir_readable == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot read its backup directory'
          description: '`SELECT * FROM _pico_backup` gives the reason. Check the mount, the permissions and the credentials.'

      - alert: PicodataStandbyBehind
        expr: pico_standby_lag_seconds - pico_standby_delay_seconds > 600
        labels:
          severity: warning
        annotations:
          summary: 'The standby cluster is {{ $value | humanizeDuration }} further behind than its delay'
          description: '`picodata status` shows whether it is paused or stalled. If it is neither, check that the archive still grows.'

      - alert: PicodataRepositoryBehind
        expr: pico_repository_lag_seconds > 600
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.archive }} lacks the commits of the last {{ $value | humanizeDuration }}'
          description: 'The log shows why writes to this repository fail. If the failure lasts, its archive gets a gap.'

      - alert: PicodataDamage
        expr: pico_scrub_damaged == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: 'Damage in the {{ $labels.subject }} is not repaired'
          description: '`picodata status` names it. After damage to backups or the archive, run BACKUP at once.'

      - alert: PicodataScrubFailing
        expr: pico_scrub_failed == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'The {{ $labels.subject }} cannot be checked for damage'
          description: '`picodata status` gives the reason.'

      - alert: PicodataRepaired
        expr: pico_scrub_repairs_total > 0 unless pico_scrub_repairs_total == pico_scrub_repairs_total offset 1h
        labels:
          severity: warning
        annotations:
          summary: 'Damage was found and repaired'
          description: '`picodata status` says where. Check the disk and the memory of that machine.'

      - alert: PicodataArchiveBehind
        expr: pico_archive_lag_seconds > 60
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Commits of the last {{ $value | humanizeDuration }} are not archived'
          description: 'These commits cannot be restored yet. The log shows why writes to `instance.archive_dir` fail. If the failure lasts, the archive gets a gap.'

      - alert: PicodataArchiveGap
        expr: increase(pico_archive_gaps_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: 'The log archive has a gap'
          description: 'Run BACKUP now. Points in time after the gap can be restored only from a backup made after the gap.'

      - alert: PicodataAuditEventsLost
        expr: increase(pico_audit_events_lost_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has lost audit events'
          description: 'Writes to the audit destination (`instance.audit`) fail. The log of the instance has the reason.'
