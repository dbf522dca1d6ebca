namespace Picodata.Sql;

/// <summary>Settings by which scripts tune PostgreSQL. No answer depends on them: they are checked and kept, with a notice.</summary>
internal static class TuningSettings
{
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

    /// <summary>The parameters are the reasons why settings of each kind have no effect.</summary>
    public static SettingDef[] Of(string plans, string memory, string disk) =>
    [
        .. PlanSwitches.Select(name => new SettingDef(name, SettingKind.Bool, "on") { WithoutEffect = plans }),
        .. Costs.Select(cost => new SettingDef(cost.Name, SettingKind.Real, cost.Default) { Min = 0, Max = double.MaxValue, WithoutEffect = plans }),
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
