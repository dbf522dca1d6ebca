using System.Globalization;
using System.Text;

namespace Picodata.Harness.Administrators;

/// <summary>
/// Many sequences, and the counts of how they ended. <c>PICODATA_FIRST_SEED</c> and <c>PICODATA_SEEDS</c> choose others than the usual ones; <c>PICODATA_SEED</c> repeats one alone, and tells all of it.
/// </summary>
/// <param name="makeMachines">New machines for a sequence.</param>
public sealed class Trials(Func<Sequence, IMachines> makeMachines)
{
    private readonly SortedDictionary<string, int> refusals = new(StringComparer.Ordinal);
    private int whole, refused;
    private string story = "";

    /// <summary>A sequence that fails is done again without steps that it does not need.</summary>
    public bool Shrinks { get; init; }

    /// <summary>The first failure is enough.</summary>
    public bool EndsAtFailure { get; init; }

    /// <summary>Seed, what is wrong, and what was done, of each that failed.</summary>
    public List<string> Failures { get; } = [];

    /// <summary>The counts, and each failure with its seed and its steps.</summary>
    public string Summary
    {
        get
        {
            var text = new StringBuilder();
            text.Append(CultureInfo.InvariantCulture, $"{whole + refused + Failures.Count} sequences: {whole} whole, {refused} with refusals whose remedies worked, {Failures.Count} failed\n");
            foreach ((string name, int times) in refusals)
            {
                text.Append(CultureInfo.InvariantCulture, $"{times,6}  {name}\n");
            }

            return text.AppendJoin('\n', Failures).Append(story).ToString();
        }
    }

    /// <summary>The seeds from 1 on, unless the environment chooses others.</summary>
    public static IEnumerable<int> Seeds(int count) =>
        Number("PICODATA_SEED") is { } only
            ? [only]
            : Enumerable.Range(Number("PICODATA_FIRST_SEED") ?? 1, Number("PICODATA_SEEDS") ?? count);

    public async Task RunAsync(IEnumerable<int> seeds)
    {
        foreach (int seed in seeds.TakeWhile(_ => !(EndsAtFailure && Failures.Count > 0)))
        {
            var sequence = Sequence.Of(seed);
            (Administrator who, string? wrong) = await RunAsync(sequence, null);
            Count(who, wrong);
            if (wrong is not null)
            {
                Failures.Add(await TellAsync(sequence, who, wrong));
            }
            else if (Number("PICODATA_SEED") is not null)
            {
                story = string.Join('\n', who.Diary);
            }
        }
    }

    /// <summary>The failure, and its shortest sequence.</summary>
    private async Task<string> TellAsync(Sequence sequence, Administrator who, string wrong)
    {
        List<Step> steps = [.. sequence.Steps];
        for (int i = steps.Count - 1; Shrinks && i >= 0; i--)
        {
            Step[] fewer = [.. steps.Take(i), .. steps.Skip(i + 1)];
            if (await RunAsync(Sequence.Of(sequence.Seed), fewer) is ({ } again, { } still))
            {
                (steps, who, wrong) = ([.. fewer], again, still);
            }
        }

        return $"\nseed {sequence.Seed}, {sequence.Instances} instances, replication factor {sequence.ReplicationFactor}: {wrong}\n{string.Join('\n', who.Diary)}";
    }

    /// <summary>Does the steps of a sequence, or draws them.</summary>
    private async Task<(Administrator Who, string? Wrong)> RunAsync(Sequence sequence, IReadOnlyList<Step>? steps)
    {
        IMachines machines = makeMachines(sequence);
        await using (machines.ConfigureAwait(false))
        {
            var who = new Administrator(machines, new Random(sequence.Seed));
            string? wrong = await sequence.RunAsync(who, steps);
            foreach (string tail in wrong is null ? [] : machines.LogTails())
            {
                who.Note(tail);
            }

            return (who, wrong);
        }
    }

    private static int? Number(string variable) => int.TryParse(Environment.GetEnvironmentVariable(variable), CultureInfo.InvariantCulture, out int number) ? number : null;

    private void Count(Administrator who, string? wrong)
    {
        foreach (string refusal in who.Refusals)
        {
            refusals[refusal] = refusals.GetValueOrDefault(refusal) + 1;
        }

        if (wrong is null)
        {
            whole += who.Refusals.Count == 0 ? 1 : 0;
            refused += who.Refusals.Count == 0 ? 0 : 1;
        }
    }
}
