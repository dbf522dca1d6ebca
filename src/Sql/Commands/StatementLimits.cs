using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql.Commands;

/// <summary>
/// Works out <c>sql_motion_row_max</c> and <c>sql_vdbe_opcode_max</c> for a statement. The statement's option comes first,
/// then the session's setting, then the cluster's. A value that is still at its default limits nothing.
/// </summary>
internal sealed class StatementLimits(SessionSettings settings, ICommandTransaction transaction, bool isAdminSocket)
{
    private readonly SettingWatch ofLimits = settings.Watch(StatementOptions.OpcodeMax, StatementOptions.MotionRowMax);

    /// <summary>The limits of statements without options, and the catalog that they were worked out from.</summary>
    private (CatalogState? Catalog, long Steps, MotionLimit Motion) usual;

    public (long Max, bool IsWished) LimitOf(string name, Statement statement, Datum[] parameters)
    {
        if (StatementOptions.Limit(name, statement, parameters) is { } own)
        {
            return (own, true);
        }

        // Backups and restores read whole tables through sessions like the admin console's.
        bool isExempt = isAdminSocket && name == StatementOptions.OpcodeMax;
        long standard = SystemParameter.Find(name).DefaultValue.AsInt;
        long ofSession = long.Parse(settings.Get(name), CultureInfo.InvariantCulture);
        long max = ofSession != standard || isExempt ? ofSession : transaction.Catalog.Config.Integer(name);
        return (max, max != standard);
    }

    public MotionLimit MotionLimitOf(Statement statement, Datum[] parameters)
    {
        (long max, bool isWished) = LimitOf(StatementOptions.MotionRowMax, statement, parameters);
        return new MotionLimit(max, isWished);
    }

    /// <returns>The steps that one run of the plan may take, or 0 for any number; and its limit of moved rows.</returns>
    public (long Steps, MotionLimit Motion) Of(CachedPlan plan, Datum[] parameters)
    {
        bool isUsual = plan.Statement.OptionClause.Count == 0;
        if (isUsual && ofLimits.IsCurrent && ReferenceEquals(usual.Catalog, plan.Catalog))
        {
            return (usual.Steps, usual.Motion);
        }

        long steps = LimitOf(StatementOptions.OpcodeMax, plan.Statement, parameters) is (var max, true) ? max : 0;
        MotionLimit motion = MotionLimitOf(plan.Statement, parameters);
        if (isUsual)
        {
            (usual, ofLimits.IsCurrent) = ((plan.Catalog, steps, motion), true);
        }

        return (steps, motion);
    }

    /// <summary>
    /// Applies the statement's own row limit to what it inserts into sharded tables or returns from them. The option counts rows wherever
    /// they are, so one instance gives the same outcome as a larger cluster.
    /// </summary>
    public static StatementOutcome LimitRows(CachedPlan plan, Datum[] parameters, StatementOutcome outcome)
    {
        if (StatementOptions.Limit(StatementOptions.MotionRowMax, plan.Statement, parameters) is not { } max
            || !plan.Bound.Accesses.Any(access => access.Relation is TableDef { Distribution.Kind: DistributionKind.ShardedByColumns }))
        {
            return outcome;
        }

        var limit = new MotionLimit(max, IsWished: true);
        limit.Check(plan.Bound is BoundInsert ? outcome.AffectedRows : 0);
        return outcome.Rows is { } rows ? new StatementOutcome(null, outcome.AffectedRows, limit.Count(rows)) : outcome;
    }
}
