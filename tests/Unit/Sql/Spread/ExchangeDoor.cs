using Picodata.Core;
using Picodata.Sharding;

namespace Picodata.Unit.Sql.Spread;

/// <summary>A place's service of exchanges, as its peers reach it.</summary>
/// <param name="before">Awaited before a stream is served; is given the stream's token.</param>
internal sealed class ExchangeDoor(ExchangeService exchange, Func<CancellationToken, Task> before) : IPeerService
{
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        throw new PeerException(PeerFailure.Refused, $"{procedure} is not served");

    public async Task ServeAsync(string service, ReadOnlyMemory<byte> opening, Stream stream, CancellationToken cancel)
    {
        await before(cancel);
        await exchange.ServeAsync(opening, stream, cancel);
    }
}
