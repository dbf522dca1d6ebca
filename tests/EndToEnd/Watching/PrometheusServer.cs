using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.Json;
using System.Text.RegularExpressions;
using Xunit;

namespace Picodata.EndToEnd.Watching;

/// <summary>A Prometheus on loopback with the configuration and the rules that are shipped, but in a hurry: it looks each second, alerts wait two, and a backup is old after five.</summary>
internal sealed class PrometheusServer : IDisposable
{
    private readonly HttpClient http = new() { BaseAddress = new Uri($"http://127.0.0.1:{Ports.Next()}/api/v1/") };
    private readonly ConcurrentQueue<string> log = [];
    private readonly Process process;

    /// <param name="doors">HTTP addresses of the instances.</param>
    public PrometheusServer(string directory, IEnumerable<string> doors)
    {
        Directory.CreateDirectory(directory);
        string config = Path.Combine(directory, "prometheus.yml");
        File.WriteAllText(config, File.ReadAllText(Shipped("prometheus.yml")).Replace("15s", "1s").Replace("127.0.0.1:5327", string.Join("', '", doors)));
        File.WriteAllText(Path.Combine(directory, "alerts.yml"), Regex.Replace(File.ReadAllText(Shipped("alerts.yml")), @"for: \d+\w", "for: 2s").Replace("26 * 3600", "5"));
        string[] arguments = [$"--config.file={config}", $"--storage.tsdb.path={Path.Combine(directory, "data")}", $"--web.listen-address={http.BaseAddress!.Authority}"];
        process = Process.Start(new ProcessStartInfo(Program("prometheus"), arguments) { RedirectStandardError = true })!;
        process.ErrorDataReceived += (_, line) => log.Enqueue(line.Data ?? "");
        process.BeginErrorReadLine();
    }

    public static string Shipped(string name) => Path.Combine(InstanceProcess.Root, "packaging", "monitoring", name);

    /// <summary>What <c>.ci/install-monitoring</c> has unpacked, or the machine's own.</summary>
    public static string Program(string name) => Path.Combine(InstanceProcess.Root, "artifacts", "monitoring", "usr", "bin", name) is var own && File.Exists(own) ? own : Peer.Require(name);

    /// <summary>The series that a query gives now, without those that are no number. None while the server starts.</summary>
    public async Task<JsonElement[]> QueryAsync(string query) => await GetAsync("query?query=" + Uri.EscapeDataString(query)) is { } data
        ? [.. data.GetProperty("result").EnumerateArray().Where(series => series.GetProperty("value")[1].GetString() != "NaN")]
        : [];

    /// <summary>Names of the alerts that fire, in order.</summary>
    public async Task<string[]> FiringAsync() =>
        [.. (await QueryAsync("""count by (alertname) (ALERTS{alertstate="firing"})""")).Select(series => series.GetProperty("metric").GetProperty("alertname").GetString()!).Order()];

    /// <summary>Rules that could not be evaluated, with the reasons.</summary>
    public async Task<string[]> BrokenRulesAsync() =>
        [.. (await GetAsync("rules"))!.Value.GetProperty("groups")[0].GetProperty("rules").EnumerateArray().Where(rule => rule.GetProperty("health").GetString() != "ok").Select(rule => rule.ToString())];

    public void Dispose()
    {
        process.Kill();
        process.WaitForExit();
        process.Dispose();
        http.Dispose();
    }

    private async Task<JsonElement?> GetAsync(string path)
    {
        Assert.False(process.HasExited, string.Join('\n', log));
        try
        {
            using HttpResponseMessage answer = await http.GetAsync(new Uri(path, UriKind.Relative));
            string text = await answer.Content.ReadAsStringAsync();
            Assert.True((int)answer.StatusCode is 200 or 503, $"{Uri.UnescapeDataString(path)}: {text}");
            return answer.IsSuccessStatusCode ? JsonElement.Parse(text).GetProperty("data") : null;
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }
}
