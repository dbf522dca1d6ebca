using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// The end of a transaction (docs/internals/sharding.md, "A commit").
///
/// C1 Before an owner commits for good, all that the transaction has read at home is acknowledged: else a crash there could take back what is written here.
/// C2 From the first place in which others can see a part until the last one, the commit is in the gate, and its owners know of it (<see cref="Owner.Applying"/>). An owner that takes long to answer does not hold the gate for
/// others: it gets no view of several places until it has applied its part.
/// C3 Until the decision is acknowledged everything can be taken back; from then on nothing is.
/// </summary>
internal sealed partial class ShardedTransaction
{
    /// <summary>The transaction changes a map: who found a row's place without the gate must look again.</summary>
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
        await (written.Length == 1 && !home.HasWrites ? CommitOneAsync(written[0]) : CommitSeveralAsync(written)).ConfigureAwait(false);
        return 0;
    }

    private async ValueTask<long> CommitMapAsync()
    {
        await coordinator.Gate.EnterAsync(GateSide.Commits, CancellationToken.None).ConfigureAwait(false);
        try
        {
            long number = home.Commit();
            coordinator.NoteMapChange();
            return number;
        }
        finally
        {
            coordinator.Gate.Leave();
        }
    }

    /// <summary>One owner has all that was written: its commit is the transaction's.</summary>
    private async Task CommitOneAsync(Place place)
    {
        await ReadWait.Retriable(coordinator.Database.WaitDurableAsync(home.RestsOnLsn, CancellationToken.None)).ConfigureAwait(false);
        Task<Task> applying;
        await coordinator.Gate.EnterAsync(GateSide.Commits, CancellationToken.None).ConfigureAwait(false);
        try
        {
            applying = ApplyAloneAsync(place);
            if (!await coordinator.EndsSoonAsync(applying).ConfigureAwait(false))
                place.Owner.Applying(applying);
        }
        finally
        {
            coordinator.Gate.Leave();
        }
        Task durable = await applying.ConfigureAwait(false);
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

    private async Task CommitSeveralAsync(Place[] written)
    {
        Decision decision = coordinator.Decisions.Begin(written.ToDictionary(place => place.Owner.Name, place => place.Epoch));
        try
        {
            bool redefines = home.ChangesSchema && coordinator.KnowsParts;
            await Task.WhenAll(written.Select(place => place.PrepareAsync(decision.Id, redefines))).ConfigureAwait(false);
            if (!coordinator.Decisions.TryDecide(decision))
                throw Owner.Away(string.Join(", ", decision.Owners.Keys), null);
            await DecideAndApplyAsync(decision, written).ConfigureAwait(false);
        }
        catch when (!decision.Outcome.Task.IsCompleted)
        {
            coordinator.Decisions.Failed(decision);
            await Task.WhenAll(written.Select(place => place.RollbackPreparedAsync())).ConfigureAwait(false);
            throw;
        }
    }

    private async Task DecideAndApplyAsync(Decision decision, Place[] written)
    {
        // what was written at home is seen as soon as it is committed there; else there is nothing to see before the owners apply their parts
        bool isSeenAtHome = home.HasWrites;
        (Place Place, TaskCompletionSource Applied)[] parts = Array.ConvertAll(written, place => (place, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)));
        await coordinator.Cut.EnterAsync(GateSide.Commits, CancellationToken.None).ConfigureAwait(false);
        try
        {
            if (!isSeenAtHome)
                await DecideAsync(decision).ConfigureAwait(false);
            Task applying;
            GateSide side = GateSide.Commits;
#if PLANTED_BUGS
            if (PlantedBugs.SkipsGate)
                side = GateSide.Views;
#endif
            await coordinator.Gate.EnterAsync(side, CancellationToken.None).ConfigureAwait(false);
            try
            {
                foreach ((Place place, TaskCompletionSource applied) in parts)
                    place.Owner.Applying(applied.Task);
                if (isSeenAtHome)
                    await DecideAsync(decision).ConfigureAwait(false);
                // not earlier: a handshake would free one part's locks while readers do not wait for the other parts yet
                coordinator.Decisions.Committed(decision);
                applying = Task.WhenAll(parts.Select(part => ApplyAsync(decision, part.Place, part.Applied)));
                await coordinator.EndsSoonAsync(applying).ConfigureAwait(false);
            }
            finally
            {
                coordinator.Gate.Leave();
            }
            await applying.ConfigureAwait(false);
        }
        finally
        {
            foreach ((_, TaskCompletionSource applied) in parts)
                applied.TrySetResult();
            if (decision.IsAcknowledged)
                decision.Outcome.TrySetResult(true); // also after an unexpected failure
            coordinator.Cut.Leave();
        }
    }

    /// <summary>Commits the home's part with the decision. When this ends well the transaction is committed, and so it stays.</summary>
    private async Task DecideAsync(Decision decision)
    {
        home.BeginStatement();
        Decisions.Write(decision, home);
        home.EndStatement();
#if PLANTED_BUGS
        long number = PlantedBugs.FreesLocksEarly ? home.Commit() : home.CommitKeepingLocks();
#else
        long number = home.CommitKeepingLocks();
#endif
        if (ChangesMap)
            coordinator.NoteMapChange();
        bool isKnown = false;
        try
        {
#if PLANTED_BUGS
            if (!PlantedBugs.AppliesUndecided)
#endif
            await coordinator.Database.WaitDurableAsync(number, CancellationToken.None).ConfigureAwait(false);
            isKnown = decision.IsAcknowledged = true;
        }
        catch (DbException failure) when (failure.SqlState is SqlStates.DiskFull or SqlStates.IoError)
        {
            isKnown = true; // it was taken back
            throw;
        }
        finally
        {
            if (!isKnown)
                Decisions.Lost(decision); // the next reign will see whether the row survives, and the owners wait for its word
        }
    }

    /// <summary>Applies a decided transaction at an owner. When the owner is lost its next handshake does that, before anybody looks there.</summary>
    private async Task ApplyAsync(Decision decision, Place place, TaskCompletionSource applied)
    {
        try
        {
            Task durable = await place.AskAsync(branch => branch.CommitPreparedAsync()).ConfigureAwait(false);
            _ = ForgetAsync(decision, place, durable);
        }
        catch (DbException)
        {
            place.Owner.Doubt(place.Epoch);
        }
        applied.SetResult();
    }

    private async Task ForgetAsync(Decision decision, Place place, Task durable)
    {
        try
        {
            await durable.ConfigureAwait(false);
            coordinator.Decisions.Applied(decision, place.Owner.Name);
        }
        catch (Exception lost) when (lost is PeerException or DbException)
        {
            place.Owner.Doubt(place.Epoch); // the part is prepared again, or applied: the handshake tells
        }
    }

    private static DbException Unknown(Exception cause) => new(
        SqlStates.StatementCompletionUnknown, $"it is not known whether the transaction was committed: {cause.Message}", hint: "check whether its changes are present before you run it again", cause: cause);
}
