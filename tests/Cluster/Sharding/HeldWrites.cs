namespace Picodata.ClusterUnit.Sharding;

/// <summary>A stream that waits for something before each write.</summary>
internal sealed class HeldWrites(Stream stream, Func<Task> before) : ForwardingStream(stream)
{
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        await before();
        await base.WriteAsync(buffer, cancellationToken);
    }
}
