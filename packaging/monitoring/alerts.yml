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
          summary: 'The cluster does not hear instance {{ $labels.name }} of replicaset {{ $labels.replicaset }}'
          description: 'Start it again. If its machine is gone for good, `picodata expel` it and start a new instance. `picodata status` says what the next loss would cost.'

      - alert: PicodataNotScraped
        expr: up{job=~".*picodata.*"} == 0
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: 'Prometheus gets no metrics from {{ $labels.instance }}'
          description: 'With PicodataInstanceLost, the instance is down. Without it, look at `instance.http.listen` and the network. When all instances have this alert, no other can fire.'

      - alert: PicodataNoRaftLeader
        expr: pico_raft_leader_id == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Instance {{ $labels.instance_name }} knows no Raft leader'
          description: 'Nobody can take over from a lost primary now. Bring back a majority of the voters, or mend the network. If they are lost for good, see `picodata recover --plan`.'

      - alert: PicodataNoPrimary
        expr: min by (job, cluster_name, replicaset) (tnt_read_only * on (job, instance) group_left (cluster_name, replicaset) (pico_info_uptime > bool 0)) == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Replicaset {{ $labels.replicaset }} has no primary'
          description: '`picodata status` says what the replicaset waits for. Mostly it is a member that has all acknowledged rows: start that one.'

      - alert: PicodataPrimaryWithoutLease
        expr: pico_may_answer == 0 and on (job, instance) pico_replication_role{role="Primary"} == 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'Primary {{ $labels.instance }} has no lease and answers nobody'
          description: 'It cannot reach the Raft leader, or the leader has no majority. Look at the network between the instances.'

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
          summary: 'Replication is hindered on {{ $labels.instance }}: {{ $labels.trouble }}'
          description: 'The label says what is wrong, and the log of the instance since when.'

      - alert: PicodataDiskRefuses
        expr: pico_disk_takes_writes == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: 'The disk of {{ $labels.instance }} takes no writes'
          description: 'Make room on it, or replace it. Remove no snap or xlog file yourself.'

      - alert: PicodataDiskFilling
        expr: pico_disk_free_bytes < 0.1 * pico_disk_size_bytes or pico_disk_free_bytes < pico_memtx_used_bytes
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: 'The disk of {{ $labels.instance }} has less than a tenth free, or less than the rows take'
          description: 'The next snapshot may not fit. Enlarge the disk, or move backups elsewhere. Logs pile up while the archive or a replica is behind.'

      - alert: PicodataCheckpointFailed
        expr: increase(pico_checkpoint_failures_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} could not write a snapshot'
          description: 'The log of the instance has the reason. Until a snapshot succeeds, logs pile up and a start takes longer.'

      - alert: PicodataMemoryNearlyFull
        expr: pico_memtx_used_bytes > 0.9 * pico_memtx_limit_bytes
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: 'Rows and indexes on {{ $labels.instance }} take more than 90 % of their memory'
          description: 'At the limit, writes fail with 53200. Raise `instance.memtx.memory` on all members, delete rows, or spread tables over more replicasets.'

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
          summary: 'Every tenth commit on {{ $labels.instance }} takes more than 200 ms'
          description: 'A commit waits for the slowest disk of the in-sync set, and for the network. pico_replication_lag_seconds shows which replica is late.'

      - alert: PicodataPreparedTransactionStuck
        expr: pico_prepared_transactions > 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has had prepared transactions for 15 minutes'
          description: 'They hold locks. Look into `pg_prepared_xacts`, and end forgotten ones with COMMIT PREPARED or ROLLBACK PREPARED.'

      - alert: PicodataNoBackup
        expr: pico_backups == 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: 'The backup directory of {{ $labels.instance }} has no backup of this cluster'
          description: 'Say BACKUP, and set `backup_schedule`. After a failover this also means that the instances do not share their `instance.backup_dir`.'

      - alert: PicodataBackupOld
        expr: pico_backup_age_seconds > 26 * 3600
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: 'The newest backup is {{ $value | humanizeDuration }} old'
          description: 'Say BACKUP, and look for "backup FAILED" in the log. The limit suits a daily `backup_schedule`: change it for another.'

      - alert: PicodataBackupOverdue
        expr: pico_backup_overdue_seconds > 3600
        labels:
          severity: warning
        annotations:
          summary: 'The scheduled backup is {{ $value | humanizeDuration }} late'
          description: 'The log has the reason if it fails. If backups take that long, raise the limit of this rule.'

      - alert: PicodataScheduledBackupFailed
        expr: increase(pico_backup_schedule_failures_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: 'A scheduled backup has failed, or could not be proved'
          description: 'Look for "the scheduled backup FAILED" in the log. It is tried again every five minutes.'

      - alert: PicodataBackupDirectoryUnreadable
        expr: pico_backup_dir_readable == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} cannot read its backup directory'
          description: '`SELECT * FROM _pico_backup` gives the reason. Mend the mount, the rights or the credentials.'

      - alert: PicodataArchiveBehind
        expr: pico_archive_lag_seconds > 60
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: 'Commits of the last {{ $value | humanizeDuration }} are not archived'
          description: 'They cannot be restored from the archive yet. The log says why `instance.archive_dir` takes nothing. If it lasts, the archive gets a gap.'

      - alert: PicodataArchiveGap
        expr: increase(pico_archive_gaps_total[1h]) > 0
        labels:
          severity: critical
        annotations:
          summary: 'The archive of the log has a gap'
          description: 'Say BACKUP now: moments behind the gap can be restored only from a backup that was made behind it.'

      - alert: PicodataAuditEventsLost
        expr: increase(pico_audit_events_lost_total[1h]) > 0
        labels:
          severity: warning
        annotations:
          summary: '{{ $labels.instance }} has lost events of the audit log'
          description: 'Its destination (`instance.audit`) takes nothing. The log of the instance has the reason.'
