using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// A direct block at its owner (docs/internals/direct.md). It is one of the <see cref="OpenBlocks"/> from its first statement that is kept.
/// Whoever has entered or adopted it ends its transaction; else who ends the block does. Its state changes in the turn of direct commits.
/// </summary>
/// <param name="lost">Cancelled when nothing more can come from its client.</param>
internal sealed class DirectBlock(DirectRows owner, Guid id, Transaction transaction, CancellationToken lost) : IDirectBlock, IOwnPart
{
    /// <summary>The position after each number of statements that were kept.</summary>
    private readonly List<TransactionMark> marks = [new()];

    /// <summary>What its statements have run under; null before the first one.</summary>
    private object? lease;

    /// <summary>The cut that this part keeps open for its block, and a timestamp of before the loan.</summary>
    private (IMoment Cut, long Since)? snapshot;

    private int checkedWrites;
    private bool isEntered = true;
    private bool isOver;

    public Guid Id => id;

    public Transaction Transaction => transaction;

    /// <summary>A timestamp of its last statement that was kept, or of the last request to watch it.</summary>
    public long HeardAt { get; set; }

    /// <summary>In the turn. False when it can neither go on nor be committed.</summary>
    public bool IsAlive
    {
        get
        {
#if PLANTED_BUGS
            if (PlantedBugs.BlockOutlivesLease)
            {
                return !isOver;
            }
#endif
            return !isOver && owner.Lease.Holds(lease);
        }
    }

    public bool HasWritten => marks[^1].Changes() > 0;

    public int Statements => marks.Count - 1;

    /// <summary>Its end takes the turn of direct commits, so a large one would hold up all others.</summary>
    public bool IsLarge => Statements + marks[^1].Changes() > Branch.LargeWrites;

    /// <summary>The home has to adopt the block well before the loan ends.</summary>
    public bool HasOldSnapshot => snapshot is var (_, since) && owner.Reign.Time.GetElapsedTime(since) > owner.Others.SnapshotLife / 2;

    public bool IsLost => lost.IsCancellationRequested;

    private Lock Turn => owner.Reign.Commits.Turn;

    /// <summary>In the turn.</summary>
    public bool TryEnter(int known)
    {
#if PLANTED_BUGS
        known = PlantedBugs.IgnoresMissedRollback ? Math.Max(known, Statements) : known;
#endif
        return !isEntered && known == Statements && IsAlive && (isEntered = true);
    }

    public async ValueTask<long?> BorrowSnapshotAsync(IDirectTicket ticket, CancellationToken cancel)
    {
        long since = owner.Reign.Time.GetTimestamp();
        if (await ((DirectTicket)ticket).BorrowSnapshotAsync(cancel).ConfigureAwait(false) is not { } cut)
        {
            return null;
        }

        snapshot = (cut, since);
        marks.Add(marks[0]);

        // The block may come to closed buckets later, when it can no longer take another cut.
        return !cut.HasClosed && ticket.TryUseSnapshot(cut.Cut, transaction) ? cut.Cut : null;
    }

    public ValueTask<bool> TryKeepAsync(IDirectTicket ticket) =>
        ((DirectTicket)ticket).Coordinated?.TryKeepAsync(this) ?? new(TryKeep((DirectTicket)ticket));

    public ValueTask<bool> TakeBackAsync(IDirectTicket ticket)
    {
        TakeBack();
        return ticket.TakeBackElsewhereAsync();
    }

    public bool TryKeep(DirectTicket ticket)
    {
        if (transaction.WriteCount > DirectTicket.MostWrites || !ticket.AdmitsWrites(transaction, checkedWrites))
        {
            return false;
        }

        TransactionMark after = transaction.Mark();
        lock (Turn)
        {
            if (!ticket.Holds || (lease is null ? !owner.TakesBlocks || !owner.Reign.Blocks.TryAdd(this) : !IsAlive))
            {
                return false;
            }

            (lease, checkedWrites, HeardAt) = (ticket.Lease, transaction.WriteCount, owner.Reign.Time.GetTimestamp());
            marks.Add(after);
            return true;
        }
    }

    public void TakeBack() => transaction.RollbackTo(marks[^1], keepsLocks: false);

    /// <summary>Undoes the statements that were kept after the first ones. A part without statements is over.</summary>
    public void TakeBackTo(int statements)
    {
        marks.RemoveRange(statements + 1, Statements - statements);
        TakeBack();
        checkedWrites = transaction.WriteCount;
        if (Statements == 0)
        {
            GiveUp();
        }
    }

    public TransactionMark MarkAfter(int statements) => marks[statements];

    public async ValueTask<long?> CommitAsync(BlockPart[] others)
    {
        bool ends = true;
        try
        {
            long? number = others.Length > 0
                ? (await owner.Reign.Decider.CommitAsync(new BlockCommit(owner.Reign, id, transaction, () => IsAlive, others))
                    .ConfigureAwait(false))?.Number
                : !transaction.HasWrites ? 0
                : await owner.Reign.CommitAloneAsync(this, static block => block.IsAlive, static block => block.Transaction.Commit())
                    .ConfigureAwait(false);
            ends = number is not null;
            return number;
        }
        finally
        {
            if (ends)
            {
                GiveUp();
            }
        }
    }

    public void GiveUp()
    {
        lock (Turn)
        {
            isOver = true;
            owner.Reign.Blocks.Remove(this);

            // A block can outlive a part that has only read. If that has lost its lease or its stream, the loan is left to run out.
            (lease is null || (owner.Lease.Holds(lease) && !IsLost) ? snapshot?.Cut : null)?.Dispose();
            if (isEntered)
            {
                // It may be adopted, or wait for its decider. Neither must hold up the home's claims.
                transaction.MakeBranch();
            }
            else
            {
                transaction.Dispose();
            }
        }
    }

    /// <summary>Gives an entered block to its client's session, which repeats the statements that the client has not heard of.</summary>
    public DirectBlock BeginAdoption(int statements)
    {
#if PLANTED_BUGS
        if (!PlantedBugs.ForgetsUnansweredStatement)
#endif
        {
            TakeBackTo(statements);
        }

        transaction.EndDirect();
        return this;
    }

    /// <summary>Call this after the home has taken the block's table locks. 40001 unless the lease has held until now.</summary>
    public void ConfirmAdoption()
    {
        lock (Turn)
        {
            bool hasHeld = IsAlive;
            GiveUp();
            if (!hasHeld)
            {
                throw OpenBlocks.Lost();
            }
        }
    }

    public void Dispose()
    {
        lock (Turn)
        {
            isEntered = false;
            if (isOver || lease is null)
            {
                GiveUp();
            }
        }
    }
}
