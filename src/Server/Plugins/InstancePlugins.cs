using System.Net.Security;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.PluginHost;
using Picodata.Plugins;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>Connects the plugin host to this instance's rows, ports and logs. Thread-safe.</summary>
internal sealed class InstancePlugins : IPluginInstance
{
    private readonly InstanceContext here;
    private readonly SqlInRole sql;
    private readonly InstanceSessions sessions;
    private readonly PgConnectionService door;
    private readonly Dictionary<(string Plugin, string Service), (PluginListener Settings, ServerTls? Tls)> listeners = [];

    /// <summary>Throws <see cref="ConfigException"/> when a listener has the address of another port, or unusable certificates.</summary>
    /// <param name="routing">The router and the direct statements of clients' sessions.</param>
    public InstancePlugins(
        InstanceContext here, Membership member, InstanceRows rows, InstanceSql engine, InstanceSessions sessions, PgWireOptions routing)
    {
        (this.here, sql, this.sessions) = (here, engine.Role, sessions);
        Users = new PluginUsers(here, new PageUsers(here, member, rows, engine.Engine, engine.Logins));
        door = new PgConnectionService(
            engine.Engine, routing with { TrustedUser = InstanceAudit.Admin, LostClientGrace = TimeSpan.Zero }, here.Time,
            here.Loggers.CreateLogger("Plugins"));
        foreach (PluginListener listener in here.Config.PluginListeners)
        {
            RequireOwnAddress(listener);
            listeners.Add(
                (listener.Plugin, listener.Service),
                (listener, listener.Tls is { } files ? new ServerTls(files, here.Reloading, listener.Kind) : null));
        }

        Runtime = new PluginRuntime(this, new PluginCluster(here, member));
    }

    public PluginRuntime Runtime { get; }

    /// <summary>Null without integrity control.</summary>
    public IntegrityControl? Integrity { get; set; }

    public string ShareDirectory => Path.GetFullPath(here.Config.ShareDir!);

    public bool RunsServices => here.Config.RunsPlugins;

    public ILoggerFactory Loggers => here.Loggers;

    public IAuditLog Audit => here.Audit;

    public TimeProvider Time => here.Time;

    public IUsers Users { get; }

    /// <summary>What peers may ask.</summary>
    public void Serve()
    {
        sql.Doors.Add(door);
        here.Services.Add(PluginCluster.CallProcedure, Runtime.DispatchAsync);
        here.Services.Add(PluginCluster.StepProcedure, async (arguments, _) =>
            JsonMessage.Encode(await Runtime.AnswerAsync(JsonMessage.Decode<Step>(arguments), here.Ending)));
    }

    public async Task<T?> UseStoreAsync<T>(Func<PluginStore, T> work, CancellationToken cancel)
        where T : class
    {
        T? result = null;
        await sql.UseAsync(engine => result = sessions.HasRows ? TryUse(engine, work) : null, cancel);
        return result;
    }

    public Task<bool> IsIntactAsync(CancellationToken cancel) => Integrity?.CheckNowAsync(cancel) ?? Task.FromResult(true);

    public Task ServeSqlAsync(ConnectionContext connection) => door.RunAsync(connection);

    public BoundPort? Bind(string plugin, string service)
    {
        if (!listeners.TryGetValue((plugin, service), out (PluginListener Settings, ServerTls? Tls) listener))
        {
            return null;
        }

        (string host, int port) = listener.Settings.Listen;
        try
        {
            var transport = new GuardedTransport(new PolledTransport(), DescriptorReserve.ForClients, here.Log);
            IConnectionListener socket =
                transport.BindAsync(PolledTransport.At(ListenAddress.Of(host, port))).AsTask().GetAwaiter().GetResult();
            return new BoundPort(socket, listener.Tls is { } tls ? (connection, cancel) => EncryptAsync(tls, connection, cancel) : null);
        }
        catch (Exception taken) when (taken is AddressInUseException or SocketException or ConfigException)
        {
            throw new IOException(ListenAddress.Refused(listener.Settings.Listen, listener.Settings.Kind, taken).Message);
        }
    }

    public IServiceMeters NewMeters(string plugin, string service) => new ServiceMeters($"plugin_{plugin}_{service}_");

    private static async Task<Stream> EncryptAsync(ServerTls tls, ConnectionContext connection, CancellationToken cancel)
    {
        var stream = new SslStream(new PipeStream(connection.Transport) { IsInline = true });
        try
        {
            await stream.AuthenticateAsServerAsync(tls.Current, cancel);
            return stream;
        }
        catch
        {
            await stream.DisposeAsync();
            throw;
        }
    }

    /// <summary>Rows that cannot be read must not end the instance: an administrator needs it to repair them.</summary>
    private T? TryUse<T>(SqlEngine engine, Func<PluginStore, T> work)
        where T : class
    {
        try
        {
            return work(new PluginStore(engine));
        }
        catch (Exception failed) when (failed is DbException or InvalidDataException or CorruptionException or ObjectDisposedException)
        {
            here.Log.LogWarning("the tables of plugins cannot be read: {Reason}", failed.Message);
            return null;
        }
    }

    private void RequireOwnAddress(PluginListener listener)
    {
        static bool IsAny(string host) => host is "0.0.0.0" or "::";

        foreach ((string other, (string host, int port)) in here.Config.Doors.Where(port => port.Door != listener.Kind))
        {
            if (port == listener.Listen.Port && (host == listener.Listen.Host || IsAny(host) || IsAny(listener.Listen.Host)))
            {
                throw new ConfigException($"the listener {listener.Kind} and {other} have the same port, {port}: give each its own");
            }
        }
    }
}
