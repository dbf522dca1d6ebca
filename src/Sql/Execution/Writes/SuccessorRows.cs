using Picodata.Storage;

namespace Picodata.Sql.Execution;

/// <summary>
/// Decides what one run of a statement does with a successor: a new row with the key of one that was deleted while the statement waited.
/// The statement leaves a successor alone if it finds no other row, and so gives PostgreSQL's result. Beside other rows, that would
/// show it only a part of the deleter's work. It then takes all rows, as if it had begun after that commit.
/// </summary>
internal sealed class SuccessorRows
{
    private bool hasLeft, hasTaken;

    public void Reset() => hasLeft = hasTaken = false;

    /// <summary>Call this for each row that the statement is about to lock. Returns true when it must not.</summary>
    /// <param name="mayLeave">False if the statement would have found another row in place of this one.</param>
    /// <param name="again">Not null when the statement has to run again, because it has left an earlier row alone.</param>
    public bool Skips(Transaction transaction, uint spaceId, ReadOnlySpan<byte> primaryKey, bool mayLeave, out Task? again)
    {
        bool leaves = mayLeave && !hasTaken && transaction.WasDeletedMeanwhile(spaceId, primaryKey);
        (hasLeft, hasTaken) = (hasLeft || leaves, !leaves);
        again = hasLeft && hasTaken ? Task.CompletedTask : null;
        if (again is not null)
        {
            transaction.ForgetDeletedMeanwhile();
        }

        return hasLeft;
    }
}
