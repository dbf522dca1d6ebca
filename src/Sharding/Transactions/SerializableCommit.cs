using Picodata.Core;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Certifies a serializable transaction around its commit (docs/internals/transactions.md). Reads are noted and checked where the rows are.
///
/// 1. A transaction that writes is certified at every place that it has used, before it is prepared or committed at any.
/// 2. Where it has only read, its branch ends when its writes show everywhere.
/// 3. No bucket of a table that it has used moves between its view and its commit. A later writer would be checked at another place.
/// </summary>
internal sealed class SerializableCommit(Coordinator coordinator, Transaction home, TransactionPlaces places, HomeCommit commit)
{
    /// <inheritdoc cref="HomeCommit.RunAsync"/>
    /// <param name="earlierCommits">As <see cref="StatementViews.EarlierCommits"/>.</param>
    /// <param name="changesMap">It may remove the rows of owners without using these, so it is no transaction of the home alone.</param>
    public async ValueTask<long> RunAsync(Place[] written, IReadOnlyList<Task<bool>> earlierCommits, bool changesMap)
    {
        if (written.Length == 0 && !home.HasWrites)
        {
            // Only a pivot can spoil what it has seen, and pivots write only at the home.
            return home.Commit();
        }

        HoldBuckets();
        Place[] used = [.. places.All.Where(place => place.IsUsed)];
        if (used.Length == 0 && !changesMap)
        {
            return await commit.RunAsync(written).ConfigureAwait(false);
        }

        return (await Task.WhenAll(earlierCommits).ConfigureAwait(false)).Contains(false)
            ? throw NotSerializable("a replicaset was lost while a concurrent transaction committed")
            : await CertifyAndCommitAsync(used, written).ConfigureAwait(false);
    }

    private static DbException NotSerializable(string why) =>
        new(SqlStates.SerializationFailure, $"could not serialize access: {why}", hint: "run the transaction again");

    /// <summary>Returns false when the branch was lost.</summary>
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

    private async ValueTask<long> CertifyAndCommitAsync(Place[] used, Place[] written)
    {
        Place[] read = [.. used.Except(written)];
        TaskCompletionSource<bool>? certified = read.Length > 0 ? coordinator.CertifiedCommits.Begin() : null;
        bool wasGuarded = true;
        try
        {
            home.CertifyPart();
            await Task.WhenAll(used.Select(place => place.AskAsync(branch => branch.CertifyAsync()))).ConfigureAwait(false);
            try
            {
                return await commit.RunAsync(written).ConfigureAwait(false);
            }
            finally
            {
                // After a failure too, because it may have been committed all the same.
                home.NoteCommitted(isKnown: true);
                wasGuarded = !(await Task.WhenAll(read.Select(TryEndReadsAsync)).ConfigureAwait(false)).Contains(false);
            }
        }
        finally
        {
            if (certified is not null)
            {
                coordinator.CertifiedCommits.End(certified, wasGuarded);
            }
        }
    }

    /// <summary>Keeps the mover away from the tables that were used. 40001 when it has been there since the view was opened.</summary>
    private void HoldBuckets()
    {
        home.BeginStatement();
        foreach (SpreadTable table in places.UsedTables.Values)
        {
            if (home.Schema.Space(table.SpaceId) is { } space
                && (home.LockTable(table.SpaceId, TableLockMode.Write).Outcome != WriteOutcome.Done || HasMoved(table)))
            {
                throw NotSerializable($"table \"{space.Name}\" is locked against writes, or some of its buckets were moved");
            }
        }

        home.EndStatement();
    }

    /// <summary>The rows of the maps are compared, because they differ also when a bucket has moved away and back.</summary>
    private bool HasMoved(SpreadTable table)
    {
        byte[] seen = home.TryGet(SystemSpaces.Schema, 0, table.KeyOfMap.Span, out ReadOnlySpan<byte> row) ? row.ToArray() : [];
        return !(home.TryGetLatest(SystemSpaces.Schema, table.KeyOfMap.Span, out row) ? row : []).SequenceEqual(seen);
    }
}
