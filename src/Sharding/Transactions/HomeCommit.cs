using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// Commits one transaction that the home has coordinated (docs/internals/commits.md).
///
/// C1 Before an owner commits for good, all that the transaction has read at the home is acknowledged. Otherwise a crash there could take
///    back what the owner's writes rest on.
/// C2 A transaction that writes at several places is committed by the <see cref="Decider"/>, as one that an owner decides.
/// C3 Until the decision is acknowledged, everything can be taken back. From then on nothing is.
/// </summary>
/// <param name="changesMap">A statement that has found its place without a cut must look again after this commit.</param>
internal sealed class HomeCommit(Coordinator coordinator, Transaction home, TransactionPlaces places, bool changesMap)
{
    public static DbException Unknown(Exception cause) => new(
        SqlStates.StatementCompletionUnknown, $"it is not known whether the transaction was committed: {cause.Message}",
        hint: "check whether its changes are present before you run it again", cause: cause);

    /// <summary>Returns the branches that have writes or row locks. 08006 when one of them is lost.</summary>
    public Place[] FindNeeded()
    {
        Place[] needed = [.. places.All.Where(place => place.IsNeeded)];
        return Array.Find(needed, place => place.IsLost) is { } lost ? throw Owner.Away(lost.Owner.Name, null) : needed;
    }

    /// <summary>Returns the LSN that the session waits for at the home, or 0.</summary>
    public async ValueTask<long> RunAsync(Place[] written)
    {
        if (written.Length == 0)
        {
            return changesMap ? await CommitMapAsync().ConfigureAwait(false) : home.Commit();
        }

        // A commit that arrives late would outlast the row locks at the home. Direct statements pass the fence against it, but wait for
        // a prepared part. There are none of these while a member runs 0.2.0.
        await (written.Length == 1 && !home.HasWrites && !(home.HasRowLocks && coordinator.KnowsParts)
            ? CommitOneAsync(written[0])
            : new BranchCommit(coordinator, home, written) { ChangesMap = changesMap, Tables = [.. places.UsedTables.Values] }.RunAsync())
            .ConfigureAwait(false);
        return 0;
    }

    private static async Task<Task> ApplyAloneAsync(Place place)
    {
        try
        {
            return await place.AskAsync(branch => branch.CommitAsync()).ConfigureAwait(false);
        }
        catch (DbException failure) when (failure.InnerException is PeerException { Failure: not PeerFailure.Unreachable })
        {
            place.Owner.Doubt(place.Epoch);
            throw Unknown(failure);
        }
    }

    private async ValueTask<long> CommitMapAsync()
    {
        using UpgradeGate.Passage? passage = await coordinator.Gate.EnterAsync([]).ConfigureAwait(false);
        using CommitTurn.Entry entry = await coordinator.Commits.EnterAsync().ConfigureAwait(false);
        long number = home.Commit();
        coordinator.NoteMapChange();
        return number;
    }

    /// <summary>One owner has all the writes, so its commit is the transaction's.</summary>
    private async Task CommitOneAsync(Place place)
    {
        await ReadWait.Retriable(coordinator.Database.WaitReplicatedAsync(home.RestsOnLsn, default)).ConfigureAwait(false);
        Task durable;
        using (UpgradeGate.Passage? passage = await coordinator.Gate.EnterAsync([place]).ConfigureAwait(false))
        {
            Task<Task> applying = ApplyAloneAsync(place);
            await (passage?.LeaveAfterAsync(applying) ?? default).ConfigureAwait(false);
            durable = await applying.ConfigureAwait(false);
        }

        home.Commit(); // this only frees its locks
        try
        {
            await durable.ConfigureAwait(false);
        }
        catch (PeerException lost)
        {
            place.Owner.Doubt(place.Epoch);
            throw Unknown(lost);
        }
    }
}
