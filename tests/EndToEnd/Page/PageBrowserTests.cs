using System.Diagnostics;
using System.Text;
using Npgsql;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>The page in headless Chromium. .ci/install-page installs what that takes; screenshots are left in artifacts/page/screenshots.</summary>
[Trait("peer", "chromium")]
[Trait("turn", "2")]
public sealed class PageBrowserTests(ITestOutputHelper output) : IDisposable
{
    private static readonly string Scripts = Path.Combine(InstanceProcess.Root, "tests", "Page"), Packages = Path.Combine(InstanceProcess.Root, "artifacts", "page");

    private readonly ZonedCluster cluster = new();
    private readonly List<NpgsqlConnection> holders = [];
    private Task<object?>? statement;

    public void Dispose()
    {
        holders.ForEach(holder => holder.Dispose());
        cluster.Dispose();
    }

    [Fact]
    public async Task The_scripts_fit_the_types_in_their_comments()
    {
        (int exitCode, string findings, string errors) = await Peer.RunAsync(Node(), [Path.Combine(Packages, "node_modules", ".bin", "tsc"), "--project", Scripts, "--listFiles"]);
        Assert.True(exitCode == 0, findings + errors);
        Assert.Contains("Site/main.js", findings);
    }

    [Fact]
    public async Task An_administrator_sees_a_zone_go_backs_up_verifies_and_cancels()
    {
        var start = new ProcessStartInfo(Node(), [Path.Combine(Scripts, "visit.js")]) { RedirectStandardInput = true, RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["PAGE_CHROMIUM"] = Peer.Require("chromium");
        await cluster.StartAsync();
        await cluster["i1"].ScalarAsync($"CREATE USER clerk WITH PASSWORD '{InstanceProcess.AdminPassword}'");
        await cluster["i1"].ScalarAsync("CREATE TABLE orders (id INT PRIMARY KEY, note TEXT); INSERT INTO orders SELECT g, repeat('x', 400) FROM generate_series(1, 20000) g");
        (await cluster.VisitAsync("i3", "clerk")).Dispose();
        start.Environment["PAGE_PACKAGES"] = Packages;
        start.Environment["PAGE_ADDRESS"] = cluster.AddressOf("i3");
        start.Environment["PAGE_PASSWORD"] = InstanceProcess.AdminPassword;
        using Process visit = Process.Start(start)!;
        try
        {
            Task<string> errors = visit.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
            string said = await ObeyAsync(visit);
            await visit.WaitForExitAsync(TestContext.Current.CancellationToken);
            output.WriteLine(said);
            Assert.True(visit.ExitCode == 0, $"{said}{await errors}\n{cluster.Logs()}");
        }
        finally
        {
            visit.Kill(entireProcessTree: true);
        }
    }

    private static string Node()
    {
        string node = Peer.Require("node");
        if (!File.Exists(Path.Combine(Packages, "node_modules", "installed.json")))
        {
            PeerProgram.Miss("the packages of tests/Page are not installed: run .ci/install-page");
        }

        return node;
    }

    /// <summary>Does what the script orders by lines <c>!VERB WHAT</c>, until it ends; gives its other lines.</summary>
    private async Task<string> ObeyAsync(Process visit)
    {
        var said = new StringBuilder();
        while (await visit.StandardOutput.ReadLineAsync() is { } line)
        {
            if (line.Split(' ', 2) is [['!', .. var verb], var what])
            {
                await visit.StandardInput.WriteLineAsync(await DoAsync(verb, what));
            }
            else
            {
                said.AppendLine(line);
            }
        }

        return said.ToString();
    }

    private async Task<string> DoAsync(string verb, string what)
    {
        switch (verb)
        {
            case "kill":
                cluster[what].Kill();
                return "";
            case "start":
                await cluster[what].StartAgainAsync();
                return "";
            case "sql":
                return $"{await cluster["i2"].ScalarAsync(what)}";
            case "begin":
                statement = RunLongAsync(what);
                return "";
            case "hold":
                holders.Add(await cluster["i2"].OpenAsync());
                return $"{await new NpgsqlCommand(what, holders[^1]).ExecuteScalarAsync()}";
            case "finish":
                return $"{await statement!}";
            case "end":
                return (await Assert.ThrowsAsync<PostgresException>(() => statement!)).SqlState;
            case "run":
                string[] words = [.. what.Split(' ').Skip(1).Select(word => word == "restored" ? cluster.Directory.Sub(word) : word)];
                (int exitCode, string told, string errors) = await Peer.RunAsync(InstanceProcess.Program, words);
                return exitCode == 0 ? "0" : $"{what}: {told}{errors}".ReplaceLineEndings(" ");
            default:
                throw new InvalidOperationException($"the script orders \"{verb}\"");
        }
    }

    private async Task<object?> RunLongAsync(string sql)
    {
        await using NpgsqlConnection connection = await cluster["i2"].OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection) { CommandTimeout = 0 };
        return await command.ExecuteScalarAsync();
    }
}
