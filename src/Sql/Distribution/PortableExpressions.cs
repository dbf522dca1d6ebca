using System.Collections.Frozen;
using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql;

/// <summary>Tells expressions that any instance can compute for a session, given its user, its settings and the definitions.</summary>
internal static class PortableExpressions
{
    /// <summary>Functions that are not immutable, and need no more than that, a clock or chance.</summary>
    private static readonly FrozenSet<string> Names = FrozenSet.Create(
        StringComparer.Ordinal,
        "now", "transaction_timestamp", "statement_timestamp", "clock_timestamp", "current_timestamp", "current_date", "current_time", "localtimestamp", "localtime",
        "age", "date_part", "date_trunc", "extract", "timezone", "to_char", "to_date", "to_timestamp",
        "concat", "concat_ws", "format", "array_to_string",
        "to_json", "to_jsonb", "row_to_json", "json_build_object", "jsonb_build_object", "json_build_array", "jsonb_build_array", "json_agg", "jsonb_agg",
        "current_user", "current_role", "session_user", "gen_random_uuid", "pg_trigger_depth");

    /// <summary>A stored function is judged while it runs, by each of its expressions and statements.</summary>
    public static bool IsPortable(ResolvedFunction function) => function.Definition.Stored is not null || function.Volatility switch
    {
        Volatility.Immutable => true,
        Volatility.Stable when function.Definition.IsOperator => true,
        _ => Names.Contains(function.Name),
    };

    /// <summary>Of one node of an expression, without its operands.</summary>
    public static bool IsPortableStep(BoundExpression step) => !step.Type.IsObjectReference && step switch
    {
        BoundConstant or BoundParameter or BoundSlot or BoundExecParameter or BoundLocal or BoundRelabel or BoundCast => true,
        BoundComparison or BoundDistinctFrom or BoundAnd or BoundOr or BoundNot or BoundIsNull or BoundIsBool or BoundInList or BoundQuantified => true,
        BoundCase or BoundCoalesce or BoundGreatest or BoundNullIf or BoundArray or BoundSubscript or BoundRow or BoundField => true,

        // the user's own settings travel with the statement; some of the others describe the instance
        BoundCall { Function: { Name: "current_setting", Definition.Stored: null }, Arguments: [BoundConstant { Value: { Kind: DatumKind.Text } name }, ..] } => name.AsText.Contains('.'),
        BoundCall call => IsPortable(call.Function),
        _ => false,
    };
}
