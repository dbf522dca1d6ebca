namespace Picodata.Storage;

/// <summary>One transaction waits for a row lock of another. Both are named by their <see cref="Transaction.Ticket"/>.</summary>
public readonly record struct TicketWait(long Waiter, long Holder);

/// <summary>A table lock that the transaction with this <see cref="Transaction.Ticket"/> holds.</summary>
public readonly record struct TicketLock(long Ticket, uint SpaceId, TableLockMode Mode);

/// <summary>
/// Describes the locks of direct transactions, which have negative tickets (docs/internals/row-locks.md). Any thread may ask.
/// </summary>
public static class DirectLocking
{
    /// <summary>The waits for rows in which the waiter or the holder is a direct transaction.</summary>
    public static List<TicketWait> DirectWaits(this Database database)
    {
        LockTable locks = database.Engine.Locks;
        lock (database.Engine.Gate)
        {
            return [.. locks.Holders.Where(holder => holder.Waiting is not null).SelectMany(waiter => WaitsOf(waiter, locks))];
        }
    }

    /// <summary>Ends those of these waits that still stand, each with an error.</summary>
    public static void FailWaits(this Database database, IReadOnlySet<TicketWait> waits, Func<Exception> error)
    {
        LockTable locks = database.Engine.Locks;
        lock (database.Engine.Gate)
        {
            locks.Holders.Where(waiter => WaitsOf(waiter, locks).Any(waits.Contains)).ToList().ForEach(waiter => waiter.FailWait(error()));
        }
    }

    /// <summary>The transactions that a direct one waits for in this database. At the home, those of sessions have no tickets.</summary>
    public static List<Transaction> BlockersOfDirect(this Database database, long ticket)
    {
        LockTable locks = database.Engine.Locks;
        lock (database.Engine.Gate)
        {
            return [.. locks.Holders.Where(waiter => waiter.Ticket == ticket && ticket < 0).SelectMany(waiter => waiter.Blockers())];
        }
    }

    /// <summary>Call this when a session adopts a direct transaction.</summary>
    public static void EndDirect(this Transaction transaction)
    {
        lock (transaction.Engine.Gate)
        {
            transaction.Ticket = 0;
            transaction.DirectEnd?.TrySetResult();
        }
    }

    /// <summary>The table locks that direct transactions hold.</summary>
    public static List<TicketLock> DirectTableLocks(this Database database)
    {
        lock (database.Engine.Gate)
        {
            return
            [
                .. database.Engine.Locks.Holders.Where(holder => holder.Ticket < 0).SelectMany(holder => holder.TableLocks()
                    .Where(held => held.IsGranted).Select(held => new TicketLock(holder.Ticket, held.SpaceId, held.Mode))),
            ];
        }
    }

    /// <summary>The tickets of the direct transactions, at any replicaset, whose table locks keep a session waiting.</summary>
    /// <param name="direct">Gives these locks. It is called only while the transaction waits for a table.</param>
    public static IEnumerable<long> DirectTableBlockers(this Transaction waiter, Func<List<TicketLock>> direct) =>
        from wanted in waiter.TableLocks()
        where !wanted.IsGranted
        from held in direct()
        where held.SpaceId == wanted.SpaceId && (TableLock.ConflictsOf(wanted.Mode, waiter.IsBranch) & TableLock.Bit(held.Mode)) != 0
        select held.Ticket;

    /// <summary>True when the transaction waits for a table, or is in the way of a request for one.</summary>
    public static bool MeetsTableWait(this Transaction transaction)
    {
        LockTable locks = transaction.Engine.Locks;
        lock (transaction.Engine.Gate)
        {
            return transaction.Waiting?.Table is not null || transaction.HeldTables.Exists(
                held => held.Space.Lock.Waiters.Exists(wait => locks.BlockersOf(wait).Contains(transaction)));
        }
    }

    /// <summary>The transactions that others wait for, and cannot name: a wait for a table names nobody.</summary>
    public static HashSet<Transaction> UnnamedBlockers(this Database database)
    {
        LockTable locks = database.Engine.Locks;
        lock (database.Engine.Gate)
        {
            return
            [
                .. locks.Holders.Select(holder => holder.Waiting).OfType<LockWait>()
                    .SelectMany(wait => locks.BlockersOf(wait).Where(blocker => wait.Table is not null || ShownTicket(blocker) == 0)),
            ];
        }
    }

    /// <summary>The ticket in a <see cref="LockConflict"/>. A negative one promises that the holder is still open.</summary>
    internal static long ShownTicket(Transaction holder) => holder.Ticket < 0 && holder.HeldRows.EndElsewhere ? 0 : holder.Ticket;

    /// <summary>A part that was rolled back may linger, so a transaction can seem to wait for itself.</summary>
    private static IEnumerable<TicketWait> WaitsOf(Transaction waiter, LockTable locks) =>
        waiter.Waiting is { Table: null, IsTentative: false } wait
            ? locks.BlockersOf(wait).Select(holder => new TicketWait(waiter.Ticket, holder.Ticket))
                .Where(found => found.Waiter != 0 && found.Waiter != found.Holder && Math.Min(found.Waiter, found.Holder) < 0)
            : [];
}
