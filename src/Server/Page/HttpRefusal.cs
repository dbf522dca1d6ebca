namespace Picodata.Server;

/// <summary>The body of an answer that is no success, with Picodata's fields.</summary>
/// <param name="Error">A word for programs.</param>
/// <param name="ErrorMessage">A sentence for people.</param>
internal sealed record ErrorAnswer(string Error, string ErrorMessage);

/// <summary>A request that is not fulfilled, with the HTTP status that says why.</summary>
internal sealed class HttpRefusal(int status, string error, string message) : Exception(message)
{
    public int Status => status;

    public ErrorAnswer Answer => new(error, Message);

    public static HttpRefusal BadRequest(string message) => new(400, "badRequest", message);

    public static HttpRefusal SessionEnded(string why) => new(401, "sessionExpired", $"{why}: log in again");

    public static HttpRefusal Forbidden(string message) => new(403, "forbidden", message);

    public static HttpRefusal NotFound(string message) => new(404, "notFound", message);

    /// <summary>It may work in a moment, or at another instance.</summary>
    public static HttpRefusal Unavailable(string message) => new(503, "unavailable", message);
}
