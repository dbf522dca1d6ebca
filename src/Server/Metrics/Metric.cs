namespace Picodata.Server;

/// <summary>Prometheus' types.</summary>
internal enum MetricType
{
    Gauge,
    Counter,
    Histogram,
}

/// <summary>Which labels say whose a metric is. Picodata's names have them, and its dashboards ask for them.</summary>
internal enum MetricOwner
{
    /// <summary>None: the name is not Picodata's.</summary>
    None,

    /// <summary><c>instance_name</c>.</summary>
    Instance,

    /// <summary><c>instance_name</c>, <c>tier</c> and <c>replicaset</c>.</summary>
    Replicaset,
}

/// <summary>One row of <see cref="MetricTable"/>.</summary>
/// <param name="Labels">Names of its labels beside those of <paramref name="Owner"/>.</param>
internal sealed record Metric(string Name, MetricType Type, MetricOwner Owner, string Help, string[] Labels)
{
    /// <summary>Names of all its labels: the owner's come last.</summary>
    public string[] AllLabels { get; } = Owner switch
    {
        MetricOwner.Instance => [.. Labels, "instance_name"],
        MetricOwner.Replicaset => [.. Labels, "instance_name", "tier", "replicaset"],
        _ => Labels,
    };
}
