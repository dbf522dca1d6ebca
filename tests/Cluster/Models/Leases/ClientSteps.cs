using static Picodata.ClusterUnit.Models.LeaseState;

namespace Picodata.ClusterUnit.Models;

/// <summary>Runs any number of transactions at A, one after another, and checks L1 to L5 of <see cref="LeaseModel"/>.</summary>
internal sealed class ClientSteps(LeaseScenario scenario)
{
    public const int Place = 0;

    public void Add(in LeaseState state, Steps<LeaseState> steps)
    {
        bool hasLease = state.Holders[Place].Ticks > 0;
        switch (state.Client.Phase)
        {
            case ClientPhase.None when Admits(state.Holders[Place]):
                var admitted = new Transaction { Phase = ClientPhase.Admitted, View = state.Committed };
                steps.Maybe(state with { Client = admitted }, "A admits a statement");
                break;
            case ClientPhase.Admitted:
                OpenView(state, steps);
                break;
            case ClientPhase.Open:
                ReadBranch(state, steps);
                StartCommit(state, steps);
                steps.Add(state with { Client = default }, "the transaction at A ends without writes");
                break;
            case ClientPhase.Committing:
            case ClientPhase.Prepared when hasLease:
                Write(state, steps);
                break;
        }

        if (scenario.ChangeHasPart && hasLease && state.AppliedParts != state.Committed)
        {
            steps.Add(state with { AppliedParts = state.Committed }, "A applies the sharded rows of the committed attempts");
        }
    }

    private bool Admits(in Holder holder) =>
        (holder.Ticks > 0 || !scenario.Follows(LeaseRule.StatementNeedsLease))
        && ((holder.Waits - TableLock).IsEmpty || !scenario.Follows(LeaseRule.StatementWaitsForChange));

    private void OpenView(LeaseState state, Steps<LeaseState> steps)
    {
        Holder own = state.Holders[Place];
        bool hasPreparedPart = scenario.ChangeHasPart && state.AppliedParts != state.Committed;
        bool isAdmitted = scenario.Follows(LeaseRule.ViewRepeatsChecks) ? Admits(own) : own.Ticks > 0;
        if (own.Waits[TableLock] || hasPreparedPart || !isAdmitted)
        {
            return;
        }

        state.Anomaly = CheckView(state, own.Copy);
        state.Client = new Transaction { Phase = ClientPhase.Open, View = own.Copy };
        steps.Reach(Outcomes.ChangeSeen, own.Copy.Any);
        steps.Add(state, "the statement at A locks the table and opens its view");
    }

    private Anomaly CheckView(in LeaseState state, Bits view) => state switch
    {
        _ when !view.Includes(state.Client.View) => Anomaly.Stale,
        _ when scenario.ChangeHasPart && state.AppliedParts != view => Anomaly.Torn,
        { IsLockHeld: true } => Anomaly.LockIgnored,
        _ => Anomaly.None,
    };

    private void ReadBranch(in LeaseState state, Steps<LeaseState> steps)
    {
        if (state.Client.View != state.Committed && !scenario.Follows(LeaseRule.BranchComparesPositions))
        {
            steps.Maybe(state with { Anomaly = Anomaly.Torn }, "the statement at A reads a branch at the home");
        }
    }

    private void StartCommit(LeaseState state, Steps<LeaseState> steps)
    {
        if (!scenario.Writes || (state.Holders[Place].Ticks == 0 && scenario.Follows(LeaseRule.CommitNeedsLease)))
        {
            return;
        }

        state.Anomaly = state switch
        {
            { Client.IsOvertaken: true } => Anomaly.LockIgnored,
            _ when state.Accounts[Place].IsLeftOut => Anomaly.ChangedWhileAbsent,
            _ when scenario.IsDdl && state.Client.View != state.Committed => Anomaly.OldDefinition,
            _ => Anomaly.None,
        };
        state.Client.Phase = ClientPhase.Committing;
        steps.Maybe(state, "the transaction at A passes the checks of its commit");
        if (scenario.Prepares)
        {
            state.Client.Phase = ClientPhase.Prepared;
            steps.Maybe(state, "the transaction is prepared at A and committed by its decider");
        }
    }

    private void Write(LeaseState state, Steps<LeaseState> steps)
    {
        steps.Reach(Outcomes.WriteAfterChange, state.Client.View.Any);
        steps.Reach(Outcomes.WriteAfterPause, state.Accounts[Place].Ticks == 0);
        state.Anomaly = scenario.IsDdl && state.Client.View != state.Holders[Place].Copy ? Anomaly.OldDefinition : Anomaly.None;
        state.Client = default;
        steps.Add(state, "A applies the rows of the transaction");
    }
}
