using Microsoft.AspNetCore.Connections;
using Picodata.Core;
using Picodata.Sharding;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// What <c>/metrics</c> shows, in Prometheus' text format (<see cref="MetricTable"/>). Counters and histograms live as long as the process, and are plain atomic numbers until somebody asks.
/// Everything that is a state is measured anew for each scrape, so that nothing is shown of what is gone.
/// </summary>
internal sealed class InstanceMetrics
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>From 0.1 ms, each bound twice the one before.</summary>
    private readonly DurationHistogram acknowledged = new(Doubling(TimeSpan.FromMicroseconds(100), 16));

    private readonly Counter opened = new(), closed = new();

    public SqlCounters Sql { get; } = new();

    public BranchCounters Branches { get; } = new();

    public PeerCounters Peers { get; } = new();

    public Counter GovernorSteps { get; } = new();

    public Counter TraceFailures { get; } = new();

    /// <summary>A batch of commits was acknowledged.</summary>
    public void Acknowledged(TimeSpan duration) => acknowledged.Observe(duration);

    /// <summary>Counts the connections that a door serves.</summary>
    public Func<ConnectionContext, Task> Counting(Func<ConnectionContext, Task> serve) => async connection =>
    {
        opened.Add();
        try
        {
            await serve(connection);
        }
        finally
        {
            closed.Add();
        }
    };

    /// <summary>Writes everything.</summary>
    /// <param name="measure">Fills in the states.</param>
    public async Task WriteAsync(Stream output, Action<Scrape> measure, CancellationToken cancel)
    {
        var scrape = new Scrape();
        ProcessGauges.Measure(scrape);
        scrape.Set("pico_commit_duration_seconds", acknowledged);
        scrape.Set("pico_pgproto_connections_closed_total", closed.Value);
        scrape.Set("pico_pgproto_connections_opened_total", opened.Value);
        scrape.Set("pico_governor_changes_total", GovernorSteps.Value);
        scrape.Set("pico_trace_export_failures_total", TraceFailures.Value);
        SqlGauges.Measure(scrape, Sql, Branches);
        MeasurePeers(scrape);
        measure(scrape);
        await output.WriteAsync(await PrometheusText.WriteAsync(scrape), cancel);
    }

    private static TimeSpan[] Doubling(TimeSpan first, int count)
    {
        var bounds = new TimeSpan[count];
        for (int i = 0; i < count; i++)
        {
            bounds[i] = TimeSpan.FromTicks(first.Ticks << i);
        }

        return bounds;
    }

    private void MeasurePeers(Scrape scrape)
    {
        // ends are read before beginnings, so that no difference is negative
        (long ended, long answered) = (Peers.Closed.Value, Peers.Answered.Value);
        (long accepted, long requests) = (Peers.Accepted.Value, Peers.Requests.Value);
        scrape.Set("tnt_net_connections_total", accepted);
        scrape.Set("tnt_net_connections_current", accepted - ended);
        scrape.Set("tnt_net_received_total", Peers.Received.Value);
        scrape.Set("tnt_net_sent_total", Peers.Sent.Value);
        scrape.Set("tnt_net_requests_total", requests);
        scrape.Set("tnt_net_requests_current", requests - answered);
        scrape.Set("tnt_net_requests_in_progress_total", requests);
        scrape.Set("tnt_net_requests_in_progress_current", requests - answered);
        foreach ((string procedure, PeerCounters.Calls calls) in Peers.Made)
        {
            scrape.Set("pico_rpc_request_errors_total", calls.Failures.Value, procedure);
            scrape.Set("pico_rpc_request_total", calls.Durations.Count, procedure);
            scrape.Set("pico_rpc_request_duration", calls.Durations, procedure);
        }
    }
}
