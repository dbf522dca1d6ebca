using Picodata.Core;

namespace Picodata.Server;

/// <summary>The values of one request for <c>/metrics</c>. Names are those of <see cref="MetricTable"/>; labels are given by their values, in the table's order.</summary>
internal sealed class Scrape
{
    private readonly List<(Metric Metric, string[] Labels, double Value)> numbers = [];
    private readonly List<(Metric Metric, string[] Labels, DurationHistogram Value)> histograms = [];

    /// <summary>For the labels of <see cref="MetricOwner"/>. Empty while the instance has no place in a cluster.</summary>
    public (string Name, string Tier, string Replicaset) Instance { get; set; } = ("", "", "");

    /// <summary>Series of gauges and counters, with values for <see cref="Metric.AllLabels"/>.</summary>
    public ILookup<Metric, (string[] Labels, double Value)> Numbers => BySeries(numbers);

    /// <summary>Series of histograms, with values for <see cref="Metric.AllLabels"/>.</summary>
    public ILookup<Metric, (string[] Labels, DurationHistogram Value)> Histograms => BySeries(histograms);

    public void Set(string name, double value, params string[] labels) => numbers.Add((Find(name, labels, isHistogram: false), labels, value));

    public void Set(string name, DurationHistogram value, params string[] labels) => histograms.Add((Find(name, labels, isHistogram: true), labels, value));

    private static Metric Find(string name, string[] labels, bool isHistogram) =>
        MetricTable.ByName.TryGetValue(name, out Metric? metric) && metric.Labels.Length == labels.Length && (metric.Type == MetricType.Histogram) == isHistogram
            ? metric
            : throw new ArgumentException($"the table has no such metric as {name} with {labels.Length} labels", nameof(name));

    private ILookup<Metric, (string[] Labels, T Value)> BySeries<T>(List<(Metric Metric, string[] Labels, T Value)> series) =>
        series.ToLookup(one => one.Metric, one => (Complete(one.Metric, one.Labels), one.Value));

    private string[] Complete(Metric metric, string[] labels) =>
        [.. labels.Concat([Instance.Name, Instance.Tier, Instance.Replicaset]).Take(metric.AllLabels.Length).Select(PlainText.Distinct)];
}
