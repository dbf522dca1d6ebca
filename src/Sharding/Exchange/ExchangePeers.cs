using System.Collections;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Sharding;

/// <summary>The receiver's side of <see cref="ExchangeService"/>. Thread-safe.</summary>
/// <param name="addressOf">The iproto address of a replicaset's primary; null when it has none.</param>
public sealed class ExchangePeers(IPeerNetwork network, Func<string, string?> addressOf, TimeProvider time) : IExchangePeers
{
    /// <inheritdoc/>
    public IEnumerator<ReadOnlyMemory<byte>> Fetch(string replicaset, long outbox, int place, CancellationToken cancel) =>
        new Pages(replicaset, closing => OpenAsync(replicaset, ExchangeService.Opening(outbox, place), closing), time, cancel);

    private async Task<Stream> OpenAsync(string replicaset, byte[] opening, CancellationToken cancel)
    {
        string address = addressOf(replicaset) ?? throw new PeerException(PeerFailure.Unreachable, "it has no primary");
        return await network.OpenAsync(address, ExchangeService.Service, opening, cancel).ConfigureAwait(false);
    }

    /// <summary>The pages of one stream. They were all made before it was opened, so a sender that is silent is lost.</summary>
    private sealed class Pages : IEnumerator<ReadOnlyMemory<byte>>
    {
        private readonly CancellationTokenSource closing = new();
        private readonly string replicaset;
        private readonly Task<Stream> opening;
        private readonly TimeProvider time;
        private readonly CancellationToken cancel;
        private BranchFrames? frames;

        public Pages(string replicaset, Func<CancellationToken, Task<Stream>> open, TimeProvider time, CancellationToken cancel)
        {
            (this.replicaset, this.time, this.cancel) = (replicaset, time, cancel);
            opening = open(closing.Token);
        }

        public ReadOnlyMemory<byte> Current { get; private set; }

        object IEnumerator.Current => Current;

        public bool MoveNext()
        {
            try
            {
                frames ??= new BranchFrames(opening.WaitAsync(BranchWire.Silence, time, cancel).GetAwaiter().GetResult());
                Task<bool> reading = frames.ReadAsync(closing.Token).AsTask();
                frames.WaitAsync(reading, time, cancel).AsTask().GetAwaiter().GetResult();
                BranchReply page = reading.Result ? frames.Reply() : throw new EndOfStreamException("it has stopped sending rows");
                Current = page.Bytes;
                return page.First != 0;
            }
            catch (OperationCanceledException) when (cancel.IsCancellationRequested)
            {
                throw new DbException(SqlStates.QueryCanceled, "canceling statement due to user request");
            }
            catch (Exception lost) when (lost is PeerException or IOException or InvalidDataException or ObjectDisposedException or OperationCanceledException)
            {
                throw Owner.Away(replicaset, lost);
            }
            catch (TimeoutException silence)
            {
                throw Owner.Away(replicaset, new IOException($"it has sent no rows for {BranchWire.Silence.TotalSeconds} s", silence));
            }
        }

        public void Reset() => throw new NotSupportedException("pages come once");

        public void Dispose()
        {
            closing.Cancel();
            _ = CloseAsync();
        }

        private async Task CloseAsync()
        {
            await ((Task)opening).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (opening.IsCompletedSuccessfully)
            {
                await (await opening.ConfigureAwait(false)).DisposeAsync().ConfigureAwait(false);
            }
        }
    }
}
