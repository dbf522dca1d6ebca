using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Picodata.Server;

/// <summary>Who may use a route.</summary>
internal enum RouteAccess
{
    /// <summary>Anybody, by any method, also while the page is switched off.</summary>
    Monitoring,
    Anybody,

    /// <summary>The route looks at the token itself.</summary>
    Token,
    User,

    /// <summary>As <see cref="User"/>; the home's primary refuses all but admin.</summary>
    Admin,
}

/// <summary>A line of <see cref="HttpRoutes"/>.</summary>
/// <param name="Path">One part may be a name in braces, which stands for any text.</param>
/// <param name="Purpose">For the reference page, in Markdown.</param>
internal sealed record HttpRoute(string Method, string Path, RouteAccess Access, string Purpose, Func<HttpCall, Task> AnswerAsync)
{
    /// <summary>What the JSON of a request is read as; null when it has none.</summary>
    public Type? Takes { get; init; }

    /// <summary>What the JSON of the answer is written from; null when it is something else.</summary>
    public Type? Gives { get; init; }

    /// <summary>Null when the path is another; else the text in the place of the braces, empty when there are none.</summary>
    public string? Match(string path)
    {
        int open = Path.IndexOf('{');
        if (open < 0)
        {
            return path == Path ? "" : null;
        }

        string before = Path[..open], behind = Path[(Path.IndexOf('}') + 1)..];
        bool fits = path.Length > before.Length + behind.Length && path.StartsWith(before, StringComparison.Ordinal) && path.EndsWith(behind, StringComparison.Ordinal);
        return fits && path[before.Length..^behind.Length] is var part && !part.Contains('/') ? part : null;
    }
}

/// <summary>One request on its way through a route.</summary>
/// <param name="Part">What stood in the place of the route's braces.</param>
/// <param name="Monitoring">Answers probes and metrics.</param>
internal sealed record HttpCall(HttpContext Context, ClusterPage Page, string Part, RequestDelegate Monitoring)
{
    /// <summary>Set for routes of users.</summary>
    public Visitor? Visitor { get; init; }

    public CancellationToken Cancel => Context.RequestAborted;

    public string Authorization => Context.Request.Headers.Authorization.ToString();

    public string? Address => Context.Connection.RemoteIpAddress is { } address ? new IPEndPoint(address, Context.Connection.RemotePort).ToString() : null;

    /// <summary>A parameter of the query string; null when it is absent or empty.</summary>
    public string? Parameter(string name) => Context.Request.Query[name] is [{ Length: > 0 } value, ..] ? value : null;

    public HomeOrder Order(HomeWork work) => new(work, Visitor!, Address);

    public Task WriteAsync<T>(T answer)
    {
        Context.Response.ContentType = "application/json";
        return JsonSerializer.SerializeAsync(Context.Response.Body, answer, JsonSerializerOptions.Web, Cancel);
    }

    /// <summary>The request's JSON; an empty body is an empty object. 400 when it is something else.</summary>
    public async Task<T> ReadAsync<T>()
    {
        // a form of another site can be sent here, but not as JSON: that takes a preflight, and none is granted
        if (Context.Request.Headers.Origin.Count > 0 && !Context.Request.HasJsonContentType())
        {
            throw new HttpRefusal(415, "badRequest", "a browser must send \"Content-Type: application/json\"");
        }

        using var body = new MemoryStream();
        await Context.Request.Body.CopyToAsync(body, Cancel);
        try
        {
            return JsonSerializer.Deserialize<T>(body.Length == 0 ? "{}"u8 : body.ToArray(), JsonSerializerOptions.Web) ?? throw new JsonException();
        }
        catch (JsonException unreadable)
        {
            throw HttpRefusal.BadRequest($"the body is not the JSON object that this route expects (at {unreadable.Path ?? "$"})");
        }
    }
}
