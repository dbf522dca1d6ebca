using System.Buffers.Binary;
using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>
/// Publish and subscribe. A message goes to all instances by a call, is not stored, and is delivered at most once. Thread-safe.
/// </summary>
internal sealed class Channels(IServiceCalls calls, TimeProvider time)
{
    /// <summary>The payload is the channel's length in four bytes, the channel and the message. The answer is a count in eight.</summary>
    public const string Path = "/publish";

    private static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(1);

    private readonly Dictionary<byte[], HashSet<Subscriber>> byChannel = new(Bytes.Comparer), byPattern = new(Bytes.Comparer);

    public void Add(Subscriber subscriber, byte[] name, bool isPattern)
    {
        lock (byChannel)
        {
            (isPattern ? byPattern : byChannel).TryAdd(name, []);
            (isPattern ? byPattern : byChannel)[name].Add(subscriber);
        }
    }

    public void Remove(Subscriber subscriber, byte[] name, bool isPattern)
    {
        lock (byChannel)
        {
            Dictionary<byte[], HashSet<Subscriber>> index = isPattern ? byPattern : byChannel;
            if (index[name].Remove(subscriber) && index[name].Count == 0)
            {
                index.Remove(name);
            }
        }
    }

    /// <summary>Returns the number of subscribers that got the message, in the whole cluster.</summary>
    public async Task<long> PublishAsync(byte[] channel, byte[] message)
    {
        byte[] payload = [0, 0, 0, 0, .. channel, .. message];
        BinaryPrimitives.WriteInt32LittleEndian(payload, channel.Length);
        using var limit = new CancellationTokenSource(CallLimit, time);
        return (await Task.WhenAll(calls.Instances.Select(instance => SendAsync(instance, payload, limit.Token)))).Sum();
    }

    public Task<byte[]> ReceiveAsync(ServiceCall call, CancellationToken cancel)
    {
        ReadOnlySpan<byte> payload = call.Payload.Span;
        int end = sizeof(int) + BinaryPrimitives.ReadInt32LittleEndian(payload);
        (byte[] channel, byte[] message) = (payload[sizeof(int)..end].ToArray(), payload[end..].ToArray());
        List<(Subscriber Subscriber, Reply Message)> deliveries = Find(channel, Reply.Of(message));
        deliveries.ForEach(delivery => delivery.Subscriber.Deliver(delivery.Message, channel.Length + message.Length));
        byte[] count = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(count, deliveries.Count);
        return Task.FromResult(count);
    }

    private List<(Subscriber, Reply)> Find(byte[] channel, Reply message)
    {
        Reply plain = Reply.Array(Reply.Of("message"), Reply.Of(channel), message);
        lock (byChannel)
        {
            return
            [
                .. (byChannel.GetValueOrDefault(channel) ?? []).Select(subscriber => (subscriber, plain)),
                .. byPattern.Where(pattern => Glob.Matches(pattern.Key, channel)).SelectMany(pattern => pattern.Value.Select(subscriber =>
                    (subscriber, Reply.Array(Reply.Of("pmessage"), Reply.Of(pattern.Key), Reply.Of(channel), message)))),
            ];
        }
    }

    private async Task<long> SendAsync(string instance, byte[] payload, CancellationToken limit)
    {
        try
        {
            // During an upgrade, the subscribers are with the version that the other instance serves.
            CallTarget target = CallTarget.ToInstance(instance) with { Version = CallTarget.EnabledVersion };
            return BinaryPrimitives.ReadInt64LittleEndian(await calls.CallAsync(target, Path, payload, limit));
        }
        catch (Exception missed) when (missed is ServiceCallException or OperationCanceledException)
        {
            return 0;
        }
    }
}
