# For `promtool test rules`. In each test all is well for ten minutes, and then the cause of one alert begins.
rule_files:
  - ../../../packaging/monitoring/alerts.yml
evaluation_interval: 1m
tests:
  - name: PicodataInstanceLost
    interval: 1m
    input_series:
      - {series: 'pico_cluster_instance_up{instance="i1",job="picodata",name="i2",replicaset="r1"}', values: '1x9 0x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 11m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataInstanceLost"}', value: 1}]}

  - name: PicodataNotScraped
    interval: 1m
    input_series:
      - {series: 'up{instance="i1",job="picodata"}', values: '1x9 0x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 12m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataNotScraped"}', value: 1}]}

  - name: PicodataNoRaftLeader
    interval: 1m
    input_series:
      - {series: 'pico_raft_leader_id{instance="i1",job="picodata"}', values: '1x9 0x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 11m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataNoRaftLeader"}', value: 1}]}

  - name: PicodataNoPrimary
    interval: 1m
    input_series:
      - {series: 'tnt_read_only{instance="i1",job="picodata"}', values: '0x9 1x80'}
      - {series: 'pico_info_uptime{instance="i1",job="picodata",cluster_name="demo",replicaset="r1"}', values: '9x9 9x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 11m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataNoPrimary"}', value: 1}]}

  - name: PicodataPrimaryWithoutLease
    interval: 1m
    input_series:
      - {series: 'pico_may_answer{instance="i1",job="picodata"}', values: '1x9 0x80'}
      - {series: 'pico_replication_role{instance="i1",job="picodata",role="Primary"}', values: '1x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 11m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataPrimaryWithoutLease"}', value: 1}]}

  - name: PicodataReplicaOutOfSync
    interval: 1m
    input_series:
      - {series: 'pico_replicaset_members{instance="i1",job="picodata",replicaset="r1"}', values: '3x9 3x80'}
      - {series: 'pico_replicaset_in_sync{instance="i1",job="picodata",replicaset="r1"}', values: '3x9 2x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataReplicaOutOfSync"}', value: 1}]}

  - name: PicodataMembersMissing
    interval: 1m
    input_series:
      - {series: 'pico_replicaset_missing_members{instance="i1",job="picodata",replicaset="r1"}', values: '0x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 25m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataMembersMissing"}', value: 1}]}

  - name: PicodataReplicationTrouble
    interval: 1m
    input_series:
      - {series: 'pico_replication_trouble{instance="i1",job="picodata",trouble="x"}', values: '_x10 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 12m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataReplicationTrouble"}', value: 1}]}

  - name: PicodataDiskRefuses
    interval: 1m
    input_series:
      - {series: 'pico_disk_takes_writes{instance="i1",job="picodata"}', values: '1x9 0x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 11m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataDiskRefuses"}', value: 1}]}

  - name: PicodataDiskFilling
    interval: 1m
    input_series:
      - {series: 'pico_disk_free_bytes{instance="i1",job="picodata"}', values: '50x9 5x80'}
      - {series: 'pico_disk_size_bytes{instance="i1",job="picodata"}', values: '100x9 100x80'}
      - {series: 'pico_memtx_used_bytes{instance="i1",job="picodata"}', values: '1x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataDiskFilling"}', value: 1}]}

  - name: PicodataCheckpointFailed
    interval: 1m
    input_series:
      - {series: 'pico_checkpoint_failures_total{instance="i1",job="picodata"}', values: '0x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 10m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataCheckpointFailed"}', value: 1}]}

  - name: PicodataMemoryNearlyFull
    interval: 1m
    input_series:
      - {series: 'pico_memtx_used_bytes{instance="i1",job="picodata"}', values: '50x9 95x80'}
      - {series: 'pico_memtx_limit_bytes{instance="i1",job="picodata"}', values: '100x9 100x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 15m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataMemoryNearlyFull"}', value: 1}]}

  - name: PicodataClientMemoryNearlyFull
    interval: 1m
    input_series:
      - {series: 'pico_client_memory_bytes{instance="i1",job="picodata"}', values: '50x9 95x80'}
      - {series: 'pico_client_memory_limit_bytes{instance="i1",job="picodata"}', values: '100x9 100x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 15m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataClientMemoryNearlyFull"}', value: 1}]}

  - name: PicodataSlowCommits
    interval: 1m
    input_series:
      - {series: 'pico_commit_duration_seconds_bucket{instance="i1",job="picodata",le="0.1024"}', values: '0+60x9 540x80'}
      - {series: 'pico_commit_duration_seconds_bucket{instance="i1",job="picodata",le="0.4096"}', values: '0+60x90'}
      - {series: 'pico_commit_duration_seconds_bucket{instance="i1",job="picodata",le="+Inf"}', values: '0+60x90'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 25m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataSlowCommits"}', value: 1}]}

  - name: PicodataPreparedTransactionStuck
    interval: 1m
    input_series:
      - {series: 'pico_prepared_transactions{instance="i1",job="picodata"}', values: '0x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 25m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataPreparedTransactionStuck"}', value: 1}]}

  - name: PicodataPreparedTransactionStuck by a client
    interval: 1m
    input_series:
      - {series: 'pico_prepared_xacts{instance="i1",job="picodata"}', values: '0x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 25m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataPreparedTransactionStuck"}', value: 1}]}

  - name: PicodataNoBackup
    interval: 1m
    input_series:
      - {series: 'pico_backups{instance="i1",job="picodata"}', values: '1x9 0x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 70m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataNoBackup"}', value: 1}]}

  - name: PicodataBackupOld
    interval: 1m
    input_series:
      - {series: 'pico_backup_age_seconds{instance="i1",job="picodata"}', values: '90000x9 95000x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 20m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataBackupOld"}', value: 1}]}

  - name: PicodataBackupOverdue
    interval: 1m
    input_series:
      - {series: 'pico_backup_overdue_seconds{instance="i1",job="picodata"}', values: '60x9 4000x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 10m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataBackupOverdue"}', value: 1}]}

  - name: PicodataScheduledBackupFailed
    interval: 1m
    input_series:
      - {series: 'pico_backup_schedule_failures_total{instance="i1",job="picodata"}', values: '0x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 10m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataScheduledBackupFailed"}', value: 1}]}

  - name: PicodataBackupDirectoryUnreadable
    interval: 1m
    input_series:
      - {series: 'pico_backup_dir_readable{instance="i1",job="picodata"}', values: '1x9 0x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 25m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataBackupDirectoryUnreadable"}', value: 1}]}

  - name: PicodataRepositoryBehind
    interval: 1m
    input_series:
      - {series: 'pico_repository_lag_seconds{instance="i1",job="picodata",archive="/mnt/second/archive"}', values: '1x9 700x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 10m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataRepositoryBehind"}', value: 1}]}

  - name: PicodataStandbyBehind
    interval: 1m
    input_series:
      - {series: 'pico_standby_lag_seconds{instance="i1",job="picodata"}', values: '3601x9 4300x80'}
      - {series: 'pico_standby_delay_seconds{instance="i1",job="picodata"}', values: '3600x90'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 10m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataStandbyBehind"}', value: 1}]}

  - name: PicodataDamage
    interval: 1m
    input_series:
      - {series: 'pico_scrub_damaged{instance="i1",job="picodata",subject="backups"}', values: '0x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 15m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataDamage"}', value: 1}]}

  - name: PicodataScrubFailing
    interval: 1m
    input_series:
      - {series: 'pico_scrub_failed{instance="i1",job="picodata",subject="files"}', values: '0x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 70m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataScrubFailing"}', value: 1}]}

  - name: PicodataRepaired
    interval: 1m
    input_series:
      - {series: 'pico_scrub_repairs_total{instance="i1",job="picodata"}', values: '0x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 10m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataRepaired"}', value: 1}]}

  - name: PicodataArchiveBehind
    interval: 1m
    input_series:
      - {series: 'pico_archive_lag_seconds{instance="i1",job="picodata"}', values: '1x9 100x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 12m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataArchiveBehind"}', value: 1}]}

  - name: PicodataArchiveGap
    interval: 1m
    input_series:
      - {series: 'pico_archive_gaps_total{instance="i1",job="picodata"}', values: '0x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 10m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataArchiveGap"}', value: 1}]}

  - name: PicodataAuditEventsLost
    interval: 1m
    input_series:
      - {series: 'pico_audit_events_lost_total{instance="i1",job="picodata"}', values: '0x9 1x80'}
    promql_expr_test:
      - {eval_time: 9m, expr: ALERTS, exp_samples: []}
      - {eval_time: 10m, expr: 'count by (alertname) (ALERTS{alertstate="firing"})', exp_samples: [{labels: '{alertname="PicodataAuditEventsLost"}', value: 1}]}
