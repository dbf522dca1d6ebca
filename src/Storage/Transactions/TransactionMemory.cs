using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// What one transaction has taken from the instance's work memory. Its new rows are not counted here: they are in the arena.
/// Used by the transaction's thread.
/// </summary>
internal struct TransactionMemory
{
    /// <summary>Bytes of a write in the journal, the undo record and the list of deletions, and of its header in the log.</summary>
    private const int WriteSize = 96;

    /// <summary>A transaction that needs less is never refused. Memory is taken in such portions.</summary>
    private const long Portion = 1 << 20;

    private long taken;

    /// <summary>Rows count once more, for the copy that replicas and the archive are sent.</summary>
    public static long Needed(Journal journal, int lockSteps) =>
        ((long)journal.Count * WriteSize) + journal.RowBytes + ((long)lockSteps * HeldRows.StepSize);

    /// <summary>Takes or gives back what is due. Throws 53200 when the share is full.</summary>
    public void Adjust(MemoryShare share, long needed)
    {
        long due = needed / Portion * Portion;
        if (due > taken)
        {
            share.Take(due - taken);
        }
        else if (due < taken)
        {
            share.GiveBack(taken - due);
        }

        taken = due;
    }

    /// <summary>As <see cref="Adjust"/>, but never takes, and so never fails.</summary>
    public void Shrink(MemoryShare share, long needed) => Adjust(share, Math.Min(needed, taken));
}
