namespace Picodata.ClusterUnit.Models;

/// <summary>The commit protocol: prepare the other places, commit with the decision, tell the parts, and forget the decision.</summary>
internal sealed class CommitSteps(CutScenario scenario)
{
    private readonly PlaceLogs logs = new(scenario);

    public void Add(in CutState state, int place, Steps<CutState> steps)
    {
        if (state.Places[place].Current != state.Places[place].Acknowledged)
        {
            steps.Add(logs.Acknowledge(state, place), "the replicas of {0} acknowledge its log", place);
        }

        for (int transaction = 0; transaction < scenario.Transactions; transaction++)
        {
            if (scenario.Deciders[transaction] == place)
            {
                Decide(state, place, transaction, steps);
                Forget(state, place, transaction, steps);
            }
            else if (scenario.Global[transaction])
            {
                CopyGlobalRows(state, place, transaction, steps);
            }
            else if (state.Places[place].Current.Prepared[transaction])
            {
                Resolve(state, place, transaction, steps);
            }
            else if (scenario.Parts[transaction][place])
            {
                Prepare(state, place, transaction, steps);
            }
        }
    }

    private static bool IsRunning(in CutState state, int transaction) => !state.Written[transaction] && !state.Aborted[transaction];

    private bool CanWrite(in CutState.Place place, CutRule hold) =>
        !(place.Holds.Any && scenario.Follows(hold)) && !(place.LacksLease && scenario.Follows(CutRule.WritesNeedLease));

    private void Prepare(in CutState state, int place, int transaction, Steps<CutState> steps)
    {
        if (IsRunning(state, transaction) && CanWrite(state.Places[place], CutRule.HoldStopsPrepares))
        {
            CutState.Log log = state.Places[place].Current;
            log.Prepared += transaction;
            steps.Add(logs.Write(state, place, log), "{0} prepares T{1}", place, transaction);
        }
    }

    private void Decide(CutState state, int place, int transaction, Steps<CutState> steps)
    {
        bool isWide = scenario.Parts[transaction].Any;
        if (!IsRunning(state, transaction) || state.Votes[transaction] != scenario.Parts[transaction]
            || !CanWrite(state.Places[place], isWide ? CutRule.HoldStopsDecisions : CutRule.HoldStopsCommits))
        {
            return;
        }

        CutState.Log log = state.Places[place].Current;
        log.Applied += transaction;
        log.Decisions = isWide ? log.Decisions + transaction : log.Decisions;
        state.Written += transaction;
        state.Votes[transaction] = default;
        state.Earlier[transaction] = state.Committed;
        steps.Add(logs.Write(state, place, log), isWide ? "{0} commits T{1} with its decision" : "{0} commits T{1}", place, transaction);
    }

    private void Resolve(in CutState state, int place, int transaction, Steps<CutState> steps)
    {
        CutState.Log log = state.Places[place].Current;
        log.Prepared -= transaction;
        bool isRefused = !IsRunning(state, transaction) && !state.Places[scenario.Deciders[transaction]].Current.Decisions[transaction];
        if (isRefused || !scenario.Follows(CutRule.PartNeverGuesses))
        {
            steps.Reach(Outcomes.PartRolledBack, isRefused);
            steps.Add(logs.Write(state, place, log), "{0} learns of no decision and rolls back its part of T{1}", place, transaction);
        }

        Bits told = scenario.Follows(CutRule.TellAfterAcknowledgement) ? state.Committed : state.Written;
        if (told[transaction] && CanWrite(state.Places[place], CutRule.HoldStopsParts))
        {
            log.Applied += transaction;
            steps.Add(logs.Write(state, place, log), "{0} applies its part of T{1}", place, transaction);
        }
    }

    private void Forget(in CutState state, int place, int transaction, Steps<CutState> steps)
    {
        CutState.Log log = state.Places[place].Current;
        if (!log.Decisions[transaction] || (state.Places[place].LacksLease && scenario.Follows(CutRule.ForgettingNeedsLease)))
        {
            return;
        }

        for (int other = 0; other < scenario.Places; other++)
        {
            CutState.Place part = state.Places[other];
            CutState.Log reported = scenario.Follows(CutRule.ForgetAfterAcknowledgement) ? part.Acknowledged : part.Current;
            if (scenario.Parts[transaction][other] && !reported.Applied[transaction])
            {
                return;
            }
        }

        log.Decisions -= transaction;
        steps.Add(logs.Write(state, place, log), "{0} forgets the decision of T{1}", place, transaction);
    }

    /// <summary>Needs no lease, because a lease needs a current copy.</summary>
    private void CopyGlobalRows(in CutState state, int place, int transaction, Steps<CutState> steps)
    {
        CutState.Log log = state.Places[place].Current;
        bool isHeld = state.Places[place].Holds.Any && scenario.Follows(CutRule.HoldStopsGlobalRows);
        if (state.Committed[transaction] && !log.Applied[transaction] && !isHeld)
        {
            log.Applied += transaction;
            steps.Add(logs.Write(state, place, log), "{0} applies the global rows of T{1}", place, transaction);
        }
    }
}
