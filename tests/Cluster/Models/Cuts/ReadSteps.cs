namespace Picodata.ClusterUnit.Models;

/// <summary>Opens views, with and without a cut. Every bucket that a view may serve is read at once.</summary>
internal sealed class ReadSteps(CutScenario scenario)
{
    private readonly PlaceLogs logs = new(scenario);

    public void Add(in CutState state, int place, Steps<CutState> steps)
    {
        // Waiting for the acknowledgement before a view opens gives the same rows as waiting afterwards.
        CutState.Place own = state.Places[place];
        if (own.LacksLease || (own.Current.Applied != own.Acknowledged.Applied && scenario.Follows(CutRule.ReadWaitsForAcknowledgement)))
        {
            return;
        }

        ReadWithoutCut(state, place, steps);
        if (!scenario.Follows(CutRule.ReadChecksAsItOpens) && own.Current.Prepared.IsEmpty)
        {
            CutState next = state;
            next.Places[place].HasCheckedRead = true;
            steps.Maybe(next, "a statement at {0} finds no prepared part", place);
        }

        for (int cut = 0; cut < state.CutsBegun; cut++)
        {
            if (state.Cuts[cut].OpenInFlight[place])
            {
                Open(state, place, cut, steps);
            }
        }
    }

    /// <summary>Reads sharded rows only. <see cref="LeaseModel"/> covers global rows.</summary>
    private void ReadWithoutCut(CutState state, int place, Steps<CutState> steps)
    {
        CutState.Place own = state.Places[place];
        Bits closed = scenario.Follows(CutRule.ReadWaitsForParts) && !own.HasCheckedRead ? own.Current.Prepared : default;
        Bits read = scenario.WrittenAt[place] - scenario.Global - closed;
        Bits shown = read & own.Current.Applied;
        ViewCheck.Observe(ref state, shown, read - shown, own.HasCheckedRead ? default : state.Committed);
        steps.Reach(Outcomes.ReadDuringHold, own.Holds.Any && shown.Any);
        if (state.Anomaly != Anomaly.None || state.ShownEarly.Any)
        {
            steps.Maybe(state, "a statement reads at {0} without a cut", place);
        }
    }

    private void Open(CutState state, int place, int cut, Steps<CutState> steps)
    {
        Bits holds = state.Places[place].Holds & Namesakes(state, cut);
        if (holds.IsEmpty && scenario.Follows(CutRule.OpenNeedsItsHold))
        {
            return;
        }

        CutState.Log log = state.Places[place].Current;
        Bits parts = scenario.Follows(CutRule.OpenAppliesParts) ? log.Prepared & state.Cuts[cut].Decided : default;
        Bits global = scenario.Follows(CutRule.OpenAppliesGlobalRows) ? scenario.Global & state.Cuts[cut].Decided : default;
        state = logs.Write(state, place, PlaceLogs.Apply(log, parts + global));
        state.Places[place].Holds -= holds;
        state.Cuts[cut].OpenInFlight -= place;
        ReadCut(ref state, place, cut, steps);
        steps.Reach(Outcomes.OpenAppliesPart, parts.Any);
        steps.Maybe(state, "{0} receives OPEN for cut {1}, and a statement reads the view", place, cut);
    }

    private void ReadCut(ref CutState state, int place, int index, Steps<CutState> steps)
    {
        ref CutState.Cut cut = ref state.Cuts[index];
        CutState.Log log = state.Places[place].Current;
        Bits closed = scenario.Follows(CutRule.SilentDeciderClosesBuckets) ? log.Prepared & WithSilentDecider(cut) : default;
        cut.Shown += log.Applied;
        cut.Missed += scenario.WrittenAt[place] - log.Applied - closed;
        Bits required = scenario.Follows(CutRule.LateRequestTakesNextCut) ? cut.Required : state.Committed;
        ViewCheck.Observe(ref state, cut.Shown, cut.Missed, required);

        bool isComplete = cut.OpenInFlight.IsEmpty && cut.Answered == Bits.Below(scenario.Places);
        steps.Reach(Outcomes.ViewShowsAll, isComplete && cut.Shown == Bits.Below(scenario.Transactions));
        steps.Reach(Outcomes.ViewBetweenCommits, isComplete && cut.Shown.Any && cut.Missed.Any);
        steps.Reach(Outcomes.ViewAfterFailover, isComplete && cut.Shown.Any && state.Places[place].HasFailedOver);
        steps.Reach(Outcomes.SecondCutShowsMore, isComplete && (state.Cuts[0].Missed & cut.Shown).Any);
        steps.Reach(Outcomes.BucketClosed, closed.Any);
    }

    /// <summary>The cuts that a place cannot tell from this one.</summary>
    private static Bits Namesakes(in CutState state, int cut) =>
        state.Cuts[0].Number == state.Cuts[1].Number ? Bits.Below(2) : default(Bits) + cut;

    private Bits WithSilentDecider(in CutState.Cut cut)
    {
        Bits transactions = default;
        for (int place = 0; place < scenario.Places; place++)
        {
            transactions += cut.Answered[place] ? default : scenario.DecidedAt[place];
        }

        return transactions;
    }
}
