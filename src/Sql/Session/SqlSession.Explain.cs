using System.Globalization;
using Picodata.Core;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;
using Picodata.Sql.Execution;
using Picodata.Sql.Parsing;

namespace Picodata.Sql;

/// <summary>EXPLAIN: what a statement means, how it would be run, and, with ANALYZE, how it was.</summary>
public sealed partial class SqlSession
{
    private static readonly ResultColumn[] ExplainColumns = [new("QUERY PLAN", SqlType.Text)], ExplainJsonColumns = [new("QUERY PLAN", SqlType.Json)];

    private static ResultColumn[] ColumnsOf(ExplainStatement explain) => ExplainText.IsJson(explain) ? ExplainJsonColumns : ExplainColumns;

    private async ValueTask<UtilityResult> ExplainAsync(ExplainStatement explain, string sql, Datum[] parameters)
    {
        PlannedStatement planned = ExplainTarget(explain.Target);
        if (!IsData(planned.Statement))
        {
            throw new DbException(SqlStates.FeatureNotSupported, "EXPLAIN of this statement is not supported", position: explain.Position);
        }

        if (explain.Facets.FirstOrDefault(facet => facet is { Name: "format", Value: "yaml" or "xml" }).Value is { } format)
        {
            AddNotice(NoticeSeverity.Notice, SqlStates.SuccessfulCompletion, $"FORMAT {format.ToUpperInvariant()} has no effect here: plans are given as text, or as JSON");
        }

        if (explain.Target is ExecuteStatement execute && (execute.Arguments.Count > 0 || explain.Has("analyze")))
        {
            parameters = Arguments(execute.Arguments, FindStatement(execute.Name).ParameterTypes, $"prepared statement \"{execute.Name}\"");
        }

        SqlType?[] declared = planned.Declared.Length > 0 ? planned.Declared : new SqlType?[planned.Statement.ParameterCount];
        long start = engine.Time.GetTimestamp();
        CachedPlan plan = MakePlan(planned.Statement, declared, Catalog);
        CheckAccess(plan);
        double planning = engine.Time.GetElapsedTime(start).TotalMilliseconds;
        PlanStatistics? statistics = null;
        IReadOnlyList<PlaceFigures> places = [];
        double running = 0;
        if (explain.Has("analyze"))
        {
            statistics = new PlanStatistics(engine.Time);
            start = engine.Time.GetTimestamp();
            (plan, places) = await MeasureAsync(new PlannedStatement(planned.Statement, declared, null) { Plan = plan }, parameters, statistics).ConfigureAwait(false);
            running = engine.Time.GetElapsedTime(start).TotalMilliseconds;
        }

        Statement target = explain.Target;
        int from = Math.Clamp(target.Position - 1, 0, sql.Length);
        bool isTimed = explain.Facets.All(facet => facet.Name != "timing" || explain.Has("timing"));
        var explained = new ExplainSettings(LimitOf(StatementOptions.OpcodeMax, explain, parameters).Max, MotionLimitOf(explain.OptionClause.Count > 0 ? explain : target, parameters).Max, sql[from..].TrimEnd(';', ' ', '\n'))
        {
            Local = engine.Options.Shards is { } shards ? LocalOf(shards, parameters) : null,
            Times = statistics is not null && isTimed ? (planning, running) : null,
        };
        var lines = new List<string>(ExplainText.Lines(explain, plan.Bound, plan.Plan.Root, statistics, explained));
        if (statistics is not null && !ExplainText.IsJson(explain))
        {
            lines.AddRange(PlaceLines(places, isTimed));
            if (isTimed)
            {
                lines.Add(string.Create(CultureInfo.InvariantCulture, $"Planning Time: {planning:F3} ms"));
                lines.Add(string.Create(CultureInfo.InvariantCulture, $"Execution Time: {running:F3} ms"));
            }
        }

        return new UtilityResult("EXPLAIN", ColumnsOf(explain), lines.ConvertAll(line => new[] { Datum.Text(line) }));
    }

    /// <summary>What the statement read at each replicaset, when there was more than one to ask.</summary>
    private static IEnumerable<string> PlaceLines(IReadOnlyList<PlaceFigures> places, bool isTimed) => places.Count == 0 ? [] :
    [
        "Replicasets:",
        .. places.Select(place => string.Create(CultureInfo.InvariantCulture, $"  {place.Replicaset}: rows={place.Rows} bytes={place.Bytes} sent={place.Sent}{(isTimed ? $" time={place.Time.TotalMilliseconds:F3} ms" : "")}")),
    ];

    private LocalStatements LocalOf(IShards shards, Datum[] parameters) => new(
        fragment => engine.PlanFragment(Catalog.Catalog, fragment.Sql, [.. fragment.Parameters.Select(parameter => parameter.Type)], fragment.Brought, fragment.Exchanged),
        scans => SpreadAccesses.Of(scans, parameters) is { } accesses
            ? (shards.PlacesOf(transaction.Ensure(), accesses).Count, shards.PlacesOf(transaction.Ensure(), [.. accesses.Select(access => access with { Key = default })]).Count)
            : null);

    private PlannedStatement ExplainTarget(Statement target) => target switch
    {
        ExecuteStatement execute => FindStatement(execute.Name).Planned,
        DeclareCursorStatement declare => new PlannedStatement(declare.Query, [], null),
        CreateTableStatement { AsQuery: { } query } => new PlannedStatement(new QueryStatement(query), [], null),
        _ => new PlannedStatement(target, [], null),
    };

    /// <summary>Runs a statement for its numbers; gives the plan that was run.</summary>
    private async ValueTask<(CachedPlan Plan, IReadOnlyList<PlaceFigures> Places)> MeasureAsync(PlannedStatement planned, Datum[] parameters, PlanStatistics statistics)
    {
        var context = new ExecutionContext(transaction.Ensure(), evaluation, memory) { Statistics = statistics };
        (CachedPlan plan, StatementOutcome outcome) = await StartAsync(planned, parameters, context).ConfigureAwait(false);
        await ReachRows;
        using (RowSource? rows = outcome.Rows)
        {
            while (rows?.MoveNext() == true)
            {
                // only counted
            }
        }

        IReadOnlyList<PlaceFigures> places = transaction.Elsewhere?.Figures ?? [];
        transaction.EndStatement();
        return (plan, places);
    }
}
