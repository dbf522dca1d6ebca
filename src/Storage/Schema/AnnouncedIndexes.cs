using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Scrubbing;

namespace Picodata.Storage;

/// <summary>
/// Lets replicas build an <see cref="IndexDraft"/> while their primary builds its own. Otherwise they would build the tree when they apply
/// the index, and acknowledge no commit meanwhile. The primary writes <c>["pico:draft", index row, is wanted]</c> into <c>_schema</c>.
/// </summary>
public sealed class AnnouncedIndexes
{
    private readonly Engine engine;
    private readonly BackgroundWork work;
    private readonly TimeProvider time;

    /// <summary>The drafts of this replica. Guarded by the gate.</summary>
    private readonly List<FollowedDraft> followed = [];

    internal AnnouncedIndexes(Engine engine, BackgroundWork work, TimeProvider time) =>
        (this.engine, this.work, this.time) = (engine, work, time);

    /// <summary>On the primary: tells the replicas to begin a draft, or to give it up unless its index follows soon.</summary>
    public void Announce(ReadOnlySpan<byte> indexRow, bool isWanted)
    {
        var row = new MsgPackWriter();
        row.WriteArrayHead(3);
        row.WriteString(KeyFamily.IndexDraft.Text);
        row.WriteBinary(indexRow);
        row.WriteBoolean(isWanted);
        try
        {
            lock (engine.Gate)
            {
                engine.CommitRow(SystemSpaces.Schema, row.WrittenSpan);
            }
        }
        catch (DbException) when (!isWanted)
        {
            // The drafts end with this primary's term, or after their longest life.
        }
    }

    /// <summary>On a primary that will get the index from another replicaset: begins a draft here and at the replicas.</summary>
    public FollowedDraft Begin(ReadOnlySpan<byte> indexRow)
    {
        Announce(indexRow, isWanted: true);
        return new FollowedDraft(engine, work, time, indexRow.ToArray());
    }

    /// <summary>Gives up a draft of <see cref="Begin"/>, unless its index follows soon.</summary>
    public void Withdraw(FollowedDraft draft)
    {
        draft.StopSoon();
        Announce(draft.IndexRow.Span, isWanted: false);
    }

    /// <summary>On a replica: called under the engine's gate after each transaction of the primary.</summary>
    internal void Notice(ReadOnlySpan<RecoveredRow> transaction)
    {
        if (transaction is not [{ SpaceId: SystemSpaces.Schema, Tuple.IsEmpty: false } only])
        {
            return;
        }

        var row = new MsgPackReader(only.Tuple.Span);
        if (!row.TryReadArrayHead(out _) || !row.TryReadString(out ReadOnlySpan<byte> key))
        {
            return;
        }

        if (KeyFamily.Reign.Matches(key))
        {
            followed.ForEach(draft => draft.Stop());
            followed.Clear();
        }
        else if (KeyFamily.IndexDraft.Matches(key) && row.TryReadBinary(out ReadOnlySpan<byte> indexRow)
            && row.TryReadBoolean(out bool isWanted))
        {
            Switch(indexRow.ToArray(), isWanted);
        }
    }

    private void Switch(byte[] indexRow, bool isWanted)
    {
        if (isWanted)
        {
            followed.Add(new FollowedDraft(engine, work, time, indexRow));
        }
        else if (followed.FindIndex(draft => draft.IndexRow.Span.SequenceEqual(indexRow)) is >= 0 and var place)
        {
            followed[place].StopSoon();
            followed.RemoveAt(place);
        }
    }
}
