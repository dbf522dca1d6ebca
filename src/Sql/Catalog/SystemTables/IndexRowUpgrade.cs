using Microsoft.Extensions.Logging;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// Rewrites the rows of <c>_index</c> that Tarantool cannot read (<see cref="IndexParts"/>). The change is an ordinary commit, so
/// replicas, archives and the fingerprints of incremental backups all see it. The order of an index stays, so no tree is rebuilt.
/// </summary>
internal static class IndexRowUpgrade
{
    public static async Task RunAsync(Database database, ILogger log, CancellationToken cancel)
    {
        foreach (IndexDef index in database.Schema.Spaces.SelectMany(space => space.Indexes))
        {
            if (IndexParts.Unify(index.Tuple.Span) is not { } unified)
            {
                continue;
            }

            try
            {
                using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, false);
                if (transaction.LockTable(index.SpaceId, TableLockMode.Exclusive).Wait is { } wait)
                {
                    // For a spread table the leases of the reign before must run out, which takes about three seconds once.
                    await (transaction.WaitForServerAlone(wait) ?? Task.CompletedTask).WaitAsync(cancel).ConfigureAwait(false);
                }

                transaction.BeginStatement();
                new SystemWriter(transaction).Put(SystemSpaces.Index, RowBuilder.Key(index.SpaceId, index.Id), unified);
                transaction.EndStatement();
                transaction.Commit();
            }
            catch (LockWaitException)
            {
                log.LogWarning(
                    "index {Index} stays in a form that Tarantool cannot read until the next start: a prepared transaction locks its table",
                    index.Name);
            }
        }
    }
}
