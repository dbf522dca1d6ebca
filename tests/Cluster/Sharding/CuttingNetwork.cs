using Picodata.Core;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>How a stream breaks.</summary>
internal enum Cut
{
    /// <summary>What is being sent does not arrive.</summary>
    BeforeWrite,

    /// <summary>It arrives, and nothing comes back.</summary>
    AfterWrite,

    /// <summary>What has arrived is not given any more.</summary>
    AtRead,
}

/// <summary>Streams that break at the operation that a test says, once, and take their time.</summary>
internal sealed class CuttingNetwork(IPeerNetwork inner) : IPeerNetwork
{
    private int left;
    private Cut how;

    /// <summary>Awaited before whatever is sent.</summary>
    public Func<Task> Pause { get; init; } = () => Task.CompletedTask;

    /// <summary>True when the operation has come.</summary>
    public bool HasCut => Volatile.Read(ref left) < 0;

    /// <summary>The operation of this kind with this number, from 1, ends its stream.</summary>
    public void CutAt(int number, Cut cut)
    {
        how = cut;
        Volatile.Write(ref left, number);
    }

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) =>
        inner.CallAsync(address, procedure, arguments, cancel);

    public async ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel) =>
        new Cutting(this, await inner.OpenAsync(address, service, opening, cancel));

    private bool IsNow(Cut cut)
    {
        if (how != cut || Volatile.Read(ref left) <= 0 || Interlocked.Decrement(ref left) != 0)
            return false;
        Volatile.Write(ref left, -1);
        return true;
    }

    private sealed class Cutting(CuttingNetwork network, Stream stream) : ForwardingStream(stream)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int read = await base.ReadAsync(buffer, cancellationToken);
            if (network.IsNow(Cut.AtRead))
                throw Broken();
            return read;
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (network.IsNow(Cut.BeforeWrite))
                throw Broken();
            await network.Pause();
            await base.WriteAsync(buffer, cancellationToken);
            if (network.IsNow(Cut.AfterWrite))
                throw Broken();
        }

        private IOException Broken()
        {
            Dispose();
            return new IOException("the line was cut");
        }
    }
}
