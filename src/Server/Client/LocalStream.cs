using System.IO.Pipelines;
using Picodata.PgWire;

namespace Picodata.Server;

/// <summary>The client's end of a connection to a service in this process. Disposing of it ends the connection, as closing a socket does.</summary>
internal sealed class LocalStream : SocketLikeStream
{
    private readonly Stream incoming, outgoing;

    /// <param name="remoteAddress">Of the client on whose behalf the session runs; null for the instance's own.</param>
    public LocalStream(PgConnectionService service, string? remoteAddress = null, RelayKind kind = RelayKind.Plain)
    {
        Pipe there = new(), back = new();
        (incoming, outgoing) = (back.Reader.AsStream(), there.Writer.AsStream());
        Served = ServeAsync(service, new Ends(there.Reader, back.Writer), remoteAddress, kind);
    }

    /// <summary>Completes when the service is done with the connection.</summary>
    public Task Served { get; }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) => incoming.ReadAsync(buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) => outgoing.WriteAsync(buffer, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            outgoing.Dispose();
            incoming.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>The reader hears of the end also when nothing was said.</summary>
    private static async Task ServeAsync(PgConnectionService service, Ends ends, string? remoteAddress, RelayKind kind)
    {
        await service.RunAsync(new PipeStream(ends), remoteAddress, CancellationToken.None, kind).ConfigureAwait(false);
        await ends.Output.CompleteAsync().ConfigureAwait(false);
        await ends.Input.CompleteAsync().ConfigureAwait(false);
    }

    private sealed record Ends(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
