using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>What other sessions can know a session's transaction by: its id, and the snapshots that it has exported.</summary>
internal sealed class TransactionIdentity(TransactionIds ids)
{
    private long id;
    private List<IDisposable>? exports;
    private SnapshotValue? snapshot;

    /// <summary>The first use draws it.</summary>
    public long Id => id != 0 ? id : id = ids.Begin();

    public bool HasId => id != 0;

    /// <summary>The <see cref="TransactionIds.Clock"/> before the view was opened; null until then.</summary>
    public long? Seen { get; private set; }

    /// <summary>Call this before a statement of the client opens its view.</summary>
    public void NoteView(bool isForLife) => (Seen, snapshot) = isForLife ? (Seen ?? ids.Clock, snapshot) : (ids.Clock, null);

    /// <summary>The transaction has a view for its life that was opened earlier.</summary>
    public void NoteEarlierView(long seen) => (Seen, snapshot) = (seen, null);

    /// <summary>The same as long as the view is. Its bounds come from the clock, so a second one would differ.</summary>
    public SnapshotValue Snapshot(Core.SqlType type) => (snapshot ??= ids.Snapshot(type, Seen ?? ids.Clock, id)).As(type);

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
        (id, Seen, exports, snapshot) = (0, null, null, null);
    }
}
