namespace Picodata.PgWire;

/// <summary>
/// Lets a client's blocks begin at the home when nearly all of them end there anyway. A hand-over costs two round trips. A block that
/// begins at the home in vain costs at least one for each statement. So only short blocks count, and only several in a row.
/// </summary>
internal sealed class BlockBackoff
{
    /// <summary>With more direct statements, a block has saved what its hand-over costs.</summary>
    private const int MostStatementsOfLoss = 2;

    private const int ToleratedLosses = 3, MostSkipped = 63;

    private int losses, left, lastSkipped;

    /// <summary>False when this block is to begin at the home.</summary>
    public bool TryBegin()
    {
        bool skips = left > 0;
        left -= skips ? 1 : 0;
        return !skips;
    }

    /// <param name="statements">Those that owners have answered.</param>
    public void NoteHandOver(int statements)
    {
        if (statements > MostStatementsOfLoss)
        {
            NoteGain();
        }
        else if (statements > 0 && (losses = Math.Min(losses + 1, ToleratedLosses + 1)) > ToleratedLosses)
        {
            left = lastSkipped = Math.Min((lastSkipped * 2) + 1, MostSkipped);
        }
    }

    /// <summary>A block has ended without the home.</summary>
    public void NoteGain() => (losses, lastSkipped) = (0, 0);
}
