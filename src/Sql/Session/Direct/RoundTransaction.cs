using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Owns the rows that one round reads and writes in a rented session. That session's commit or rollback changes none of them.
/// So the whole round can be taken back until <see cref="TryKeepAsync"/>.
/// </summary>
/// <param name="block">The block that was open before the round; null for none.</param>
internal sealed class RoundTransaction(Database database, RoundTerms terms, BlockState? block)
{
    private IDirectBlock? part;
    private Transaction? storage;
    private IShardedTransaction? elsewhere;
    private bool isKept;

    /// <summary>Also after the round has ended it. Null when the round has had none.</summary>
    public BlockState? Block { get; set; } = block;

    /// <summary>True when the session has committed.</summary>
    public bool Commits { get; set; }

    /// <summary>True when <see cref="TryKeepAsync"/> has committed writes.</summary>
    public bool HasCommittedWrites { get; private set; }

    /// <summary>True from the first use of rows. A round has at most one transaction.</summary>
    public bool HasRows { get; private set; }

    /// <summary>Begins a transaction, or enters this replicaset's part of the block. Null when that part is lost.</summary>
    public Transaction? TryOpen(bool isReadOnly)
    {
        HasRows = true;
        IDirectRows rows = terms.Ticket!.Rows;
        return storage = Block is null
            ? database.BeginTransaction(IsolationLevel.ReadCommitted, isReadOnly)
            : (part = rows.Enter(Block.Id, Block.StatementsAt(rows.Replicaset), terms.Lost))?.Transaction;
    }

    /// <inheritdoc cref="IDirectTicket.Coordinate"/>
    public IShardedTransaction? TryCoordinate(Random chance) =>
        elsewhere = terms.Ticket!.Coordinate(storage!, Block?.Id ?? chance.NextUuid(), Block?.Parts ?? []);

    /// <summary>Adds the round to its block, or else commits it. Returns the LSN to wait for; null when it must be taken back.</summary>
    public async ValueTask<long?> TryKeepAsync()
    {
        IDirectTicket ticket = terms.Ticket!;
        if (part is not null)
        {
            if (!(isKept = await part.TryKeepAsync(ticket).ConfigureAwait(false)))
            {
                return null;
            }

            string here = ticket.Rows.Replicaset;
            Block = Block!.With([new BlockPart(here, Block.StatementsAt(here) + 1, part.HasWritten), .. ticket.OtherParts]);
            return 0;
        }

        bool writes = storage!.HasWrites || elsewhere?.HasWrites == true;
        if (!Commits || (writes && !terms.MayCommit) || await ticket.CommitAsync(storage).ConfigureAwait(false) is not { } lsn)
        {
            return null;
        }

        storage.Dispose();
        (storage, elsewhere, HasCommittedWrites) = (null, null, writes);
        return lsn;
    }

    /// <summary>Takes back what was not kept, and frees the block's part for its next step.</summary>
    /// <param name="isAnswered">False when the client hears nothing of the round.</param>
    public async ValueTask EndAsync(bool isAnswered)
    {
        using IDirectBlock? entered = part;
        if (entered is null)
        {
            elsewhere?.Dispose();
            storage?.Dispose();
        }
        else if (!isKept)
        {
            await entered.TakeBackAsync(terms.Ticket!).ConfigureAwait(false);
        }
        else if (!isAnswered)
        {
            entered.GiveUp();
        }
    }
}
