using Picodata.Core;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server.Peers;

/// <summary>Streams of an instance to itself.</summary>
public sealed class ShortcutNetworkTests
{
    private const string Own = "own:3301";

    private readonly PeerServices services = new();

    [Fact]
    public async Task A_message_is_answered_on_the_thread_that_writes_it_and_the_end_is_heard()
    {
        bool hasEnded = false;
        services.AddService("echo", async (_, served, cancel) =>
        {
            byte[] one = new byte[1];
            while (await served.ReadAsync(one, cancel) > 0)
            {
                await served.WriteAsync(one, cancel);
            }

            hasEnded = true;
        });
        await Task.Run(async () =>
        {
            Stream stream = await OpenAsync(Own, "echo");
            byte[] answer = new byte[1];
            Task<int> reading = stream.ReadAsync(answer).AsTask();
            await stream.WriteAsync(new byte[] { 7 });
            Assert.True(reading.IsCompletedSuccessfully);
            Assert.Equal([7], answer);
            await stream.DisposeAsync();
            Assert.True(hasEnded);
        });
    }

    [Fact]
    public async Task A_refusal_ends_the_stream()
    {
        await using Stream stream = await OpenAsync(Own, "unknown");
        Assert.Equal(0, await stream.ReadAsync(new byte[1]));
    }

    [Fact]
    public async Task Other_addresses_are_reached_over_the_network() => Assert.Same(Stream.Null, await OpenAsync("other:3301", "echo"));

    private ValueTask<Stream> OpenAsync(string address, string service) =>
        new ShortcutNetwork(new Others(), Own, services, CancellationToken.None).OpenAsync(address, service, default, default);

    private sealed class Others : IPeerNetwork
    {
        public ValueTask<ReadOnlyMemory<byte>> CallAsync(
            string address, string procedure, ReadOnlyMemory<byte> arguments, CancellationToken cancel) => new(arguments);

        public ValueTask<Stream> OpenAsync(string address, string service, ReadOnlyMemory<byte> opening, CancellationToken cancel) =>
            new(Stream.Null);
    }
}
