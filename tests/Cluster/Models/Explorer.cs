namespace Picodata.ClusterUnit.Models;

/// <summary>Visits all states of a model breadth first, so the first counterexample is a shortest one. An instance runs once.</summary>
internal sealed class Explorer<TState>(IModel<TState> model, int maxStates = 8_000_000)
    where TState : unmanaged
{
    private readonly StateTable<TState> states = new();
    private readonly List<int> parents = [];
    private readonly ProgressGraph progress = new();
    private readonly Steps<TState> steps = new();

    public Verdict Run()
    {
        Visit(default, parent: 0);
        for (int current = 0; current < states.Count; current++)
        {
            foreach (Steps<TState>.Step step in StepsFrom(current))
            {
                int next = Visit(step.Next, current);
                if (model.AnomalyOf(step.Next) is not Anomaly.None and var anomaly)
                {
                    return Report(anomaly, next);
                }

                if (step.IsReliable)
                {
                    progress.AddStep(current, next);
                }
            }
        }

        int stuck = progress.FirstStuck();
        return stuck < 0 ? Report(Anomaly.None, 0) : Report(Anomaly.Stuck, stuck);
    }

    private int Visit(in TState state, int parent)
    {
        int number = states.GetOrAdd(state);
        if (number == parents.Count)
        {
            parents.Add(parent);
            progress.AddState(model.IsAtRest(state));
        }

        return number < maxStates ? number : throw new InvalidOperationException($"the model has more than {maxStates} states");
    }

    private List<Steps<TState>.Step> StepsFrom(int number)
    {
        steps.Found.Clear();
        model.AddSteps(states[number], steps);
        return steps.Found;
    }

    private Verdict Report(Anomaly anomaly, int last)
    {
        var trace = new Stack<string>();
        for (int number = last; number != 0; number = parents[number])
        {
            trace.Push(StepsFrom(parents[number]).First(step => states.GetOrAdd(step.Next) == number).ToString());
        }

        return new Verdict(anomaly, [.. trace], states.Count, steps.Reached);
    }
}
