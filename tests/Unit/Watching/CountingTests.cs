using System.Text;
using Picodata.Core;
using Picodata.Server;
using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Watching;

/// <summary>Counting, and the text that is made of the counts.</summary>
public sealed class CountingTests
{
    [Fact]
    public void Counting_a_statement_and_a_commit_allocates_nothing()
    {
        var metrics = new InstanceMetrics();
        SqlStripe counts = metrics.Sql.For(7);
        var clock = new StatementClock(counts, new StatementTally(new(), 1, 1, holds: false), TimeProvider.System, holds: false);
        Run();
        long before = GC.GetAllocatedBytesForCurrentThread();
        for (int i = 0; i < 999; i++)
        {
            Run();
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
        Assert.Equal((1000, 1000), (metrics.Sql[SqlEvent.PlanFound], metrics.Sql.Durations(StatementSort.LocalWrite, hasFailed: false).Count));

        void Run()
        {
            clock.Begin();
            counts.Count(SqlEvent.PlanFound);
            clock.Runs(writes: true, isLocal: true);
            Assert.True(Traces.Waiting("commit", default).IsCompleted);
            metrics.Acknowledged(TimeSpan.FromMilliseconds(1));
            clock.End();
        }
    }

    [Fact]
    public async Task Buckets_are_cumulative_and_take_their_bound()
    {
        var durations = new DurationHistogram([TimeSpan.FromMilliseconds(1), TimeSpan.FromSeconds(1)]);
        foreach (int milliseconds in (int[])[1, 2, 1000, 1001])
        {
            durations.Observe(TimeSpan.FromMilliseconds(milliseconds));
        }

        var scrape = new Scrape { Instance = ("a\"b", "", "") };
        scrape.Set("pico_rpc_request_duration", durations, "p");
        scrape.Set("pico_raft_term", 1);
        Assert.Contains(
            """
            pico_rpc_request_duration_bucket{proc_name="p",instance_name="a\"b",le="0.001"} 1
            pico_rpc_request_duration_bucket{proc_name="p",instance_name="a\"b",le="1"} 3
            pico_rpc_request_duration_bucket{proc_name="p",instance_name="a\"b",le="+Inf"} 4
            pico_rpc_request_duration_sum{proc_name="p",instance_name="a\"b"} 2.004
            pico_rpc_request_duration_count{proc_name="p",instance_name="a\"b"} 4
            """,
            await TextAsync(scrape));
    }

    [Fact]
    public async Task Thousands_of_tables_are_all_shown_and_scrapes_at_one_time_stay_apart()
    {
        string[] texts = await Task.WhenAll(Enumerable.Range(1, 3).Select(number => Task.Run(() =>
        {
            var scrape = new Scrape();
            for (int table = 0; table < 1000 * number; table++)
            {
                scrape.Set("tnt_space_len", number, $"t{table}", "memtx");
            }

            return TextAsync(scrape);
        })));
        for (int number = 1; number <= texts.Length; number++)
        {
            string[] lines = [.. texts[number - 1].Split('\n').Where(line => line.StartsWith("tnt_space_len{", StringComparison.Ordinal))];
            Assert.Equal(1000 * number, lines.Length);
            Assert.All(lines, line => Assert.EndsWith($"}} {number}", line));
        }
    }

    private static async Task<string> TextAsync(Scrape scrape) => Encoding.UTF8.GetString(await PrometheusText.WriteAsync(scrape));
}
