using Picodata.Core;
using Picodata.Harness.Scheduling;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>Runs direct statements and blocks in one reign of a primary, as a session does. Closed before the database is.</summary>
internal sealed class OwnerSessions(Database database, Func<IDirectRows?> direct, HomeWay? home)
{
    private const int MostStatements = 64;

    private readonly SemaphoreSlim running = new(MostStatements);
    private readonly CancellationTokenSource closing = new();

    /// <summary>A replica has a prefix of this database's log. So its rules must hold for every state of this database.</summary>
    private readonly ReplicaRows replica = new(
        database, home?.Replicaset ?? "", cancel => home!.Definitions.CatchUpAsync(database, cancel), Surroundings.Time)
    {
        Pause = TimeSpan.FromMilliseconds(1),
    };

    /// <summary>True when the lease is there, with the maps of the bank's tables, and the home claims none of them.</summary>
    public bool HasAllTables => Array.TrueForAll(SpreadBank.Tables, table => direct()!.Begin().Has(table, writes: true));

    /// <summary>True when the lease is there, and no announcement stands.</summary>
    public bool HasVersion => direct()!.Begin() is { Version: not null } ticket && ticket.Has(SpreadLists.Spread, writes: false);

    /// <summary>The <see cref="Transaction.Ticket"/> of a direct transaction.</summary>
    public static long TicketOf(Guid id) => ~(BitConverter.ToInt64(id.ToByteArray()) & long.MaxValue);

    public IDirectTicket Begin() => direct()!.Begin();

    /// <summary>Returns null when the home has to draw the value.</summary>
    public async Task<long?> DrawAsync(uint sequence) => (await DrawAsync(sequence, 1))?.Next;

    public async Task<SequenceRange?> DrawAsync(uint sequence, int most)
    {
        SequenceRange? values = null;
        await InSessionAsync(async rows => (values = (await rows.DrawAsync(sequence, most))?.Value) is not null);
        return values;
    }

    /// <summary>False: nothing has happened. 40003 when the end of the commit is not known.</summary>
    /// <param name="key">The distribution key.</param>
    /// <param name="body">Reads and writes; anything but Done leaves the statement to the home.</param>
    public Task<bool> TryRunAsync(SpreadTable table, byte[] key, Func<Transaction, WriteResult> body) =>
        InSessionAsync(async rows => await AdmitAsync(rows, table, key) is { } ticket && await TryRunAsync(ticket, body));

    /// <summary>The same for a statement that reads the copy of a global table.</summary>
    public Task<bool> TryReadCopyAsync(uint spaceId, Func<Task> beforeView, Func<Transaction, WriteResult> body) =>
        InSessionAsync(async rows =>
        {
            await (rows.Begin().WaitForChanges([spaceId]) ?? Task.CompletedTask);
            IDirectTicket ticket = rows.Begin();
            bool isAdmitted = ticket.HasCopy(spaceId, locksKeys: false);
            await (isAdmitted ? beforeView() : Task.CompletedTask);
            return isAdmitted && await TryRunAsync(ticket, body);
        });

    /// <summary>The same for a read by the rules of a replica.</summary>
    public Task<bool> TryReadStaleAsync(SpreadTable table, byte[] key, Func<Transaction, WriteResult> body) => InSessionAsync(async _ =>
        replica.Begin() is var ticket && ticket.Admits(table, BucketHash.Of(key, [0], table.BucketCount))
        && await TryRunAsync(ticket, body));

    /// <summary>The same for a statement of a block. False: the home has to take the block over.</summary>
    /// <param name="table">Null for one that only the home has.</param>
    /// <param name="copy">A global table that it reads too; 0 for none.</param>
    public Task<bool> TryStepAsync(
        Guid id, int statements, SpreadTable? table, byte[] key, Func<Transaction, WriteResult> body, CancellationToken lost = default,
        TestSnapshot? snapshot = null, uint copy = 0, TestWaits? waits = null) =>
        InSessionAsync(async rows =>
        {
            using IDirectBlock? block = rows.Enter(id, statements, lost, keepsView: snapshot is not null);
            block?.Transaction.Ticket = TicketOf(id);
            return block is not null && await AdmitAsync(rows, table, key) is { } ticket
                && (snapshot is null || await snapshot.TryUseAsync(block, ticket))
                && (copy == 0 || ticket.HasCopy(copy, locksKeys: false)) && await TryKeepAsync(block, ticket, body, waits);
        });

    /// <summary>Coordinates a statement. False: nothing has happened. 40003 when the end of the commit is not known.</summary>
    public Task<bool> TryCoordinateAsync(SpreadStep step) => InSessionAsync(async rows =>
    {
        using TimeLimit limit = Surroundings.Time.Limit(step.Limit ?? home!.FailoverTime * 2, closing.Token);
        IDirectTicket ticket = rows.Begin();
        using Transaction local = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        Guid id = Surroundings.NewGuid();
        local.Ticket = TicketOf(id);
        using IShardedTransaction others = ticket.Coordinate(local, id, [])!;
        long? number;
        try
        {
            bool isDone = await step.TryRunAsync(ticket, local, others, limit.Token);
            long read = local.ReadLsn;
            number = isDone && await ticket.CommitAsync(local) is { } committed ? Math.Max(read, committed) : null;
        }
        catch (DbException)
        {
            return false;
        }

        return number is not null && await WaitDurableAsync(number.Value);
    });

    /// <summary>The same in a block. Returns the other parts that have kept it; null when the home has to take the block over.</summary>
    public async Task<BlockPart[]?> TryCoordinateAsync(
        Guid id, int statements, BlockPart[] known, SpreadStep step, CancellationToken lost, TestSnapshot? snapshot = null)
    {
        BlockPart[]? kept = null;
        await InSessionAsync(async rows =>
        {
            using TimeLimit limit = Surroundings.Time.Limit(step.Limit ?? home!.FailoverTime * 2, closing.Token);
            IDirectTicket ticket = rows.Begin();
            using IDirectBlock? block = rows.Enter(id, statements, lost, keepsView: snapshot is not null);
            if (block is null || (snapshot is not null && !await snapshot.TryUseAsync(block, ticket)))
            {
                return false;
            }

            block.Transaction.Ticket = TicketOf(id);
            IShardedTransaction others = ticket.Coordinate(block.Transaction, id, known)!;
            if (!await step.TryRunAsync(ticket, block.Transaction, others, limit.Token) || !await block.TryKeepAsync(ticket))
            {
                await block.TakeBackAsync(ticket);
                return false;
            }

            try
            {
                await WaitDurableAsync(block.Transaction.ReadLsn);
                kept = ticket.OtherParts;
            }
            catch (DbException)
            {
                block.GiveUp();
            }

            return true;
        });
        return kept;
    }

    /// <summary>False: the block is as it was, or lost. 40003 when the end of the commit is not known.</summary>
    public Task<bool> TryCommitAsync(Guid id, int statements, BlockPart[] others) => InSessionAsync(async rows =>
    {
        using IDirectBlock? block = rows.Enter(id, statements, default);
        return block is not null && await block.CommitAsync(others) is { } number && await WaitDurableAsync(number);
    });

    /// <summary>Nothing when the block is lost, or prepared.</summary>
    public Task RollbackAsync(Guid id, int statements, int kept = 0) => InSessionAsync(rows =>
    {
        rows.TakeBack(id, statements, kept);
        return Task.FromResult(true);
    });

    /// <inheritdoc cref="IDirectRows.WatchAsync"/>
    public Task<bool> WatchAsync(Guid id) => direct()!.WatchAsync(id);

    public async Task CloseAsync()
    {
        if (closing.IsCancellationRequested)
        {
            return;
        }

        await closing.CancelAsync();
        for (int i = 0; i < MostStatements; i++)
        {
            await running.WaitAsync();
        }

        await replica.DisposeAsync();
    }

    private async Task<bool> TryRunAsync(IDirectTicket ticket, Func<Transaction, WriteResult> body)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, readOnly: false);
        long number;
        try
        {
            await SpreadBank.PauseAsync();
            transaction.BeginStatement();
            if (body(transaction).Outcome != WriteOutcome.Done)
            {
                return false;
            }

            if (!transaction.HasWrites)
            {
                ticket.Seal();
            }

            transaction.EndStatement();
            long read = transaction.ReadLsn;
            await SpreadBank.PauseAsync();
            if (await ticket.CommitAsync(transaction) is not { } committed)
            {
                return false;
            }

            number = Math.Max(read, committed);
        }
        catch (DbException)
        {
            return false;
        }

        return await WaitDurableAsync(number);
    }

    private async Task<bool> TryKeepAsync(IDirectBlock block, IDirectTicket ticket, Func<Transaction, WriteResult> body, TestWaits? waits)
    {
        Transaction transaction = block.Transaction;
        try
        {
            await SpreadBank.PauseAsync();
            transaction.BeginStatement();
            WriteResult result = waits is null ? body(transaction) : await waits.RunAsync(transaction, ticket, body, closing.Token);
            bool isDone = result.Outcome == WriteOutcome.Done;
            transaction.EndStatement();
            await SpreadBank.PauseAsync();
            if (isDone && await block.TryKeepAsync(ticket))
            {
                return await WaitDurableAsync(transaction.ReadLsn);
            }

            await block.TakeBackAsync(ticket);
        }
        catch (DbException)
        {
            block.GiveUp();
        }

        return false;
    }

    private async Task<bool> InSessionAsync(Func<IDirectRows, Task<bool>> work)
    {
        if (closing.IsCancellationRequested || direct() is not { } rows || !await running.WaitAsync(0))
        {
            return false;
        }

        try
        {
            return await work(rows);
        }
        finally
        {
            running.Release();
        }
    }

    private static async Task<IDirectTicket?> AdmitAsync(IDirectRows rows, SpreadTable? table, byte[] key)
    {
        await (rows.Begin().WaitForChanges(table is null ? [] : [table.SpaceId]) ?? Task.CompletedTask);
        IDirectTicket ticket = rows.Begin();
        bool admits = table is null
            ? rows.IsHome && ticket.Version is not null
            : ticket.Admits(table, BucketHash.Of(key, table.KeyInPrimary, table.BucketCount));
        return admits ? ticket : null;
    }

    private async Task<bool> WaitDurableAsync(long number)
    {
        try
        {
            await database.WaitDurableAsync(number, closing.Token);
            return true;
        }
        catch (Exception lost) when (lost is DbException or OperationCanceledException)
        {
            throw new DbException(SqlStates.StatementCompletionUnknown, "the owner was lost");
        }
    }
}
