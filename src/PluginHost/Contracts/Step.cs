using System.Text.Json.Serialization;
using Picodata.Sql;

namespace Picodata.PluginHost;

[JsonConverter(typeof(JsonStringEnumConverter<StepKind>))]
public enum StepKind
{
    /// <summary>To any instance: the digest of a version in its share directory.</summary>
    Describe,

    /// <summary>The same, with the files.</summary>
    Fetch,

    /// <summary>To any instance: start the services that a state adds, without giving them work.</summary>
    Try,

    /// <summary>To any instance: the state is committed, so give the new services the work of the old ones.</summary>
    Switch,

    /// <summary>To any instance: the statement is over, so stop what the committed state does not have.</summary>
    Settle,

    /// <summary>To the home's primary: its generation, and the statement that it is running.</summary>
    Status,

    /// <summary>To the home's primary: the services that an instance runs.</summary>
    Routes,
}

/// <summary>A message between the plugin hosts of two instances (docs/internals/plugins.md).</summary>
public sealed record Step(StepKind Kind)
{
    /// <summary>Names one run of a statement.</summary>
    public Guid Operation { get; init; }

    /// <summary>The receiver first waits until its own rows have this generation.</summary>
    public long Generation { get; init; }

    public PluginId? Plugin { get; init; }

    public PluginState? State { get; init; }

    public string? Instance { get; init; }

    public IReadOnlyList<RouteRow> Routes { get; init; } = [];
}

public sealed record StepAnswer
{
    public static StepAnswer Done { get; } = new();

    public string? Error { get; init; }

    public string? Warning { get; init; }

    /// <summary>Null when the instance does not have the version.</summary>
    public string? Digest { get; init; }

    public byte[]? Package { get; init; }

    public long Generation { get; init; }

    public Guid Operation { get; init; }

    public bool IsStandbyCluster { get; init; }
}
