using System.Net;

namespace Picodata.PgWire;

/// <summary>
/// Connections that have not logged in yet. When there are too many, room is made for new ones by ending the oldest of the address that has most: whoever opens connections and says nothing keeps nobody out. Thread-safe.
/// </summary>
internal sealed class PendingLogins(int most)
{
    private readonly Dictionary<IPAddress, LinkedList<PgConnection>> _byAddress = [];
    private readonly Dictionary<PgConnection, (IPAddress Address, LinkedListNode<PgConnection> Place)> _places = [];
    private readonly Lock _gate = new();

    /// <summary>The connection that has to go for it, or null.</summary>
    public PgConnection? Add(PgConnection connection, EndPoint? from)
    {
        IPAddress address = (from as IPEndPoint)?.Address ?? IPAddress.None;
        lock (_gate)
        {
            if (!_byAddress.TryGetValue(address, out LinkedList<PgConnection>? queue))
            {
                _byAddress.Add(address, queue = []);
            }

            _places.Add(connection, (address, queue.AddLast(connection)));
            if (_places.Count <= most)
            {
                return null;
            }

            PgConnection oldest = _byAddress.Values.MaxBy(others => others.Count)!.First!.Value;
            Take(oldest);
            return oldest;
        }
    }

    /// <summary>It has logged in, or is over.</summary>
    public void Remove(PgConnection connection)
    {
        lock (_gate)
        {
            Take(connection);
        }
    }

    private void Take(PgConnection connection)
    {
        if (_places.Remove(connection, out (IPAddress Address, LinkedListNode<PgConnection> Place) kept))
        {
            LinkedList<PgConnection> queue = kept.Place.List!;
            queue.Remove(kept.Place);
            if (queue.Count == 0)
            {
                _byAddress.Remove(kept.Address);
            }
        }
    }
}
