using System.Net;

namespace Picodata.Core;

/// <summary>
/// Limits the connections of a port that need no password. A new connection displaces the oldest one of the address that has the most,
/// so a client that opens many keeps nobody else out. Thread-safe.
/// </summary>
public sealed class ConnectionsByAddress<T>
    where T : class
{
    private readonly Dictionary<IPAddress, LinkedList<T>> byAddress = [];
    private readonly Dictionary<T, (IPAddress Address, LinkedListNode<T> Place)> places = [];
    private readonly Lock gate = new();

    /// <summary>Returns the connection that the caller has to close, or null.</summary>
    public T? Add(T connection, EndPoint? from, int most)
    {
        IPAddress address = (from as IPEndPoint)?.Address ?? IPAddress.None;
        lock (gate)
        {
            if (!byAddress.TryGetValue(address, out LinkedList<T>? queue))
            {
                byAddress.Add(address, queue = []);
            }

            places.Add(connection, (address, queue.AddLast(connection)));
            if (places.Count <= most)
            {
                return null;
            }

            T oldest = byAddress.Values.MaxBy(others => others.Count)!.First!.Value;
            Take(oldest);
            return oldest;
        }
    }

    /// <summary>Does nothing for a connection that was displaced.</summary>
    public void Remove(T connection)
    {
        lock (gate)
        {
            Take(connection);
        }
    }

    private void Take(T connection)
    {
        if (places.Remove(connection, out (IPAddress Address, LinkedListNode<T> Place) kept))
        {
            LinkedList<T> queue = kept.Place.List!;
            queue.Remove(kept.Place);
            if (queue.Count == 0)
            {
                byAddress.Remove(kept.Address);
            }
        }
    }
}
