using Picodata.Core;
using Picodata.Sql.Plans;

namespace Picodata.Sql.Execution;

/// <summary>Chooses the inputs of a <see cref="PartitionScanNode"/> that a run has to read. Immutable.</summary>
/// <param name="operands">The compiled <see cref="PartitionScanNode.Operands"/>.</param>
internal sealed class ChosenInputs(PartitionScanNode node, Evaluator[] operands)
{
    private readonly int[] all = [.. Enumerable.Range(0, node.Inputs.Count)];
    private readonly Dictionary<Partition, int> places = node.Holders.Index().ToDictionary(pair => pair.Item, pair => pair.Index);

    /// <summary>Returns their positions, for the parameters and outer rows as they are now.</summary>
    public IReadOnlyList<int> For(ExecutionContext context)
    {
        if (operands.Length == 0)
        {
            return all;
        }

        var values = new Datum?[operands.Length];
        for (int i = 0; i < values.Length; i++)
        {
            values[i] = operands[i].Evaluate([], context);
        }

        // A whole key names one partition. Constants alone may have ruled that out, and then it has no input.
        var chosen = new List<int>();
        foreach (Partition holder in node.Pruning.Holders(values))
        {
            if (places.TryGetValue(holder, out int place))
            {
                chosen.Add(place);
            }
        }

        return chosen;
    }
}
