using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.Sharding;

/// <summary>
/// The service <c>exchange</c>: gives a place the rows that wait for it in an outbox (docs/internals/exchange.md). Version 1:
///
/// The opening is <c>[version, outbox, number of the place]</c>. An outbox that is not there is a refusal. The sender then writes frames of
/// <see cref="BranchWire"/>: a DONE for each page, whose first number is 1, and a last DONE, whose first number is 0. The receiver writes nothing,
/// and closes the stream. A stream that ends before the last frame has failed.
/// </summary>
/// <param name="outboxes">Gives those of the instance; null as long as it has no engine.</param>
public sealed class ExchangeService(Func<Outboxes?> outboxes)
{
    public const string Service = "exchange";

    private const int Version = 1;

    /// <summary>Serves one stream until the receiver has closed it, or the outbox is released. Throws <see cref="PeerException"/> to refuse.</summary>
    public async Task ServeAsync(ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        (long id, int place) = ReadOpening(opening.Span);
        Outbox outbox = outboxes()?.Find(id) ?? throw new PeerException(PeerFailure.Refused, "it has lost the rows of this statement");
        if (!outbox.IsFor(place))
        {
            throw new PeerException(PeerFailure.Refused, $"outbox {id} has no rows for receiver {place}");
        }

        using var ending = CancellationTokenSource.CreateLinkedTokenSource(cancel, outbox.Released);
        var frames = new BranchFrames(stream);
        await PoolThread.Reach;
        try
        {
            foreach (byte[] page in outbox.PagesFor(place))
            {
                await frames.SendAsync(new BranchReply(1, 0, 0, page), ending.Token).ConfigureAwait(false);
            }

            await frames.SendAsync(default(BranchReply), ending.Token).ConfigureAwait(false);
            await frames.ReadAsync(ending.Token).ConfigureAwait(false); // until the receiver closes: what it has not read yet must not be cut off
        }
        catch (Exception ended) when (ended is IOException or InvalidDataException or OperationCanceledException or ObjectDisposedException)
        {
            // a receiver that still wants the rows misses the last frame
        }
    }

    internal static byte[] Opening(long outbox, int place)
    {
        var writer = new MsgPackWriter(32);
        writer.WriteArrayHead(3);
        writer.WriteInt64(Version);
        writer.WriteInt64(outbox);
        writer.WriteInt64(place);
        return writer.ToArray();
    }

    private static (long Outbox, int Place) ReadOpening(ReadOnlySpan<byte> opening)
    {
        var reader = new MsgPackReader(opening);
        return reader.TryReadArrayHead(out int fields) && fields >= 3 && reader.TryReadInt64(out long version) && version == Version
            && reader.TryReadInt64(out long outbox) && reader.TryReadInt64(out long place) && place is >= 0 and <= ushort.MaxValue
            ? (outbox, (int)place)
            : throw new PeerException(PeerFailure.Refused, $"invalid request for a row exchange: expected protocol version {Version}");
    }
}
