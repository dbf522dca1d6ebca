namespace Picodata.Sql;

/// <summary>Settings by which scripts tune PostgreSQL. No answer depends on them: they are checked and kept, with a notice.</summary>
internal static class TuningSettings
{
    private const string NoJit = "statements are not compiled to machine code";
    private const string OwnKeepalive = "a vanished client is detected within 90 seconds";

    private static readonly string[] PlanSwitches =
    [
        "enable_async_append", "enable_bitmapscan", "enable_gathermerge", "enable_hashagg", "enable_incremental_sort", "enable_indexonlyscan",
        "enable_material", "enable_memoize", "enable_parallel_append", "enable_parallel_hash", "enable_partition_pruning", "enable_sort",
        "enable_tidscan", "parallel_leader_participation",
    ];

    private static readonly (string Name, string Default)[] Costs =
    [
        ("cpu_index_tuple_cost", "0.005"), ("cpu_operator_cost", "0.0025"), ("cpu_tuple_cost", "0.01"), ("parallel_setup_cost", "1000"),
        ("parallel_tuple_cost", "0.1"), ("seq_page_cost", "1"),
    ];

    private static readonly (string Name, string Default)[] JitCosts =
        [("jit_above_cost", "100000"), ("jit_inline_above_cost", "500000"), ("jit_optimize_above_cost", "500000")];

    private static readonly (string Name, string? Unit)[] Keepalives =
    [
        ("client_connection_check_interval", "ms"), ("tcp_keepalives_count", null), ("tcp_keepalives_idle", "s"),
        ("tcp_keepalives_interval", "s"), ("tcp_user_timeout", "ms"),
    ];

    /// <summary>
    /// Job queues read these to judge their tables. Nothing is vacuumed here, so the thresholds are PostgreSQL's defaults.
    /// </summary>
    private static readonly (string Name, SettingKind Kind, string Value)[] Fixed =
    [
        ("autovacuum", SettingKind.Bool, "off"), ("autovacuum_analyze_scale_factor", SettingKind.Real, "0.1"),
        ("autovacuum_analyze_threshold", SettingKind.Integer, "50"), ("autovacuum_vacuum_scale_factor", SettingKind.Real, "0.2"),
        ("autovacuum_vacuum_threshold", SettingKind.Integer, "50"), ("block_size", SettingKind.Integer, "8192"),
        ("max_replication_slots", SettingKind.Integer, "0"), ("track_commit_timestamp", SettingKind.Bool, "off"),
    ];

    /// <summary>The parameters are the reasons why settings of each kind have no effect.</summary>
    public static SettingDef[] Of(string plans, string memory, string disk) =>
    [
        .. PlanSwitches.Select(name => new SettingDef(name, SettingKind.Bool, "on") { WithoutEffect = plans }),
        .. Costs.Select(cost => new SettingDef(cost.Name, SettingKind.Real, cost.Default) { Min = 0, Max = double.MaxValue, WithoutEffect = plans }),
        .. JitCosts.Select(cost =>
            new SettingDef(cost.Name, SettingKind.Real, cost.Default) { Min = -1, Max = double.MaxValue, WithoutEffect = NoJit }),
        .. Keepalives.Select(one =>
            new SettingDef(one.Name, SettingKind.Integer, "0") { Unit = one.Unit, Min = 0, WithoutEffect = OwnKeepalive }),
        .. Fixed.Select(one => new SettingDef(one.Name, one.Kind, one.Value) { IsReadOnly = true }),
        new("log_min_duration_statement", SettingKind.Integer, "-1") { Unit = "ms", Min = -1, WithoutEffect = "see pg_stat_statements" },
        new("autovacuum_naptime", SettingKind.Integer, "60") { Unit = "s", IsReadOnly = true },
        new("default_statistics_target", SettingKind.Integer, "100") { Min = 1, Max = 10_000, WithoutEffect = plans },
        new("effective_cache_size", SettingKind.Integer, "4194304") { Unit = "kB", Min = 8, WithoutEffect = disk },
        new("temp_buffers", SettingKind.Integer, "8192") { Unit = "kB", Min = 800, WithoutEffect = disk },
        new("constraint_exclusion", SettingKind.Enum, "partition") { Values = ["partition", "on", "off"], WithoutEffect = plans },
        new("cursor_tuple_fraction", SettingKind.Real, "0.1") { Min = 0, Max = 1, WithoutEffect = plans },
        new("deadlock_timeout", SettingKind.Integer, "1000") { Unit = "ms", Min = 1, WithoutEffect = "deadlocks are found at once" },
        new("default_toast_compression", SettingKind.Enum, "pglz") { Values = ["pglz", "lz4"], WithoutEffect = disk },
        new("default_with_oids", SettingKind.Bool, "off") { Only = ["off"] },
        new("effective_io_concurrency", SettingKind.Integer, "1") { Min = 0, Max = 1000, WithoutEffect = disk },
        new("force_parallel_mode", SettingKind.Enum, "off") { Values = ["off", "on", "regress"], WithoutEffect = plans },
        new("geqo_threshold", SettingKind.Integer, "12") { Min = 2, WithoutEffect = plans },
        new("hash_mem_multiplier", SettingKind.Real, "2") { Min = 1, Max = 1000, WithoutEffect = memory },
        new("max_parallel_maintenance_workers", SettingKind.Integer, "2") { Min = 0, Max = 1024, WithoutEffect = plans },
        new("max_prepared_transactions", SettingKind.Integer, "0") { IsReadOnly = true },
        new("max_stack_depth", SettingKind.Integer, "2048") { Unit = "kB", Min = 100, WithoutEffect = "nesting is limited by the stack of the thread" },
    ];
}
