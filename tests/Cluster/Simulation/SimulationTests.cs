using System.Diagnostics;
using Picodata.Peers;
using Xunit;

namespace Picodata.ClusterUnit.Simulation;

/// <summary>
/// Many clusters, each under its own seed. <c>PICODATA_SEED=n</c> repeats one and tells what happens in it. The long run takes <c>PICODATA_SEEDS</c> of them from
/// <c>PICODATA_FIRST_SEED</c> on, on all cores, and prints how far it is: what was done need not be done again.
/// </summary>
[Collection(nameof(Picodata.ClusterUnit.Replication))]
public sealed class SimulationTests
{
    internal static readonly TimeSpan Trouble = TimeSpan.FromSeconds(3);

    [Fact]
    public void Acknowledged_rows_survive_and_one_answers_at_a_time() => Run(Number("PICODATA_SEED", 1), Number("PICODATA_SEED", 0) == 0 ? 40 : 1, AllTroubles);

    [Fact]
    public void A_full_disk_stops_nobody_else() => Run(Number("PICODATA_SEED", 1), Number("PICODATA_SEED", 0) == 0 ? 40 : 1, static simulation => simulation.RunWithFullDisk());

    [Fact]
    [Trait("speed", "long")]
    public void The_same_under_many_seeds() => Run(Number("PICODATA_FIRST_SEED", 1), Number("PICODATA_SEEDS", Soak.Count(2000)), AllTroubles);

    [Fact]
    [Trait("speed", "long")]
    public void Full_disks_under_many_seeds() => Run(Number("PICODATA_FIRST_SEED", 1), Number("PICODATA_SEEDS", Soak.Count(2000)), static simulation => simulation.RunWithFullDisk());

    private static void AllTroubles(ClusterSimulation simulation) => simulation.Run(Trouble);

    internal static int Number(string variable, int otherwise) => int.TryParse(Environment.GetEnvironmentVariable(variable), out int value) ? value : otherwise;

    /// <summary>Throws with all that were broken; a seed is enough to repeat one.</summary>
    private static void Run(int first, int count, Action<ClusterSimulation> play)
    {
        bool isTold = Number("PICODATA_SEED", 0) != 0;
        var broken = new List<string>();
        long simulated = 0, done = 0, steps = 0;
        var clock = Stopwatch.StartNew();
        TimeSpan before = Process.GetCurrentProcess().TotalProcessorTime;
        Parallel.For(first, first + count, new ParallelOptions { MaxDegreeOfParallelism = Environment.ProcessorCount }, seed =>
        {
            var simulation = new ClusterSimulation(seed) { IsTold = isTold };
            try
            {
                play(simulation);
            }
            catch (BrokenPromiseException promise)
            {
                lock (broken)
                {
                    broken.Add(promise.Message);
                    Console.WriteLine(promise.Message);
                }
            }

            catch (Exception failed) when (failed is not BrokenPromiseException)
            {
                throw new InvalidOperationException($"PICODATA_SEED={seed} failed in itself: {failed.Message}", failed);
            }

            Interlocked.Add(ref simulated, simulation.World.Now);
            Interlocked.Add(ref steps, simulation.World.Steps);
            if (Interlocked.Increment(ref done) is var number && (number % 1000 == 0 || number == count))
            {
                double cpu = (Process.GetCurrentProcess().TotalProcessorTime - before).TotalSeconds, virtualSeconds = (double)Interlocked.Read(ref simulated) / TimeSpan.TicksPerSecond;
                Console.WriteLine(
                    $"{number} of {count} seeds from {first} on in {clock.Elapsed.TotalSeconds:F0} s: {broken.Count} broke a promise; "
                    + $"{virtualSeconds:F0} s simulated in {cpu:F0} s of CPU, {virtualSeconds / cpu:F0} times faster than real time, {steps} events");
            }
        });
        Assert.True(broken.Count == 0, string.Join(Environment.NewLine, broken));
    }
}
