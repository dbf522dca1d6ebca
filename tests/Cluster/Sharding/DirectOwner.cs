using Picodata.Core;
using Picodata.Harness.Cluster;
using Picodata.Sharding;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>How an owner of a test finds the home.</summary>
internal sealed record HomeWay(string Replicaset, Func<string?> Address, TimeSpan PermitTime)
{
    public PermitOptions From(MemoryNetwork network, string owner) => new(Replicaset, network.From(owner), Address, PermitTime);
}

/// <summary>Runs direct statements on one reign of an owner, in the steps of a session. Closed before the database is.</summary>
internal sealed class DirectOwner(Database database, BranchService service)
{
    private const int MostStatements = 64;

    private readonly SemaphoreSlim running = new(MostStatements);
    private readonly CancellationTokenSource closing = new();

    /// <summary>False: nothing has happened. 40003 when the end of the commit is not known.</summary>
    /// <param name="key">The distribution key.</param>
    /// <param name="body">Reads and writes; anything but Done leaves the statement to the home.</param>
    public async Task<bool> TryRunAsync(SpreadTable table, byte[] key, Func<Transaction, WriteResult> body)
    {
        if (closing.IsCancellationRequested || !await running.WaitAsync(0))
        {
            return false;
        }

        try
        {
            IDirectRows rows = service.Direct!;
            if (!rows.Begin().Has(table.SpaceId))
            {
                await rows.AskAsync(table.SpaceId);
            }

            IDirectTicket ticket = rows.Begin();
            return ticket.Admits(table, BucketHash.Of(key, table.KeyInPrimary, table.BucketCount)) && await TryRunAsync(ticket, body);
        }
        finally
        {
            running.Release();
        }
    }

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
