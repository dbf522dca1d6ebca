using System.Diagnostics;
using Npgsql;
using Picodata.EndToEnd;

namespace Picodata.Bench;

/// <summary>The peak resident size during large operations, as a ratio of the goal: 2.5 times the counted data plus 200 MiB.</summary>
internal sealed class MemoryRun(string root, int rows)
{
    private const int Portion = 50_000;
    private const double Mebibyte = 1 << 20;

    public async Task RunAsync()
    {
        int http = Shell.FreePort();
        using InstanceProcess instance = await InstanceProcess.StartAsync(
            Path.Combine(root, "i1"), "-c", "instance.http.enabled=true", "--http-listen", $"127.0.0.1:{http}");
        await using var session = new NpgsqlConnection($"{instance.ConnectionString};Command Timeout=0");
        await session.OpenAsync();
        Task SayAsync(string sql) => new NpgsqlCommand(sql, session).ExecuteNonQueryAsync();

        await SayAsync("CREATE TABLE t (id bigint PRIMARY KEY, a bigint, s text)");
        await MeasureAsync("COPY in one transaction", () => CopyAsync(session));
        await MeasureAsync("UPDATE of all rows", () => SayAsync("UPDATE t SET a = a + 1"));
        await MeasureAsync("CREATE INDEX", () => SayAsync("CREATE INDEX ON t (a)"));
        await MeasureAsync("UPDATE with that index", () => SayAsync("UPDATE t SET a = a + 1"));
        await MeasureAsync("CHECKPOINT under writes", async () =>
        {
            Task checkpoint = instance.ScalarAsync("CHECKPOINT");
            for (int from = 0; !checkpoint.IsCompleted; from = (from + Portion) % rows)
            {
                await SayAsync($"UPDATE t SET a = a + 1 WHERE id BETWEEN {from} AND {from + 1000}");
            }

            await checkpoint;
        });
        await SayAsync("DROP TABLE t");
        await Task.Delay(TimeSpan.FromMinutes(1));
        double left = Ratios.Note("a minute after DROP, MiB", Shell.ResidentBytes(instance.ProcessId) / Mebibyte);
        Console.WriteLine($"   a minute after DROP: {left:F0} MiB");

        async Task MeasureAsync(string name, Func<Task> work)
        {
            await File.WriteAllTextAsync($"/proc/{instance.ProcessId}/clear_refs", "5"); // resets the peak
            var watch = Stopwatch.StartNew();
            await work();
            (double seconds, double peak) = (watch.Elapsed.TotalSeconds, PeakBytes(instance.ProcessId) / Mebibyte);
            double counted = await CountedBytesAsync(http) / Mebibyte;
            string ratio = Ratios.Of($"{name}, of the goal", peak / ((2.5 * counted) + 200));
            Console.WriteLine($"   {name,-26}{seconds,5:F1} s, {counted:F0} MiB counted, {peak:F0} MiB at most: {ratio} the goal");
        }
    }

    private static long PeakBytes(int process) =>
        long.Parse(
            File.ReadLines($"/proc/{process}/status").Single(line => line.StartsWith("VmHWM:", StringComparison.Ordinal))[6..^2]) << 10;

    private static async Task<double> CountedBytesAsync(int port)
    {
        using var client = new HttpClient();
        string[] metrics = (await client.GetStringAsync($"http://127.0.0.1:{port}/metrics")).Split('\n');
        return double.Parse(metrics.Single(line => line.StartsWith("pico_table_size_bytes{", StringComparison.Ordinal)).Split(' ')[1]);
    }

    private async Task CopyAsync(NpgsqlConnection session)
    {
        await using TextWriter text = await session.BeginTextImportAsync("COPY t FROM STDIN");
        for (int id = 1; id <= rows; id++)
        {
            await text.WriteAsync($"{id}\t{id}\trow number {id} of the table\n");
        }
    }
}
