using System.Diagnostics;
using Npgsql;
using Picodata.EndToEnd.Cluster;
using Picodata.EndToEnd.Released;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd.Watching;

/// <summary>Traces of statements over real instances. A trace is compared as its paths: from the application's span down, each step as instance:name.</summary>
[Trait("turn", "2")]
public sealed class TraceTests : IDisposable
{
    private const string Application = "00f067aa0ba902b7", Wait = "wait for log and replicas";

    /// <summary>Its key is not known in advance, so it is not direct.</summary>
    private const string InsertAtHome = "INSERT INTO t SELECT a, 'a-secret' FROM generate_series({0}, {0}) a";

    private readonly ScenarioCluster cluster = new();
    private readonly SpanCollector collector = new();
    private int key;

    public void Dispose()
    {
        cluster.Dispose();
        collector.Dispose();
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task A_trace_goes_from_the_application_through_relay_and_primary_to_another_replicaset_and_its_replica()
    {
        var instances = new List<InstanceProcess>();
        for (int i = 1; i <= 4; i++)
        {
            instances.Add(await cluster.StartAsync($"i{i}", [.. Traced(0), "--instance-name", $"i{i}", "--init-replication-factor", "2"]));
        }

        await SpreadAsync();
        await using NpgsqlConnection session = await instances[1].OpenAsync();
        await TracedAsync(session, "INSERT INTO g VALUES ({0}, 'a-secret')", $"i2:relay > i1:INSERT > i1:{Wait}");
        await TracedAsync(session, "INSERT INTO t VALUES ({0}, 'a-secret')", $"i2:INSERT > i3:serve Direct > i3:{Wait}");
        await TracedAsync(session, InsertAtHome, $"i2:relay > i1:INSERT > i1:call Commit > i3:serve Commit > i3:{Wait}");
        await TracedAsync(session, "UPDATE t SET b = 'a-secret' WHERE a <> {0}", "i2:relay > i1:UPDATE > i1:call Prepare > i3:serve Prepare");

        // a COPY and statements that fail leave the spans of the relay in step with its answers
        await using (TextWriter rows = await session.BeginTextImportAsync("COPY g FROM STDIN"))
        {
            await rows.WriteAsync("-1\ta-secret\n");
        }

        await DirectCluster.RunAsync(session, "SET direct_statements = off");
        string trace = NewTrace();
        await Assert.ThrowsAsync<PostgresException>(() => new NpgsqlCommand($"SELECT $1::text::int {Comment(trace)}", session) { Parameters = { new() { Value = "a-secret" } } }.ExecuteScalarAsync());
        await PathsAsync(trace, "i2:relay > i1:SELECT");
        CollectedSpan failed = collector.Spans.Single(span => span.Trace == trace && span.Name == "SELECT"), relay = collector.Spans.Single(span => span.Id == failed.Parent);
        Assert.Equal(("SELECT $1::text::int", "22P02"), (failed.Attributes["db.query.text"], failed.Attributes["error.type"]));
        Assert.True(relay.Start < failed.Start && relay.End - relay.Start > failed.End - failed.Start, $"{relay}\n{failed}");
        await TracedAsync(session, "SELECT count(*) FROM t WHERE a <> {0}", "i2:relay > i1:SELECT > i1:call Run > i3:serve Run");
        Assert.DoesNotContain("a-secret", collector.Raw);
        Assert.DoesNotContain(collector.Spans, span => span.Parent.Length == 0);
    }

    [Fact]
    [Trait("speed", "slow")]
    public async Task Direct_statements_and_blocks_have_spans_and_a_repeated_statement_stays_in_its_trace()
    {
        InstanceProcess home = await cluster.StartAsync("i1", [.. Traced(0), "--instance-name", "i1"]);
        InstanceProcess owner = await cluster.StartAsync("i2", [.. Traced(0), "--instance-name", "i2"]);
        await SpreadAsync();
        await using NpgsqlConnection far = await home.OpenAsync(), near = await owner.OpenAsync();
        await TracedAsync(far, "INSERT INTO t VALUES ({0}, 'a-secret')", $"i1:INSERT > i2:serve Direct > i2:{Wait}");
        await TracedAsync(near, "INSERT INTO t VALUES ({0}, 'a-secret')", $"i2:INSERT > i2:{Wait}");
        long own = (long)(await home.ScalarAsync(
            "SELECT min(a)::int8 FROM t JOIN _pico_bucket ON t.bucket_id BETWEEN bucket_id_start AND bucket_id_end "
                + "WHERE current_replicaset_name = 'default_2'"))!;

        await Poll.UntilAsync(
            async () =>
            {
                await DirectCluster.RunAsync(far, "BEGIN");
                await DirectCluster.RunAsync(far, $"UPDATE t SET b = 'a-secret' WHERE a = {own}");
                await DirectCluster.RunAsync(far, "COMMIT " + Comment(NewTrace()));
                return collector.Spans.Select(span => span.Trace).Distinct().SelectMany(Paths).Contains("i1:COMMIT > i2:serve Direct");
            },
            "the commit of a direct block is traced");

        // The attempt and the repetition of a prepared statement share its one comment.
        foreach ((NpgsqlConnection client, string repeated) in new[] { (far, "i1:SELECT"), (near, "i2:relay > i1:SELECT") })
        {
            string trace = NewTrace();
            await using var failing =
                new NpgsqlCommand($"SELECT pg_backend_pid(), b::int FROM t WHERE a = {own} {Comment(trace)}", client);
            await failing.PrepareAsync();
            await Assert.ThrowsAsync<PostgresException>(() => failing.ExecuteScalarAsync());
            await PathsAsync(trace, repeated);
            await Poll.UntilAsync(
                () => Task.FromResult(Attributes(trace, "picodata.home.reason").Length + Attributes(trace, "error.type").Length == 2),
                "both runs have spans");
            Assert.Equal(["22P02"], Attributes(trace, "error.type"));
        }

        await Poll.UntilAsync(
            async () =>
            {
                string trace = NewTrace();
                await DirectCluster.StateOfAsync(near, $"SELECT b::int FROM t WHERE a = {own} {Comment(trace)}");
                await Poll.UntilAsync(() => Task.FromResult(Attributes(trace, "error.type") is ["22P02"]), "the error has a span");
                return Paths(trace).Contains("i2:SELECT");
            },
            "an owner's error is in the span of the direct statement");
        Assert.DoesNotContain("a-secret", collector.Raw);

        string[] Attributes(string trace, string name) =>
        [
            .. collector.Spans.Where(span => span.Trace == trace && span.Name == "SELECT")
                .Select(span => span.Attributes.GetValueOrDefault(name)).OfType<string>(),
        ];
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("speed", "long")]
    public Task Instances_that_trace_nothing_serve_those_that_do(bool homeTraces) => BesideAsync(InstanceProcess.Program, homeTraces);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("peer", "git")]
    [Trait("speed", "long")]
    public async Task Instances_of_the_first_release_serve_those_that_trace(bool homeTraces) => await BesideAsync(await ReleasedBuild.RequireAsync(), homeTraces);

    [Fact]
    [Trait("speed", "long")]
    public async Task A_collector_that_hangs_holds_up_neither_statements_nor_the_stop()
    {
        string door = $"127.0.0.1:{Ports.Next()}";
        collector.Hangs = true;
        InstanceProcess instance = cluster.Planned("i1", [.. Traced(1), .. Scraped.Listen(door)]);
        instance.Environment["OTEL_EXPORTER_OTLP_HEADERS"] = "x-key=k1";
        await instance.StartAgainAsync();
        await Poll.UntilNothingMissingAsync(() => Task.FromResult(collector.Unanswered > 0 ? "" : "nothing is sent"));

        // more than the queue holds: waiting for the collector would take ten seconds for each 512 of them
        await instance.ScalarAsync(string.Concat(Enumerable.Repeat("SELECT 1;", 20_000)));
        await ScenarioCluster.LoggedAsync(instance, "spans are lost until the collector");
        Assert.True((await Scraped.FromAsync(door)).Sum("pico_trace_export_failures_total") > 0);

        collector.Hangs = false;
        await ScenarioCluster.LoggedAsync(instance, "accepts spans again");
        Assert.Contains(collector.Spans, span => span is { Name: "SELECT", Parent: "" });
        Assert.Equal("k1", collector.Key);

        collector.Hangs = true;
        await instance.ScalarAsync(string.Concat(Enumerable.Repeat("SELECT 1;", 10_000)));
        var stopping = Stopwatch.StartNew();
        Assert.Equal(0, await instance.StopAsync());
        Assert.True(stopping.Elapsed < TimeSpan.FromSeconds(30), $"the stop took {stopping.Elapsed}");
    }

    private static string NewTrace() => Guid.NewGuid().ToString("N");

    private static string Comment(string trace) => $"/*controller='x',traceparent='00-{trace}-{Application}-01'*/";

    private string[] Traced(double ratio) => ["--traces-endpoint", collector.Endpoint, "--traces-sample-ratio", $"{ratio}"];

    /// <summary>Two replicasets of one instance begin with a program without traces, and one of them gets today's with traces.</summary>
    private async Task BesideAsync(string program, bool homeTraces)
    {
        var instances = new List<InstanceProcess>();
        foreach (string name in (string[])["i1", "i2"])
        {
            instances.Add(cluster.Planned(name, "--instance-name", name));
            instances[^1].Server = program;
            await instances[^1].StartAgainAsync();
        }

        await SpreadAsync();
        InstanceProcess tracing = instances[homeTraces ? 0 : 1];
        Assert.Equal(0, await tracing.StopAsync());
        tracing.Server = InstanceProcess.Program;
        tracing.Reconfigure([.. Traced(0), "--peer", cluster.First.IprotoAddress]);
        await tracing.StartAgainAsync();
        await ScenarioCluster.WaitAsync(instances[1], "SELECT count(*) FROM t", "20");

        await using NpgsqlConnection session = await instances[1].OpenAsync();
        await TracedAsync(session, InsertAtHome, homeTraces ? "i1:INSERT > i1:call Commit" : "i2:relay");
        await ScenarioCluster.WaitAsync(instances[1], "SELECT count(*) FROM t", $"{20 + key}");
    }

    private async Task SpreadAsync()
    {
        await cluster.First.ScalarAsync("CREATE TABLE t (a INT PRIMARY KEY, b TEXT) DISTRIBUTED BY (a); CREATE TABLE g (a INT PRIMARY KEY, b TEXT) DISTRIBUTED GLOBALLY");
        await cluster.First.ScalarAsync($"INSERT INTO t VALUES {string.Join(", ", Enumerable.Range(1, 20).Select(a => $"({-a}, '')"))}");
        await cluster.First.ScalarAsync("ALTER SYSTEM SET rebalancer_enabled = true");
        await ScenarioCluster.WaitAsync(
            cluster.First,
            "SELECT sum(bucket_id_end - bucket_id_start + 1) FROM _pico_bucket WHERE state = 'active' AND target_replicaset_name IS NULL GROUP BY current_replicaset_name",
            "1500",
            "1500");
    }

    /// <summary>Runs a statement with new keys until one of its traces has the path: not each key is at the other replicaset, and not each commit has to wait.</summary>
    private Task TracedAsync(NpgsqlConnection session, string sql, string path)
    {
        var traces = new List<string>();
        return Poll.UntilNothingMissingAsync(async () =>
        {
            traces.Add(NewTrace());
            await new NpgsqlCommand(sql.Replace("{0}", $"{++key}") + Comment(traces[^1]), session).ExecuteNonQueryAsync();
            return Lacks(traces.SelectMany(Paths), path);
        });
    }

    private Task PathsAsync(string trace, string path) => Poll.UntilNothingMissingAsync(() => Task.FromResult(Lacks(Paths(trace), path)));

    private static string Lacks(IEnumerable<string> paths, string path) => paths.Contains(path) ? "" : $"no trace has {path}; there are:\n{string.Join('\n', paths.Distinct())}";

    private IEnumerable<string> Paths(string trace)
    {
        ILookup<string, CollectedSpan> children = collector.Spans.Where(span => span.Trace == trace).ToLookup(span => span.Parent);
        return Below(Application, "");

        IEnumerable<string> Below(string parent, string above) =>
            children[parent].SelectMany(span => $"{above}{span.Instance}:{span.Name}" is var path ? Below(span.Id, path + " > ").Prepend(path) : []);
    }
}
