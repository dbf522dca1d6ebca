using System.Diagnostics;
using System.Globalization;
using Picodata.EndToEnd;
using Picodata.Storage.Files;

namespace Picodata.Bench;

/// <summary>
/// How long an acknowledged commit exists on the instance alone: writers note when each row was acknowledged, somebody notes how the archive's files grow, and afterwards the files tell where in them each row is.
/// </summary>
internal sealed class ArchiveExposure(string root, int seconds)
{
    private const int Writers = 16;

    private string Archive => Path.Combine(root, "archive");

    public void Run() => RunAsync().GetAwaiter().GetResult();

    private async Task RunAsync()
    {
        using InstanceProcess instance = await InstanceProcess.StartAsync(Path.Combine(root, "archived"), "--archive-dir", Archive, "--log-level", "warn");
        await using AckedWriters writers = await AckedWriters.StartAsync(() => [instance], Writers);
        uint table = Convert.ToUInt32(await instance.ScalarAsync($"SELECT id FROM _pico_table WHERE name = '{AckedWriters.Table}'"), CultureInfo.InvariantCulture);
        var growth = new ArchiveGrowth(Archive);
        await Task.Delay(TimeSpan.FromSeconds(seconds));
        await writers.StopAsync();
        await instance.StopAsync();

        Dictionary<long, long> archived = ReadArchive(growth, table);
        Ack[] lost = [.. writers.Acks.Where(ack => !archived.ContainsKey(ack.Id))];
        double[] times = [.. writers.Acks.Except(lost).Select(ack => Math.Max(0, (archived[ack.Id] - ack.Ended) * 1000.0 / Stopwatch.Frequency)).Order()];
        Console.WriteLine($"   {times.Length:N0} commits ({times.Length / seconds:N0}/s), from the acknowledgement to the archive: {CheckpointLatency.Describe(times)} ms (goal: p99 1000); {lost.Length} not archived");
    }

    /// <summary>When each row of the table was seen in the archive.</summary>
    private static Dictionary<long, long> ReadArchive(ArchiveGrowth growth, uint table)
    {
        var found = new Dictionary<long, long>();
        growth.Read((string _, LogBlock block, in LogRow row, long at) =>
        {
            if (row.Body.SpaceId == table)
            {
                var tuple = new MsgPackReader(block.Bytes(row.Body.Tuple));
                tuple.ReadArrayHead();
                found.TryAdd(tuple.ReadInt64(), at);
            }
        });
        return found;
    }
}
