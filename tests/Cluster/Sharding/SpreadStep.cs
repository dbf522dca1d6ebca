using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.ClusterUnit.Sharding;

/// <summary>A direct statement on one table, which its owner coordinates.</summary>
/// <param name="Body">Anything but Done leaves the statement to the home.</param>
internal sealed record SpreadStep(IReadOnlyList<ShardAccess> Accesses, bool Writes, Func<IShardedTransaction, WriteResult> Body)
{
    /// <summary>Awaited after the ticket is taken, and before the views are opened.</summary>
    public Func<Task> BeforeViews { get; init; } = SpreadBank.PauseAsync;

    /// <summary>Awaited between the views and the body of a query.</summary>
    public Func<Task> AfterSeal { get; init; } = SpreadBank.PauseAsync;

    /// <summary>Awaited after the body.</summary>
    public Func<Task> BeforeEnd { get; init; } = SpreadBank.PauseAsync;

    /// <summary>For its run; by default two failover times.</summary>
    public TimeSpan? Limit { get; init; }

    /// <summary>A global table in whose copy it locks a parent; 0 for none.</summary>
    public uint GlobalParent { get; init; }

    public SpreadTable Table => Accesses[0].Table;

    /// <summary>Runs it as a session does, up to the check of its ticket. Returns false when it has to be taken back.</summary>
    public async Task<bool> TryRunAsync(IDirectTicket ticket, Transaction local, IShardedTransaction rows, CancellationToken limit)
    {
        local.BeginStatement();
        bool isDone = false;
        try
        {
            local.OpenView();
            if (ticket.Version is not null && (!Writes || ticket.Has(Table, writes: true))
                && (GlobalParent == 0 || ticket.HasCopy(GlobalParent, locksKeys: true))
                && local.LockTable(Table.SpaceId, Writes ? TableLockMode.Write : TableLockMode.Shared).Outcome == WriteOutcome.Done)
            {
                await BeforeViews();
                await rows.BeginStatementAsync(Accesses, readsHome: false, limit);
                if (!Writes)
                {
                    ticket.Seal();
                    await AfterSeal();
                }

                isDone = Body(rows).Outcome == WriteOutcome.Done;
            }
        }
        catch (Exception failure) when (failure is Core.DbException or OperationCanceledException)
        {
            // The home repeats it.
        }

        local.StopWaiting();
        rows.EndStatement();
        local.EndStatement();
        await BeforeEnd();
        return isDone;
    }
}
