using Microsoft.AspNetCore.Connections;
using Picodata.Core;
using Prometheus;

namespace Picodata.Server;

/// <summary>
/// What <c>/metrics</c> shows, in Prometheus' text format. Names are Picodata's where it has one for the thing. Counters and histograms live as long as the process;
/// everything that is a state is measured anew for each scrape, so that nothing is shown of what is gone.
/// </summary>
internal sealed class InstanceMetrics
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    private readonly CollectorRegistry lasting = Prometheus.Metrics.NewCustomRegistry();
    private readonly Histogram acknowledged;
    private readonly Counter opened, closed;

    public InstanceMetrics()
    {
        DotNetStats.Register(lasting);
        MetricFactory make = Prometheus.Metrics.WithCustomRegistry(lasting);
        acknowledged = make.CreateHistogram(
            "pico_commit_duration_seconds", "From the beginning of the log's write to the acknowledgement by the in-sync set, for each batch of commits",
            new HistogramConfiguration { Buckets = Histogram.ExponentialBuckets(0.0001, 2, 16) });
        opened = make.CreateCounter("pico_pgproto_connections_opened_total", "PostgreSQL connections accepted");
        closed = make.CreateCounter("pico_pgproto_connections_closed_total", "PostgreSQL connections that have ended");
    }

    /// <summary>A batch of commits was acknowledged.</summary>
    public void Acknowledged(TimeSpan duration) => acknowledged.Observe(duration.TotalSeconds);

    /// <summary>Counts the connections that a door serves.</summary>
    public Func<ConnectionContext, Task> Counting(Func<ConnectionContext, Task> serve) => async connection =>
    {
        opened.Inc();
        try
        {
            await serve(connection);
        }
        finally
        {
            closed.Inc();
        }
    };

    /// <summary>Writes everything.</summary>
    /// <param name="measure">Fills in the states.</param>
    public async Task WriteAsync(Stream output, Action<Gauges> measure, CancellationToken cancel)
    {
        CollectorRegistry present = Prometheus.Metrics.NewCustomRegistry();
        measure(new Gauges(Prometheus.Metrics.WithCustomRegistry(present)));
        await lasting.CollectAndExportAsTextAsync(output, cancel);
        await present.CollectAndExportAsTextAsync(output, cancel);
    }
}

/// <summary>States of one scrape.</summary>
internal sealed class Gauges(MetricFactory make)
{
    public void Set(string name, string help, double value) => make.CreateGauge(name, help).Set(value);

    /// <summary>One series of several with the same labels.</summary>
    public void Set(string name, string help, double value, params (string Name, string Value)[] labels) =>
        make.CreateGauge(name, help, [.. labels.Select(label => label.Name)]).WithLabels([.. labels.Select(label => PlainText.Of(label.Value))]).Set(value);
}
