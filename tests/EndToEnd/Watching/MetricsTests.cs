using System.Text.Json;
using System.Text.RegularExpressions;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Watching;

/// <summary>What one instance shows of itself.</summary>
public sealed class MetricsTests : IDisposable
{
    private const string CommitBuckets = "0.0001 0.0002 0.0004 0.0008 0.0016 0.0032 0.0064 0.0128 0.0256 0.0512 0.1024 0.2048 0.4096 0.8192 1.6384 3.2768 +Inf";

    private readonly TempDirectory directory = new();
    private readonly string door = $"127.0.0.1:{Ports.Next()}";

    public void Dispose() => directory.Dispose();

    [Fact]
    [Trait("speed", "slow")]
    public async Task Released_metrics_are_there_statements_are_counted_and_the_log_is_JSON()
    {
        using InstanceProcess instance = InstanceProcess.Planned(
            directory.Sub("i1"), [.. Scraped.Listen(door), "--init-replication-factor", "2", "--archive-dir", directory.Sub("archive"), "--log-format", "json"]);
        instance.Environment["OTEL_SDK_DISABLED"] = "true"; // meant for other programs of the machine
        await instance.StartAgainAsync();
        await instance.ScalarAsync("CREATE TABLE t (a INT PRIMARY KEY); CREATE TABLE g (a INT PRIMARY KEY) DISTRIBUTED GLOBALLY");
        Assert.DoesNotContain("OpenTelemetry", await File.ReadAllTextAsync($"/proc/{instance.ProcessId}/maps"));
        await CheckReleasedAsync();
        Assert.Contains("OpenTelemetry", await File.ReadAllTextAsync($"/proc/{instance.ProcessId}/maps"));
        await CheckCountsAsync(instance);

        Assert.Empty((await Scraped.FromAsync(door)).Series("pico_backup_age_seconds"));
        await instance.ScalarAsync("BACKUP");
        await Poll.UntilNothingMissingAsync(async () => await Scraped.FromAsync(door) is var now && now.Sum("pico_backups") == 1 && now.Sum("pico_backup_age_seconds") > 0 ? "" : "the backup is not shown");

        Assert.Equal(0, await instance.StopAsync());
        JsonElement[] lines = [.. instance.LogLines().Where(line => line.Length > 0).Select(line => JsonElement.Parse(line))];
        Assert.Contains(lines, line => line.GetProperty("level").GetString() == "INFO" && line.GetProperty("message").GetString()!.StartsWith("ready", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("--traces-endpoint", "127.0.0.1:4318", "instance.traces.endpoint")]
    [InlineData("--traces-sample-ratio", "1.5", "between 0 and 1")]
    public async Task Wrong_settings_of_traces_are_refused(string flag, string value, string told)
    {
        (int exitCode, string output) = await InstanceProcess.StartRefusedAsync(directory.Sub("i1"), flag, value);
        Assert.NotEqual(0, exitCode);
        Assert.Contains(told, output);
    }

    private async Task CheckReleasedAsync()
    {
        // these need a replica, or trouble
        string[][] released = [.. Scraped.Released.Where(words => words[0] is not ("pico_replication_lag_rows" or "pico_replication_lag_seconds" or "pico_replication_trouble"))];
        Scraped shown = null!;
        await Poll.UntilNothingMissingAsync(async () => string.Join(' ', released.Select(words => words[0]).Except((shown = await Scraped.FromAsync(door)).Types.Keys)));
        foreach (string[] words in released)
        {
            Assert.Equal((words[0], words[1]), (words[0], shown.Types[words[0]]));
            string labels = shown.Series(words[1] == "histogram" ? words[0] + "_count" : words[0]).First().Labels;
            string[] names = [.. Regex.Matches(labels, "(\\w+)=\"").Select(match => match.Groups[1].Value)];
            Assert.Equal(words[2..].Order(), (names.Contains("instance_name") ? names.Intersect(words[2..]) : names).Order());
        }

        Assert.Equal(CommitBuckets.Split(' ').Select(bound => $"{{le=\"{bound}\"}}"), shown.Series("pico_commit_duration_seconds_bucket").Select(one => one.Labels));
    }

    private async Task CheckCountsAsync(InstanceProcess instance)
    {
        await using NpgsqlConnection session = await instance.OpenAsync();
        Scraped before = await Scraped.FromAsync(door);
        foreach (string sql in (string[])["INSERT INTO t VALUES (1)", "INSERT INTO g VALUES (1)", "SELECT * FROM t", "SELECT * FROM t", "CREATE TEMP TABLE own (a INT PRIMARY KEY)"])
        {
            await new NpgsqlCommand(sql, session).ExecuteNonQueryAsync();
        }

        await Assert.ThrowsAsync<PostgresException>(() => new NpgsqlCommand("INSERT INTO t VALUES (1)", session).ExecuteNonQueryAsync());
        await Assert.ThrowsAsync<PostgresException>(() => new NpgsqlCommand("SELEKT", session).ExecuteNonQueryAsync());
        Scraped after = await Scraped.FromAsync(door);
        double More(string name, params string[] labels) => after.Sum(name, labels) - before.Sum(name, labels);

        Assert.Equal(7, More("pico_sql_query_total", "instance_name=\"default_1_1\"", "tier=\"default\"", "replicaset=\"default_1\""));
        Assert.Equal((7, 2, 1), (More("pico_sql_query_duration_count"), More("pico_sql_query_errors_total"), More("pico_sql_global_dml_query_total")));
        Assert.Equal((2, 2, 1), (More("pico_sql_local_query_total", "dql", "\"ok\""), More("pico_sql_local_query_total", "dml", "\"ok\""), More("pico_sql_local_query_total", "dml", "\"err\"")));
        Assert.Equal((1, 6, 6), (More("pico_router_cache_hits_total"), More("pico_pgproto_portals_opened_total"), More("pico_pgproto_portals_closed_total")));
        Assert.Single(after.Series("pico_table_len"), one => one.Labels.Contains("table_kind=\"temporary\"", StringComparison.Ordinal));
        Assert.Equal(2, after.Series("tnt_space_len").Count(one => one.Value == 1));
    }
}
