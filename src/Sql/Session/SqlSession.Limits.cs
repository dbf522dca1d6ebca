using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>
/// <c>sql_motion_row_max</c> and <c>sql_vdbe_opcode_max</c>. A statement's option comes first, then the session's setting, then the cluster's.
/// A value that nobody has changed from its default limits nothing.
/// </summary>
public sealed partial class SqlSession
{
    /// <summary>The limit of statements without options, and what it was worked out from.</summary>
    private (int Settings, CatalogState? Catalog, long Steps) usualSteps;

    private (long Max, bool IsWished) LimitOf(string name, Statement statement, Datum[] parameters)
    {
        if (StatementOptions.Limit(name, statement, parameters) is { } own)
        {
            return (own, true);
        }

        // backups and restores read whole tables through sessions of the admin console's kind
        bool isExempt = options.IsAdminSocket && name == StatementOptions.OpcodeMax;
        long standard = SystemParameter.Find(name).DefaultValue.AsInt;
        long ofSession = long.Parse(settings.Get(name), CultureInfo.InvariantCulture);
        long max = ofSession != standard || isExempt ? ofSession : Catalog.Config.Integer(name);
        return (max, max != standard);
    }

    private MotionLimit MotionLimitOf(Statement statement, Datum[] parameters)
    {
        (long max, bool isWished) = LimitOf(StatementOptions.MotionRowMax, statement, parameters);
        return new MotionLimit(max, isWished);
    }

    /// <summary>Steps that one run of the plan may take; 0 for any number.</summary>
    private long StepLimitOf(CachedPlan plan, Datum[] parameters)
    {
        bool isUsual = plan.Statement.OptionClause.Count == 0;
        if (isUsual && usualSteps.Settings == settings.Version && ReferenceEquals(usualSteps.Catalog, plan.Catalog))
        {
            return usualSteps.Steps;
        }

        long steps = LimitOf(StatementOptions.OpcodeMax, plan.Statement, parameters) is (var max, true) ? max : 0;
        if (isUsual)
        {
            usualSteps = (settings.Version, plan.Catalog, steps);
        }

        return steps;
    }

    /// <summary>
    /// Rows that a statement inserts into sharded tables, or returns from them, would move in a larger cluster. Its own option
    /// counts them wherever they are, so that it has the same outcome on one instance.
    /// </summary>
    private static StatementOutcome LimitRows(CachedPlan plan, Datum[] parameters, StatementOutcome outcome)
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
