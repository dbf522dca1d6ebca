using System.Globalization;
using Picodata.Core;

namespace Picodata.Sql.Parsing;

/// <summary>The names that PostgreSQL and Picodata know in WITH (...) of tables and indexes. None has an effect here; a misspelt one is 22023.</summary>
internal static class StorageParameters
{
    private static readonly string[] OfVacuum =
    [
        "enabled", "vacuum_threshold", "vacuum_scale_factor", "vacuum_insert_threshold", "vacuum_insert_scale_factor", "analyze_threshold",
        "analyze_scale_factor", "vacuum_cost_delay", "vacuum_cost_limit", "freeze_min_age", "freeze_max_age", "freeze_table_age",
        "multixact_freeze_min_age", "multixact_freeze_max_age", "multixact_freeze_table_age",
    ];

    private static readonly string[] OfToast = [.. OfVacuum.Select(name => "autovacuum_" + name), "vacuum_index_cleanup", "vacuum_truncate", "log_autovacuum_min_duration"];

    private static readonly string[] OfVinyl = ["bloom_fpr", "page_size", "range_size", "run_count_per_level", "run_size_ratio", "compression_level"];

    private static readonly string[] OfTables =
        [.. OfToast, .. OfToast.Select(name => "toast." + name), .. OfVinyl, "fillfactor", "toast_tuple_target", "parallel_workers", "user_catalog_table", "oids"];

    private static readonly string[] OfIndexes =
    [
        .. OfVinyl, "fillfactor", "deduplicate_items", "vacuum_cleanup_index_scale_factor", "dimension", "distance", "hint",
        "fastupdate", "gin_pending_list_limit", "pages_per_range", "autosummarize", "buffering",
    ];

    public static void CheckTable(IReadOnlyList<(string Name, string? Value)> parameters) => Check(parameters, OfTables);

    public static void CheckIndex(IReadOnlyList<(string Name, string? Value)> parameters) => Check(parameters, OfIndexes);

    /// <summary>False for the parameters that only Picodata's indexes have. PostgreSQL could not load them from a dump.</summary>
    public static bool IsOfPostgres(string name) => !OfVinyl.Contains(name) && name is not ("dimension" or "distance" or "hint");

    /// <summary>The value of a boolean parameter; true when none is written.</summary>
    public static bool IsOn(string name, string? value) => value?.ToLowerInvariant() switch
    {
        null or "true" or "t" or "on" or "yes" or "1" => true,
        "false" or "f" or "off" or "no" or "0" => false,
        _ => throw new DbException(SqlStates.InvalidParameterValue, $"invalid value for boolean option \"{name}\": {value}"),
    };

    public static DbException Unknown(string name) => new(SqlStates.InvalidParameterValue, $"unrecognized parameter \"{name}\"");

    private static void Check(IReadOnlyList<(string Name, string? Value)> parameters, string[] known)
    {
        foreach ((string name, string? value) in parameters)
        {
            if (!known.Contains(name))
            {
                throw Unknown(name);
            }

            if (name == "oids" && IsOn(name, value))
            {
                throw new DbException(SqlStates.FeatureNotSupported, "tables declared WITH OIDS are not supported");
            }

            if (name == "fillfactor" && !(double.TryParse(value, CultureInfo.InvariantCulture, out double percent) && percent is >= 10 and <= 100))
            {
                throw new DbException(SqlStates.InvalidParameterValue, $"value {value} out of bounds for option \"fillfactor\"", "Valid values are between 10 and 100.");
            }
        }
    }
}
