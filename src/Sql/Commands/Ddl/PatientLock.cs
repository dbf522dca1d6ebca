using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// Gets a table's lock over several attempts of a DDL statement, without stopping the table's users for long. A queued request stops all
/// later ones. So it first waits for the present holders outside of the queue, and then queues only for a short time.
/// </summary>
internal sealed class PatientLock
{
    private bool hasWaitedForHolders;

    /// <summary>It doubles after each failure, so that the request succeeds at last among longer transactions.</summary>
    private TimeSpan patience = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns when the table and its definition are locked, and throws <see cref="LockWaitException"/> otherwise.</summary>
    public void Take(DdlContext context, TableDef table, TableLockMode mode)
    {
        if (!hasWaitedForHolders && context.Transaction.WaitForHolders(table.SpaceId, mode) is { } holders)
        {
            hasWaitedForHolders = true;
            throw new LockWaitException(holders);
        }

        // The definition's lock comes after that wait, so that other DDL goes on meanwhile.
        context.LockDefinition(table);
        hasWaitedForHolders = false;
        if (context.Transaction.LockTable(table.SpaceId, mode).Wait is { } wait)
        {
            Task end = WaitAtMostAsync(wait, patience, context.Evaluation.Time);
            patience *= 2;
            throw new LockWaitException(end);
        }
    }

    private static async Task WaitAtMostAsync(Task wait, TimeSpan limit, TimeProvider time)
    {
        try
        {
            await wait.WaitAsync(limit, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The next attempt leaves the queue when its statement begins.
        }
    }
}
