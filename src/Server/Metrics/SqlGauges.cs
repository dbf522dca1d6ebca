using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>The counts of SQL under Picodata's names. Its router is the instance that runs a session, its storage the owner of a spread table's rows.</summary>
internal static class SqlGauges
{
    private static readonly (string Name, SqlEvent Event, string[] Labels)[] Events =
    [
        ("pico_router_cache_hits_total", SqlEvent.PlanFound, []),
        ("pico_router_cache_misses_total", SqlEvent.PlanMade, []),
        ("pico_router_cache_statements_evicted_total", SqlEvent.PlanEvicted, []),
        ("pico_router_cache_statements_added_total", SqlEvent.PlanAdded, []),
        ("pico_storage_cache_hits_total", SqlEvent.FragmentFound, ["dql", "1st"]),
        ("pico_storage_cache_misses_total", SqlEvent.FragmentMissed, ["dql", "1st", "true"]),
        ("pico_storage_cache_misses_total", SqlEvent.FragmentStale, ["dql", "1st", "stale"]),
        ("pico_storage_cache_statements_evicted_total", SqlEvent.FragmentEvicted, []),
        ("pico_storage_cache_statements_added_total", SqlEvent.FragmentAdded, []),
        ("pico_pgproto_statements_closed_total", SqlEvent.StatementClosed, []),
        ("pico_pgproto_statements_opened_total", SqlEvent.StatementOpened, []),
        ("pico_pgproto_portals_closed_total", SqlEvent.PortalClosed, []),
        ("pico_pgproto_portals_opened_total", SqlEvent.PortalOpened, []),
        ("pico_sql_global_dml_query_total", SqlEvent.GlobalWrite, []),
        ("pico_sql_direct_statements_total", SqlEvent.DirectRun, []),
        ("pico_sql_direct_blocks_total", SqlEvent.DirectBlock, []),
        ("pico_sql_wide_blocks_total", SqlEvent.WideBlock, []),
        ("pico_sql_blocks_taken_over_total", SqlEvent.BlockTakenOver, []),
        ("pico_sql_replicas_read_total", SqlEvent.ReplicaRead, []),
    ];

    public static void Measure(Scrape scrape, SqlCounters sql, BranchCounters branches)
    {
        scrape.Set("pico_prepared_xacts", sql.CountPrepared?.Invoke() ?? 0);

        // what has ended is read before what has begun, so that their difference is never negative
        foreach ((string name, SqlEvent what, string[] labels) in Events)
        {
            scrape.Set(name, sql[what], labels);
        }

        foreach (HomeReason reason in Enum.GetValues<HomeReason>())
        {
            scrape.Set("pico_sql_home_transactions_total", sql[reason], HomeReasons.NameOf(reason));
        }

        DurationHistogram failed = MeasureResult(scrape, sql, branches, hasFailed: true);
        var all = DurationHistogram.Merge(failed, MeasureResult(scrape, sql, branches, hasFailed: false));
        scrape.Set("pico_sql_query_total", all.Count);
        scrape.Set("pico_sql_query_errors_total", failed.Count);
        scrape.Set("pico_sql_query_duration", all);
    }

    /// <summary>Gives the durations of all statements with this result.</summary>
    private static DurationHistogram MeasureResult(Scrape scrape, SqlCounters sql, BranchCounters branches, bool hasFailed)
    {
        List<DurationHistogram> parts = [sql.Durations(StatementSort.Other, hasFailed)];
        foreach (bool writes in (bool[])[false, true])
        {
            string[] labels = [writes ? "dml" : "dql", hasFailed ? "err" : "ok"];
            DurationHistogram local = sql.Durations(writes ? StatementSort.LocalWrite : StatementSort.LocalRead, hasFailed), served = branches.Durations(writes, hasFailed);
            scrape.Set("pico_sql_local_query_total", local.Count, labels);
            scrape.Set("pico_sql_local_query_duration", local, labels);
            scrape.Set("pico_storage_1st_requests_total", served.Count, labels);
            scrape.Set("pico_sql_storage_query_duration", served, labels);
            parts.Add(local);
        }

        return DurationHistogram.Merge(parts);
    }
}
