using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Type of a value of ALTER SYSTEM, in the words of its error messages.</summary>
internal enum SystemParameterType { Unsigned, Integer, Double, Bool, Text }

/// <summary>
/// One parameter of ALTER SYSTEM: Picodata's, plus our own ones that govern the log, checkpoints and
/// time limits. Values are kept in <c>_pico_db_config(key, scope, value)</c>; scope is a tier's name for parameters of a tier, else empty.
/// </summary>
/// <param name="Name">Key in <c>_pico_db_config</c>.</param>
/// <param name="Type">Type of the value.</param>
/// <param name="Default">Default as text.</param>
internal sealed record SystemParameter(string Name, SystemParameterType Type, string Default)
{
    public const string MostPreparedTransactions = "max_prepared_transactions";

    /// <summary>Kept per tier.</summary>
    public bool IsOfTier { get; init; }

    /// <summary>Kept by the cluster beside the tier, not in <c>_pico_db_config</c>: it can be changed while writes are refused.</summary>
    public bool IsOfCluster { get; init; }

    /// <summary>Shown, but not to be changed.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Its value in a cluster that is older than the parameter; null for the default. RESET ALL leaves such a parameter alone.</summary>
    public Datum? WhenMissing { get; init; }

    /// <summary>The texts that it may have; empty for any.</summary>
    public string[] Choices { get; init; } = [];

    /// <summary>What all members must know before it is set.</summary>
    public ClusterFeature? Feature { get; init; }

    /// <summary>Smallest number allowed.</summary>
    public double Min { get; init; }

    /// <summary>Largest number allowed.</summary>
    public double Max { get; init; } = long.MaxValue;

    /// <summary>What it does, with its unit, for the reference; empty for those <see cref="WithoutEffect"/>.</summary>
    public string Help { get; init; } = "";

    /// <summary>Why nothing follows from the value, which is kept for Picodata's scripts; null for parameters that do something.</summary>
    public string? WithoutEffect { get; init; }

    public const int MostConnections = 100_000;

    private const string NotCounted = "prepared statements and portals are not counted", PlansOfSessions = "each session keeps the plans of its statements",
        OwnLimits = "timeouts are derived from the round-trip time that the cluster was created with",
        OwnThreads = "statements run on their own threads and never have to yield",
        SmallCatalog = "Raft holds only the topology, which is sent and compacted as a whole";

    public static readonly IReadOnlyList<SystemParameter> All =
    [
        new("auth_password_length_min", SystemParameterType.Unsigned, "8") { Help = "Minimum length of a new password" },
        new("auth_password_enforce_uppercase", SystemParameterType.Bool, "true") { Help = "A new password needs an uppercase letter" },
        new("auth_password_enforce_lowercase", SystemParameterType.Bool, "true") { Help = "A new password needs a lowercase letter" },
        new("auth_password_enforce_digits", SystemParameterType.Bool, "true") { Help = "A new password needs a digit" },
        new("auth_password_enforce_specialchars", SystemParameterType.Bool, "false") { Help = "A new password needs a special character" },
        new("auth_password_lifetime_days", SystemParameterType.Unsigned, "0")
        {
            Max = 36500, Help = "Days after which a new password expires; 0: never",
        },
        new("auth_password_history_length", SystemParameterType.Unsigned, "0")
        {
            Max = 100, Help = "A new password must differ from this many of the user's last passwords, counting the current one",
        },
        new("auth_login_attempt_max", SystemParameterType.Unsigned, "4") { Help = "Wrong passwords in a row that lock a user out; 0: never" },
        new("max_connections", SystemParameterType.Unsigned, "1000") { Min = 1, Max = MostConnections, Help = "Maximum number of sessions in the cluster; admin may open 16 more" },
        new("pg_statement_max", SystemParameterType.Unsigned, "100000") { WithoutEffect = NotCounted },
        new("pg_portal_max", SystemParameterType.Unsigned, "100000") { WithoutEffect = NotCounted },
        new("sql_runtime_concurrency_max", SystemParameterType.Unsigned, "50") { Min = 1, WithoutEffect = "statements run as soon as they come" },
        new("sql_vdbe_opcode_max", SystemParameterType.Unsigned, "45000") { Help = "Maximum number of rows and function calls per statement; the default and 0 mean no limit" },
        new("sql_preemption", SystemParameterType.Bool, "false") { WithoutEffect = OwnThreads },
        new("sql_preemption_interval_us", SystemParameterType.Unsigned, "500") { Min = 1, WithoutEffect = OwnThreads },
        new("sql_preemption_opcode_max", SystemParameterType.Unsigned, "1024") { Min = 1, WithoutEffect = OwnThreads },
        new("jwt_secret", SystemParameterType.Text, "") { WithoutEffect = "web UI tokens are random and unsigned, and web UI login cannot be turned off" },
        new("sql_motion_row_max", SystemParameterType.Unsigned, "5000") { Help = "Maximum number of rows that a statement moves between replicasets; the default and 0 mean no limit" },
        new("read_preference", SystemParameterType.Text, "leader")
        {
            Choices = ["leader", "replica", "any"],
            Help = "What new sessions read: leader is current; replica and any may use replicas, which lag",
        },
        new(SqlRules.Dialect, SystemParameterType.Text, SqlRules.Picodata)
        {
            Choices = [SqlRules.Picodata, SqlRules.Postgres], Feature = ClusterFeature.Dialects,
            Help = "Whose rules new sessions follow where the two differ: picodata or postgresql",
        },
        new(SqlRules.Int8Results, SystemParameterType.Bool, "false")
        {
            Feature = ClusterFeature.Dialects, Help = "New sessions get integer results as int8, as in release 0.1.0",
        },
        new("sql_storage_cache_count_max", SystemParameterType.Unsigned, "50") { Min = 1, WithoutEffect = PlansOfSessions },
        new("sql_storage_cache_size_max", SystemParameterType.Unsigned, "5242880") { Min = 1, WithoutEffect = PlansOfSessions },
        new("sql_log", SystemParameterType.Bool, "false") { WithoutEffect = "statements are logged in the audit log, see AUDIT POLICY" },
        new("sql_ddl_timeout", SystemParameterType.Double, "86400") { WithoutEffect = "schema changes are limited, like other statements, by sql_statement_timeout" },
        new("sql_strict_column_types", SystemParameterType.Bool, "true") { WhenMissing = Datum.False, Help = "New columns enforce their lengths and scales, as in PostgreSQL" },
        new(SessionPath.StrictParameter, SystemParameterType.Bool, "true") { WhenMissing = Datum.False, Help = "Each schema is a separate namespace, as in PostgreSQL" },
        new(MostPreparedTransactions, SystemParameterType.Unsigned, "0") { Max = 262143, Help = "Maximum number of prepared transactions (PREPARE TRANSACTION) at a time" },
        new("sql_statement_timeout", SystemParameterType.Double, "0")
        {
            Help = "Seconds after which a statement is cancelled, if statement_timeout is 0; 0: never",
        },
        new("sql_statement_memory_max", SystemParameterType.Unsigned, "268435456") { Min = 1 << 20, Help = "Maximum memory of one statement, in bytes" },
        new("sql_statement_disk_max", SystemParameterType.Unsigned, "17179869184")
        {
            Help = "Maximum size of one statement's temporary file, in bytes; 0: statements do not spill to disk",
        },
        new("governor_auto_offline_timeout", SystemParameterType.Double, "30") { Help = "Seconds without a heartbeat after which an instance is marked Offline; a failover does not wait for that" },
        new("governor_raft_op_timeout", SystemParameterType.Double, "3") { WithoutEffect = OwnLimits },
        new("governor_common_rpc_timeout", SystemParameterType.Double, "7") { WithoutEffect = OwnLimits },
        new("governor_ddl_rpc_timeout", SystemParameterType.Double, "30") { WithoutEffect = OwnLimits },
        new("governor_plugin_rpc_timeout", SystemParameterType.Double, "10") { Help = "Seconds that a plugin's service gets to start, to stop, or for another callback" },
        new("governor_rpc_batch_size", SystemParameterType.Unsigned, "200") { WithoutEffect = "the governor sends nothing to instances in batches" },
        new("governor_check_replication_error", SystemParameterType.Bool, "true") { WithoutEffect = "a replica that stops replicating leaves the in-sync set, whatever the reason" },
        new("rebalancer_enabled", SystemParameterType.Bool, "false") { Help = "Distribute sharded tables over all replicasets" },
        new("raft_snapshot_chunk_size_max", SystemParameterType.Unsigned, "16777216") { WithoutEffect = SmallCatalog },
        new("raft_snapshot_read_view_close_timeout", SystemParameterType.Double, "86400") { WithoutEffect = SmallCatalog },
        new("raft_wal_size_max", SystemParameterType.Unsigned, "67108864") { WithoutEffect = SmallCatalog },
        new("raft_wal_count_max", SystemParameterType.Unsigned, "16384") { WithoutEffect = SmallCatalog },
        new("plugin_check_migration_hash", SystemParameterType.Bool, "true") { Help = "Refuse a plugin's migration if an applied file has changed; false: only warn" },
        new("memtx_memory", SystemParameterType.Unsigned, "0") { Help = "Bytes for rows and indexes on each instance; 0: use instance.memtx.memory" },
        new("memtx_checkpoint_count", SystemParameterType.Integer, "1") { IsOfTier = true, Min = 1, Max = int.MaxValue, Help = "Number of snapshots to keep, with their logs" },
        new("memtx_checkpoint_interval", SystemParameterType.Unsigned, "3600") { IsOfTier = true, Help = "Seconds between checkpoints; 0: no timed checkpoints" },
        new("memtx_checkpoint_wal_threshold", SystemParameterType.Unsigned, "1073741824") { IsOfTier = true, Min = 1 << 16, Help = "Bytes of log that trigger a checkpoint" },
        new("wal_max_size", SystemParameterType.Unsigned, "268435456") { IsOfTier = true, Min = 1 << 16, Help = "Maximum size of one .xlog file, in bytes" },
        new("copy_grace", SystemParameterType.Unsigned, "3600") { IsOfTier = true, Help = "Seconds to keep a file that is no longer needed; a hot copy may take that long" },
        new("min_in_sync", SystemParameterType.Unsigned, "1") { IsOfTier = true, IsOfCluster = true, Min = 1, Max = byte.MaxValue, Help = "Writes are refused while fewer members of a replicaset are in sync" },
        new("iproto_net_msg_max", SystemParameterType.Unsigned, "768") { IsOfTier = true, Min = 2, Max = int.MaxValue, WithoutEffect = "the iproto port serves the instances of the cluster only" },
        new("backup_schedule", SystemParameterType.Text, "") { Help = "Backup schedule in cron format, in UTC; empty: no scheduled backups" },
        new("backup_full_every", SystemParameterType.Unsigned, "1") { Min = 1, Help = "Every n-th scheduled backup is full, the others are incremental" },
        new("backup_keep", SystemParameterType.Unsigned, "0") { Help = "Number of backups that the schedule keeps; 0: all, unless an age is set" },
        new("backup_keep_days", SystemParameterType.Unsigned, "0") { Help = "The schedule keeps every point in time of this many days" },
        new("backup_keep_weeks", SystemParameterType.Unsigned, "0") { Help = "The schedule keeps the first backup of this many weeks" },
        new("backup_keep_months", SystemParameterType.Unsigned, "0") { Help = "The schedule keeps the first backup of this many months" },
        new("backup_owner_keep", SystemParameterType.Unsigned, "0")
        {
            Max = int.MaxValue, Help = "Number of backups kept for each owner of databases; 0: no BACKUP DATABASE or RESTORE DATABASE",
        },
        new("backup_parity", SystemParameterType.Bool, "false") { Help = "Backups get about 6 % of parity, which repairs bad sectors" },
        new("backup_rate", SystemParameterType.Unsigned, "0") { Help = "Bytes a second for making and copying backups; 0: no limit" },
        new("backup_include_program", SystemParameterType.Bool, "false") { Help = "Scheduled backups and instance directories include a copy of the program" },
        new("backup_test_restore", SystemParameterType.Bool, "true") { Help = "Check each scheduled backup with a test restore" },
        new("backup_scrub_interval", SystemParameterType.Unsigned, "604800")
        {
            Max = int.MaxValue, Help = "Seconds between checks of all backups and the archive; 0: only on request",
        },
        new("scrub_interval", SystemParameterType.Unsigned, "86400")
        {
            Max = int.MaxValue, Help = "Seconds between checks of each instance's files, and comparisons of replicas; 0: only on request",
        },
        new("scrub_rate", SystemParameterType.Unsigned, "33554432") { Help = "Bytes a second that each check of files reads; 0: no limit" },
        new("shredding", SystemParameterType.Bool, "false") { IsReadOnly = true, Help = "Files are overwritten before they are removed" },
        new("replication_mode", SystemParameterType.Text, "sync") { IsReadOnly = true, IsOfTier = true, Help = "The tier's value from the configuration" },
        new("wal_mode", SystemParameterType.Text, "fsync") { IsReadOnly = true, IsOfTier = true, Help = "The tier's value from the configuration" },
    ];

    private static readonly Dictionary<string, SystemParameter> ByName = All.ToDictionary(parameter => parameter.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>The parameter with this name, or null.</summary>
    public static SystemParameter? TryFind(string name) => ByName.GetValueOrDefault(name);

    /// <summary>The parameter with this name; refuses unknown ones.</summary>
    public static SystemParameter Find(string name) => TryFind(name)
        ?? throw new DbException(
            SqlStates.UndefinedObject, $"unknown parameter: '{name}'",
            hint: TryFind($"sql_{name}") is { } similar ? $"use {similar.Name}. {similar.Help}"
                : name == "replication_factor" ? "use `picodata replication-factor`, or update _pico_tier"
                : "_pico_db_config lists the parameters of ALTER SYSTEM; `picodata run --help` lists those that are set at the start");

    /// <summary>0A000 while a member does not know the parameter, or the setting of that name.</summary>
    public static void RequireKnown(Storage.Transaction transaction, string name)
    {
        if (TryFind(name)?.Feature is { } feature)
        {
            MemberVersions.Require(transaction, feature);
        }
    }

    /// <summary>Checks a value given by a user (text of a literal, with the kind it was written as); gives it as it is stored.</summary>
    public Datum Check(Datum value)
    {
        if (IsReadOnly)
        {
            throw new DbException(SqlStates.CantChangeRuntimeParameter, $"parameter '{Name}' cannot be changed", hint: "it is fixed when the cluster is created");
        }

        Datum stored = (Type, value.Kind) switch
        {
            (SystemParameterType.Bool, DatumKind.Bool) => value,
            (SystemParameterType.Bool, DatumKind.Text) when value.AsText is "true" or "on" => Datum.True,
            (SystemParameterType.Bool, DatumKind.Text) when value.AsText is "false" or "off" => Datum.False,
            (SystemParameterType.Text, DatumKind.Text) => value,
            (SystemParameterType.Unsigned or SystemParameterType.Integer, DatumKind.Int) => value,
            (SystemParameterType.Double, DatumKind.Int) => Datum.Double(value.AsInt),
            (SystemParameterType.Double, DatumKind.Double) => value,
            (SystemParameterType.Double, DatumKind.Numeric) => Datum.Double(double.Parse(value.AsNumeric.ToString()!, CultureInfo.InvariantCulture)),
            _ => throw new DbException(SqlStates.InvalidParameterValue, $"invalid value for '{Name}': expected {TypeName(Type)}, got {TypeName(value)}",
                hint: Type == SystemParameterType.Unsigned ? "give a whole number, without quotes or a unit" : null),
        };
        CheckRange(stored);
        return stored;
    }

    /// <summary>The default as it would be stored.</summary>
    public Datum DefaultValue => Type switch
    {
        SystemParameterType.Bool => Datum.Bool(Default == "true"),
        SystemParameterType.Text => Datum.Text(Default),
        SystemParameterType.Double => Datum.Double(double.Parse(Default, CultureInfo.InvariantCulture)),
        _ => Datum.Int(long.Parse(Default, CultureInfo.InvariantCulture)),
    };

    private void CheckRange(Datum value)
    {
        if (Choices is [.. var others, var last] && !Choices.Contains(value.AsText))
        {
            throw new DbException(
                SqlStates.InvalidParameterValue,
                $"invalid value for '{Name}': expected {string.Join(", ", others)} or {last}, got '{value.AsText}'");
        }

        if (value.Kind is not (DatumKind.Int or DatumKind.Double))
        {
            return;
        }

        double number = value.Kind == DatumKind.Int ? value.AsInt : value.AsDouble;
        if (Type == SystemParameterType.Double && number < 0)
        {
            throw new DbException(SqlStates.InvalidParameterValue, "timeout value cannot be negative");
        }

        if (number < Min || number > Max)
        {
            string max = Max.ToString("F0", CultureInfo.InvariantCulture);
            throw new DbException(
                SqlStates.InvalidParameterValue,
                $"invalid value for '{Name}': value must be between {Min.ToString("F0", CultureInfo.InvariantCulture)} and {(Max >= long.MaxValue ? "9223372036854775807" : max)}");
        }
    }

    private static string TypeName(SystemParameterType type) => type switch
    {
        SystemParameterType.Bool => "boolean",
        SystemParameterType.Text => "string",
        SystemParameterType.Double => "double",
        SystemParameterType.Unsigned => "unsigned",
        _ => "integer",
    };

    private static string TypeName(Datum value) => value.Kind switch
    {
        DatumKind.Bool => "boolean",
        DatumKind.Int => "integer",
        DatumKind.Text => "string",
        DatumKind.Numeric => "decimal",
        DatumKind.Double => "double",
        _ => "null",
    };
}
