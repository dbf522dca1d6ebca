namespace Picodata.ClusterUnit.Models;

/// <summary>Writes and acknowledges the logs of the places.</summary>
internal sealed class PlaceLogs(CutScenario scenario)
{
    public static CutState.Log Apply(CutState.Log log, Bits transactions) =>
        log with { Applied = log.Applied + transactions, Prepared = log.Prepared - transactions };

    public CutState Write(CutState state, int place, CutState.Log log)
    {
        state.Places[place].Current = log;
        if (!scenario.Follows(CutRule.VoteAfterAcknowledgement))
        {
            Vote(ref state, place);
        }

        return scenario.SlowLogs[place] ? state : Acknowledge(state, place);
    }

    public CutState Acknowledge(CutState state, int place)
    {
        state.Places[place].Acknowledged = state.Places[place].Current;
        state.Committed += state.Places[place].Current.Applied & scenario.DecidedAt[place];
        Vote(ref state, place);
        return state;
    }

    private void Vote(ref CutState state, int place)
    {
        Bits undecided = state.Places[place].Current.Prepared - state.Written - state.Aborted;
        for (int transaction = 0; transaction < scenario.Transactions; transaction++)
        {
            if (undecided[transaction])
            {
                state.Votes[transaction] += place;
            }
        }
    }
}
