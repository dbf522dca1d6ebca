using System.Globalization;
using Picodata.Core;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;
using Picodata.Sql.Plans;
using Picodata.Sql.Types;

namespace Picodata.Sql.Commands;

/// <summary>Runs EXPLAIN: shows the plan of a statement and, with ANALYZE, the figures of a run.</summary>
internal sealed class ExplainCommand(
    IInstance instance, ICommandTransaction transaction, PendingNotices notices, IStatementRights rights, StatementLimits limits,
    IStatementPlans plans, IStatementRunner runner, IPreparedStatements prepared)
{
    public static readonly ResultColumn[] ExplainColumns = [new("QUERY PLAN", SqlType.Text)];

    private static readonly ResultColumn[] ExplainJsonColumns = [new("QUERY PLAN", SqlType.Json)];

    public static ResultColumn[] ColumnsOf(ExplainStatement explain) => ExplainText.IsJson(explain) ? ExplainJsonColumns : ExplainColumns;

    public async ValueTask<UtilityResult> RunAsync(ExplainStatement explain, string sql, Datum[] parameters)
    {
        PlannedStatement planned = ExplainTarget(explain.Target);
        if (!StatementKinds.IsData(planned.Statement))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "EXPLAIN of this statement is not supported", position: explain.Position);
        }

        if (explain.Facets.FirstOrDefault(facet => facet is { Name: "format", Value: "yaml" or "xml" }).Value is { } format)
        {
            notices.Tell($"FORMAT {format.ToUpperInvariant()} has no effect here: plans are given as text, or as JSON");
        }

        if (explain.Target is ExecuteStatement execute && (execute.Arguments.Count > 0 || explain.Has("analyze")))
        {
            parameters = await prepared.ArgumentsOfAsync(execute).ConfigureAwait(false);
        }

        SqlType?[] declared = planned.Declared.Length > 0 ? planned.Declared : new SqlType?[planned.Statement.ParameterCount];
        long start = instance.Time.GetTimestamp();
        CachedPlan plan = plans.MakePlan(planned.Statement, declared, transaction.Catalog);
        rights.Check(plan);
        double planning = instance.Time.GetElapsedTime(start).TotalMilliseconds;
        bool isTimed = explain.Facets.All(facet => facet.Name != "timing" || explain.Has("timing"));
        PlanStatistics? statistics = null;
        IReadOnlyList<PlaceFigures> places = [];
        double running = 0;
        if (explain.Has("analyze"))
        {
            statistics = new PlanStatistics(instance.Time) { ShowsTimes = isTimed };
            start = instance.Time.GetTimestamp();
            (plan, places) = await MeasureAsync(
                new PlannedStatement(planned.Statement, declared, null) { Plan = plan }, parameters, statistics).ConfigureAwait(false);
            running = instance.Time.GetElapsedTime(start).TotalMilliseconds;
        }

        TellWhatNeedsHome(plan);
        Statement target = explain.Target;
        int from = Math.Clamp(target.Position - 1, 0, sql.Length);
        var explained = new ExplainSettings(limits.LimitOf(StatementOptions.OpcodeMax, explain, parameters).Max,
            limits.MotionLimitOf(explain.OptionClause.Count > 0 ? explain : target, parameters).Max, sql[from..].TrimEnd(';', ' ', '\n'))
        {
            Local = instance.Shards is { } shards ? LocalOf(shards, parameters) : null,
            Times = statistics is not null && isTimed ? (planning, running) : null,
        };
        var lines = new List<string>(ExplainText.Lines(explain, plan.Bound, plan.Plan.Root, statistics, explained));
        if (statistics is not null && !ExplainText.IsJson(explain))
        {
            lines.AddRange(PlaceLines(places, isTimed));
            if (statistics.SpilledBytes > 0)
            {
                lines.Add(string.Create(CultureInfo.InvariantCulture, $"Temporary File: {statistics.SpilledBytes >> 10} kB"));
            }

            if (isTimed)
            {
                lines.Add(string.Create(CultureInfo.InvariantCulture, $"Planning Time: {planning:F3} ms"));
                lines.Add(string.Create(CultureInfo.InvariantCulture, $"Execution Time: {running:F3} ms"));
            }
        }

        return new UtilityResult("EXPLAIN", ColumnsOf(explain), lines.ConvertAll(line => new[] { Datum.Text(line) }));
    }

    /// <summary>Describes the parts of a statement that run on other replicasets.</summary>
    public LocalStatements LocalOf(IShards shards, Datum[] parameters) => new(
        fragment => instance.PlanFragment(
            transaction.Catalog.Catalog, fragment.Sql, [.. fragment.Parameters.Select(parameter => parameter.Type)],
            fragment.Brought, fragment.Exchanged),
        scans => SpreadAccesses.Of(scans, parameters) is { } accesses
            ? (shards.PlacesOf(null, accesses).Count,
                shards.PlacesOf(null, accesses.ConvertAll(access => access with { Bucket = SpreadTable.AllBuckets })).Count)
            : null);

    /// <summary>What the statement read at each replicaset, when there was more than one to ask.</summary>
    private static IEnumerable<string> PlaceLines(IReadOnlyList<PlaceFigures> places, bool isTimed) =>
        places.Count == 0 ? [] : ["Replicasets:", .. places.Select(place => PlaceLine(place, isTimed))];

    private static string PlaceLine(PlaceFigures place, bool isTimed)
    {
        string time = isTimed ? string.Create(CultureInfo.InvariantCulture, $" time={place.Time.TotalMilliseconds:F3} ms") : "";
        return string.Create(
            CultureInfo.InvariantCulture, $"  {place.Replicaset}: rows={place.Rows} bytes={place.Bytes} sent={place.Sent}{time}");
    }

    /// <summary>Uses notices, so that the plan keeps the form that programs parse.</summary>
    private void TellWhatNeedsHome(CachedPlan plan)
    {
        if (instance.Shards is not { } shards)
        {
            return;
        }

        IEnumerable<Relation> used = plan.Bound.AllAccesses.Select(access => access.Relation);
        SpreadObstacle[] unspread = [.. SpreadObstacle.Among(used, transaction.Catalog.Catalog, shards.SpreadsTier)];
        foreach (SpreadObstacle obstacle in unspread)
        {
            notices.Add(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, obstacle.Message, obstacle.Remedy);
        }

        // Nobody expects a query of the catalog alone to run elsewhere.
        if (unspread.Length == 0 && plan.Obstacle is { } home
            && used.Any(relation => relation is TableDef table && (table.Spread is not null || KeyedPlan.IsCopied(table))
                && (table.Replicaset is not null || shards.SpreadsTier(table.Tier))))
        {
            notices.Add(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, home.Message, home.Remedy);
        }
    }

    private PlannedStatement ExplainTarget(Statement target) => target switch
    {
        ExecuteStatement execute => prepared.TargetOf(execute),
        DeclareCursorStatement declare => new PlannedStatement(declare.Query, [], null),
        CreateTableStatement { AsExecute: not null } => throw Refusals.Unsupported("EXPLAIN of CREATE TABLE AS EXECUTE", null),
        CreateTableStatement { AsQuery: { } query } => new PlannedStatement(new QueryStatement(query), [], null),
        _ => new PlannedStatement(target, [], null),
    };

    /// <summary>Runs a statement to collect its figures. Returns the plan that ran.</summary>
    private async ValueTask<(CachedPlan Plan, IReadOnlyList<PlaceFigures> Places)> MeasureAsync(
        PlannedStatement planned, Datum[] parameters, PlanStatistics statistics)
    {
        using IOpenStatement open = await runner.OpenAsync(planned, parameters, statistics);
        while (open.Rows?.MoveNext() == true)
        {
            // The rows are only counted.
        }

        open.ReleaseRows();
        (CachedPlan, IReadOnlyList<PlaceFigures>) measured = (open.Plan, transaction.Elsewhere?.Figures ?? []);
        open.Complete();
        return measured;
    }
}
