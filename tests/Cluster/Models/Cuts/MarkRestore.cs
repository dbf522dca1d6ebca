namespace Picodata.ClusterUnit.Models;

/// <summary>Collects the positions of a mark. It restores and checks the mark as soon as all positions are known.</summary>
internal sealed class MarkRestore(CutScenario scenario)
{
    public void AddPosition(ref CutState.Mark mark, int place, CutState.Log log)
    {
        if (!scenario.Marks)
        {
            return;
        }

        Bits copied = place == CutScenario.Home ? default : scenario.Global;
        Bits skipped = scenario.Follows(CutRule.RestoreSkipsLaterGlobalRows) ? copied : default;
        Bits added = scenario.Follows(CutRule.RestoreAddsMissingGlobalRows) ? copied : default;
        mark.Union.Applied += log.Applied - skipped;
        mark.Union.Prepared += log.Prepared;
        mark.Union.Decisions += log.Decisions;
        mark.Missed += scenario.WrittenAt[place] - log.Applied - log.Prepared - added;
    }

    public bool TryLog(ref CutState state, int cut, Steps<CutState> steps)
    {
        if (!scenario.Marks)
        {
            return false;
        }

        Bits absent = Bits.Below(scenario.Places) - state.Cuts[cut].Answered;
        for (int place = 0; place < scenario.Places; place++)
        {
            if (absent[place] && !state.Places[place].LacksLease && scenario.Follows(CutRule.MarkIncludesAllHolders))
            {
                state.Cuts[cut].Mark = default;
                return false;
            }
        }

        state.Cuts[cut].Mark.Absent = absent;
        RestoreIfComplete(ref state, cut, steps);
        return true;
    }

    /// <summary>Gives a position to every mark that left the place out.</summary>
    public CutState Complete(CutState state, int place, CutState.Log log, Steps<CutState> steps)
    {
        for (int cut = 0; cut < state.CutsBegun; cut++)
        {
            ref CutState.Mark mark = ref state.Cuts[cut].Mark;
            if (mark.Absent[place])
            {
                mark.Absent -= place;
                AddPosition(ref mark, place, log);
                steps.Reach(Outcomes.MarkCompletedOnReturn, mark.Absent.IsEmpty && log.Applied.Any);
                RestoreIfComplete(ref state, cut, steps);
            }
        }

        return state;
    }

    private void RestoreIfComplete(ref CutState state, int cut, Steps<CutState> steps)
    {
        CutState.Mark mark = state.Cuts[cut].Mark;
        if (mark.Absent.IsEmpty)
        {
            Bits decided = scenario.Follows(CutRule.RestoreAppliesDecidedParts) ? mark.Union.Prepared & mark.Union.Decisions : default;
            CutState.Log restored = PlaceLogs.Apply(mark.Union, decided);
            ViewCheck.Observe(ref state, restored.Applied, mark.Missed + restored.Prepared, state.Cuts[cut].Required);
            steps.Reach(Outcomes.RestoreAppliesPart, decided.Any);
            state.Cuts[cut].Mark = default;
        }
    }
}
