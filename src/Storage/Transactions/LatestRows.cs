using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// The newest rows of one secondary index, whatever a transaction's view shows: the committed rows of this moment, and all of the
/// transaction's own, including those of the running statement. The transaction must not write until this is disposed of.
/// Reading them is no read for SERIALIZABLE, and nothing of them may be shown before the row is locked.
/// </summary>
public sealed unsafe class LatestRows : IDisposable
{
    private readonly Engine engine;
    private readonly SpaceOverlay overlay;
    private readonly SpaceIndex index;
    private readonly int position;
    private readonly ReadView view;

    private LatestRows(Engine engine, SpaceOverlay overlay, uint indexId)
    {
        (this.engine, this.overlay) = (engine, overlay);
        position = Array.FindIndex(overlay.Space.Indexes, one => one.Def.Id == indexId);
        index = overlay.Space.Indexes[position];
        view = engine.RentView();
    }

    /// <summary>True when no commit has changed the index since this was opened. A commit copies the root of an open view.</summary>
    public bool IsCurrent => index.Tree!.Root == view.RootOf(index.Tree);

    /// <summary>Locks the table for writing, and opens its rows. Returns null if the transaction must wait for that lock.</summary>
    public static LatestRows? Open(Transaction transaction, IndexDef index, out Task? wait)
    {
        SpaceOverlay overlay;
        lock (transaction.Engine.Gate)
        {
            transaction.BeginChange();
            wait = transaction.OverlayToWrite(index.SpaceId, out overlay);
        }

        return wait is null ? new LatestRows(transaction.Engine, overlay, index.Id) : null;
    }

    /// <summary>The committed rows of a range, including those that <see cref="IsReplaced"/>.</summary>
    public IndexCursor Committed(in KeyRange range) => new MergedCursor(index.Key!, view.RootOf(index.Tree!), in range, descending: false);

    /// <summary>The rows of a range that the transaction has written.</summary>
    public IndexCursor Own(in KeyRange range) => new MergedCursor(index.Key!, overlay.Tree(position)!.Root, in range, descending: false);

    /// <summary>True when the transaction has changed or deleted this committed row.</summary>
    public bool IsReplaced(ReadOnlySpan<byte> tuple)
    {
        fixed (byte* row = tuple)
        {
            return overlay.Latest(row) != 0;
        }
    }

    /// <summary>Hashes the first parts of a key. Equal prefixes have the same hash in every process.</summary>
    /// <param name="values">The values of the parts, without an array's head.</param>
    public ulong HashOfPrefix(ReadOnlySpan<byte> values, int count)
    {
        var key = new MsgPackWriter(values.Length + index.Key!.Own);
        key.WriteRaw(values);
        for (int i = count; i < index.Key.Own; i++)
        {
            key.WriteNil();
        }

        fixed (byte* first = key.WrittenSpan)
        {
            return index.Key.HashKey(first);
        }
    }

    public void Dispose() => engine.ReturnView(view);
}
