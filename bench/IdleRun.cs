using System.Diagnostics;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>The share of a core that an instance takes when nobody uses it: alone, and in a cluster of three.</summary>
internal sealed class IdleRun(string root, int seconds)
{
    /// <summary>In so many periods the runtime has translated what an idle instance runs.</summary>
    private const int WarmPeriods = 6;

    private const int Windows = 5;

    public void Run() => RunAsync().GetAwaiter().GetResult();

    private async Task RunAsync()
    {
        using (InstanceProcess alone = await InstanceProcess.StartAsync(Path.Combine(root, "alone")))
        {
            await MeasureAsync("alone", [alone]);
        }

        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(Path.Combine(root, "three"), 2, ClusterProcesses.Apart(3));
        await cluster.UntilWholeAsync(2);
        await MeasureAsync("of three", [.. cluster.Running]);
    }

    private async Task MeasureAsync(string name, InstanceProcess[] instances)
    {
        await Task.Delay(TimeSpan.FromSeconds(seconds * WarmPeriods));
        var windows = new List<double[]>();
        while (windows.Count < Windows)
        {
            TimeSpan[] before = [.. instances.Select(ProcessorTime)];
            var watch = Stopwatch.StartNew();
            await Task.Delay(TimeSpan.FromSeconds(seconds));
            windows.Add([.. instances.Select((instance, i) => 100 * (ProcessorTime(instance) - before[i]) / watch.Elapsed)]);
        }

        double[] shares = [.. instances.Select((_, i) => Ratios.Median(windows.Select(window => window[i])))];
        Ratios.Note($"{name}, the busiest, % of a core", shares.Max());
        Console.WriteLine($"   {name}: {string.Join(", ", shares.Select(share => $"{share:F2} %"))} of a core");
    }

    public static TimeSpan ProcessorTime(InstanceProcess instance)
    {
        using Process process = Process.GetProcessById(instance.ProcessId);
        return process.TotalProcessorTime;
    }
}
