// One connection from accept to close.
//
//   opening -> login -> session loop -> closed
//
// Invariants
// 1. One thread at a time works for a connection; Terminate, Interrupt and cancel requests may come from any.
// 2. After a FATAL nothing but that message goes out, and no ReadyForQuery.
// 3. However a connection ends, its session is disposed (rolled back), its cancel key forgotten, its slot given back.
// 4. A client that closes its socket while a statement runs ends the statement after PgWireOptions.LostClientGrace.
using System.IO.Pipelines;
using System.Net.Security;
using System.Runtime.CompilerServices;
using System.Security.Authentication;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql;
using Picodata.Sql.Types;

namespace Picodata.PgWire;

/// <summary>Serves one connection.</summary>
internal sealed partial class PgConnection(PgConnectionService service, ConnectionContext connection)
{
    /// <summary>How long a connection that ends waits for its client to read.</summary>
    private static readonly TimeSpan FarewellTime = TimeSpan.FromSeconds(5);

    /// <summary>The certificate may be renewed while the connection begins: it goes by one of them.</summary>
    private readonly TlsAcceptor? _tls = service.Tls;
    private readonly CancellationTokenSource _openingCancel = new();

    /// <summary>A connection that comes by a stream has no socket of its own to close.</summary>
    private readonly CancellationTokenSource? _aborted = connection is DefaultConnectionContext ? new() : null;

    private readonly Lock _gate = new();
    private FrameWriter? _writer;
    private MessageReader? _reader;
    private PipeReader? _input;
    private ISqlSession? _session;
    private FatalException? _termination;
    private ITimer? _idleTimer;
    private ITimer? _abortTimer;
    private bool _lost;

    /// <summary>Settings that text forms of values depend on.</summary>
    public TypeContext Types => _session!.Types;

    /// <summary>Key that a cancel request must show.</summary>
    public byte[] CancelSecret { get; private set; } = [];

    /// <summary>Null for a connection that comes by a stream, which may not survive an interrupted read.</summary>
    private Action? Waker => _aborted is null ? Interrupt : null;

    private string? Address => connection.RemoteEndPoint?.ToString();

    /// <summary>Serves the connection to its end.</summary>
    public async Task RunAsync()
    {
        var opening = new ConnectionOpening(connection.Transport, _tls);
        _input = connection.Transport.Input;
        try
        {
            await ServeAsync(opening).ConfigureAwait(false);
        }
        catch (FatalException fatal)
        {
            await SayFarewellAsync(opening, fatal.Error).ConfigureAwait(false);
        }
        catch (DbException error)
        {
            await SayFarewellAsync(opening, error).ConfigureAwait(false);
        }
        catch (Exception ending) when (ending is ClientLostException or IOException or AuthenticationException or OperationCanceledException or ObjectDisposedException)
        {
            service.Logger.LogDebug("connection {Id} ended: {Reason}", connection.ConnectionId, ending.Message);
            if (_termination is not null)
            {
                await SayFarewellAsync(opening, _termination.Error).ConfigureAwait(false);
            }
        }
        catch (Exception failure)
        {
            service.Logger.LogError(failure, "connection {Id} failed", connection.ConnectionId);
            DbException error = ResourceErrors.From(failure) ?? new DbException(SqlStates.InternalError, "internal error");
            await SayFarewellAsync(opening, error).ConfigureAwait(false);
        }
        finally
        {
            await CloseAsync(opening).ConfigureAwait(false);
        }
    }

    /// <summary>Ends the connection with FATAL from any thread: at once when it waits for the client, else after its statement was cancelled.</summary>
    public void Terminate(DbException reason)
    {
        ISqlSession? session;
        lock (_gate)
        {
            _termination ??= new FatalException(reason);
            session = _session;

            // No cancel ends a flush, so a client that does not read would keep its session's locks.
            _abortTimer ??= session is null ? null : service.Time.CreateTimer(_ => AbortIfFlushing(), null, FarewellTime, FarewellTime);
        }

        session?.Abandon();
        ThreadPool.UnsafeQueueUserWorkItem(static self => self._openingCancel.Cancel(), this, preferLocal: false);
        Interrupt();
    }

    /// <summary>Gives up without a word: the deadline of a shutdown has struck.</summary>
    public void Abort()
    {
        _ = _aborted?.CancelAsync();
        connection.Abort();
    }

    /// <summary>Ends the running statement; nothing when idle.</summary>
    public void CancelStatement() => _session?.Cancel();

    /// <summary>Wakes the connection when it waits for bytes; it goes on on a thread of its own, not on the caller's.</summary>
    public void Interrupt() => ThreadPool.UnsafeQueueUserWorkItem(static self => Volatile.Read(ref self._input)?.CancelPendingRead(), this, preferLocal: false);

    /// <summary>Waits for bytes of the client. Ends the connection when there will be none or it was told to end.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public async ValueTask FillAsync()
    {
        ThrowIfEnding();
        FillResult result;
        try
        {
            result = _reader!.Take(await _reader.ReadAsync().ConfigureAwait(false));
        }
        catch (Exception gone) when (IsLoss(gone))
        {
            ThrowIfEnding();
            throw new ClientLostException();
        }

        ThrowIfEnding();
        if (result == FillResult.Ended)
        {
            throw new ClientLostException();
        }
    }

    /// <summary>Throws when the connection was told to end or its client has gone.</summary>
    public void ThrowIfEnding()
    {
        if (_termination is not null)
        {
            throw _termination;
        }

        if (_lost)
        {
            throw new ClientLostException();
        }
    }

    /// <summary>What pipes and TLS throw when the other side has gone or the connection was aborted.</summary>
    public static bool IsLoss(Exception error) =>
        error is IOException or OperationCanceledException or ObjectDisposedException or InvalidOperationException or AuthenticationException;

    /// <summary>Starts the clock of idle time limits before a wait between messages; <see cref="StopIdleClock"/> stops it.</summary>
    /// <param name="mayBeDirect">The client's instance may be running its rounds. That has an <see cref="IdleClock"/> then.</param>
    public bool StartIdleClock(IdleLimit limit, bool mayBeDirect)
    {
        if (!limit.Exists)
        {
            return false;
        }

        _idleTimer = service.Time.CreateTimer(_ => Expire(), null, limit.Time, Timeout.InfiniteTimeSpan);
        return true;

        void Expire()
        {
            if (!(mayBeDirect && service.Options.AreRelaysCurrent()))
            {
                Terminate(limit.Error());
            }
        }
    }

    public void StopIdleClock()
    {
        _idleTimer?.Dispose();
        _idleTimer = null;
    }

    private void AbortIfFlushing()
    {
        if (_writer is { IsFlushing: true })
        {
            Abort();
        }
    }

    private async Task ServeAsync(ConnectionOpening opening)
    {
        using var deadline = service.Time.CreateTimer(_ => Terminate(LoginTimedOut()), null, service.Options.LoginTimeLimit, Timeout.InfiniteTimeSpan);
        OpenedConnection? opened = await opening.RunAsync(_openingCancel.Token).ConfigureAwait(false);
        if (opened is null)
        {
            // the read may have ended because the connection was told to: then the client is to hear of it
            ThrowIfEnding();
            return;
        }

        if (opened.Startup is null)
        {
            await CancelAsync(opened).ConfigureAwait(false);
            return;
        }

        _writer = new FrameWriter(opened.Output) { Aborted = _aborted?.Token ?? default };
        _reader = new MessageReader(opened.Input, service.Options.MaxMessageBytes);
        Volatile.Write(ref _input, opened.Input);

        ThrowIfEnding();
        using IDisposable? admitted = service.Options.Gate?.Admit(opened.Startup.User, Address, Terminate);

        DirectStatements? direct = opened.Startup.Place == SessionPlace.Anywhere ? service.Options.Direct : null;
        RelayKind wanted = direct is { Places.MaySpread: true } ? RelayKind.WithNotes : RelayKind.Plain;
        if (service.Options.Router is { } router
            && await router.OpenAsync(opened.Startup.Place, service.Options.TrustedUser, OriginOf(opened), _openingCancel.Token, wanted)
                .ConfigureAwait(false) is { } upstream)
        {
            await deadline.DisposeAsync().ConfigureAwait(false);
            await RelayAsync(opened, upstream, wanted == RelayKind.Plain ? null : direct).ConfigureAwait(false);
            return;
        }

        await (Kind == RelayKind.Resumed ? ResumeAsync(opened.Startup) : LoginAsync(opened)).ConfigureAwait(false);
        await deadline.DisposeAsync().ConfigureAwait(false);
        service.LoggedIn(this, _session!.ProcessId);
        using CancellationTokenRegistration closing = WatchClient();

        // An instance that gets notes has tried the direct way itself.
        using HomeClient? own = direct is null || _notes is not null || _session.Handover is null
            ? null
            : new HomeClient(_session, direct, _writer, Address, Waker);
        var loop = new SessionLoop(this, _session, _writer, _reader, service.Logger)
        {
            Direct = own,
            Notes = _notes,
        };
        await loop.RunAsync().ConfigureAwait(false);
    }

    /// <summary>The statement to cancel may run here or, where sessions are passed on, at the other side.</summary>
    private async Task CancelAsync(OpenedConnection opened)
    {
        if (service.Cancel(opened.CancelProcessId, opened.CancelSecret) || service.Options.Router is not { } router)
        {
            return;
        }

        // a connection that was made before this instance became the home's primary has its session behind another door
        RelayKind kind = service.Options.Direct is { Places.MaySpread: true } ? RelayKind.Resumed : RelayKind.Plain;
        if (await router.OpenAsync(SessionPlace.Anywhere, service.Options.TrustedUser, OriginOf(opened), _openingCancel.Token, kind).ConfigureAwait(false) is { } upstream)
        {
            await using (upstream)
            {
                await upstream.WriteAsync(opened.Packet, _openingCancel.Token).ConfigureAwait(false);
                await upstream.ReadAtLeastAsync(new byte[1], 1, throwOnEndOfStream: false, _openingCancel.Token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>The session runs elsewhere: this instance passes bytes on.</summary>
    private async Task RelayAsync(OpenedConnection opened, Stream upstream, DirectStatements? direct)
    {
        if (service.Options.RequireTls && opened.Tls is null)
        {
            await upstream.DisposeAsync().ConfigureAwait(false);
            throw FatalException.Of(SqlStates.InvalidAuthorizationSpecification, "connections without TLS are not allowed", hint: "connect with sslmode=require");
        }

        service.TakeSlot(this);
        TraceChoice? choice = Traces.IsOn ? new TraceChoice(service.Options.TraceRatio) : null;
        TracedRelay? traced = choice is null ? null : new TracedRelay(choice);
        DirectSpans? spans = choice is null ? null : new DirectSpans(choice, opened.Startup!.Database);
        DirectRelay? sorting = direct is null ? null : new DirectRelay(opened.Input, opened.Output, upstream, direct, traced, spans)
        {
            Startup = opened.Packet,
            Address = Address,
            Interrupt = Waker,
            WasIdleTooLong = limit => Terminate(limit.Error()),
            Reopen = cancel => service.Options.Router!.OpenAsync(
                SessionPlace.Anywhere, service.Options.TrustedUser, OriginOf(opened), cancel, RelayKind.Resumed),
        };

        // Nothing reads from the client while its direct round runs.
        using CancellationTokenRegistration closing = sorting is null ? default : WatchClient();
        var relay = new SessionRelay(opened.Input, opened.Output, upstream, traced, sorting);
        if (!await relay.RunAsync(opened.Packet, _openingCancel.Token).ConfigureAwait(false))
        {
            throw FatalException.Of(SqlStates.AdminShutdown, "terminating connection because the instance that ran the session is no longer reachable", hint: "reconnect: another instance takes over");
        }
    }

    private async Task LoginAsync(OpenedConnection opened)
    {
        StartupPacket startup = opened.Startup!;
        if (service.Options.RequireTls && opened.Tls is null)
        {
            throw FatalException.Of(SqlStates.InvalidAuthorizationSpecification, "connections without TLS are not allowed", hint: "connect with sslmode=require");
        }

        if (startup.MustNegotiate)
        {
            NegotiateVersion(startup);
        }

        if (service.Options is { TrustedUser: null, IsProved: false })
        {
            await AuthenticateAsync(opened).ConfigureAwait(false);
        }

        service.TakeSlot(this);
        OpenSession(startup);
        Greet();
        _notes = Kind == RelayKind.Plain ? null : NewNotes(CancelKeyOf(_session!.ProcessId, CancelSecret));
    }

    /// <summary>For a relayed connection, only the instance that relays it knows how the client is connected.</summary>
    private LoginOrigin OriginOf(OpenedConnection opened) => connection.Items.TryGetValue(typeof(LoginOrigin), out object? relayed)
        ? (LoginOrigin)relayed!
        : new LoginOrigin(Address, IsPrivate: opened.Tls is not null || Loopback.Is(Address));

    private async Task AuthenticateAsync(OpenedConnection opened)
    {
        StartupPacket startup = opened.Startup!;
        var login = new Login(service.Engine, OriginOf(opened), _writer!, ReadPasswordAsync);
        try
        {
            await login.AuthenticateAsync(startup.User, opened.Tls is null ? null : _tls!.Binding).ConfigureAwait(false);
        }
        catch (FatalException refused)
        {
            service.Logger.LogWarning("login of user {User} from {Address} was refused: {Reason}", startup.User, connection.RemoteEndPoint, refused.Error.Message);
            throw;
        }
    }

    private void OpenSession(StartupPacket startup)
    {
        string? trusted = service.Options.TrustedUser;
        var options = new SessionOptions(trusted ?? startup.User, startup.Database, trusted is not null, Address);
        options = options with { NeedsPrimary = startup.Place == SessionPlace.Anywhere, IsCounted = service.Options.IsCounted };
        Interlocked.Exchange(ref _usesEngine, true);
        ISqlSession session = service.Engine.OpenSession(options);
        if (Traces.IsOn)
        {
            session = new TracedSession(session, options, new TraceChoice(service.Options.TraceRatio));
        }

        lock (_gate)
        {
            _session = session;
        }

        CancelSecret = RandomNumberGenerator.GetBytes(startup.Minor >= 2 ? 32 : 4);
        session.SetTerminator(Terminate);
        _writer!.Types = session.Types;
        foreach ((string name, string value) in startup.Settings)
        {
            session.SetStartupParameter(name, value);
        }

        ThrowIfEnding();
    }

    private void Greet()
    {
        _writer!.Begin((byte)'R');
        _writer.Int32(0);
        _writer.End();
        foreach ((string name, string value) in _session!.ReportedParameters)
        {
            _writer.ParameterStatus(name, value);
        }

        _writer.Begin((byte)'K');
        _writer.Int32(_session.ProcessId);
        _writer.Bytes(CancelSecret);
        _writer.End();
        _writer.ReadyForQuery(_session.Status);
    }

    private void NegotiateVersion(StartupPacket startup)
    {
        _writer!.Begin((byte)'v');
        _writer.Int32((3 << 16) | startup.Minor);
        _writer.Int32(startup.UnknownOptions.Count);
        foreach (string option in startup.UnknownOptions)
        {
            _writer.CString(option);
        }

        _writer.End();
    }

    private async ValueTask<ReadOnlyMemory<byte>> ReadPasswordAsync()
    {
        ReadOnlyMemory<byte> body;
        while (!_reader!.TryReadPassword(out body))
        {
            await FillAsync().ConfigureAwait(false);
        }

        await PoolThread.Reach;
        return body;
    }

    private CancellationTokenRegistration WatchClient() =>
        connection.ConnectionClosed.UnsafeRegister(static self => ((PgConnection)self!).ClientClosed(), this);

    private void ClientClosed()
    {
        if (service.Options.LostClientGrace <= TimeSpan.Zero)
        {
            EndLost();
            return;
        }

        ITimer? timer = null;
        timer = service.Time.CreateTimer(_ =>
        {
            timer?.Dispose();
            EndLost();
        }, null, service.Options.LostClientGrace, Timeout.InfiniteTimeSpan);
    }

    private void EndLost()
    {
        ISqlSession? session;
        lock (_gate)
        {
            _lost = true;
            session = _session;
        }

        session?.Abandon();
        ThreadPool.UnsafeQueueUserWorkItem(static self => self._openingCancel.Cancel(), this, preferLocal: false);
        Interrupt();
    }

    private async Task SayFarewellAsync(ConnectionOpening opening, DbException reason)
    {
        bool isLeftToResume = IsLeftToResume(reason);
        if (isLeftToResume && !service.Options.AreRelaysCurrent())
        {
            return;
        }

        try
        {
            _writer ??= new FrameWriter(opening.Output);
            _writer.Abandon();
            if (_session is not null)
            {
                // an answer that was cut off has not been waited for: it may rest on commits that are not durable
                _writer.Drop();
            }

            if (isLeftToResume)
            {
                SessionNotes.WriteEnd(_writer);
            }
            else
            {
                _writer.Error(reason, "FATAL");
            }

            using var limit = new CancellationTokenSource(FarewellTime, service.Time);
            await using CancellationTokenRegistration abort = limit.Token.UnsafeRegister(static self => ((PgConnection)self!).Abort(), this);
            await _writer.FlushAsync().ConfigureAwait(false);
        }
        catch (Exception failed) when (IsLoss(failed))
        {
            service.Logger.LogDebug("connection {Id}: the last message could not be sent: {Reason}", connection.ConnectionId, failed.Message);
        }
    }

    private async Task CloseAsync(ConnectionOpening opening)
    {
        ISqlSession? session;
        lock (_gate)
        {
            session = _session;
            _session = null;
            _abortTimer?.Dispose();
        }

        Volatile.Write(ref _input, null);

        StopIdleClock();
        if (session is not null)
        {
            service.Forget(this, session.ProcessId);
            await PoolThread.Reach;
            await session.DisposeAsync().ConfigureAwait(false);
        }

        service.GiveBackSlot(this);
        _writer?.Dispose();
        _reader?.Dispose();
        if (opening.Encrypted is not null)
        {
            await CloseTlsAsync(opening.Encrypted).ConfigureAwait(false);
        }

        await connection.Transport.Output.CompleteAsync().ConfigureAwait(false);
        await connection.Transport.Input.CompleteAsync().ConfigureAwait(false);
    }

    /// <summary>Says good-bye in TLS, so that the client can tell the end from a cut.</summary>
    private async ValueTask CloseTlsAsync(SslStream stream)
    {
        try
        {
            await stream.ShutdownAsync().ConfigureAwait(false);
        }
        catch (Exception gone) when (IsLoss(gone))
        {
            service.Logger.LogDebug("connection {Id}: TLS was not closed: {Reason}", connection.ConnectionId, gone.Message);
        }

        await stream.DisposeAsync().ConfigureAwait(false);
    }

    private static DbException LoginTimedOut() => new(SqlStates.QueryCanceled, "canceling authentication due to timeout");
}
