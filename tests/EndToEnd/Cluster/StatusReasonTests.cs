using System.Text.RegularExpressions;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Cluster;

[Trait("speed", "long")]
public sealed class StatusReasonTests : IDisposable
{
    private readonly TempDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task Status_says_why_buckets_do_not_move_and_which_instance_is_full()
    {
        string audit = directory.Sub("audit.log");
        await using ClusterProcesses cluster = await ClusterProcesses.StartAsync(
            directory.Sub("c"), 1, ClusterProcesses.Apart(2), "--memtx-memory", "32M", "--audit", $"file:{audit}");
        await cluster["i1"].ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await cluster["i1"].ScalarAsync("CREATE TABLE held (id int PRIMARY KEY)");
        await using NpgsqlConnection holder = await cluster["i1"].OpenAsync();
        await cluster.UntilAsync("the table is spread", () => ClusterProcesses.HasMovedAsync(holder, "held"));
        await new NpgsqlCommand("BEGIN; INSERT INTO held SELECT generate_series(1, 100)", holder).ExecuteNonQueryAsync();
        await cluster["i1"].ScalarAsync("UPDATE _pico_replicaset SET weight = 0 WHERE name = 'default_2'");
        await UntilStatusAsync("(?s)BUCKETS THAT CANNOT MOVE.*held.*long-running transaction");
        await Poll.UntilAsync(() => File.ReadAllText(audit).Contains("\"change_topology\""), "the change is audited");

        await cluster["i1"].ScalarAsync("CREATE TABLE filler (id serial PRIMARY KEY, n serial UNIQUE, s text)");
        const string fill = "INSERT INTO filler (s) SELECT repeat('x', 1000) FROM generate_series(1, 500)";
        await Poll.UntilAsync(
            async () => await Record.ExceptionAsync(() => cluster["i1"].ScalarAsync(fill)) is PostgresException { SqlState: "53200" },
            "the home is full", seconds: 60);
        await UntilStatusAsync(@"i1: .*\s+trouble: memtx_memory is \d+ % full");

        async Task UntilStatusAsync(string pattern)
        {
            string status = "";
            await Poll.UntilAsync(
                async () => Regex.IsMatch(status = await cluster.StatusAsync("i2"), pattern), pattern, seconds: 60, detail: () => status);
        }
    }
}
