using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Plugins;
using Picodata.Sql;

namespace Picodata.PluginHost;

/// <summary>A bound port.</summary>
/// <param name="Encrypt">Does the TLS handshake of an accepted connection; null without TLS.</param>
public sealed record BoundPort(IConnectionListener Socket, Func<ConnectionContext, CancellationToken, Task<Stream>>? Encrypt);

/// <summary>The metrics of one service.</summary>
public interface IServiceMeters : IMeterFactory
{
    /// <summary>Appends them in Prometheus' text format.</summary>
    Task WriteAsync(Stream output, CancellationToken cancel);
}

/// <summary>What the instance lends to the plugin host. Thread-safe.</summary>
public interface IPluginInstance
{
    string ShareDirectory { get; }

    /// <summary>False when the operator has started the instance without services.</summary>
    bool RunsServices { get; }

    ILoggerFactory Loggers { get; }

    IAuditLog Audit { get; }

    TimeProvider Time { get; }

    IUsers Users { get; }

    /// <summary>Runs brief work on this instance's own rows. Null while it has none, or is changing its role.</summary>
    Task<T?> UseStoreAsync<T>(Func<PluginStore, T> work, CancellationToken cancel)
        where T : class;

    /// <summary>Checks the stored definitions against their seal now. True without integrity control.</summary>
    Task<bool> IsIntactAsync(CancellationToken cancel);

    /// <summary>Serves PostgreSQL's protocol as admin, without a password.</summary>
    Task ServeSqlAsync(ConnectionContext connection);

    /// <summary>Null when the service has no enabled listener here. Throws <see cref="IOException"/> when the port is taken.</summary>
    BoundPort? Bind(string plugin, string service);

    IServiceMeters NewMeters(string plugin, string service);
}
