using System.Diagnostics.Metrics;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using OpenTelemetry;
using OpenTelemetry.Exporter;
using OpenTelemetry.Metrics;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// A <see cref="Scrape"/> in Prometheus' text format, by OpenTelemetry's exporter. The library is set up for one scrape and dropped behind it: an instance that nobody watches never loads it,
/// and the series of tables and replicas that are gone take no room in it.
///
/// Histograms are written here. The library takes none that is counted already, and its own ones lock at each duration.
/// </summary>
internal static partial class PrometheusText
{
    private static long scrapes;

    public static async Task<byte[]> WriteAsync(Scrape scrape) =>
        Encoding.UTF8.GetBytes(Histograms(scrape) + await ExportAsync(scrape.Numbers));

    /// <summary>A name that no other meter has. It keeps apart what different providers collect.</summary>
    public static string NewMeterName() => $"Picodata.Scrape{Interlocked.Increment(ref scrapes)}";

    /// <summary>Collects the instruments of the meters with this name.</summary>
    public static MeterProvider Collect(string meterName, Func<Instrument, MetricStreamConfiguration> view) => Sdk.CreateMeterProviderBuilder()
        .ConfigureServices(static services => services.AddSingleton<IConfiguration>(new ConfigurationBuilder().Build())) // OTEL_ variables are not meant for this
        .AddMeter(meterName)
        .AddView(view)
        .AddPrometheusExporter(static options =>
        {
            options.TranslationStrategy = PrometheusAspNetCoreTranslationStrategy.UnderscoreEscapingWithoutSuffixes;
            (options.ScopeInfoEnabled, options.TargetInfoEnabled, options.ScrapeResponseCacheDurationMilliseconds) = (false, false, 0);
        })
        .Build();

    /// <summary>The text of all that a provider has collected.</summary>
    public static async Task<string> ReadAsync(MeterProvider provider)
    {
        // a request without headers gets the plain format, in which the histograms are too
        using var text = new MemoryStream();
        await using ServiceProvider none = new ServiceCollection().BuildServiceProvider();
        var request = new DefaultHttpContext { Response = { Body = text } };
        await new ApplicationBuilder(none).UseOpenTelemetryPrometheusScrapingEndpoint(provider, static _ => true, null, null, null).Build()(request);

        // the library gives empty braces to a series without labels; scripts look for the name and a blank
        return request.Response.StatusCode == StatusCodes.Status200OK
            ? EmptyLabels().Replace(Encoding.UTF8.GetString(text.GetBuffer(), 0, (int)text.Length), "$1")
            : throw new InvalidOperationException($"the exporter of metrics has answered with {request.Response.StatusCode}");
    }

    private static async Task<string> ExportAsync(ILookup<Metric, (string[] Labels, double Value)> numbers)
    {
        using var meter = new Meter(NewMeterName());
        using MeterProvider provider = Collect(
            meter.Name,
            instrument => new MetricStreamConfiguration { CardinalityLimit = numbers[MetricTable.ByName[instrument.Name]].Count() });
        foreach (IGrouping<Metric, (string[] Labels, double Value)> series in numbers)
        {
            Metric metric = series.Key;
            IEnumerable<Measurement<double>> Observe() => series.Select(one => new Measurement<double>(one.Value, metric.AllLabels.Zip(one.Labels, KeyValuePair.Create<string, object?>)));
            _ = metric.Type == MetricType.Counter
                ? (Instrument)meter.CreateObservableCounter(metric.Name, Observe, description: metric.Help)
                : meter.CreateObservableGauge(metric.Name, Observe, description: metric.Help);
        }

        return await ReadAsync(provider);
    }

    private static string Histograms(Scrape scrape)
    {
        var text = new StringBuilder();
        CultureInfo plain = CultureInfo.InvariantCulture;
        foreach (IGrouping<Metric, (string[] Labels, DurationHistogram Value)> series in scrape.Histograms)
        {
            string name = series.Key.Name;
            text.Append(plain, $"# HELP {name} {series.Key.Help}\n# TYPE {name} histogram\n");
            foreach ((string[] values, DurationHistogram histogram) in series)
            {
                string[] labels = [.. series.Key.AllLabels.Zip(values, (label, value) => $"{label}=\"{value.Replace("\\", "\\\\").Replace("\"", "\\\"")}\"")];
                long count = 0;
                for (int bucket = 0; bucket <= histogram.Bounds.Count; bucket++)
                {
                    count += histogram[bucket];
                    string bound = bucket < histogram.Bounds.Count ? histogram.Bounds[bucket].TotalSeconds.ToString(plain) : "+Inf";
                    text.Append(plain, $"{name}_bucket{Braced([.. labels, $"le=\"{bound}\""])} {count}\n");
                }

                text.Append(plain, $"{name}_sum{Braced(labels)} {histogram.Sum.TotalSeconds}\n{name}_count{Braced(labels)} {count}\n");
            }
        }

        return text.ToString();
    }

    private static string Braced(string[] labels) => labels.Length == 0 ? "" : $"{{{string.Join(',', labels)}}}";

    [GeneratedRegex(@"^(\w+)\{\}", RegexOptions.Multiline)]
    private static partial Regex EmptyLabels();
}
