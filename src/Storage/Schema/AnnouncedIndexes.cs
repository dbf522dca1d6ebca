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
    private static readonly TimeSpan CatchUpPause = TimeSpan.FromMilliseconds(20);

    /// <summary>The primary withdraws a draft at the end of its statement. The commit with the index follows within this time.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <summary>A draft ends by itself if its primary could not write the withdrawal.</summary>
    private static readonly TimeSpan LongestLife = TimeSpan.FromHours(1);

    private readonly Engine engine;
    private readonly BackgroundWork work;
    private readonly TimeProvider time;

    /// <summary>The drafts of this replica. Guarded by the gate.</summary>
    private readonly List<(byte[] IndexRow, CancellationTokenSource Stop)> followed = [];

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
            followed.ForEach(draft => draft.Stop.Cancel());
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
            var stop = new CancellationTokenSource(LongestLife, time);
            followed.Add((indexRow, stop));
            _ = work.Run(token => Follow(indexRow, token), stop.Token);
        }
        else if (followed.FindIndex(draft => draft.IndexRow.AsSpan().SequenceEqual(indexRow)) is >= 0 and var place)
        {
            followed[place].Stop.CancelAfter(Grace);
            followed.RemoveAt(place);
        }
    }

    /// <summary>Returns false if the draft has failed. The index is then built when its definition arrives, if it ever does.</summary>
    private bool Follow(byte[] indexRow, CancellationToken stop)
    {
        try
        {
            using IndexDraft? draft = IndexDraft.Build(engine, indexRow);
            using var pause = new PeriodicTimer(CatchUpPause, time);
            while (draft is { IsValid: true } && pause.WaitForNextTickAsync(stop).AsTask().GetAwaiter().GetResult())
            {
                draft.CatchUp();
            }

            return true;
        }
        catch (Exception failure) when (failure is DbException or OperationCanceledException or OutOfMemoryException)
        {
            return false;
        }
    }
}
