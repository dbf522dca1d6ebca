using Picodata.Core;

namespace Picodata.ClusterUnit.Scale;

/// <summary>The network as one instance uses it. Each message takes time, and the work of both machines.</summary>
/// <param name="machineAt">Finds a machine by its address.</param>
internal sealed class ChargedNetwork(IPeerNetwork inner, Machine own, Func<string, Machine> machineAt) : IPeerNetwork
{
    public async ValueTask<ReadOnlyMemory<byte>> CallAsync(
        string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        await own.SendAsync(machineAt(address));
        ReadOnlyMemory<byte> answer = await inner.CallAsync(address, procedure, arguments, cancel);
        await machineAt(address).SendAsync(own);
        return answer;
    }

    public async ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel) =>
        new ChargedStream(await inner.OpenAsync(address, service, opening, cancel), own, machineAt(address));

    /// <summary>The caller's end charges both directions. What is read at once counts as one message.</summary>
    private sealed class ChargedStream(Stream stream, Machine near, Machine far) : ForwardingStream(stream)
    {
        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int count = await base.ReadAsync(buffer, cancellationToken);
            await (count > 0 ? far.SendAsync(near) : Task.CompletedTask);
            return count;
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            await near.SendAsync(far);
            await base.WriteAsync(buffer, cancellationToken);
        }
    }
}
