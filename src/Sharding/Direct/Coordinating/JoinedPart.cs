using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// This owner's part of a block, for one statement that another owner coordinates. That counts as a direct statement here: it needs
/// the lease, takes its own table locks, and is kept only if its ticket has held. Used by one thread at a time.
/// </summary>
internal sealed class JoinedPart
{
    private readonly DirectRows rows;
    private readonly DirectTicket ticket;
    private readonly DirectBlock block;
    private readonly int statements;
    private bool isEntered = true;
    private bool isKept;

    private JoinedPart(DirectRows rows, DirectTicket ticket, DirectBlock block, int statements)
    {
        (this.rows, this.ticket, this.block, this.statements) = (rows, ticket, block, statements);
        Transaction.NoteEndElsewhere();
    }

    public Transaction Transaction => block.Transaction;

    /// <summary>The position before the statement.</summary>
    public TransactionMark Start => block.MarkAfter(statements);

    /// <summary>Returns null without a lease, while definitions are on their way, and when the part is lost.</summary>
    /// <param name="statements">Those that the client knows of; 0 begins the part.</param>
    public static JoinedPart? TryJoin(DirectRows rows, Guid id, int statements, bool keepsView)
    {
        // The branch opens its views by the rules for prepared parts, and its stream has waited for those of earlier reigns.
        var ticket = new DirectTicket(rows, rows.Lease.Now, PreparedBuckets.Look.None);
        return ticket.Lease is not null && rows.Enter(id, statements, CancellationToken.None, keepsView) is DirectBlock block
            ? new JoinedPart(rows, ticket, block, statements)
            : null;
    }

    /// <summary>Counts the statement, or takes it back. The part is free for its next step either way.</summary>
    /// <param name="tables">Those that the statement may have written.</param>
    public bool TryKeep(IReadOnlyList<SpreadTable> tables)
    {
        isKept = isEntered && tables.All(table => ticket.Has(table, writes: true)) && block.TryKeep(ticket);
        Leave();
        return isKept;
    }

    /// <summary>Takes the statement back, even if it was kept. Does nothing to a part that is prepared.</summary>
    public void TakeBack()
    {
        Leave();
        using DirectBlock? again = isKept ? rows.Enter(block.Id, statements + 1, CancellationToken.None) as DirectBlock : null;
        again?.TakeBackTo(statements);
        isKept = false;
    }

    /// <summary>Frees the part for its next step. A statement that was not kept is taken back.</summary>
    public void Leave()
    {
        if (!isEntered)
        {
            return;
        }

        isEntered = false;
        Transaction.StopWaiting();
        Transaction.EndStatement();
        Transaction.RowLockUse = RowLockUse.Queue;
        if (!isKept)
        {
            block.TakeBack();
        }

        block.Dispose();
    }
}
