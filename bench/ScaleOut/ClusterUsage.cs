using System.Diagnostics;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>What the instances of a cluster have used during some time.</summary>
/// <param name="Processor">Seconds, for each instance, without its <see cref="CompilerThread"/>.</param>
/// <param name="Segments">TCP segments with data on the whole machine. Messages that are sent together count once.</param>
internal sealed record ClusterUsage(TimeSpan Elapsed, Dictionary<InstanceProcess, double> Processor, double Segments)
{
    public static async Task<ClusterUsage> MeasureAsync(InstanceProcess[] instances, Func<Task> work)
    {
        Dictionary<InstanceProcess, TimeSpan> before = instances.ToDictionary(instance => instance, TimeOf);
        long segments = SentSegments();
        var watch = Stopwatch.StartNew();
        await work();
        var processor = before.ToDictionary(old => old.Key, old => (TimeOf(old.Key) - old.Value).TotalSeconds);
        return new ClusterUsage(watch.Elapsed, processor, SentSegments() - segments);
    }

    /// <summary>Subtracts what the idle cluster would have used in the same time.</summary>
    public ClusterUsage Beyond(ClusterUsage idle)
    {
        double scale = Elapsed / idle.Elapsed;
        var processor = Processor.ToDictionary(used => used.Key, used => used.Value - (idle.Processor[used.Key] * scale));
        return new ClusterUsage(Elapsed, processor, Segments - (idle.Segments * scale));
    }

    private static TimeSpan TimeOf(InstanceProcess instance) => IdleRun.ProcessorTime(instance) - CompilerThread.TimeOf(instance);

    private static long SentSegments()
    {
        string[][] lines = [.. File.ReadLines("/proc/net/netstat").Select(line => line.Split(' ')).Where(line => line[0] == "TcpExt:")];
        return long.Parse(lines[1][Array.IndexOf(lines[0], "TCPOrigDataSent")]);
    }
}
