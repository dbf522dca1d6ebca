namespace Picodata.ClusterUnit.Models;

/// <summary>The first phase of a cut: the home sends HOLD and collects the answers. Then it sends OPEN or drops the cut.</summary>
internal sealed class HoldSteps(CutScenario scenario)
{
    private readonly MarkRestore marks = new(scenario);

    /// <summary>Drops the cut that is collecting answers. Its HOLD messages can still arrive.</summary>
    public static CutState Drop(CutState state)
    {
        ref CutState.Cut cut = ref state.Cuts[state.CutsBegun - 1];
        cut = new CutState.Cut { Number = cut.Number, HoldInFlight = cut.HoldInFlight };
        return state;
    }

    public void AddAtHome(CutState state, Steps<CutState> steps)
    {
        if (state.IsCollecting)
        {
            SendOpen(state, state.CutsBegun - 1, steps);
            steps.Add(Drop(state), "the home drops cut {1}", item: state.CutsBegun - 1);
        }
        else if (state.CutsBegun < scenario.Cuts)
        {
            int cut = state.CutsBegun++;
            state.Cuts[cut] = new() { Number = ++state.LastCutNumber, IsCollecting = true, HoldInFlight = Bits.Below(scenario.Places) };
            state.Cuts[cut].Required = scenario.JoinsUntilOpen ? default : state.Committed;
            steps.Maybe(state, "the home sends HOLD for cut {1}", item: cut);
        }
    }

    public void Add(in CutState state, int place, Steps<CutState> steps)
    {
        for (int cut = 0; cut < state.CutsBegun; cut++)
        {
            if (state.Cuts[cut].HoldInFlight[place] || !scenario.Follows(CutRule.HoldIsTakenOnce))
            {
                Hold(state, place, cut, steps);
            }

            if (state.Cuts[cut].IsCollecting && !state.Cuts[cut].Answered[place])
            {
                Answer(state, place, cut, steps);
                AnswerAsDeposed(state, place, cut, steps);
            }

            if (state.Places[place].Holds[cut] && scenario.Follows(CutRule.HoldExpires))
            {
                Expire(state, place, cut, steps);
            }
        }
    }

    private void Hold(CutState state, int place, int cut, Steps<CutState> steps)
    {
        state.Cuts[cut].HoldInFlight -= place;
        state.Places[place].Holds += cut;
        if (scenario.Follows(CutRule.NewerHoldEndsOlder))
        {
            state.Places[place].Holds -= Bits.Below(cut);
        }

        steps.Maybe(state, "{0} receives HOLD for cut {1}", place, cut);
    }

    /// <summary>The answer is recorded at once. A delay has the same effect as a home that is slow to send OPEN.</summary>
    private void Answer(CutState state, int place, int cut, Steps<CutState> steps)
    {
        CutState.Place own = state.Places[place];
        Bits decided = own.Current.Decisions + (own.Current.Applied & scenario.Global & scenario.DecidedAt[place]);
        if (!own.Holds[cut]
            || (scenario.Follows(CutRule.AnswerWaitsForDecisions) && !own.Acknowledged.Applied.Includes(decided))
            || (scenario.Follows(CutRule.AnswerWaitsForWholeLog) && own.Current != own.Acknowledged))
        {
            return;
        }

        state.Cuts[cut].Answered += place;
        state.Cuts[cut].Decided += decided;
        marks.AddPosition(ref state.Cuts[cut].Mark, place, own.Acknowledged);
        steps.Maybe(state, "{0} answers for cut {1}", place, cut);
    }

    private void AnswerAsDeposed(CutState state, int place, int cut, Steps<CutState> steps)
    {
        if (state.Places[place].HasFailedOver && !scenario.Follows(CutRule.DeposedPrimaryIsSilent))
        {
            state.Cuts[cut].Answered += place;
            steps.Maybe(state, "the deposed primary of {0} answers for cut {1} with no decisions", place, cut);
        }
    }

    /// <summary>The home's timer started before any hold, so it expires first.</summary>
    private void Expire(CutState state, int place, int cut, Steps<CutState> steps)
    {
        if (!state.Cuts[cut].IsCollecting || !scenario.Follows(CutRule.SlowCutIsDropped))
        {
            state.Places[place].Holds -= cut;
            steps.Add(state, "the hold of cut {1} expires at {0}", place, cut);
        }
    }

    private void SendOpen(CutState state, int index, Steps<CutState> steps)
    {
        ref CutState.Cut cut = ref state.Cuts[index];
        if (cut.Answered[CutScenario.Home])
        {
            cut.IsCollecting = false;
            cut.OpenInFlight = cut.Answered;
            cut.Required = scenario.JoinsUntilOpen ? state.Committed : cut.Required;
            string text = marks.TryLog(ref state, index, steps)
                ? "the home sends OPEN for cut {1} to the places that answered, and logs the mark"
                : "the home sends OPEN for cut {1} to the places that answered";
            steps.Maybe(state, text, item: index);
        }
    }
}
