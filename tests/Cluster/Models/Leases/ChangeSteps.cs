using static Picodata.ClusterUnit.Models.LeaseState;

namespace Picodata.ClusterUnit.Models;

/// <summary>The home announces a change of global rows, and commits it or calls it off. The holders follow.</summary>
internal sealed class ChangeSteps(LeaseScenario scenario)
{
    private readonly TableLockSteps locks = new(scenario);

    public void Add(in LeaseState state, Steps<LeaseState> steps)
    {
        int latest = state.Attempts - 1;
        if (state.Change == ChangePhase.None)
        {
            Announce(state, steps);
        }
        else if (state.Change == ChangePhase.Announced)
        {
            Write(state, latest, steps);
            steps.Add(End(state, latest), "the home calls off attempt {1}", item: latest);
        }
        else
        {
            steps.Add(End(state, latest) with { Committed = state.Committed + latest }, "attempt {1} is acknowledged", item: latest);
        }

        for (int holder = 0; holder < scenario.Holders; holder++)
        {
            for (int attempt = 0; attempt < state.Attempts; attempt++)
            {
                Confirm(state, holder, attempt, steps);
                ReceiveCallOff(state, holder, attempt, steps);
                ReceiveCommit(state, holder, attempt, steps);
            }
        }
    }

    private LeaseState End(LeaseState state, int attempt)
    {
        state.Change = ChangePhase.None;
        state.Ended += attempt;
        if (scenario.Follows(LeaseRule.ConfirmationNamesAttempt))
        {
            foreach (ref Account account in state.Accounts)
            {
                account.Confirmed -= attempt;
            }
        }

        return state;
    }

    private void Announce(LeaseState state, Steps<LeaseState> steps)
    {
        if (state.Attempts < scenario.Attempts && (!scenario.IsDdl || locks.AllowsCommit(state)))
        {
            int attempt = state.Attempts++;
            state.Sent += attempt;
            state.Change = ChangePhase.Announced;
            steps.Maybe(state, "the home announces attempt {1}", item: attempt);
        }
    }

    private void Write(LeaseState state, int attempt, Steps<LeaseState> steps)
    {
        int confirmed = 0;
        for (int holder = 0; holder < scenario.Holders; holder++)
        {
            if ((state.Accounts[holder].Confirmed - TableLock).Any)
            {
                confirmed++;
            }
            else if (state.Accounts[holder].Ticks > 0 && scenario.Follows(LeaseRule.ChangeWaitsForHolders))
            {
                return;
            }
        }

        state.Change = ChangePhase.Written;
        steps.Reach(Outcomes.ChangeWithAllHolders, confirmed == scenario.Holders && state.Holders[ClientSteps.Place].Ticks > 0);
        steps.Reach(Outcomes.ChangeWithoutSilentHolder, confirmed == 0 && state.Client.Phase == ClientPhase.Open);
        steps.Reach(Outcomes.ChangeAfterCallOff, (state.Ended - state.Committed).Any);
        steps.Reach(Outcomes.ChangeAfterFailover, state.HomeFailovers + state.HolderFailovers > 0);
        steps.Add(state, "the home commits attempt {1}", item: attempt);
    }

    private static void Confirm(LeaseState state, int holder, int attempt, Steps<LeaseState> steps)
    {
        if (state.Holders[holder].Copy[attempt] || state.Holders[holder].Waits[attempt])
        {
            return;
        }

        state.Holders[holder].Waits += attempt;
        if (!state.Ended[attempt])
        {
            state.Accounts[holder].Confirmed += attempt;
        }

        steps.Maybe(state, "{0} receives the announcement of attempt {1} and confirms it", holder, attempt);
    }

    private void ReceiveCallOff(LeaseState state, int holder, int attempt, Steps<LeaseState> steps)
    {
        bool isCalledOff = state.Ended[attempt] && !state.Committed[attempt]
            && !(state.Change == ChangePhase.Inherited && attempt == state.Attempts - 1);
        if (isCalledOff && state.Holders[holder].Waits.Any)
        {
            EndWait(ref state.Holders[holder], attempt, LeaseRule.CallOffNamesAttempt);
            steps.Maybe(state, "{0} receives the call-off of attempt {1}", holder, attempt);
        }
    }

    private void ReceiveCommit(LeaseState state, int holder, int attempt, Steps<LeaseState> steps)
    {
        ref Holder own = ref state.Holders[holder];
        Bits missing = state.Committed - own.Copy;
        bool isTurnTaken = holder == ClientSteps.Place && state.Client.Phase == ClientPhase.Committing
            && scenario.Follows(LeaseRule.CheckAndWriteAreOneTurn);
        if (missing[attempt] && (missing & Bits.Below(attempt)).IsEmpty && !isTurnTaken)
        {
            own.Copy += attempt;
            EndWait(ref own, attempt, LeaseRule.CommitNamesAttempt);
            steps.Add(state, "{0} applies the global rows of attempt {1}", holder, attempt);
        }
    }

    private void EndWait(ref Holder holder, int attempt, LeaseRule naming) =>
        holder.Waits = scenario.Follows(naming) ? holder.Waits - attempt : holder.Waits - Bits.Below(TableLock);
}
