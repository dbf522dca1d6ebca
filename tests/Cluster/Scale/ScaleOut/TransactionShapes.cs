namespace Picodata.ClusterUnit.Scale;

/// <summary>Consecutive statements on the rows of one warehouse or tenant.</summary>
/// <param name="Rounds">Their number. Statements without spread rows do not count.</param>
/// <param name="IsRemote">The rows are those of another client.</param>
/// <param name="Draws">It takes a value from a sequence first.</param>
internal readonly record struct Stretch(int Rounds, bool Writes, bool IsRemote = false, bool Draws = false);

/// <summary>Which rows the transactions of <c>bench/ScaleOut</c> use, and in which order.</summary>
internal static class TransactionShapes
{
    private const int Samples = 10_000;

    public static Stretch[] Next(ModelledWork work, Random chance) => work switch
    {
        ModelledWork.Read => [new(1, Writes: false)],
        ModelledWork.Tenant => [new(1, Writes: false), new(1, Writes: true, Draws: true), new(1, Writes: true)],
        _ => chance.Next(100) switch
        {
            < 45 => NewOrder(chance),
            < 88 => Payment(chance),
            < 92 => [new(CustomerRounds(chance) + 2, Writes: false)],
            < 96 => [new(60, Writes: true)],
            _ => [new(2, Writes: false)],
        },
    };

    /// <summary>A read is no block, so it has no round for its COMMIT.</summary>
    public static int CommitRounds(ModelledWork work) => work == ModelledWork.Read ? 0 : 1;

    /// <summary>The rounds among which the cost of a transaction is divided.</summary>
    public static double MeanRounds(ModelledWork work)
    {
        var chance = new Random(1);
        return Enumerable.Range(0, Samples).Average(_ => Next(work, chance).Sum(stretch => stretch.Rounds)) + CommitRounds(work);
    }

    private static Stretch[] NewOrder(Random chance)
    {
        List<Stretch> stretches = [new(5, Writes: true)];
        for (int line = chance.Next(5, 16); line > 0; line--)
        {
            if (chance.Next(100) == 0)
            {
                stretches.AddRange(new Stretch(2, Writes: true, IsRemote: true), new Stretch(1, Writes: true));
            }
            else
            {
                stretches[^1] = stretches[^1] with { Rounds = stretches[^1].Rounds + 3 };
            }
        }

        return [.. stretches];
    }

    private static Stretch[] Payment(Random chance) =>
        [new(2, Writes: true), new(CustomerRounds(chance), Writes: true, IsRemote: chance.Next(100) < 15), new(1, Writes: true)];

    private static int CustomerRounds(Random chance) => chance.Next(10) < 6 ? 2 : 1;
}
