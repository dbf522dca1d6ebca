using System.Runtime.ExceptionServices;
using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sharding;

/// <summary>
/// One transaction's tickets and waits for row locks at owners (docs/internals/row-locks.md). Its own thread uses it; others only read
/// <see cref="Wait"/> and call <see cref="DrainAsync"/>.
/// </summary>
internal sealed class LockClient(ICoordinator coordinator, Transaction home)
{
    private readonly SemaphoreSlim operating = new(1);
    private readonly List<Place> withTickets = [];
    private volatile OwnerWait? wait;
    private LockSites sites;

    /// <summary>A brief wait of this statement has run out. So the locks of the transactions that ended before it have gone.</summary>
    private bool hasOutwaited;

    public OwnerWait? Wait => wait;

    /// <summary>For the table of the running operation.</summary>
    public HomeLocks AtHome { get; private set; }

    public void BeginStatement() => hasOutwaited = false;

    /// <summary>Begins an operation that may lock rows of a table at owners. Operations do not nest.</summary>
    public Operation Begin(uint spaceId)
    {
        StopWaiting();
        Register();
        operating.Wait();
        AtHome = home.IsUnderOthersLocks
            ? default
            : new HomeLocks(home, spaceId, passes: home.IsLockedIn(spaceId, TableLockMode.LocalRows), takes: sites.HasFlag(LockSites.Home));
        return new Operation(operating);
    }

    /// <summary>Completes when the operation that is running now has ended.</summary>
    public async Task DrainAsync(CancellationToken cancel)
    {
        await operating.WaitAsync(cancel).ConfigureAwait(false);
        operating.Release();
    }

    /// <summary>False for a transaction that has begun to lock while a member ran 0.2.0. Its owners know only exclusive locks.</summary>
    public bool LocksAtOwners()
    {
        Register();
        return sites.HasFlag(LockSites.Owners);
    }

    /// <summary>Makes a branch ready for a request that may take locks.</summary>
    public Place Admit(Place place)
    {
        place.ExpectLocks();
        if (LocksAtOwners() && place.Ticket == 0)
        {
            GiveTicket(place);
        }

        return place;
    }

    public void RollbackTo(Place place, PlaceMark mark)
    {
        if (place.Ticket != 0)
        {
            coordinator.Locks.Withdraw(place.Ticket);
            place.Ticket = coordinator.Locks.IssueTicket(home);
        }

        place.RollbackTo(mark);
    }

    /// <summary>
    /// Turns an owner's answer into the operation's result. Blocks during a brief wait, and then returns null: repeat the request.
    /// </summary>
    /// <param name="waits">False when the caller goes on without a lock that is taken.</param>
    public WriteResult? ResultOf(BranchAnswer answer, Place place, uint spaceId, bool waits, CancellationToken cancel)
    {
        if (answer.Conflict is not { } conflict)
        {
            bool isDuplicate = answer.Outcome == WriteOutcome.Duplicate;
            return new WriteResult(answer.Outcome, isDuplicate ? home.Schema.Space(spaceId)?.Index(answer.IndexId) : null);
        }

        var begun = new OwnerWait(coordinator, home, conflict with { Request = conflict.Request with { IsTentative = !waits } });
        if (waits || !(begun.MeetsOpenTransaction || hasOutwaited))
        {
            // A batch may have queued at the home for a later row.
            home.StopWaiting();
            wait = begun;
            _ = begun.RunAsync(place);
            Task.WaitAny([begun.Lasting, begun.Ended], cancel);
            if (!begun.Lasting.IsCompleted && (begun.Ended.IsCompletedSuccessfully || place.IsLost))
            {
                return null;
            }
        }

        if (!waits)
        {
            hasOutwaited |= begun.Lasting.IsCompleted && !begun.MeetsOpenTransaction;
            begun.Stop();

            // The caller ignores the wait. A deadlock proves that the lock is taken, but no other error does.
            if (begun.Ended.Exception?.InnerException is { } error and not DbException { SqlState: SqlStates.DeadlockDetected })
            {
                ExceptionDispatchInfo.Throw(error);
            }
        }

        return new WriteResult(WriteOutcome.MustWait, Wait: begun.Ended);
    }

    /// <summary>Gives up a wait that the session has left, after a cancel or a timeout.</summary>
    public void StopWaiting()
    {
        wait?.Stop();
        wait = null;
    }

    /// <summary>Call this when the transaction has ended, before its client is told.</summary>
    public void End()
    {
        if (sites == LockSites.None)
        {
            return;
        }

        StopWaiting();
        withTickets.ForEach(place => coordinator.Locks.Withdraw(place.Ticket));
        coordinator.Locks.Remove(home);
        coordinator.Locks.Upgrade.End(sites);
        sites = LockSites.None;
    }

    private void Register()
    {
        if (sites == LockSites.None)
        {
            sites = coordinator.Locks.Upgrade.Begin();
            coordinator.Locks.Add(home, this);
        }
    }

    private void GiveTicket(Place place)
    {
        // A branch that replaces a lost one must not take that one's locks for those of an open transaction.
        withTickets.FindAll(other => other.Owner == place.Owner).ForEach(lost => coordinator.Locks.Withdraw(lost.Ticket));
        withTickets.Add(place);
        long ticket = place.Ticket = coordinator.Locks.IssueTicket(home);
        place.Send(branch => branch.UseTicketAsync(ticket, seizes: home.IsUnderOthersLocks));
    }

    /// <summary>Lasts from before the look at <see cref="AtHome"/> until the owners have answered.</summary>
    public readonly struct Operation(SemaphoreSlim operating) : IDisposable
    {
        public void Dispose() => operating.Release();
    }
}
