using System.Collections.Concurrent;
using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.PgWire;

/// <summary>
/// Serves PostgreSQL protocol connections of one engine. The server hands every accepted connection to
/// <see cref="RunAsync"/> (in Kestrel: <c>listen.Run(service.RunAsync)</c>). Thread-safe.
/// </summary>
public sealed class PgConnectionService
{
    private const string TooManyLogins = "too many connections are logging in at the same time: connect again";

    private readonly ConcurrentDictionary<PgConnection, Task> _connections = new();
    private readonly ConcurrentDictionary<int, PgConnection> _sessions = new();
    private readonly ConcurrentDictionary<PgConnection, bool> _slots = new();

    /// <summary>Resumed sessions, by the cancel keys that their clients have of earlier ones.</summary>
    private readonly ConcurrentDictionary<string, PgConnection> _resumed = new(StringComparer.Ordinal);
    private readonly ConnectionsByAddress<PgConnection> _pending = new();
    private int _taken;
    private volatile bool _closing;
    private volatile TlsAcceptor? tls;

    /// <param name="engine">Makes sessions and knows the users; not owned.</param>
    /// <param name="options">Limits and TLS.</param>
    /// <param name="time">Clock of the time limits.</param>
    /// <param name="logger">Where refused log-ins and internal errors are noted; never statement text or secrets.</param>
    public PgConnectionService(ISqlEngine engine, PgWireOptions options, TimeProvider time, ILogger logger)
    {
        Engine = engine;
        Options = options;
        Time = time;
        Logger = logger;
        tls = options.Certificate is null ? null : new TlsAcceptor(options);
    }

    /// <summary>Connections that begin from here on get the certificates of these options; nothing else of them counts.</summary>
    public void RenewTls(PgWireOptions options) => tls = new TlsAcceptor(options);

    /// <summary>Sessions that are logged in now.</summary>
    public int ConnectionCount => Volatile.Read(ref _taken);

    internal ISqlEngine Engine { get; }

    internal PgWireOptions Options { get; }

    internal TimeProvider Time { get; }

    internal ILogger Logger { get; }

    internal TlsAcceptor? Tls => tls;

    /// <summary>The message with 53300 for a connection that is closed without being served.</summary>
    public static byte[] Refusal(string hint)
    {
        using var writer = new FrameWriter();
        writer.Error(TooManyClients(hint), "FATAL");
        return writer.Written.ToArray();
    }

    private static DbException TooManyClients(string hint) =>
        new(SqlStates.TooManyConnections, "sorry, too many clients already", hint: hint);

    /// <summary>Serves one connection to its end. Never throws for what a client does.</summary>
    public async Task RunAsync(ConnectionContext connection)
    {
        var served = new PgConnection(this, connection);
        _pending.Add(served, connection.RemoteEndPoint, Math.Max(Options.MaxPendingLogins, Engine.LoginsAtOnce))
            ?.Terminate(TooManyClients(TooManyLogins));
        VanishedClients.Watch(connection);

        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _connections.TryAdd(served, done.Task);
        if (_closing)
        {
            served.Terminate(new DbException(SqlStates.CannotConnectNow, "the database system is shutting down"));
        }

        try
        {
            await served.RunAsync().ConfigureAwait(false);
        }
        finally
        {
            _connections.TryRemove(served, out _);
            done.SetResult();
        }
    }

    /// <summary>
    /// Ends every connection with FATAL 57P01, running statements after they were cancelled; new ones get 57P03. Done when all
    /// are gone or <paramref name="deadline"/> strikes, which aborts the rest.
    /// </summary>
    public async Task ShutdownAsync(CancellationToken deadline)
    {
        _closing = true;
        foreach (PgConnection connection in _connections.Keys)
        {
            connection.Terminate(AdminShutdown());
        }

        try
        {
            await Task.WhenAll(_connections.Values).WaitAsync(deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            foreach (PgConnection connection in _connections.Keys)
            {
                connection.Abort();
            }
        }
    }

    /// <summary>Ends the session with this process id by FATAL 57P01 (pg_terminate_backend); false when there is none.</summary>
    public bool Terminate(int processId)
    {
        if (!_sessions.TryGetValue(processId, out PgConnection? connection))
        {
            return false;
        }

        connection.Terminate(AdminShutdown());
        return true;
    }

    /// <summary>A cancel request: nothing happens, and false is told, when the key does not fit.</summary>
    internal bool Cancel(int processId, byte[] secret)
    {
        if ((!_sessions.TryGetValue(processId, out PgConnection? connection) || !CryptographicOperations.FixedTimeEquals(connection.CancelSecret, secret))
            && !_resumed.TryGetValue(Convert.ToHexString(PgConnection.CancelKeyOf(processId, secret)), out connection))
        {
            return false;
        }

        connection.CancelStatement();
        return true;
    }

    /// <summary>
    /// Ends every session that runs here with FATAL 57P01 and <paramref name="reason"/>, running statements after they were cancelled; the service goes on with
    /// new connections. Those that their clients' instances can resume end without a word. Done when all are gone.
    /// </summary>
    public async Task EndSessionsAsync(string reason)
    {
        PgConnection[] running = [.. _connections.Keys.Where(connection => connection.UsesEngine)];
        Task[] ends = [.. running.Select(connection => _connections.GetValueOrDefault(connection, Task.CompletedTask))];
        foreach (PgConnection connection in running)
        {
            connection.EndWithEngine(new DbException(SqlStates.AdminShutdown, reason));
        }

        await Task.WhenAll(ends).ConfigureAwait(false);
    }

    /// <summary>Serves one connection that comes by a stream instead of a socket of the server's own.</summary>
    /// <param name="kind">What the instance that it comes from has asked for (<see cref="ISessionRouter.OpenAsync"/>).</param>
    /// <param name="isPrivate">See <see cref="LoginOrigin.IsPrivate"/>.</param>
    public async Task RunAsync(
        Stream stream, string? remoteAddress, CancellationToken closed, RelayKind kind = RelayKind.Plain, bool isPrivate = false)
    {
        var transport = new StreamTransport(stream);
        await using var connection = new DefaultConnectionContext(Guid.CreateVersion7().ToString("N"), transport, transport)
        {
            ConnectionClosed = closed,
            RemoteEndPoint = IPEndPoint.TryParse(remoteAddress ?? "", out IPEndPoint? address) ? address : null,
        };
        connection.Items[typeof(RelayKind)] = kind;
        connection.Items[typeof(LoginOrigin)] = new LoginOrigin(address?.ToString(), IsPrivate: isPrivate);
        await RunAsync(connection).ConfigureAwait(false);
    }

    /// <summary>The connection is proved and becomes a session. The engine limits their number.</summary>
    internal void TakeSlot(PgConnection connection)
    {
        Interlocked.Increment(ref _taken);
        _pending.Remove(connection);
        _slots.TryAdd(connection, true);
    }

    internal void LoggedIn(PgConnection connection, int processId)
    {
        _sessions[processId] = connection;
        if (connection.FormerCancelKey is { } key)
        {
            _resumed[Convert.ToHexString(key)] = connection;
        }
    }

    internal void Forget(PgConnection connection, int processId)
    {
        _sessions.TryRemove(new(processId, connection));
        if (connection.FormerCancelKey is { } key)
        {
            _resumed.TryRemove(new(Convert.ToHexString(key), connection));
        }
    }

    /// <summary>The connection is over, whatever it had become.</summary>
    internal void GiveBackSlot(PgConnection connection)
    {
        if (_slots.TryRemove(connection, out _))
        {
            Interlocked.Decrement(ref _taken);
        }
        else
        {
            _pending.Remove(connection);
        }
    }

    private static DbException AdminShutdown() => new(SqlStates.AdminShutdown, "terminating connection due to administrator command");

    /// <summary>A stream as the pair of pipes that connections are served on.</summary>
    private sealed class StreamTransport(Stream stream) : IDuplexPipe
    {
        public PipeReader Input { get; } = PipeReader.Create(stream, new StreamPipeReaderOptions(leaveOpen: true));

        public PipeWriter Output { get; } = PipeWriter.Create(stream, new StreamPipeWriterOptions(leaveOpen: true));
    }
}
