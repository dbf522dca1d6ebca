using System.Diagnostics.Metrics;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Picodata.Plugins;

namespace MyPlugin;

/// <summary>Counts visits. An HTTP request to any instance becomes a call to the primary that has the page's row.</summary>
public sealed class VisitsService(
    IServiceContext context, IDatabase database, IServiceCalls calls, IOptionsMonitor<VisitsOptions> options, IMeterFactory meters,
    ILogger<VisitsService> log) : IPluginService<VisitsOptions>
{
    private readonly Counter<long> counted = meters.Create("visits").CreateCounter<long>("counted_total");

    public Task StartAsync(CancellationToken cancellationToken)
    {
        context.MapHttp("POST", "/visits/{page}", VisitAsync);
        context.MapCall("/count", CountAsync);
        context.StartJob("forget", ForgetAsync);
        return Task.CompletedTask;
    }

    private async Task VisitAsync(HttpContext http)
    {
        string page = (string)http.Request.RouteValues["page"]!;
        CallTarget owner = CallTarget.ToBucket(calls.BucketOf([page]));
        byte[] visits = await calls.CallAsync(owner, "/count", Encoding.UTF8.GetBytes(page), http.RequestAborted);
        await http.Response.WriteAsJsonAsync(new { page, visits = BitConverter.ToInt64(visits), context.Version }, http.RequestAborted);
    }

    private async Task<byte[]> CountAsync(ServiceCall call, CancellationToken cancellationToken)
    {
        SqlResult result = await database.QueryAsync(
            """
            INSERT INTO my_plugin_pages AS p VALUES ($1, 1, now())
            ON CONFLICT (page) DO UPDATE SET visits = p.visits + 1, last_visit = now() RETURNING visits
            """,
            [Encoding.UTF8.GetString(call.Payload.Span)], cancellationToken);
        counted.Add(1);
        return BitConverter.GetBytes((long)result.Rows[0][0]!);
    }

    private async Task ForgetAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromHours(1));
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (context.Instance.IsPrimary)
            {
                DateTimeOffset oldest = DateTimeOffset.UtcNow.AddDays(-options.CurrentValue.KeepDays);
                SqlResult result = await database.QueryAsync(
                    "DELETE FROM my_plugin_pages WHERE last_visit < $1", [oldest], cancellationToken);
                log.LogInformation("forgot {Count} pages", result.RowCount);
            }
        }
    }
}
