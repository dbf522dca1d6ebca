using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The end of a transaction (docs/internals/commits.md).
///
/// C1 Before an owner commits for good, all that the transaction has read at home is acknowledged: else a crash there could take back what is written here.
/// C2 A transaction that writes at several places is committed by the <see cref="Decider"/>, as one that an owner decides.
/// C3 Until the decision is acknowledged everything can be taken back; from then on nothing is.
/// </summary>
internal sealed partial class ShardedTransaction
{
    /// <summary>The transaction changes a map: who found a row's place without a cut must look again.</summary>
    public bool ChangesMap { get; set; }

    public async ValueTask<long> CommitAsync()
    {
        CheckNotOver();
        locks.StopWaiting();
        EndStatement();
        isOver = true;
        Place[] written = [.. places.Values.Where(place => place.IsNeeded)];
        try
        {
            if (Array.Find(written, place => place.IsLost) is { } lost)
                throw Owner.Away(lost.Owner.Name, null);
            if (written.Length > 0 && !HasWrites && !home.HasWrites)
            {
                // nothing is to be decided: an answer proves that the locks were held until now
                await Task.WhenAll(written.Select(place => place.AskAsync(branch => branch.ProgressAsync()))).ConfigureAwait(false);
                written = [];
            }
            return await (IsSerializable ? CommitSerializableAsync(written) : CommitWritesAsync(written)).ConfigureAwait(false);
        }
        finally
        {
            EndLoan();
            locks.End();
            foreach (Place place in places.Values)
                _ = place.RollbackAsync(); // what is not over yet
            home.Rollback();
            home.ReleaseLocks();
        }
    }

    public bool HasWrites => places.Values.Any(place => place.Writes > 0);

    private async ValueTask<long> CommitWritesAsync(Place[] written)
    {
        if (written.Length == 0)
            return ChangesMap ? await CommitMapAsync().ConfigureAwait(false) : home.Commit();
        await (written.Length == 1 && !home.HasWrites
            ? CommitOneAsync(written[0])
            : new BranchCommit(coordinator.RequireHome(), home, written) { ChangesMap = ChangesMap, Tables = [.. (usedTables ?? []).Values] }.RunAsync()).ConfigureAwait(false);
        return 0;
    }

    private async ValueTask<long> CommitMapAsync()
    {
        using UpgradeGate.Passage? passage = await coordinator.Gate.EnterAsync([]).ConfigureAwait(false);
        using CommitTurn.Entry entry = await coordinator.RequireHome().Commits.EnterAsync().ConfigureAwait(false);
        long number = home.Commit();
        coordinator.RequireHome().NoteMapChange();
        return number;
    }

    /// <summary>One owner has all that was written: its commit is the transaction's.</summary>
    private async Task CommitOneAsync(Place place)
    {
        await ReadWait.Retriable(coordinator.RequireHome().Database.WaitDurableAsync(home.RestsOnLsn, CancellationToken.None)).ConfigureAwait(false);
        Task durable;
        using (UpgradeGate.Passage? passage = await coordinator.Gate.EnterAsync([place]).ConfigureAwait(false))
        {
            Task<Task> applying = ApplyAloneAsync(place);
            await (passage?.LeaveAfterAsync(applying) ?? default).ConfigureAwait(false);
            durable = await applying.ConfigureAwait(false);
        }
        home.Commit(); // nothing but its locks, which go: the newest version is there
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

    public static DbException Unknown(Exception cause) => new(
        SqlStates.StatementCompletionUnknown, $"it is not known whether the transaction was committed: {cause.Message}", hint: "check whether its changes are present before you run it again", cause: cause);
}
