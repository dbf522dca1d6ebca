using System.Collections.Concurrent;
using Picodata.Plugins;

namespace Picodata.Cache;

/// <summary>The subscriptions of one client, and the messages that wait for it. Only <see cref="Deliver"/> is for other threads.</summary>
internal sealed class Subscriber : IDisposable
{
    /// <summary>Redis' hard limit. A client that is this far behind is disconnected.</summary>
    private const long MostWaitingBytes = 32 << 20;

    private const int Overhead = 128;

    private readonly IPluginConnection connection;
    private readonly Channels hub;
    private readonly HashSet<byte[]> channels = new(Bytes.Comparer), patterns = new(Bytes.Comparer);
    private readonly ConcurrentQueue<(Reply Message, int Bytes)> waiting = [];
    private long waitingBytes;
    private volatile bool isDisposed;

    public Subscriber(IPluginConnection connection, Channels hub, ClientState state)
    {
        (this.connection, this.hub) = (connection, hub);
        Subscribe(state.Channels, isPattern: false);
        Subscribe(state.Patterns, isPattern: true);
    }

    public int Count => channels.Count + patterns.Count;

    public Reply Subscribe(IEnumerable<byte[]> names, bool isPattern) => Reply.Several(names.Select(name =>
    {
        if ((isPattern ? patterns : channels).Add(name))
        {
            hub.Add(this, name, isPattern);
        }

        return Confirm("subscribe", name, isPattern);
    }));

    /// <param name="names">Empty: all.</param>
    public Reply Unsubscribe(byte[][] names, bool isPattern)
    {
        HashSet<byte[]> own = isPattern ? patterns : channels;
        names = names.Length > 0 ? names : [.. own];
        return names.Length == 0 ? Confirm("unsubscribe", null, isPattern) : Reply.Several(names.Select(name =>
        {
            if (own.Remove(name))
            {
                hub.Remove(this, name, isPattern);
            }

            return Confirm("unsubscribe", name, isPattern);
        }));
    }

    /// <summary>Queues a message, and wakes the client's loop.</summary>
    public void Deliver(Reply message, int bytes)
    {
        if (Interlocked.Add(ref waitingBytes, bytes + Overhead) > MostWaitingBytes)
        {
            connection.Abort();
        }
        else if (!isDisposed)
        {
            waiting.Enqueue((message, bytes + Overhead));
            connection.Input.CancelPendingRead();
        }
    }

    public void TakeMessages(List<Reply> replies)
    {
        for (int left = waiting.IsEmpty ? 0 : waiting.Count; left > 0 && waiting.TryDequeue(out (Reply Message, int Bytes) next); left--)
        {
            replies.Add(next.Message);
            Interlocked.Add(ref waitingBytes, -next.Bytes);
        }
    }

    public void SaveTo(ClientState state) => (state.Channels, state.Patterns) = ([.. channels], [.. patterns]);

    public void Dispose()
    {
        isDisposed = true;
        Unsubscribe([], isPattern: false);
        Unsubscribe([], isPattern: true);
    }

    private Reply Confirm(string verb, byte[]? name, bool isPattern) =>
        Reply.Array(Reply.Of(isPattern ? "p" + verb : verb), Reply.Of(name), Reply.Of(Count));
}
