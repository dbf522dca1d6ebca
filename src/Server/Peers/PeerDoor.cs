using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>Who an instance is and which cluster it belongs to, as peers are told. The cluster's UUID is empty until it is known.</summary>
internal sealed record PeerIdentity(string ClusterName, Guid ClusterUuid, Guid InstanceUuid, string InstanceName)
{
    /// <summary>A command of the operator's: it belongs to no cluster, and knows the name of none.</summary>
    public static readonly PeerIdentity Tool = new("", Guid.Empty, Guid.Empty, "");

    /// <summary>UUIDs that the cluster had before it was rescued, joined by commas: whoever comes with one of them is told what happened.</summary>
    public string FormerClusters { get; init; } = "";
}

/// <summary>
/// Serves peers on the iproto port (protocol: <see cref="Iproto"/>). The server hands every accepted connection to
/// <see cref="RunAsync"/>. Thread-safe.
/// </summary>
/// <param name="password">The cluster's cookie: password of <c>pico_service</c>.</param>
/// <param name="identity">Asked at each connection: it changes once, when the instance joins.</param>
/// <param name="tls">Null: connections are as the network brings them.</param>
internal sealed class PeerDoor(IPeerService service, string password, Func<PeerIdentity> identity, ILogger log, CancellationToken stopping, PeerTls? tls = null)
{
    private readonly ConnectionsByAddress<ConnectionContext> greeting = new();

    public PeerCounters Counters { get; init; } = new();

    /// <summary>The limit of connections that have not yet proved the password and said hello.</summary>
    public Func<int> MostGreetings { get; init; } = static () => int.MaxValue;

    /// <summary>Serves one connection to its end. Never throws for what a peer does.</summary>
    public async Task RunAsync(ConnectionContext connection)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping, connection.ConnectionClosed);
        await using var socket = new PeerSocket(connection, Counters);
        Counters.Accepted.Add();
        PgWire.VanishedClients.Watch(connection);
        greeting.Add(connection, connection.RemoteEndPoint, MostGreetings())?.Abort();
        try
        {
            (Stream stream, PeerPass pass) = tls is null ? (socket.Bytes, PeerPass.None) : await tls.AcceptAsync(connection.Transport, socket.Bytes, ending.Token).ConfigureAwait(false);
            await using (stream.ConfigureAwait(false))
            {
                var visit = new PeerVisit(this, socket, stream, connection.RemoteEndPoint?.ToString() ?? "a peer", pass);
                await visit.GreetAsync(ending.Token).ConfigureAwait(false);
                greeting.Remove(connection);
                await visit.ServeAsync(ending.Token).ConfigureAwait(false);
            }
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or ConnectionAbortedException or InvalidOperationException or ObjectDisposedException)
        {
            log.LogDebug("peer connection from {Address} ended: {Reason}", connection.RemoteEndPoint, ended.Message);
        }
        finally
        {
            greeting.Remove(connection);
            Counters.Closed.Add();
        }
    }

    /// <summary>One connection: greeting, proof, hello, then calls side by side or one stream.</summary>
    private sealed class PeerVisit(PeerDoor door, PeerSocket socket, Stream stream, string address, PeerPass pass)
    {
        private static readonly TimeSpan GreetingLimit = TimeSpan.FromSeconds(10);

        private readonly SemaphoreSlim writing = new(1, 1);
        private readonly byte[] salt = RandomNumberGenerator.GetBytes(Iproto.SaltSize);
        private bool isProved = pass is { IsService: true, Refusal: null };
        private bool hasSaidHello;
        private bool staysPolled;

        public async Task ServeAsync(CancellationToken stop)
        {
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stop, hasSaidHello && !staysPolled ? socket.LeavePoll() : default);
            CancellationToken cancel = ending.Token;
            while (hasSaidHello && await Iproto.ReadFrameAsync(stream, cancel).ConfigureAwait(false) is { } frame)
            {
                Request request = Request.Of(frame);
                if (request.Procedure == ".proc_open")
                {
                    await OpenAsync(request, cancel).ConfigureAwait(false);
                    return;
                }

                _ = Task.Run(() => AnswerQuietlyAsync(request, cancel), cancel);
            }
        }

        /// <summary>Greeting, proof and hello, one after the other, within a time limit; returns without hello when the other side has ended.</summary>
        public async Task GreetAsync(CancellationToken cancel)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(GreetingLimit);
            await stream.WriteAsync(Iproto.Greeting(door.CurrentIdentity.InstanceUuid, salt), limit.Token).ConfigureAwait(false);
            while (!hasSaidHello && await Iproto.ReadFrameAsync(stream, limit.Token, Iproto.LongestGreetingFrame).ConfigureAwait(false) is { } frame)
            {
                await AnswerAsync(Request.Of(frame), limit.Token).ConfigureAwait(false);
            }
        }

        private async Task AnswerQuietlyAsync(Request request, CancellationToken cancel)
        {
            try
            {
                await AnswerAsync(request, cancel).ConfigureAwait(false);
            }
            catch (Exception ended) when (ended is IOException or OperationCanceledException or ConnectionAbortedException or InvalidOperationException or ObjectDisposedException)
            {
                door.Log.LogDebug("answer to {Address} was not sent: {Reason}", address, ended.Message);
            }
        }

        private async Task AnswerAsync(Request request, CancellationToken cancel)
        {
            byte[] answer;
            door.Counters.Requests.Add();
            try
            {
                ReadOnlyMemory<byte>? value = await ActAsync(request, cancel).ConfigureAwait(false);
                answer = Iproto.Frame(Iproto.Ok, request.Sync, body => WriteData(body, value));
            }
            catch (PeerException refused)
            {
                answer = ErrorFrame(request.Sync, refused.Code == 0 ? Iproto.OtherError : refused.Code, refused.Message);
            }
            catch (Exception failed) when (failed is not (OperationCanceledException or ConnectionAbortedException))
            {
                door.Log.LogError(failed, "call of {Procedure} by {Address} failed", request.Procedure, address);
                answer = ErrorFrame(request.Sync, Iproto.OtherError, failed.Message);
            }
            finally
            {
                door.Counters.Answered.Add();
            }

            await SendAsync(answer, cancel).ConfigureAwait(false);
        }

        private ValueTask<ReadOnlyMemory<byte>?> ActAsync(Request request, CancellationToken cancel) => request.Type switch
        {
            Iproto.Ping => new ValueTask<ReadOnlyMemory<byte>?>((ReadOnlyMemory<byte>?)null),
            Iproto.Auth => new ValueTask<ReadOnlyMemory<byte>?>(Prove(request)),
            Iproto.Call when !isProved => throw new PeerException(PeerFailure.Refused, pass.Refusal ?? "access denied: the connection has not authenticated with the service password", 47),
            Iproto.Call when request.Procedure == ".proc_hello" => new ValueTask<ReadOnlyMemory<byte>?>(Hello(request)),
            Iproto.Call when !hasSaidHello => throw new PeerException(PeerFailure.Refused, "call .proc_hello first"),
            Iproto.Call => CallAsync(request, cancel),
            _ => throw new PeerException(PeerFailure.Refused, $"request type {request.Type} is not served here; SQL is served on the PostgreSQL port", 48),
        };

        private async ValueTask<ReadOnlyMemory<byte>?> CallAsync(Request request, CancellationToken cancel) =>
            await door.Service.CallAsync(request.Procedure, request.Arguments, cancel).ConfigureAwait(false);

        private ReadOnlyMemory<byte>? Prove(Request request)
        {
            if (pass.Refusal is { } reason)
            {
                door.Log.LogWarning("peer {Address} was refused: {Reason}", address, reason);
                throw new PeerException(PeerFailure.Refused, reason, 47);
            }

            if (request.User != Iproto.ServiceUser)
            {
                isProved = false;
                throw new PeerException(
                    PeerFailure.Refused, $"only {Iproto.ServiceUser} logs in on this port; other users connect to the PostgreSQL port", 47);
            }

            byte[] expected = Iproto.Scramble(door.Password, salt);
            isProved = CryptographicOperations.FixedTimeEquals(expected, ScrambleOf(request.Arguments.Span));
            if (!isProved)
            {
                door.Log.LogWarning("peer {Address} does not know the service password of this cluster", address);
                throw new PeerException(PeerFailure.Refused, Iproto.WrongPassword, 47);
            }

            return null;
        }

        private static byte[] ScrambleOf(ReadOnlySpan<byte> tuple)
        {
            var reader = new MsgPackReader(tuple);
            if (!reader.TryReadArrayHead(out int count) || count != 2 || !reader.TrySkip())
            {
                return [];
            }

            return reader.TryReadString(out ReadOnlySpan<byte> text) || reader.TryReadBinary(out text) ? text.ToArray() : [];
        }

        private ReadOnlyMemory<byte>? Hello(Request request)
        {
            var reader = new MsgPackReader(request.Arguments.Span);
            int fields = reader.ReadArrayHead();
            string name = reader.ReadString();
            string uuid = reader.ReadString();
            staysPolled = fields > 2 && reader.ReadBoolean();
            PeerIdentity own = door.CurrentIdentity;
            if (name.Length > 0 && name != own.ClusterName)
            {
                throw new PeerException(PeerFailure.Refused, $"cluster_name mismatch: cluster_name of the instance = \"{name}\", cluster_name of the cluster = \"{own.ClusterName}\"");
            }

            if (uuid.Length > 0 && own.ClusterUuid != Guid.Empty && !Guid.TryParse(uuid, out Guid theirs) | theirs != own.ClusterUuid)
            {
                string past = theirs != Guid.Empty && own.FormerClusters.Contains(theirs.ToString("D"), StringComparison.OrdinalIgnoreCase)
                    ? $"; cluster {theirs:D} {RescueRules.GivenUp} and replaced by cluster {own.ClusterUuid:D}, which instance {own.InstanceName} started without this directory. {RescueRules.KeepDirectory}"
                    : theirs != Guid.Empty ? $"; {RescueRules.OfAnotherCluster}"
                    : "";
                throw new PeerException(PeerFailure.Refused, $"cluster UUID mismatch: expected {own.ClusterUuid:D}, actual {uuid}{past}");
            }

            hasSaidHello = true;
            var answer = new MsgPackWriter();
            answer.WriteArrayHead(3);
            answer.WriteString(own.ClusterUuid == Guid.Empty ? "" : own.ClusterUuid.ToString("D"));
            answer.WriteString(own.InstanceUuid.ToString("D"));
            answer.WriteString(own.InstanceName);
            return answer.WrittenMemory;
        }

        private async Task OpenAsync(Request request, CancellationToken cancel)
        {
            (string service, ReadOnlyMemory<byte> opening) = OpeningOf(request.Arguments);

            socket.Bytes.ReadsBriefly = StreamServices.ReadsBriefly(service) || (staysPolled && socket.IsPolled);
            var guarded = new OpenedStream(stream, Iproto.Frame(Iproto.Ok, request.Sync, body => WriteData(body, null)));
            try
            {
                await door.Service.ServeAsync(service, opening, guarded, cancel).ConfigureAwait(false);
            }
            catch (PeerException refused) when (!guarded.IsOpen)
            {
                await SendAsync(ErrorFrame(request.Sync, refused.Code == 0 ? Iproto.OtherError : refused.Code, refused.Message), cancel).ConfigureAwait(false);
            }
            catch (Exception failed) when (!guarded.IsOpen && failed is not (OperationCanceledException or ConnectionAbortedException))
            {
                door.Log.LogError(failed, "stream {Service} for {Address} could not be opened", service, address);
                await SendAsync(ErrorFrame(request.Sync, Iproto.OtherError, failed.Message), cancel).ConfigureAwait(false);
            }
        }

        private static (string Service, ReadOnlyMemory<byte> Opening) OpeningOf(ReadOnlyMemory<byte> arguments)
        {
            var reader = new MsgPackReader(arguments.Span);
            if (reader.ReadArrayHead() != 2)
            {
                throw new IOException("malformed .proc_open");
            }

            string service = reader.ReadString();
            return (service, arguments[reader.Position..]);
        }

        private async Task SendAsync(byte[] frame, CancellationToken cancel)
        {
            await writing.WaitAsync(cancel).ConfigureAwait(false);
            try
            {
                await stream.WriteAsync(frame, cancel).ConfigureAwait(false);
            }
            finally
            {
                writing.Release();
            }
        }

        private static byte[] ErrorFrame(ulong sync, int code, string message) => Iproto.Frame(Iproto.ErrorBit | (uint)code, sync, body =>
        {
            body.WriteMapHead(1);
            body.WriteUInt64(Iproto.ErrorText);
            body.WriteString(message);
        });

        private static void WriteData(MsgPackWriter body, ReadOnlyMemory<byte>? value)
        {
            body.WriteMapHead(value is null ? 0 : 1);
            if (value is { } bytes)
            {
                body.WriteUInt64(Iproto.Data);
                body.WriteArrayHead(1);
                body.WriteRaw(bytes.Span);
            }
        }
    }

    private PeerIdentity CurrentIdentity => identity();

    private IPeerService Service => service;

    private string Password => password;

    private ILogger Log => log;

    /// <summary>A request that owns its parts.</summary>
    private sealed record Request(uint Type, ulong Sync, string Procedure, string User, ReadOnlyMemory<byte> Arguments)
    {
        public static Request Of(byte[] frame)
        {
            IprotoMessage message = IprotoMessage.Parse(frame);
            return new Request(
                message.Type, message.Sync, Encoding.UTF8.GetString(message.Function), Encoding.UTF8.GetString(message.User), message.Tuple.ToArray());
        }
    }
}
