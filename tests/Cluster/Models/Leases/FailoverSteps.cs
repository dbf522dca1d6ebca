using static Picodata.ClusterUnit.Models.LeaseState;

namespace Picodata.ClusterUnit.Models;

/// <summary>The home or a holder gets a new primary, which has the log and none of the memory of the old one.</summary>
internal sealed class FailoverSteps(LeaseScenario scenario)
{
    public void Add(in LeaseState state, Steps<LeaseState> steps)
    {
        if (state.HomeFailovers < scenario.HomeFailovers)
        {
            FailHome(state, steps);
        }

        for (int holder = 0; holder < scenario.Holders; holder++)
        {
            if (state.HolderFailovers < scenario.HolderFailovers)
            {
                FailHolder(state, holder, steps);
            }

            GrantAsDeposed(state, holder, steps);
            ConfirmAsDeposed(state, holder, steps);
        }
    }

    private void FailHome(LeaseState state, Steps<LeaseState> steps)
    {
        state.HomeFailovers++;
        state.Ended = state.Sent;
        state.IsLockHeld = false;
        byte assumed = scenario.Follows(LeaseRule.NewHomeAssumesLeases) ? scenario.Ticks : default;
        for (int holder = 0; holder < scenario.Holders; holder++)
        {
            state.Accounts[holder] = new Account { Ticks = assumed, IsLeftOut = state.Accounts[holder].IsLeftOut };
        }

        steps.Maybe(state with { Change = ChangePhase.None }, "the home fails over");
        if (state.Change is ChangePhase.Written or ChangePhase.Inherited)
        {
            steps.Maybe(state with { Change = ChangePhase.Inherited }, "the home fails over and keeps its unacknowledged commit");
        }
    }

    private void FailHolder(LeaseState state, int holder, Steps<LeaseState> steps)
    {
        state.HolderFailovers++;
        state.Holders[holder] = new Holder { Copy = state.Holders[holder].Copy };
        if (holder == ClientSteps.Place && state.Client.Phase != ClientPhase.Prepared)
        {
            state.Client = default;
        }

        steps.Maybe(state, "{0} fails over", holder);
    }

    private void GrantAsDeposed(LeaseState state, int holder, Steps<LeaseState> steps)
    {
        ref Request request = ref state.Holders[holder].Request;
        if (state.HomeFailovers > 0 && request.Phase == RequestPhase.Sent && !scenario.Follows(LeaseRule.DeposedHomeIsSilent))
        {
            request.Phase = RequestPhase.Granted;
            steps.Maybe(state, "the deposed primary of the home grants {0} a lease", holder);
        }
    }

    private void ConfirmAsDeposed(LeaseState state, int holder, Steps<LeaseState> steps)
    {
        if (state.HolderFailovers > 0 && !scenario.Follows(LeaseRule.DeposedHolderIsSilent))
        {
            state.Accounts[holder].Confirmed += state.Sent - state.Ended;
            steps.Maybe(state, "the deposed primary of {0} confirms what the home has sent", holder);
        }
    }
}
