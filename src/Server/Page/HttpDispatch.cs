using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace Picodata.Server;

/// <summary>
/// Takes a request to its line of <see cref="HttpRoutes"/>, behind the check of its token.
///
/// Tokens come in a header and never in a cookie, so another site cannot make a browser act for its user. The page may load and ask nothing but this instance,
/// and the browser refuses to take any text for HTML.
/// </summary>
/// <param name="whyOff">Why only monitoring is served; null when the page is.</param>
/// <param name="monitoring">Answers probes and metrics.</param>
internal sealed class HttpDispatch(ClusterPage page, string? whyOff, RequestDelegate monitoring, ILogger log)
{
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'";

    /// <summary>Bytes; the longest body is a name and a password.</summary>
    private const int LongestBody = 8 << 10;

    public async Task AnswerAsync(HttpContext context)
    {
        string path = context.Request.Path.Value ?? "";
        var call = new HttpCall(context, page, "", monitoring);
        if (HttpRoutes.OfMonitoring.FirstOrDefault(route => route.Path == path) is { } probe)
        {
            await probe.AnswerAsync(call);
            return;
        }

        Protect(context);
        try
        {
            await RouteAsync(call, path);
        }
        catch (HttpRefusal refusal)
        {
            await RefuseAsync(call, refusal);
        }
        catch (BadHttpRequestException unfit)
        {
            await RefuseAsync(call, new HttpRefusal(unfit.StatusCode, "badRequest", unfit.Message));
        }
        catch (Exception ended) when (ended is OperationCanceledException or ObjectDisposedException)
        {
            await RefuseAsync(call, HttpRefusal.Unavailable("the instance is stopping, or its rows are being replaced"));
        }
        catch (Exception failure) when (!context.RequestAborted.IsCancellationRequested)
        {
            // the root of a request, as the session loop is of a statement
            log.LogError(failure, "{Method} {Path} failed", context.Request.Method, path);
            await RefuseAsync(call, new HttpRefusal(500, "error", "internal error: see the instance's log"));
        }
    }

    private static void Protect(HttpContext context)
    {
        IHeaderDictionary headers = context.Response.Headers;
        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        headers["Referrer-Policy"] = "no-referrer";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        context.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = LongestBody;
    }

    private static Task RefuseAsync(HttpCall call, HttpRefusal refusal)
    {
        HttpResponse response = call.Context.Response;
        if (response.HasStarted || call.Cancel.IsCancellationRequested)
        {
            return Task.CompletedTask;
        }

        response.StatusCode = refusal.Status;
        if (refusal.Status == 401)
        {
            response.Headers.WWWAuthenticate = "Bearer";
        }

        return call.WriteAsync(refusal.Answer);
    }

    private async Task RouteAsync(HttpCall call, string path)
    {
        HttpRoute[] known = whyOff is null ? [.. HttpRoutes.OfPage.Where(route => route.Match(path) is not null)] : throw HttpRefusal.NotFound(whyOff);
        string method = call.Context.Request.Method is "HEAD" ? "GET" : call.Context.Request.Method;
        if (known.FirstOrDefault(route => route.Method == method) is not { } found)
        {
            call.Context.Response.Headers.Allow = known.Length == 0 ? default : string.Join(", ", known.Select(route => route.Method));
            throw known.Length == 0 ? HttpRefusal.NotFound("there is no such route") : new HttpRefusal(405, "badRequest", $"this route does not support {method}");
        }

        bool needsCluster = found.Access != RouteAccess.Anybody || found.Takes is not null;
        if (needsCluster && !page.HasCluster)
        {
            throw HttpRefusal.Unavailable("the instance is starting: it is reading its files or looking for its cluster");
        }

        Visitor? visitor = found.Access is RouteAccess.User or RouteAccess.Admin ? (await page.Sessions.UseAsync(call.Authorization, TokenPurpose.Enter, call.Cancel)).Visitor : null;
        await found.AnswerAsync(call with { Part = found.Match(path)!, Visitor = visitor });
    }
}
