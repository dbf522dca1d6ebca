using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Http;

namespace Picodata.Plugins;

/// <summary>The instance that a service runs on, at one point in time.</summary>
public sealed record InstanceFacts
{
    /// <summary>The instance's name.</summary>
    public required string Name { get; init; }

    /// <summary>The instance's UUID.</summary>
    public required Guid Uuid { get; init; }

    /// <summary>The name of its replicaset.</summary>
    public required string Replicaset { get; init; }

    /// <summary>The name of its tier.</summary>
    public required string Tier { get; init; }

    /// <summary>The cluster's UUID.</summary>
    public required Guid ClusterUuid { get; init; }

    /// <summary>The version of Picodata.NET.</summary>
    public required string ServerVersion { get; init; }

    /// <summary>It is the primary of its replicaset. This is no lock: two instances can briefly both believe it.</summary>
    public required bool IsPrimary { get; init; }

    /// <summary>It leads the cluster. This is no lock either.</summary>
    public required bool IsClusterLeader { get; init; }
}

/// <summary>A running service's place in its instance. All that it registers here ends with the service. Thread-safe.</summary>
public interface IServiceContext
{
    /// <summary>The plugin's name.</summary>
    string Plugin { get; }

    /// <summary>The plugin's version.</summary>
    string Version { get; }

    /// <summary>The service's name.</summary>
    string Service { get; }

    /// <summary>The current facts of this instance.</summary>
    InstanceFacts Instance { get; }

    /// <summary>Answers the calls of <see cref="IServiceCalls"/> to a path, which begins with a slash. Calls run side by side.</summary>
    void MapCall(string path, Func<ServiceCall, CancellationToken, Task<byte[]>> answer);

    /// <summary>
    /// Answers HTTP requests to <c>/plugins/PLUGIN</c> followed by <paramref name="template"/>, on the instance's HTTP port.
    /// The server checks no user for them: see <see cref="IUsers"/>.
    /// </summary>
    /// <param name="template">Such as <c>/notes/{id}</c>, without constraints.</param>
    void MapHttp(string method, [StringSyntax("Route")] string template, RequestDelegate answer);

    /// <summary>
    /// Serves the connections of the listener that the instance's configuration gives this service. A connection is closed when
    /// <paramref name="serve"/> ends. Its token is cancelled when the service is about to stop or to be replaced by another version.
    /// </summary>
    /// <returns>False when this instance has no enabled listener for the service.</returns>
    bool Listen(Func<IPluginConnection, CancellationToken, Task> serve);

    /// <summary>
    /// Runs work in the background, once the service is enabled everywhere. Its token is cancelled before the service stops.
    /// A job that throws poisons the service, and is run again after a pause.
    /// </summary>
    /// <param name="name">For the log and for <see cref="CancelJobsAsync"/>. Several jobs may have the same.</param>
    void StartJob(string name, Func<CancellationToken, Task> work);

    /// <summary>Cancels the jobs of this name, and waits for their end.</summary>
    Task CancelJobsAsync(string name, CancellationToken cancellationToken);
}
