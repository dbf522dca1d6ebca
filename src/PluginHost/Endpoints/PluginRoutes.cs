using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Picodata.PluginHost;

/// <summary>Gives the HTTP requests under <c>/plugins/NAME</c> to the services of that plugin. Thread-safe.</summary>
internal sealed class PluginRoutes(ServiceTable table)
{
    public const string Root = "/plugins";

    public async Task AnswerAsync(HttpContext context)
    {
        // A service refuses a request only after another has taken its place, so the second look finds that one.
        while (!await TryAnswerAsync(context))
        {
        }
    }

    private static async Task RunAsync(RunningService service, RequestDelegate answer, HttpContext context)
    {
        IServiceProvider outer = context.RequestServices;
        try
        {
            using CancellationTokenRegistration ending = service.Ending.Register(context.Abort);
            await using AsyncServiceScope scope = service.Container.CreateAsyncScope();
            context.RequestServices = scope.ServiceProvider;
            await answer(context);
        }
        catch (BadHttpRequestException unfit) when (!context.Response.HasStarted)
        {
            context.Response.StatusCode = unfit.StatusCode;
        }
        catch (Exception failure)
        {
            Fail(service, context, failure);
        }
        finally
        {
            // The connection keeps its context between requests, and must not keep the plugin loaded.
            context.RequestServices = outer;
        }
    }

    private static void Fail(RunningService service, HttpContext context, Exception failure)
    {
        if (!context.RequestAborted.IsCancellationRequested)
        {
            service.Health.Log.LogError(failure, "{Method} {Path} failed", context.Request.Method, context.Request.Path);
        }

        if (context.Response.HasStarted)
        {
            context.Abort();
            return;
        }

        context.Response.Clear();
        context.Response.StatusCode = StatusCodes.Status500InternalServerError;
    }

    private async Task<bool> TryAnswerAsync(HttpContext context)
    {
        var methods = new List<string>();
        foreach (RunningService service in table.Serving)
        {
            if (!context.Request.Path.StartsWithSegments(
                $"{Root}/{service.Key.Plugin.Name}", StringComparison.Ordinal, out PathString rest))
            {
                continue;
            }

            foreach ((string method, RouteValueDictionary values, RequestDelegate answer) in service.Context.Match(rest))
            {
                methods.Add(method);
                if (!HttpMethods.Equals(method, context.Request.Method))
                {
                    continue;
                }

                if (!service.Requests.TryEnter())
                {
                    return false;
                }

                context.Request.RouteValues = values;
                await RunAsync(service, answer, context);
                service.Requests.Exit();
                return true;
            }
        }

        context.Response.StatusCode = methods.Count == 0 ? StatusCodes.Status404NotFound : StatusCodes.Status405MethodNotAllowed;
        context.Response.Headers.Allow = methods.ToArray();
        return true;
    }
}
