using System.Net.Http.Headers;
using System.Text.Json.Nodes;
using Picodata.Peers;
using Xunit;

namespace Picodata.EndToEnd;

/// <summary>A script that uses the routes of one instance.</summary>
internal sealed class PageClient(string address, HttpMessageHandler? way = null) : IDisposable
{
    public HttpClient Http { get; } = new(way ?? new SocketsHttpHandler()) { BaseAddress = new Uri(address), Timeout = TimeSpan.FromSeconds(120) };

    /// <summary>Sent with every request; null for none.</summary>
    public string? Token { get; set; }

    /// <summary>What opens the HTTP port of a test's instance.</summary>
    public static string[] Listening(int port) => ["-c", "instance.http.enabled=true", "--http-listen", $"127.0.0.1:{port}"];

    /// <param name="route">Below /api/v1.</param>
    public async Task<(int Status, JsonNode? Body)> SendAsync(string method, string route, string? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), "api/v1/" + route) { Content = body is null ? null : new StringContent(body) };
        request.Headers.Authorization = Token is null ? null : new AuthenticationHeaderValue("Bearer", Token);
        using HttpResponseMessage response = await Http.SendAsync(request);
        string text = await response.Content.ReadAsStringAsync();
        return ((int)response.StatusCode, text.Length == 0 ? null : JsonNode.Parse(text));
    }

    public async Task<int> StatusAsync(string method, string route, string? body = null) => (await SendAsync(method, route, body)).Status;

    /// <summary>The answer of a request that must succeed. One that is to be tried again (503) is.</summary>
    public async Task<JsonNode> AskAsync(string route, string? body = null)
    {
        (int Status, JsonNode? Body) answer = default;
        await Poll.UntilAsync(async () => (answer = await SendAsync(body is null ? "GET" : "POST", route, body)).Status != 503, route);
        Assert.True(answer.Status == 200, $"{route}: {answer.Status} {answer.Body}");
        return answer.Body!;
    }

    /// <summary>Keeps the auth token when the log-in succeeds.</summary>
    public async Task<(int Status, JsonNode Body)> LogInAsync(string user, string password = InstanceProcess.AdminPassword)
    {
        (int status, JsonNode? body) = await SendAsync("POST", "session", new JsonObject { ["username"] = user, ["password"] = password }.ToJsonString());
        Token = (string?)body!["auth"] ?? Token;
        return (status, body);
    }

    /// <summary>Orders a job, and gives it as it has ended.</summary>
    public async Task<JsonNode> RunJobAsync(string route, string body = "{}")
    {
        JsonNode job = await AskAsync(route, body);
        await Poll.UntilAsync(async () => (job = (await AskAsync("backups"))["job"] ?? job)["ended"] is not null, "the job ends");
        return job;
    }

    public void Dispose() => Http.Dispose();
}
