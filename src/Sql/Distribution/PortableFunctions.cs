using System.Collections.Frozen;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Tells the built-in functions that a user's aggregate may call. Its fragments run without the session.</summary>
internal static class PortableFunctions
{
    /// <summary>Functions that are not immutable, and need only the user, the settings, a clock or chance.</summary>
    private static readonly FrozenSet<string> Names = FrozenSet.Create(
        StringComparer.Ordinal,
        "now", "transaction_timestamp", "statement_timestamp", "clock_timestamp", "current_timestamp", "current_date", "current_time",
        "localtimestamp", "localtime", "age", "date_part", "date_trunc", "extract", "timezone", "to_char", "to_date", "to_timestamp",
        "concat", "concat_ws", "format", "array_to_string", "to_json", "to_jsonb", "row_to_json", "json_build_object",
        "jsonb_build_object", "json_build_array", "jsonb_build_array", "json_agg", "jsonb_agg",
        "current_user", "current_role", "session_user", "gen_random_uuid", "pg_trigger_depth");

    public static bool Include(ResolvedFunction function) => function.Volatility == Volatility.Immutable || Names.Contains(function.Name);
}
