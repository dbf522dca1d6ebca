using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using Picodata.Harness.Scheduling;

namespace Picodata.ClusterUnit.Scheduling;

/// <summary>What one seed of a scenario has led to.</summary>
/// <param name="Fingerprint">See <see cref="Scheduler.Fingerprint"/>.</param>
/// <param name="Failure">Null if the scenario has passed.</param>
internal sealed record SimulatedRun<T>(int Seed, long Steps, TimeSpan VirtualTime, ulong Fingerprint, string? Failure, T? Result);

/// <summary>
/// The main program of a process that runs seeds of a scenario, each under a <see cref="Scheduler"/>. It prints a
/// <see cref="SimulatedRun{T}"/> for each seed, as one line of JSON, and ends at the first failure.
///
/// A scenario is a static method <c>Task&lt;T&gt; Name(int seed, TOptions options)</c>.
/// </summary>
internal static class Simulator
{
    public const string Verb = "simulate";

    /// <summary>The product sizes its parallel work by the number of processors, and the runtime its spinning.</summary>
    public const string Processors = "DOTNET_PROCESSOR_COUNT";

    private static readonly JsonSerializerOptions WithoutNulls = new() { DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull };

    /// <param name="arguments">The scenario as TYPE:METHOD, its options as JSON, the first seed, and the number of seeds.</param>
    public static int Run(string[] arguments)
    {
        if (arguments is not [var name, var json, var first, var count] || Environment.ProcessorCount != 1)
        {
            Console.Error.WriteLine($"usage: {Processors}=1 {Environment.ProcessPath} {Verb} TYPE:METHOD OPTIONS FIRST_SEED SEEDS");
            return 2;
        }

        string[] parts = name.Split(':');
        MethodInfo scenario = Type.GetType(parts[0], throwOnError: true)!
            .GetMethod(parts[1], BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)!;
        object? options = JsonSerializer.Deserialize(json, scenario.GetParameters()[1].ParameterType);
        var pool = new PoolQueue();
        foreach (int seed in Enumerable.Range(int.Parse(first), int.Parse(count)))
        {
            SimulatedRun<object> run = Run(pool, seed, () => (Task)scenario.Invoke(null, [seed, options])!);
            Console.WriteLine(JsonSerializer.Serialize(run, WithoutNulls));
            if (run.Failure is not null)
            {
                return 1;
            }
        }

        return 0;
    }

    private static SimulatedRun<object> Run(PoolQueue pool, int seed, Func<Task> start)
    {
        bool isTraced = Environment.GetEnvironmentVariable("PICODATA_TRACE") == "1";
        var scheduler = new Scheduler(pool, seed) { Trace = isTraced ? Console.Error : null };
        Surroundings.Simulate(scheduler, seed);
        (Task? task, string? failure) = (null, null);
        try
        {
            scheduler.Run(() => task = start());
        }
        catch (Exception broken)
        {
            failure = broken.ToString();
        }

        object? result = failure is null ? task!.GetType().GetProperty(nameof(Task<>.Result))!.GetValue(task) : null;
        return new SimulatedRun<object>(seed, scheduler.Steps, new TimeSpan(scheduler.Time.Now), scheduler.Fingerprint, failure, result);
    }
}
