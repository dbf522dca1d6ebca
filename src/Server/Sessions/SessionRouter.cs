using Picodata.Core;
using Picodata.PgWire;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>
/// Sends sessions to the primary of the replicaset that holds the rows. Thread-safe.
///
/// A stream is served only by an instance that runs sessions itself: it is never passed on twice.
/// </summary>
/// <param name="primary">The place where sessions run now, by the newest catalog: null when none is known.</param>
/// <param name="runsHere">True while this instance runs them.</param>
/// <param name="stay">Completes when a session that must run here can begin; throws when it cannot.</param>
/// <param name="changed">Completes at the next change of either. Most sessions never wait for it, so asking must leave nothing behind.</param>
internal sealed class SessionRouter(
    IPeerNetwork network, Func<string?> primary, Func<bool> runsHere, Func<SessionPlace, CancellationToken, ValueTask> stay, Func<Task> changed, TimeProvider time) : ISessionRouter
{
    /// <summary>How long a new connection waits for somebody who runs sessions: a failover takes less.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>So many connections that wait try again in each <see cref="Moment"/>. A thousand that all did would take the cores from the failover.</summary>
    private const int TriesInMoment = 10;

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(50);

    /// <summary>Completes when a stream has been opened: those who wait need wait no longer.</summary>
    private TaskCompletionSource opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private int waiting;

    /// <summary>Why nobody runs sessions, when there is no use in waiting for it; else null.</summary>
    public Func<string?> WhyNobody { get; init; } = static () => null;

    /// <summary>Opens a forwarded session at this instance. It takes the trusted user and the client's address.</summary>
    public required Func<string?, string?, Stream> ResumeHere { get; init; }

    /// <summary>Connections between instances use TLS.</summary>
    public bool IsEncrypted { get; init; }

    public async ValueTask<Stream?> OpenAsync(
        SessionPlace place, string? trustedUser, LoginOrigin client, CancellationToken cancel, RelayKind kind = RelayKind.Plain)
    {
        if (place != SessionPlace.Anywhere && !runsHere())
        {
            await stay(place, cancel).ConfigureAwait(false);
            return null;
        }

        using var limit = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, limit.Token);
        string reason = "no primary is known";
        while (true)
        {
            Task next = changed(), other = Volatile.Read(ref opened).Task;
            if (runsHere())
            {
                return kind == RelayKind.Resumed ? ResumeHere(trustedUser, client.Address) : null;
            }

            if (WhyNobody() is { } certain)
            {
                throw Nobody(certain);
            }

            if (primary() is { } address)
            {
                try
                {
                    bool isPrivate = client.IsPrivate && (IsEncrypted || Loopback.Is(address));
                    byte[] opening = SessionOpening.Encode(trustedUser, client.Address, kind, isPrivate);
                    Stream stream = await DialAsync(address, opening, either.Token).ConfigureAwait(false);
                    Interlocked.Exchange(ref opened, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
                    return new RoutedStream(stream, () => IsReplaced(address), time);
                }
                catch (PeerException failed)
                {
                    reason = failed.Message;
                }
                catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
                {
                    throw Nobody($"{address} does not answer");
                }
            }

            await PauseAsync(Task.WhenAny(next, other), reason, cancel, either.Token).ConfigureAwait(false);
        }
    }

    private bool IsReplaced(string address) => runsHere() || (primary() is { } now && now != address);

    /// <summary>Gives up when another instance is the primary. A vanished machine would keep the caller for seconds.</summary>
    private async Task<Stream> DialAsync(string address, byte[] opening, CancellationToken cancel)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Task<Stream> dial = network.OpenAsync(address, StreamServices.Session, opening, ending.Token).AsTask();
        for (Task next = changed(); !dial.IsCompleted && !IsReplaced(address); next = changed())
        {
            await Task.WhenAny(next, dial).ConfigureAwait(false);
        }

        await (dial.IsCompleted ? Task.CompletedTask : ending.CancelAsync()).ConfigureAwait(false);
        try
        {
            return await dial.ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new PeerException(PeerFailure.Unreachable, $"{address} is no longer the primary");
        }
    }

    /// <summary>Until something changed, or it is this connection's turn to try: the address may be right and only its instance not ready yet.</summary>
    private async Task PauseAsync(Task next, string reason, CancellationToken cancel, CancellationToken either)
    {
        try
        {
            int ahead = Interlocked.Increment(ref waiting) - 1;
            await next.WaitAsync(Moment * (1 + (ahead / TriesInMoment)), time, either).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // look again
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw Nobody(reason);
        }
        finally
        {
            Interlocked.Decrement(ref waiting);
        }
    }

    /// <summary>
    /// A stream to a primary that ends soon after its reign. A primary that lives ends its sessions itself, with a word to each; one whose machine is gone, or behind a cut
    /// wire, cannot, and its clients would wait for it as long as TCP does.
    /// </summary>
    internal sealed class RoutedStream : SocketLikeStream
    {
        private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(500);

        private readonly CancellationTokenSource closed = new();
        private readonly Stream inner;

        public RoutedStream(Stream inner, Func<bool> isDeposed, TimeProvider time)
        {
            this.inner = inner;
            _ = WatchAsync(isDeposed, time, closed.Token);
        }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => inner.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => inner.WriteAsync(buffer, cancellationToken);

        public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                closed.Cancel();
                inner.Dispose();
            }

            base.Dispose(disposing);
        }

        /// <summary>The first look that finds it deposed leaves it the time until the next to say so itself.</summary>
        private async Task WatchAsync(Func<bool> isDeposed, TimeProvider time, CancellationToken over)
        {
            using var timer = new PeriodicTimer(Look, time);
            try
            {
                for (int times = 0; times < 2; times = isDeposed() ? times + 1 : 0)
                {
                    await timer.WaitForNextTickAsync(over).ConfigureAwait(false);
                }

                await DisposeAsync().ConfigureAwait(false);
            }
            catch (OperationCanceledException)
            {
                // closed by the relay
            }
        }
    }

    private static DbException Nobody(string reason) =>
        new(SqlStates.CannotConnectNow, $"no instance can run SQL sessions right now: {reason}", hint: "`picodata status` shows which replicasets have no primary and why");
}
