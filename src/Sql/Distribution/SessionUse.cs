using Picodata.Sql.Functions;
using Picodata.Sql.Plans;

namespace Picodata.Sql;

/// <summary>
/// Tells from a plan whether a run may ask for its client's own session. A run finds that out only when it calls such a function, which
/// may be after it has sent rows. A wrong "yes" costs only time.
/// </summary>
internal static class SessionUse
{
    public static bool MayComeFrom(FunctionDef? function) => function switch
    {
        { StoredCall: not null } => true,
        null or { Name: "pg_sleep" or "pg_has_role" } => false,
        { Name: "current_setting" or "set_config" or "set_limit" or "setseed" or "nextval" or "currval" or "lastval" or "setval" } => true,
        _ when FunctionTable.BuiltIn.OfCatalog.Contains(function) => true,
        { Volatility: Volatility.Immutable } => false,
        _ => function.Name.StartsWith("pg_", StringComparison.Ordinal) || function.Name.StartsWith("txid_", StringComparison.Ordinal)
            || LargeObjectFunctions.All.Contains(function),
    };

    public static bool MayComeFrom(BoundCall call) => call is { Function.Name: "current_setting", Arguments: [BoundConstant setting, ..] }
        ? !setting.Value.IsNull && !SettingDef.IsKnownEverywhere(setting.Value.AsText.ToLowerInvariant())
        : MayComeFrom(call.Function.Definition);

    /// <summary>True for the set-returning functions of a node. Its other calls are among its expressions.</summary>
    public static bool MayComeFrom(PlanNode node) => node switch
    {
        FunctionScanNode scan => scan.Functions.Any(source => MayComeFrom(source.SetReturning?.Definition)),
        ProjectSetNode sets => sets.Items.Any(item => MayComeFrom(item.Function?.Definition)),
        _ => false,
    };
}
