namespace Picodata.ClusterUnit.Models;

/// <summary>Records the reliable steps between numbered states, and finds a state that cannot come to rest.</summary>
internal sealed class ProgressGraph
{
    private readonly List<bool> canRest = [];
    private readonly List<(int From, int To)> edges = [];

    public void AddState(bool isAtRest) => canRest.Add(isAtRest);

    public void AddStep(int from, int to)
    {
        canRest[from] |= canRest[to];
        if (!canRest[from] && from != to)
        {
            edges.Add((from, to));
        }
    }

    /// <summary>Returns -1 if every state can come to rest.</summary>
    public int FirstStuck()
    {
        // Most steps lead to later states, so few passes are needed in reverse order.
        edges.Reverse();
        do
        {
            edges.ForEach(edge => canRest[edge.From] |= canRest[edge.To]);
        }
        while (edges.RemoveAll(edge => canRest[edge.From]) > 0);

        return canRest.IndexOf(false);
    }
}
