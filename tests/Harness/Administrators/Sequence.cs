namespace Picodata.Harness.Administrators;

/// <summary>
/// A random sequence of steps over a cluster of one to five instances. Each step is drawn from those that make sense then.
/// On modelled disks a seed always gives the same sequence. With real processes, the duration of a copy can change later choices.
/// </summary>
public sealed class Sequence
{
    private const int Copies = 2;

    private readonly Random chance;

    private Sequence(int seed, int instances, int replicationFactor)
    {
        Seed = seed;
        chance = new Random(seed);
        Instances = instances;
        ReplicationFactor = replicationFactor;
    }

    public int Seed { get; }

    public int Instances { get; }

    public int ReplicationFactor { get; }

    /// <summary>What was done, to do it again.</summary>
    public List<Step> Steps { get; } = [];

    public static Sequence Of(int seed)
    {
        var chance = new Random(seed ^ 0x5eed);
        int instances = chance.Next(2) == 0 ? 1 : chance.Next(1, 6);
        return new Sequence(seed, instances, chance.Next(1, Math.Min(3, instances) + 1));
    }

    /// <summary>Runs the cluster, does the steps, and looks at the end. Null: all is as it may be; else what is wrong.</summary>
    /// <param name="steps">Null: they are drawn.</param>
    public async Task<string?> RunAsync(Administrator who, IReadOnlyList<Step>? steps = null)
    {
        try
        {
            for (int number = 1; number <= Instances; number++)
            {
                await who.StartAsync($"i{number}");
            }

            if (!who.Serves("i1"))
            {
                throw new Complaint("i1 does not serve after the start of the new cluster");
            }

            await who.WriteAsync("i1", 5);
            int left = chance.Next(3, 9);
            foreach (Step step in steps ?? Draw(who))
            {
                Steps.Add(step);
                if (!await who.DoAsync(step))
                {
                    Steps.RemoveAt(Steps.Count - 1);
                }

                if (steps is null && Steps.Count >= left)
                {
                    break;
                }
            }

            await who.FinishAsync();
            return null;
        }
        catch (Exception wrong)
        {
            return wrong is Complaint ? wrong.Message : $"something went wrong: {wrong}";
        }
    }

    private IEnumerable<Step> Draw(Administrator who)
    {
        while (true)
        {
            string[] places = [.. Enumerable.Range(1, Instances).Select(number => $"i{number}"), .. Enumerable.Range(1, Copies).Select(number => $"copy{number}")];
            string one = places[chance.Next(places.Length)], other = places[chance.Next(places.Length)];
            bool isCoin = chance.Next(2) == 0;
            yield return chance.Next(27) switch
            {
                < 4 => new Write(one, chance.Next(1, 6)),
                < 6 => new Checkpoint(one),
                < 9 => new End(one, isCoin),
                < 12 => new Run(one),
                < 18 => new Copy(one, other, (CopyTool)chance.Next(5), isCoin && who.Exists(other)),
                18 => new EndAll(isCoin),
                19 => new MoveAll(isCoin, (CopyTool)chance.Next(4)),
                < 23 => new BackUp(one),
                < 25 => new Restore(places[^chance.Next(1, Copies + 1)], (ArchiveChoice)chance.Next(3)),
                _ => new DeleteLogs(one, (LogChoice)chance.Next(3)),
            };
        }
    }
}
