using Picodata.Core;

namespace Picodata.ClusterUnit.Replication;

/// <summary>
/// Streams of one instance that can stand still: while <see cref="IsStalled"/> nothing is read any more and nothing written gets through, and nobody is told.
/// </summary>
internal sealed class StallingNetwork(IPeerNetwork inner) : IPeerNetwork
{
    private volatile TaskCompletionSource gate = Open();
    private int opened;

    /// <summary>Streams opened so far.</summary>
    public int Opened => Volatile.Read(ref opened);

    public bool IsStalled
    {
        get => !gate.Task.IsCompleted;
        set
        {
            if (value)
                gate = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
            else
                gate.TrySetResult();
        }
    }

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        inner.CallAsync(address, procedure, arguments, cancel);

    public async ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel)
    {
        Stream stream = await inner.OpenAsync(address, service, opening, cancel);
        Interlocked.Increment(ref opened);
        return new Stalling(this, stream);
    }

    private static TaskCompletionSource Open()
    {
        var open = new TaskCompletionSource();
        open.SetResult();
        return open;
    }

    private sealed class Stalling(StallingNetwork network, Stream stream) : ForwardingStream(stream)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int read = await base.ReadAsync(buffer, cancellationToken);
            await network.gate.Task.WaitAsync(cancellationToken);
            return read;
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await network.gate.Task.WaitAsync(cancellationToken);
            await base.WriteAsync(buffer, cancellationToken);
        }
    }
}
