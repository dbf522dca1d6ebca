using System.IO.Pipelines;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>
/// Opens streams to the instance's own address in memory, and all others over the network. A write runs the other end's reader on the
/// writer's thread, so a message wakes no thread. Use it only for services that read briefly. A refusal arrives as the stream's end.
/// </summary>
/// <param name="stopping">Ends the served side of all streams.</param>
internal sealed class ShortcutNetwork(IPeerNetwork others, string ownAddress, IPeerService own, CancellationToken stopping) : IPeerNetwork
{
    private static readonly PipeOptions Inline =
        new(readerScheduler: PipeScheduler.Inline, writerScheduler: PipeScheduler.Inline, useSynchronizationContext: false);

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(
        string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        others.CallAsync(address, procedure, arguments, cancel);

    public ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel)
    {
        if (address != ownAddress)
        {
            return others.OpenAsync(address, service, opening, cancel);
        }

        Pipe there = new(Inline), back = new(Inline);
        _ = Timing.QuietAsync(ServeAsync(service, opening, new End(there.Reader, back.Writer)));
        return new(new End(back.Reader, there.Writer));
    }

    private async Task ServeAsync(string service, ReadOnlyMemory<byte> opening, End served)
    {
        await using (served)
        {
            await own.ServeAsync(service, opening, served, stopping);
        }
    }

    /// <summary>Disposing of one end closes the stream, as closing a socket does.</summary>
    private sealed class End(PipeReader input, PipeWriter output) : SocketLikeStream
    {
        private readonly Stream incoming = input.AsStream(), outgoing = output.AsStream();

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            incoming.ReadAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            outgoing.WriteAsync(buffer, cancellationToken);

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                outgoing.Dispose();
                incoming.Dispose();
            }

            base.Dispose(disposing);
        }
    }
}
