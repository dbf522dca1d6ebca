using Picodata.Core;

namespace Picodata.ClusterUnit.Raft;

/// <summary>The network as an instance has it whose machine is too busy to read: what voters answer is read late. All else is as quick as before.</summary>
internal sealed class BusyNetwork(IPeerNetwork network, Func<TimeSpan> delay, Func<string, bool> losesRequestsTo) : IPeerNetwork
{
    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string to, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        network.CallAsync(to, procedure, arguments, cancel);

    public async ValueTask<Stream> OpenAsync(string to, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel)
    {
        Stream stream = await network.OpenAsync(to, service, opening, cancel);
        return service == "raft" ? new LateStream(stream, delay, () => losesRequestsTo(to)) : stream;
    }

    private sealed class LateStream(Stream stream, Func<TimeSpan> delay, Func<bool> losesRequests) : ForwardingStream(stream)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int read = await base.ReadAsync(buffer, cancellationToken);
            if (delay() is { Ticks: > 0 } late)
            {
                await Task.Delay(late, cancellationToken);
            }
            return read;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            losesRequests() ? throw new IOException("the request is lost") : base.WriteAsync(buffer, cancellationToken);
    }
}
