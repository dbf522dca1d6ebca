using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>The snapshots that the transactions of an engine offer to others, by their names. Thread-safe.</summary>
internal sealed class ExportedSnapshots
{
    private readonly Lock gate = new();
    private readonly Dictionary<string, ExportedSnapshot> byName = new(StringComparer.Ordinal);

    /// <summary>The result withdraws the snapshot, and disposes of its view.</summary>
    public IDisposable Add(string name, ExportedSnapshot snapshot)
    {
        lock (gate)
        {
            byName.Add(name, snapshot);
        }

        return new Withdrawal(this, name);
    }

    /// <summary>Gives a transaction the snapshot's view of this replicaset. Returns null if the database has no such snapshot.</summary>
    public ExportedSnapshot? Adopt(string name, uint database, Transaction importer)
    {
        lock (gate)
        {
            if (byName.GetValueOrDefault(name) is not { } found || found.Database != database)
            {
                return null;
            }

            importer.RenewView(found.View);
            return found;
        }
    }

    private sealed class Withdrawal(ExportedSnapshots all, string name) : IDisposable
    {
        public void Dispose()
        {
            lock (all.gate)
            {
                all.byName.Remove(name, out ExportedSnapshot? snapshot);
                snapshot?.View.Dispose();
            }
        }
    }
}

/// <param name="Seen">As <see cref="TransactionIdentity.Seen"/>.</param>
/// <param name="Elsewhere">Null when the exporter has views of no other replicasets.</param>
internal sealed record ExportedSnapshot(uint Database, SharedView View, long Seen, ExportedViews? Elsewhere);
