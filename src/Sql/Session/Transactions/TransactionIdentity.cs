using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>What other sessions can know a session's transaction by: its id, and the snapshots that it has exported.</summary>
internal sealed class TransactionIdentity(TransactionIds ids)
{
    private long id;
    private List<IDisposable>? exports;

    /// <summary>The first use draws it.</summary>
    public long Id => id != 0 ? id : id = ids.Begin();

    public bool HasId => id != 0;

    /// <summary>The <see cref="TransactionIds.Clock"/> before the view was opened; null until then.</summary>
    public long? Seen { get; private set; }

    /// <summary>Call this before a statement of the client opens its view.</summary>
    public void NoteView(bool isForLife) => Seen = isForLife ? Seen ?? ids.Clock : ids.Clock;

    /// <summary>The transaction has a view for its life that was opened earlier.</summary>
    public void NoteEarlierView(long seen) => Seen = seen;

    public SnapshotValue Snapshot(Core.SqlType type) => ids.Snapshot(type, Seen ?? ids.Clock, id);

    public void KeepUntilEnd(IDisposable export) => (exports ??= []).Add(export);

    /// <param name="isCommitted">Null when the outcome is unknown.</param>
    public void End(bool? isCommitted)
    {
        if (id != 0)
        {
            ids.End(id, isCommitted);
        }

        Detach();
    }

    /// <summary>Forgets the transaction without ending its id, which a prepared transaction keeps.</summary>
    public void Detach()
    {
        exports?.ForEach(export => export.Dispose());
        (id, Seen, exports) = (0, null, null);
    }
}
