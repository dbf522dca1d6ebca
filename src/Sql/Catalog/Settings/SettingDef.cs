using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Kind of a setting's value, as pg_settings.vartype names it.</summary>
internal enum SettingKind { Bool, Integer, Real, String, Enum }

/// <summary>A setting of a session: what SET, SHOW and start-up parameters know.</summary>
/// <param name="Name">Name in its own spelling; looked up in any case.</param>
/// <param name="Kind">Kind of its value.</param>
/// <param name="Default">Default, as SHOW prints it.</param>
internal sealed record SettingDef(string Name, SettingKind Kind, string Default)
{
    private static readonly (string Suffix, double Milliseconds)[] TimeUnits =
        [("us", 0.001), ("ms", 1), ("s", 1000), ("min", 60_000), ("h", 3_600_000), ("d", 86_400_000)];

    private static readonly (string Suffix, double Kilobytes)[] MemoryUnits =
        [("B", 1.0 / 1024), ("kB", 1), ("MB", 1024), ("GB", 1 << 20), ("TB", 1 << 30)];

    private static readonly (string Suffix, double Seconds)[] UnitsInSeconds =
        [.. TimeUnits.Select(unit => (unit.Suffix, unit.Milliseconds / 1000))];

    private (string Suffix, double Size)[] Units => Unit switch { "ms" => TimeUnits, "s" => UnitsInSeconds, _ => MemoryUnits };

    /// <summary>Values of an enum.</summary>
    public string[] Values { get; init; } = [];

    /// <summary>ms, s or kB: the unit of plain numbers; null when there is none.</summary>
    public string? Unit { get; init; }

    public double Min { get; init; } = int.MinValue;

    public double Max { get; init; } = int.MaxValue;

    /// <summary>Clients are told when it changes (ParameterStatus).</summary>
    public bool IsReported { get; init; }

    /// <summary>SHOW only.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>Only the start-up packet can set it.</summary>
    public bool IsOfStart { get; init; }

    public string Description { get; init; } = "";

    /// <summary>Why nothing follows from another value; null for settings that do something.</summary>
    public string? WithoutEffect { get; init; }

    /// <summary>What others than admin say leaves it as it is.</summary>
    public bool IsOfAdmin { get; init; }

    /// <summary>Values that can be done; null for all.</summary>
    public string[]? Only { get; init; }

    private const string PlansByCost = "plans are chosen by cost", OwnMemory = "statements are limited by sql_statement_memory_max",
        NoDisk = "tables are in memory", NoXml = "xml values are checked as content, and no function makes them",
        OneLocale = "there is one locale, C";

    public static readonly IReadOnlyList<SettingDef> All =
    [
        new("application_name", SettingKind.String, "") { IsReported = true },
        new("backend_flush_after", SettingKind.Integer, "0") { Min = 0, WithoutEffect = NoDisk },
        new("bytea_output", SettingKind.Enum, "hex") { Values = ["escape", "hex"] },
        new("check_function_bodies", SettingKind.Bool, "on"),
        new("client_encoding", SettingKind.String, "UTF8") { IsReported = true },
        new("client_min_messages", SettingKind.Enum, "notice")
        {
            Values = ["debug5", "debug4", "debug3", "debug2", "debug1", "log", "notice", "warning", "error"],
        },
        new("DateStyle", SettingKind.String, "ISO, MDY") { IsReported = true },
        new("default_table_access_method", SettingKind.String, "memtx") { WithoutEffect = NoDisk },
        new("default_tablespace", SettingKind.String, "") { WithoutEffect = NoDisk },
        new(SearchConfiguration.Setting, SettingKind.String, SearchConfiguration.Default),
        new("default_transaction_deferrable", SettingKind.Bool, "off"),
        new("default_transaction_isolation", SettingKind.Enum, "read committed")
        {
            Values = ["serializable", "repeatable read", "read committed", "read uncommitted"],
        },
        new("default_transaction_read_only", SettingKind.Bool, "off") { IsReported = true },
        new("direct_statements", SettingKind.Bool, "on") { Description = "Runs statements that filter by the distribution key, and transactions of them, directly on the replicaset that holds the rows." },
        new("enable_hashjoin", SettingKind.Bool, "on") { WithoutEffect = PlansByCost },
        new("enable_indexscan", SettingKind.Bool, "on") { WithoutEffect = PlansByCost },
        new("enable_mergejoin", SettingKind.Bool, "on") { WithoutEffect = PlansByCost },
        new("enable_nestloop", SettingKind.Bool, "on") { WithoutEffect = PlansByCost },
        new("enable_seqscan", SettingKind.Bool, "on") { WithoutEffect = PlansByCost },
        new("escape_string_warning", SettingKind.Bool, "on") { WithoutEffect = "backslashes never cause a warning" },
        new("extra_float_digits", SettingKind.Integer, "1") { Min = -15, Max = 3 },
        new("forward", SettingKind.Enum, "on") { Values = ["on", "ro_to_rw", "off"], IsOfStart = true },
        new("from_collapse_limit", SettingKind.Integer, "8") { Min = 1, WithoutEffect = PlansByCost },
        new("geqo", SettingKind.Bool, "off") { WithoutEffect = PlansByCost },
        new("hot_standby", SettingKind.Bool, "on") { IsReadOnly = true },
        new("idle_in_transaction_session_timeout", SettingKind.Integer, "0") { Unit = "ms", Min = 0 },
        new("idle_session_timeout", SettingKind.Integer, "0") { Unit = "ms", Min = 0 },
        new("in_hot_standby", SettingKind.Bool, "off") { IsReported = true, IsReadOnly = true },
        new("integer_datetimes", SettingKind.Bool, "on") { IsReported = true, IsReadOnly = true },
        new("IntervalStyle", SettingKind.Enum, "postgres") { IsReported = true, Values = ["postgres", "postgres_verbose", "sql_standard", "iso_8601"] },
        new("is_superuser", SettingKind.Bool, "off") { IsReported = true, IsReadOnly = true },
        new("jit", SettingKind.Bool, "off") { WithoutEffect = PlansByCost },
        new("join_collapse_limit", SettingKind.Integer, "8") { Min = 1, WithoutEffect = PlansByCost },
        new("lc_collate", SettingKind.String, "C") { IsReadOnly = true },
        new("lc_ctype", SettingKind.String, "C.UTF-8") { IsReadOnly = true },
        new("lc_messages", SettingKind.String, "C") { WithoutEffect = OneLocale },
        new("lc_monetary", SettingKind.String, "C") { WithoutEffect = OneLocale },
        new("lc_numeric", SettingKind.String, "C") { WithoutEffect = OneLocale },
        new("lc_time", SettingKind.String, "C") { WithoutEffect = OneLocale },
        new("lock_timeout", SettingKind.Integer, "0") { Unit = "ms", Min = 0 },
        new("log_statement", SettingKind.Enum, "none") { Values = ["none", "ddl", "mod", "all"], WithoutEffect = "statements are logged in the audit log, see AUDIT POLICY" },
        new("maintenance_work_mem", SettingKind.Integer, "65536") { Unit = "kB", Min = 1024, WithoutEffect = OwnMemory },
        new("max_connections", SettingKind.Integer, "1000") { IsReadOnly = true, Min = 1, Max = SystemParameter.MostConnections },
        new("max_identifier_length", SettingKind.Integer, "63") { IsReadOnly = true },
        new("max_index_keys", SettingKind.Integer, "255") { IsReadOnly = true },
        new("max_parallel_workers_per_gather", SettingKind.Integer, "2") { Min = 0 },
        new("password_encryption", SettingKind.Enum, "scram-sha-256") { Values = ["md5", "scram-sha-256"] },
        new(TrigramThresholds.OfSimilarity, SettingKind.Real, "0.3") { Min = 0, Max = 1 },
        new(TrigramThresholds.OfStrictWord, SettingKind.Real, "0.5") { Min = 0, Max = 1 },
        new(TrigramThresholds.OfWord, SettingKind.Real, "0.6") { Min = 0, Max = 1 },
        new("pico_query_metadata", SettingKind.Bool, "off"),
        new("pico_stmt_invalidation", SettingKind.Bool, "off"),
        new("plan_cache_mode", SettingKind.Enum, "auto") { Values = ["auto", "force_generic_plan", "force_custom_plan"], WithoutEffect = PlansByCost },
        new("port", SettingKind.Integer, "4327") { IsReadOnly = true },
        new("quote_all_identifiers", SettingKind.Bool, "off") { WithoutEffect = "names are quoted where they need it" },
        new("random_page_cost", SettingKind.Real, "4") { Min = 0, Max = double.MaxValue, WithoutEffect = PlansByCost },
        new("read_preference", SettingKind.Enum, "leader") { Values = ["leader", "replica", "any"] },
        new("role", SettingKind.String, "none"),
        new("row_security", SettingKind.Bool, "on"),
        new("search_path", SettingKind.String, "\"$user\", public"),
        new("seed", SettingKind.Real, "unavailable") { Min = -1, Max = 1 },
        new("server_encoding", SettingKind.String, "UTF8") { IsReported = true, IsReadOnly = true },
        new("server_version", SettingKind.String, "15.0") { IsReported = true, IsReadOnly = true },
        new("server_version_num", SettingKind.Integer, "150000") { IsReadOnly = true },
        new("session_authorization", SettingKind.String, "admin") { IsReported = true },
        new("session_replication_role", SettingKind.Enum, "origin") { Values = ["origin", "replica", "local"], IsOfAdmin = true },
        new(SqlRules.Dialect, SettingKind.Enum, SqlRules.Picodata) { Values = [SqlRules.Picodata, SqlRules.Postgres] },
        new(SqlRules.Int8Results, SettingKind.Bool, "off"),
        new("sql_motion_row_max", SettingKind.Integer, "5000") { Min = 0 },
        new("sql_vdbe_opcode_max", SettingKind.Integer, "45000") { Min = 0 },
        new("ssl_renegotiation_limit", SettingKind.Integer, "0") { Unit = "kB", Min = 0, Max = 0, Only = ["0"] },
        new("standard_conforming_strings", SettingKind.Bool, "on") { IsReported = true },
        new("statement_timeout", SettingKind.Integer, "0") { Unit = "ms", Min = 0 },
        new("synchronize_seqscans", SettingKind.Bool, "on") { WithoutEffect = PlansByCost },
        new("synchronous_commit", SettingKind.Enum, "on") { Values = ["on", "off", "local", "remote_write", "remote_apply"], WithoutEffect = "a commit is acknowledged only when it is durable" },
        new("TimeZone", SettingKind.String, "UTC") { IsReported = true },
        new("transaction_deferrable", SettingKind.Bool, "off"),
        new("transaction_isolation", SettingKind.Enum, "read committed")
        {
            Values = ["serializable", "repeatable read", "read committed", "read uncommitted"],
        },
        new("transaction_read_only", SettingKind.Bool, "off"),
        new("transaction_timeout", SettingKind.Integer, "0") { Unit = "ms", Min = 0, Only = ["0"] },
        new("vacuum_cost_delay", SettingKind.Real, "0") { Unit = "ms", Min = 0, Max = 100, WithoutEffect = NoDisk },
        new("work_mem", SettingKind.Integer, "4096") { Unit = "kB", Min = 64, WithoutEffect = OwnMemory },
        new("xmlbinary", SettingKind.Enum, "base64") { Values = ["base64", "hex"], WithoutEffect = NoXml },
        new("xmloption", SettingKind.Enum, "content") { Values = ["content", "document"], WithoutEffect = NoXml },
        .. TuningSettings.Of(PlansByCost, OwnMemory, NoDisk),
    ];

    private static readonly Dictionary<string, SettingDef> ByName = All.ToDictionary(setting => setting.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>Those that SHOW ALL and pg_settings list, by name.</summary>
    public static IEnumerable<SettingDef> Listed =>
        All.OrderBy(setting => setting.Name, StringComparer.OrdinalIgnoreCase);

    public static SettingDef? TryFind(string name) => ByName.GetValueOrDefault(name);

    /// <summary>False for the settings that direct statements do not carry: they describe an instance, or differ for each client.</summary>
    internal static bool Travels(string name) => TryFind(name) is not ({ IsReadOnly: true } or { Name: "application_name" });

    /// <summary>False for the setting whose value only the client's own session has.</summary>
    internal static bool IsKnownEverywhere(string name) => TryFind(name) is not { Name: "application_name" };

    /// <summary>True for an application's own setting, which takes any value.</summary>
    public static bool IsCustom(string name) => name.Contains('.') && !ByName.ContainsKey(name);

    /// <summary>The setting with this name; 42704 for unknown ones.</summary>
    public static SettingDef Find(string name) => TryFind(name)
        ?? throw new DbException(
            SqlStates.UndefinedObject, $"unrecognized configuration parameter \"{name}\"",
            hint: SystemParameter.TryFind(name) is null ? null : "this is a parameter of the whole cluster: use ALTER SYSTEM SET");

    /// <summary>Checks a value and gives it as SHOW prints it; 22023 for bad ones, 55P02 for settings that cannot be set.</summary>
    public string Normalize(string text)
    {
        if (IsReadOnly)
        {
            throw new DbException(SqlStates.CantChangeRuntimeParameter, $"parameter \"{Name}\" cannot be changed");
        }

        string value = Kind switch
        {
            SettingKind.Bool => Bool(text),
            SettingKind.Enum => Values.FirstOrDefault(value => value.Equals(text, StringComparison.OrdinalIgnoreCase))
                ?? BoolEnum(text)
                ?? throw Bad(text, $"Available values: {string.Join(", ", Values)}."),
            SettingKind.Integer => Number(text, wholeOnly: true),
            SettingKind.Real => Number(text, wholeOnly: false),
            _ => Special(text),
        };
        return Only is null || Only.Contains(value) ? value : throw new DbException(SqlStates.FeatureNotSupported, $"parameter \"{Name}\" can only be {string.Join(" or ", Only)}");
    }

    /// <summary>A number in the setting's unit as people read it: <c>5s</c>, <c>4MB</c>.</summary>
    public string Show(string value)
    {
        if (Unit is null || !decimal.TryParse(value, CultureInfo.InvariantCulture, out decimal number) || number <= 0)
        {
            return value;
        }

        foreach ((string suffix, double size) in Units.Reverse())
        {
            if (Math.Round(number, 6) % (decimal)size == 0)
            {
                return (number / (decimal)size).ToString("0", CultureInfo.InvariantCulture) + suffix;
            }
        }

        return value + Unit;
    }

    private string Bool(string text)
    {
        string word = text.Trim().ToLowerInvariant();
        bool? value = word switch
        {
            "1" or "on" => true,
            "0" or "of" or "off" => false,
            _ when word.Length > 0 && ("true".StartsWith(word, StringComparison.Ordinal) || "yes".StartsWith(word, StringComparison.Ordinal)) => true,
            _ when word.Length > 0 && ("false".StartsWith(word, StringComparison.Ordinal) || "no".StartsWith(word, StringComparison.Ordinal)) => false,
            _ => null,
        };
        return value is null
            ? throw new DbException(SqlStates.InvalidParameterValue, $"parameter \"{Name}\" requires a Boolean value")
            : value.Value ? "on" : "off";
    }

    private string? BoolEnum(string text) => text.ToLowerInvariant() switch
    {
        "true" or "yes" or "1" when Values.Contains("on") => "on",
        "false" or "no" or "0" when Values.Contains("off") => "off",
        _ => null,
    };

    private string Number(string text, bool wholeOnly)
    {
        string digits = text.Trim();
        double factor = 1;
        if (Unit is not null)
        {
            foreach ((string suffix, double size) in Units.OrderByDescending(unit => unit.Item1.Length))
            {
                if (digits.EndsWith(suffix, StringComparison.Ordinal))
                {
                    digits = digits[..^suffix.Length].TrimEnd();
                    factor = size;
                    break;
                }
            }
        }

        if (!double.TryParse(digits, NumberStyles.Float, CultureInfo.InvariantCulture, out double number) || !double.IsFinite(number))
        {
            string? hint = Unit switch
            {
                "ms" or "s" => "Valid units for this parameter are \"us\", \"ms\", \"s\", \"min\", \"h\", and \"d\".",
                "kB" => "Valid units for this parameter are \"B\", \"kB\", \"MB\", \"GB\", and \"TB\".",
                _ => null,
            };
            throw Bad(text, hint);
        }

        number *= factor;
        if (wholeOnly)
        {
            number = Math.Round(number);
        }

        if (number < Min || number > Max)
        {
            string unit = Unit is null ? "" : " " + Unit;
            throw new DbException(
                SqlStates.InvalidParameterValue,
                string.Create(CultureInfo.InvariantCulture, $"{number}{unit} is outside the valid range for parameter \"{Name}\" ({Min}{unit} .. {Max}{unit})"));
        }

        return number.ToString(CultureInfo.InvariantCulture);
    }

    private string Special(string text) => Name switch
    {
        "TimeZone" => SessionTimeZone.TryFind(text, isSetting: true)?.Name ?? throw Bad(text, null),
        "default_text_search_config" => "pg_catalog." + (SearchConfiguration.Find(text)?.Name ?? throw Bad(text, null)),
        "client_encoding" => text.Length == 0 ? Default : ClientEncoding.Get(text).Name,
        "DateStyle" => DateStyles.Normalize(text, TypeContext.Default) ?? throw Bad(text, null),
        _ => text,
    };

    private DbException Bad(string text, string? hint) =>
        new(SqlStates.InvalidParameterValue, $"invalid value for parameter \"{Name}\": \"{text}\"", hint: hint);
}
