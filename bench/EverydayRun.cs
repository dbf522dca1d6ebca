using System.Diagnostics;
using System.Text.RegularExpressions;
using Npgsql;

namespace Picodata.Bench;

/// <summary>
/// What applications and their migrations do (<c>bench/Everyday/</c>), on both servers in turns. Throws when answers differ.
/// The aim: no step takes more than 1.5 times PostgreSQL's time plus 5 ms, and the geometric mean of the ratios is at most 0.5.
/// </summary>
/// <param name="rows">Of the largest tables.</param>
internal sealed partial class EverydayRun(string root, int rows)
{
    /// <summary>
    /// A step is repeated until it has run this often, or has taken <see cref="MillisecondsPerStep"/> and the least rounds.
    /// </summary>
    private const int MostRounds = 41, LeastRounds = 5, MillisecondsPerStep = 1000;

    public void Run()
    {
        using SqlPeer ours = new PicodataPeer(root);
        using SqlPeer theirs = new PostgresPeer(root);
        using NpgsqlConnection here = Load(ours), there = Load(theirs);
        theirs.Query("VACUUM ANALYZE");
        (double Ours, double Theirs)[] times = [.. EverydayStep.Parse(Read("steps.sql")).Select(step => Race(step, here, there))];
        double mean = Math.Exp(times.Average(time => Math.Log(time.Ours / time.Theirs)));
        Console.WriteLine($"   geometric mean: {Ratios.Of("geometric mean", mean)} PostgreSQL's time{(mean > 0.5 ? ", ABOVE 0.5x" : "")}");
        double slow = Ratios.Note("steps above the aim", times.Count(time => IsSlow(time.Ours, time.Theirs)));
        Console.WriteLine($"   {slow} of {times.Length} steps take more than 1.5x plus 5 ms");
    }

    private static bool IsSlow(double ours, double theirs) => ours > (1.5 * theirs) + 5;

    private static (double Ours, double Theirs) Race(EverydayStep step, NpgsqlConnection here, NpgsqlConnection there)
    {
        List<double> ourTimes = [], theirTimes = [];
        for (var watch = Stopwatch.StartNew();
            ourTimes.Count < LeastRounds || (ourTimes.Count < MostRounds && watch.ElapsedMilliseconds < MillisecondsPerStep);)
        {
            (double Milliseconds, string Answer) our = step.Run(here), their = step.Run(there);
            if (our.Answer != their.Answer)
            {
                throw new InvalidOperationException($"{step.Name}: the answer differs from PostgreSQL's");
            }

            ourTimes.Add(our.Milliseconds);
            theirTimes.Add(their.Milliseconds);
        }

        (double ours, double theirs) = (Ratios.Median(ourTimes), Ratios.Median(theirTimes));
        string ratio = Ratios.Of(step.Name, ours / theirs), mark = IsSlow(ours, theirs) ? ", ABOVE 1.5x + 5 ms" : "";
        Console.WriteLine($"   {step.Name,-36}{ours,8:F1} ms against {theirs,7:F1} ms: {ratio} PostgreSQL's time{mark}");
        return (ours, theirs);
    }

    private string Read(string name) =>
        File.ReadAllText(Path.Combine(Shell.FindRoot(), "bench", "Everyday", name)).Replace(":rows", $"{rows}", StringComparison.Ordinal);

    private NpgsqlConnection Load(SqlPeer peer)
    {
        peer.Start();
        foreach (string statement in StatementEnd().Split(Read("data.sql")))
        {
            peer.Query(statement);
        }

        return peer.Open();
    }

    [GeneratedRegex(@";\n(?=CREATE |INSERT |DO )")]
    private static partial Regex StatementEnd();
}
