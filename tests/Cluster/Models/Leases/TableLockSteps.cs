using static Picodata.ClusterUnit.Models.LeaseState;

namespace Picodata.ClusterUnit.Models;

/// <summary>The home takes one exclusive table lock at the holders, and releases it.</summary>
internal sealed class TableLockSteps(LeaseScenario scenario)
{
    public void Add(in LeaseState state, Steps<LeaseState> steps)
    {
        if (!state.Sent[TableLock])
        {
            steps.Maybe(state with { Sent = state.Sent + TableLock }, "the home requests the table lock");
            return;
        }

        if (state.IsLockHeld && state.Change == ChangePhase.None)
        {
            Release(state, steps);
        }
        else if (state.IsLockWanted && !state.IsLockHeld && IsConfirmed(state))
        {
            LeaseState next = state with { IsLockHeld = true };
            next.Client.IsOvertaken = state.Client.Phase == ClientPhase.Open;
            steps.Add(next, "the home has the table lock");
        }

        for (int holder = 0; holder < scenario.Holders; holder++)
        {
            ReceiveRequest(state, holder, steps);
            if (state.Ended[TableLock] && state.Holders[holder].Waits[TableLock])
            {
                LeaseState next = state;
                next.Holders[holder].Waits -= TableLock;
                steps.Maybe(next, "{0} receives the release of the table lock", holder);
            }
        }
    }

    /// <summary>If grants carry no locks, DDL takes the missing locks at new holders before it commits.</summary>
    public bool AllowsCommit(in LeaseState state) =>
        state.IsLockHeld && (scenario.Follows(LeaseRule.GrantCarriesLocks) || IsConfirmed(state));

    private static void Release(LeaseState state, Steps<LeaseState> steps)
    {
        state.IsLockHeld = false;
        state.Ended += TableLock;
        foreach (ref Account account in state.Accounts)
        {
            account.Confirmed -= TableLock;
        }

        steps.Add(state, "the home releases the table lock");
    }

    private static void ReceiveRequest(LeaseState state, int holder, Steps<LeaseState> steps)
    {
        state.Holders[holder].Waits += TableLock;
        bool isFree = holder != ClientSteps.Place || state.Client.Phase < ClientPhase.Open;
        if (isFree && state.IsLockWanted)
        {
            state.Accounts[holder].Confirmed += TableLock;
        }

        steps.Add(state, isFree ? "{0} locks the table for the home" : "{0} queues the home's lock request", holder);
    }

    private bool IsConfirmed(in LeaseState state)
    {
        for (int holder = 0; holder < scenario.Holders; holder++)
        {
            bool isNeeded = (state.Accounts[holder].Ticks > 0 && scenario.Follows(LeaseRule.LockWaitsForHolders))
                || (holder == ClientSteps.Place && scenario.Prepares && scenario.Follows(LeaseRule.LockWaitsForOwners));
            if (isNeeded && !state.Accounts[holder].Confirmed[TableLock])
            {
                return false;
            }
        }

        return true;
    }
}
