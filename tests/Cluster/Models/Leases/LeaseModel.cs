using static Picodata.ClusterUnit.Models.LeaseState;

namespace Picodata.ClusterUnit.Models;

/// <summary>
/// Models leases, changes of global rows and table locks (docs/internals/cut-and-lease-models.md).
/// Time can pass between any two steps, which covers delayed messages and paused processes.
///
/// L1 A statement sees every change that was acknowledged before it began.
/// L2 A statement sees a change in all rows that it reads, or in none.
/// L3 No transaction gets a table that the home has locked. One that had the table before cannot start its commit.
/// L4 No row is written under a replaced definition.
/// L5 A replicaset that a mark leaves out starts no commit until it returns.
/// L6 Every wait and lock can end, and every primary can get a lease, even if call-offs and releases are lost.
/// </summary>
internal sealed class LeaseModel(LeaseScenario scenario) : IModel<LeaseState>
{
    private readonly GrantSteps grants = new(scenario);
    private readonly ChangeSteps changes = new(scenario);
    private readonly TableLockSteps locks = new(scenario);
    private readonly ClientSteps clients = new(scenario);
    private readonly FailoverSteps failovers = new(scenario);

    public static Verdict Explore(LeaseScenario scenario) => new Explorer<LeaseState>(new LeaseModel(scenario)).Run();

    public void AddSteps(in LeaseState state, Steps<LeaseState> steps)
    {
        grants.Add(state, steps);
        changes.Add(state, steps);
        clients.Add(state, steps);
        failovers.Add(state, steps);
        if (scenario.IsDdl)
        {
            locks.Add(state, steps);
        }
    }

    public Anomaly AnomalyOf(in LeaseState state) => state.Anomaly;

    public bool IsAtRest(in LeaseState state)
    {
        for (int holder = 0; holder < scenario.Holders; holder++)
        {
            if (state.Holders[holder].Ticks == 0 || state.Holders[holder].Waits.Any)
            {
                return false;
            }
        }

        return state.Sent == state.Ended && state.Client.Phase == ClientPhase.None;
    }
}
