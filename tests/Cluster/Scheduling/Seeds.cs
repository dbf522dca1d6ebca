using System.Diagnostics;
using System.Text.Json;
using Picodata.ClusterUnit.Simulation;
using Xunit;

namespace Picodata.ClusterUnit.Scheduling;

/// <summary>A range of seeds, which a test runs in processes of the <see cref="Simulator"/>.</summary>
internal sealed record Seeds(int First, int Count)
{
    /// <summary>A process runs so many seeds, unless that leaves a core idle. Its start costs about as much as ten seeds.</summary>
    private const int MostInProcess = 100, FewestInProcess = 10;

    /// <summary>Only a thread that loops without a step takes so long for one seed.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    /// <summary>The seeds that <c>PICODATA_FIRST_SEED</c> and <c>PICODATA_SEEDS</c> name. The default is so many from 1 on.</summary>
    public static Seeds Chosen(int count) =>
        new(SimulationTests.Number("PICODATA_FIRST_SEED", 1), SimulationTests.Number("PICODATA_SEEDS", count));

    /// <summary>Runs the seeds on all cores. Fails with the command that repeats a failed one.</summary>
    public async Task<IReadOnlyList<SimulatedRun<T>>> PassAsync<TOptions, T>(Func<int, TOptions, Task<T>> scenario, TOptions options)
    {
        var all = new List<SimulatedRun<T>>();
        var clock = Stopwatch.StartNew();
        int size = Math.Clamp((Count + Environment.ProcessorCount - 1) / Environment.ProcessorCount, FewestInProcess, MostInProcess);
        await Parallel.ForEachAsync(Enumerable.Range(First, Count).Chunk(size), async (seeds, _) =>
        {
            IReadOnlyList<SimulatedRun<T>> runs = await new Seeds(seeds[0], seeds.Length).RunAsync(scenario, options);
            string again = string.Join(' ', new Seeds(runs[^1].Seed, 1).Arguments(scenario, options).Select(one => $"'{one}'"));
            Assert.True(runs[^1].Failure is null, $"{runs[^1].Failure}\nto repeat: {Simulator.Processors}=1 {Program} {again}");
            lock (all)
            {
                all.AddRange(runs);
                if (Count > size)
                {
                    Console.WriteLine($"{all.Count} of {Count} seeds from {First} on in {clock.Elapsed.TotalSeconds:F0} s");
                }
            }
        });
        return [.. all.OrderBy(run => run.Seed)];
    }

    /// <summary>Runs the seeds in one process, up to the first that fails.</summary>
    public async Task<IReadOnlyList<SimulatedRun<T>>> RunAsync<TOptions, T>(Func<int, TOptions, Task<T>> scenario, TOptions options)
    {
        var start = new ProcessStartInfo(Program, Arguments(scenario, options))
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,

            // With one processor the runtime would delay optimized code tenfold.
            Environment = { [Simulator.Processors] = "1", ["DOTNET_TC_DelaySingleProcMultiplier"] = "1" },
        };
        using Process process = Process.Start(start)!;
        try
        {
            Task<string> errors = process.StandardError.ReadToEndAsync();
            var runs = new List<SimulatedRun<T>>();
            while (await process.StandardOutput.ReadLineAsync().WaitAsync(Patience) is { } line)
            {
                runs.Add(JsonSerializer.Deserialize<SimulatedRun<T>>(line)!);
            }

            bool isComplete = runs.Count == Count || runs is [.., { Failure: not null }];
            Assert.True(isComplete, $"the simulator crashed at seed {First + runs.Count}: {await errors}");
            return runs;
        }
        finally
        {
            process.Kill();
        }
    }

    private static string Program => Path.ChangeExtension(typeof(Seeds).Assembly.Location, null);

    private string[] Arguments<TOptions, T>(Func<int, TOptions, Task<T>> scenario, TOptions options) =>
    [
        Simulator.Verb, $"{scenario.Method.DeclaringType}:{scenario.Method.Name}", JsonSerializer.Serialize(options),
        $"{First}", $"{Count}",
    ];
}
