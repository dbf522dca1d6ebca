using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The commit of a serializable transaction (docs/internals/transactions.md). Reads are noted and checked where the rows are.
///
/// 1. A transaction that writes is certified at every place that it has used before it is prepared or committed at any.
/// 2. Where it has only read, its branch ends when its writes show everywhere.
/// 3. No bucket of a table that it has used moves between its view and its commit: a later writer would be checked at another place.
/// </summary>
internal sealed partial class ShardedTransaction
{
    /// <summary>The tables that may be written at owners, and with SERIALIZABLE those that are read.</summary>
    private Dictionary<uint, SpreadTable>? usedTables;

    /// <summary>Those of <see cref="CertifiedCommits"/> that ran when the views were opened.</summary>
    private IReadOnlyList<Task<bool>> earlierCommits = [];

    private bool IsSerializable => isolation == IsolationLevel.Serializable;

    private static DbException NotSerializable(string why) =>
        new(SqlStates.SerializationFailure, $"could not serialize access: {why}", hint: "run the transaction again");

    private async ValueTask<long> CommitSerializableAsync(Place[] written)
    {
        if (written.Length == 0 && !home.HasWrites)
        {
            // only a pivot can spoil what it has seen, and pivots write at home alone
            return home.Commit();
        }

        HoldBuckets();
        Place[] used = [.. places.Values.Where(place => place.IsUsed)];
        if (used.Length == 0)
        {
            return await CommitWritesAsync(written).ConfigureAwait(false);
        }

        if ((await Task.WhenAll(earlierCommits).ConfigureAwait(false)).Contains(false))
        {
            throw NotSerializable("a replicaset was lost while a concurrent transaction committed");
        }

        return await CertifyAndCommitAsync(used, written).ConfigureAwait(false);
    }

    private async ValueTask<long> CertifyAndCommitAsync(Place[] used, Place[] written)
    {
        Place[] read = [.. used.Except(written)];
        TaskCompletionSource<bool>? commit = read.Length > 0 ? coordinator.RequireHome().CertifiedCommits.Begin() : null;
        bool wasGuarded = true;
        try
        {
            home.CertifyPart();
            await Task.WhenAll(used.Select(place => place.AskAsync(branch => branch.CertifyAsync()))).ConfigureAwait(false);
            try
            {
                return await CommitWritesAsync(written).ConfigureAwait(false);
            }
            finally
            {
                // behind a failure too, for it may have been committed all the same
                home.NoteCommitted(isKnown: true);
                wasGuarded = !(await Task.WhenAll(read.Select(TryEndReadsAsync)).ConfigureAwait(false)).Contains(false);
            }
        }
        finally
        {
            if (commit is not null)
            {
                coordinator.RequireHome().CertifiedCommits.End(commit, wasGuarded);
            }
        }
    }

    /// <summary>False when the branch was lost.</summary>
    private static async Task<bool> TryEndReadsAsync(Place place)
    {
        try
        {
            Task ended = await place.AskAsync(branch => branch.CommitAsync()).ConfigureAwait(false);
            await ended.ConfigureAwait(false);
            return true;
        }
        catch (Exception lost) when (lost is DbException or PeerException)
        {
            return false;
        }
    }

    /// <summary>Keeps the mover away from the tables that were used; 40001 when it has been there since the view was opened.</summary>
    private void HoldBuckets()
    {
        home.BeginStatement();
        foreach (SpreadTable table in (usedTables ?? []).Values)
        {
            if (home.Schema.Space(table.SpaceId) is not { } space)
            {
                continue;
            }

            if (home.LockTable(table.SpaceId, TableLockMode.Write).Outcome != WriteOutcome.Done
                || !coordinator.Maps.Seen(home, table).IsLike(coordinator.Maps.Newest(home, table)))
            {
                throw NotSerializable($"table \"{space.Name}\" is locked against writes, or some of its buckets were moved");
            }
        }

        home.EndStatement();
    }
}
