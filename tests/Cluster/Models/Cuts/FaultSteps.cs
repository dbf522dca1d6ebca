namespace Picodata.ClusterUnit.Models;

/// <summary>
/// A place fails over or loses its lease, and returns. A lease is one flag here.
/// <see cref="LeaseModel"/> shows that a holder stops using its lease before the home counts it as expired.
/// </summary>
internal sealed class FaultSteps(CutScenario scenario)
{
    private readonly MarkRestore marks = new(scenario);

    public void Add(in CutState state, int place, Steps<CutState> steps)
    {
        if (state.Faults < scenario.Faults && scenario.Failing[place])
        {
            steps.Maybe(FailOver(state, place), "{0} fails over", place);
        }

        if (state.Places[place].LacksLease)
        {
            Return(state, place, steps);
        }
        else if (state.Faults < scenario.Faults && scenario.Expiring[place])
        {
            CutState next = state;
            next.Faults++;
            next.Places[place].LacksLease = true;
            steps.Maybe(next, "the lease of {0} expires", place);
        }

        if (scenario.Expiring[place] && !scenario.Follows(CutRule.ReturnPositionIsFresh))
        {
            CutState next = state;
            next.Places[place].HasReported = true;
            next.Places[place].Reported = state.Places[place].Acknowledged;
            steps.Maybe(next, "{0} sends its position in a request for a lease", place);
        }

        if (scenario.Marks && !scenario.Follows(CutRule.ArchiveEndIsNoPosition))
        {
            UseArchive(state, place, steps);
        }
    }

    /// <summary>Loses the unacknowledged writes. A run in which they survive acknowledges them first.</summary>
    private CutState FailOver(CutState state, int place)
    {
        state.Faults++;
        for (int transaction = 0; transaction < scenario.Transactions; transaction++)
        {
            bool hasBegun = state.Written[transaction] || state.Votes[transaction].Any;
            if (scenario.Deciders[transaction] == place && hasBegun && !state.Committed[transaction])
            {
                state.Aborted += transaction;
                state.Votes[transaction] = default;
            }
        }

        ref CutState.Place own = ref state.Places[place];
        own = own with { Current = own.Acknowledged, Holds = default, HasCheckedRead = false, HasFailedOver = true };
        own.LacksLease = place != CutScenario.Home;
        return place == CutScenario.Home ? ForgetCuts(state) : state;
    }

    /// <summary>Only the old primary's messages to other places survive a failover of the home.</summary>
    private CutState ForgetCuts(CutState state)
    {
        foreach (ref CutState.Cut cut in state.Cuts)
        {
            cut.HoldInFlight -= CutScenario.Home;
            cut.OpenInFlight -= CutScenario.Home;
        }

        if (!scenario.Follows(CutRule.CutNumberHasTerm))
        {
            state.LastCutNumber = 0;
        }

        return state.IsCollecting ? HoldSteps.Drop(state) : state;
    }

    private void Return(CutState state, int place, Steps<CutState> steps)
    {
        CutState.Place own = state.Places[place];
        if (own.Current != own.Acknowledged || !own.Current.Applied.Includes(state.Committed & scenario.Global)
            || (state.IsCollecting && scenario.Follows(CutRule.NoNewLeaseDuringCut)))
        {
            return;
        }

        state.Places[place].LacksLease = false;
        steps.Add(marks.Complete(state, place, own.Current, steps), "{0} reports its position and gets a lease", place);
        if (own.HasReported)
        {
            steps.Maybe(marks.Complete(state, place, own.Reported, steps), "the home takes the position of {0} from that request", place);
        }

        if (!scenario.Follows(CutRule.ReturnIsLoggedBeforeLease) && state.Faults < scenario.Faults && scenario.Failing[CutScenario.Home])
        {
            steps.Maybe(FailOver(state, CutScenario.Home), "{0} gets a lease, and the home fails over before it logs the position", place);
        }
    }

    private void UseArchive(CutState state, int place, Steps<CutState> steps)
    {
        ref CutState.Place own = ref state.Places[place];
        steps.Maybe(marks.Complete(state, place, own.Archived, steps), "a restore uses the end of the archive of {0}", place);
        own.Archived = own.Acknowledged;
        steps.Maybe(state, "{0} archives its log", place);
    }
}
