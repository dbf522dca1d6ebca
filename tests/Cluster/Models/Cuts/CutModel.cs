namespace Picodata.ClusterUnit.Models;

/// <summary>
/// Models commits, reads at one place, cuts and marks (docs/internals/cut-and-lease-models.md).
/// A message can arrive at any time after it was sent, or never. Each transaction writes buckets of its own.
///
/// V1 No view shows a part of a transaction.
/// V2 A view has every commit that was acknowledged before the view was requested.
/// V3 A view that shows a commit has all that were acknowledged before that one was written. Cuts agree on the order of commits.
/// V4 No failover undoes what a view has shown.
/// V5 A restored mark satisfies V1 to V3.
/// V6 Every hold, prepared part and decision can end.
///
/// Clients need no state. By V4 they learn only of acknowledged commits, and V2 and V3 assume that all clients know these at once.
/// </summary>
internal sealed class CutModel(CutScenario scenario) : IModel<CutState>
{
    private readonly CommitSteps commits = new(scenario);
    private readonly HoldSteps holds = new(scenario);
    private readonly ReadSteps reads = new(scenario);
    private readonly FaultSteps faults = new(scenario);

    public static Verdict Explore(CutScenario scenario) => new Explorer<CutState>(new CutModel(scenario)).Run();

    public void AddSteps(in CutState state, Steps<CutState> steps)
    {
        holds.AddAtHome(state, steps);
        for (int place = 0; place < scenario.Places; place++)
        {
            commits.Add(state, place, steps);
            holds.Add(state, place, steps);
            reads.Add(state, place, steps);
            faults.Add(state, place, steps);
        }
    }

    public Anomaly AnomalyOf(in CutState state) => (state.ShownEarly & state.Aborted).Any ? Anomaly.Undone : state.Anomaly;

    public bool IsAtRest(in CutState state)
    {
        foreach (CutState.Place place in state.Places)
        {
            if (place.LacksLease || place.Holds.Any || place.Current.Prepared.Any || place.Current.Decisions.Any)
            {
                return false;
            }
        }

        return !state.IsCollecting;
    }
}
