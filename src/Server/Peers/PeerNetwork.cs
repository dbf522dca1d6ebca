using System.Collections.Concurrent;
using System.Diagnostics;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Reaches other instances over their iproto ports: one kept line an address for calls, a line of its own for each stream. Thread-safe.
/// </summary>
internal sealed class PeerNetwork(PeerProof proof, Func<PeerIdentity> identity) : IPeerNetwork, IAsyncDisposable
{
    private readonly ConcurrentDictionary<string, Dialled> lines = new(StringComparer.Ordinal);
    private readonly CancellationTokenSource closing = new();

    /// <summary>How long a peer may be silent that is to open a stream, or owes an answer. A first try of a line for calls gets a third, as others wait for it.</summary>
    public TimeSpan Patience { get; set; } = TimeSpan.FromSeconds(3);

    public PeerCounters Counters { get; init; } = new();

    /// <summary>Separate connections that name no cluster UUID, so that another cluster admits them. The caller disposes of them.</summary>
    public PeerNetwork WithoutCluster() =>
        new(proof, () => identity() with { ClusterUuid = Guid.Empty }) { Patience = Patience, Counters = Counters };

    public async ValueTask<ReadOnlyMemory<byte>> CallAsync(string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        (long began, bool hasFailed) = (Stopwatch.GetTimestamp(), true);
        try
        {
            PeerLine line = await LineAsync(address, cancel).ConfigureAwait(false);
            ReadOnlyMemory<byte> answer = await line.CallAsync(procedure, arguments, cancel).ConfigureAwait(false);
            hasFailed = false;
            return answer;
        }
        finally
        {
            Counters.Called(procedure, hasFailed, Stopwatch.GetElapsedTime(began));
        }
    }

    public async ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel)
    {
        bool isPolled = StreamServices.IsPolled(service);
        PeerLine line = await PeerLine.ConnectAsync(address, proof, identity(), Patience, cancel, isPolled).ConfigureAwait(false);
        try
        {
            return await line.OpenAsync(service, opening, cancel).ConfigureAwait(false);
        }
        catch (Exception failed)
        {
            await line.DisposeAsync().ConfigureAwait(false);
            throw failed is IOException ? new PeerException(PeerFailure.Unreachable, $"{address}: {failed.Message}", cause: failed) : failed;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await closing.CancelAsync().ConfigureAwait(false);
        foreach (Dialled dialled in lines.Values)
        {
            await dialled.DisposeAsync().ConfigureAwait(false);
        }
    }

    private ValueTask<PeerLine> LineAsync(string address, CancellationToken cancel) =>
        lines.GetOrAdd(address, static (key, network) => new Dialled(network, key), this).GetAsync(cancel);

    /// <summary>
    /// The line to one address, dialled anew when it has broken. Who waits for it gives up when it likes, the dialling goes on: over a long way the next one finds the line
    /// open. A try is soon given up, for what was lost on a wire that is mended now comes back late; each further one gets twice the time, for the way may be long.
    /// </summary>
    private sealed class Dialled(PeerNetwork network, string address) : IAsyncDisposable
    {
        private readonly Lock gate = new();
        private Task<PeerLine>? line;
        private TimeSpan patience;

        public async ValueTask<PeerLine> GetAsync(CancellationToken cancel)
        {
            Task<PeerLine> present;
            lock (gate)
            {
                if (line is null or { IsFaulted: true } or { IsCompletedSuccessfully: true, Result.IsUsable: false })
                {
                    Task<PeerLine>? old = line;
                    line = Task.Run(() => DialAsync(old), CancellationToken.None);
                }

                present = line;
            }

            return await present.WaitAsync(cancel).ConfigureAwait(false);
        }

        public async ValueTask DisposeAsync()
        {
            if (line is { } last)
            {
                await ((Task)last).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await CloseAsync(last).ConfigureAwait(false);
            }
        }

        private async Task<PeerLine> DialAsync(Task<PeerLine>? old)
        {
            await CloseAsync(old).ConfigureAwait(false);
            TimeSpan least = network.Patience / 3, now = patience > least ? patience : least;
            var took = Stopwatch.StartNew();
            patience = now * 2 < network.Patience * 3 ? now * 2 : network.Patience * 3;
            PeerLine fresh = await PeerLine.ConnectAsync(address, network.Proof, network.Identity, now, network.closing.Token).ConfigureAwait(false);
            patience = took.Elapsed * 4;
            fresh.Listen(network.Patience);
            return fresh;
        }

        private static async ValueTask CloseAsync(Task<PeerLine>? dialled)
        {
            if (dialled is { IsCompletedSuccessfully: true })
            {
                await dialled.Result.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private PeerProof Proof => proof;

    private PeerIdentity Identity => identity();
}
