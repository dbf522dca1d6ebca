using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The holder's end of <see cref="SequenceWire"/>. One exchange runs at a time, for all sequences whose requests were waiting.
/// Thread-safe. A request may complete on a thread that serves many sockets.
/// </summary>
internal sealed class SequenceLine : IAsyncDisposable
{
    private readonly Channel<Request> requests =
        Channel.CreateUnbounded<Request>(new UnboundedChannelOptions { SingleReader = true, AllowSynchronousContinuations = true });

    private readonly CancellationTokenSource life = new();
    private readonly OwnerPeers peers;
    private readonly TimeProvider time;
    private readonly ILogger log;
    private readonly Task running;
    private (string Address, Stream Stream, BranchFrames Frames)? open;

    public SequenceLine(OwnerPeers peers, TimeProvider time, ILogger log)
    {
        (this.peers, this.time, this.log) = (peers, time, log);
        running = RunAsync();
    }

    /// <inheritdoc cref="IHomeLink.DrawAsync"/>
    public Task<SequenceRange?> AskAsync(int count, SequenceRange left)
    {
        var request = new Request(count, left, new TaskCompletionSource<SequenceRange?>());
        return requests.Writer.TryWrite(request) ? request.Answer.Task : Task.FromResult<SequenceRange?>(null);
    }

    public async ValueTask DisposeAsync()
    {
        requests.Writer.TryComplete();
        await life.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
    }

    private async Task RunAsync()
    {
        List<Request> batch = [];
        while (await requests.Reader.WaitToReadAsync().ConfigureAwait(false))
        {
            batch.Clear();
            while (requests.Reader.TryRead(out Request request))
            {
                batch.Add(request);
            }

            SequenceRange[]? ranges = await AskAsync(batch).ConfigureAwait(false);
            for (int i = 0; i < batch.Count; i++)
            {
                batch[i].Answer.SetResult(ranges?[i] is { Count: > 0 } range ? range : null);
            }
        }

        await CloseAsync().ConfigureAwait(false);
    }

    private async ValueTask<SequenceRange[]?> AskAsync(List<Request> batch)
    {
        using TimeLimit limit = time.Limit(peers.FailoverTime, life.Token);
        while (!limit.Token.IsCancellationRequested)
        {
            // A stream may have ended while it was idle, so its failure earns one attempt on a new one.
            bool isNew = open is null;
            try
            {
                return peers.HomeAddress() is { } address ? await ExchangeAsync(address, batch, limit.Token).ConfigureAwait(false) : null;
            }
            catch (Exception lost)
            {
                // The home runs the statements that get no values.
                await CloseAsync().ConfigureAwait(false);
                if (!PeerException.IsLoss(lost))
                {
                    log.LogError(lost, "cannot get values of sequences from the home replicaset");
                    break;
                }

                if (isNew)
                {
                    break;
                }
            }
        }

        return null;
    }

    private async ValueTask<SequenceRange[]> ExchangeAsync(string address, List<Request> batch, CancellationToken cancel)
    {
        if (open?.Address != address)
        {
            await CloseAsync().ConfigureAwait(false);
            Stream stream = await peers.Network.OpenAsync(address, SequenceWire.Service, SequenceWire.Opening, cancel)
                .ConfigureAwait(false);
            open = (address, stream, new BranchFrames(stream));
        }

        BranchFrames frames = open.Value.Frames;
        MsgPackWriter ask = frames.Open(BranchCall.Ask);
        batch.ForEach(request => SequenceWire.WriteRequest(ask, request.Count, request.Left));
        await frames.SendAsync(cancel).ConfigureAwait(false);
        return await frames.ReadAsync(cancel).ConfigureAwait(false) && frames.Kind == BranchCall.State
            ? SequenceWire.ReadAnswer(frames.Body.Span, batch.Count)
            : throw new EndOfStreamException("the home has closed the stream");
    }

    /// <summary>Also leaves the caller's thread, because closing and opening a connection are not brief.</summary>
    private async ValueTask CloseAsync()
    {
        await PoolThread.Anew;
        (Stream? stream, open) = (open?.Stream, null);
        await (stream?.DisposeAsync() ?? default).ConfigureAwait(false);
    }

    private readonly record struct Request(int Count, SequenceRange Left, TaskCompletionSource<SequenceRange?> Answer);
}
