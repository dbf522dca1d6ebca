using System.Buffers;
using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Picodata.Plugins;

namespace Picodata.Probe;

/// <summary>Logs each callback as "probe VERSION EVENT", and uses the API as its HTTP routes are told.</summary>
public sealed class ProbeService(
    IServiceContext context, IOptionsMonitor<ProbeOptions> options, IDatabase database, IServiceCalls calls, IUsers users,
    IMeterFactory meters, ILogger<ProbeService> log) : IPluginService<ProbeOptions>
{
    /// <summary>Makes a plugin that stays loaded show in the process's memory.</summary>
    private static readonly byte[] Ballast = [.. Enumerable.Repeat((byte)1, 1 << 20)];

    private int failedRuns;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        Tell($"start {options.CurrentValue.Label}");
        ProbePlugin.Hold("start");
        await FailIf("start");
        await Task.Delay(Fails("hang") ? Timeout.Infinite : 0, CancellationToken.None);
        meters.Create("probe").CreateObservableGauge("ballast.bytes", () => Ballast.Length);
        context.MapCall("/who", WhoAsync);
        context.MapCall("/who", WhoAsync);
        context.MapCall("/refuse", (_, _) => throw new ServiceCallException((CallError)20001, "refused"));
        context.MapCall("/throw", (_, _) => throw new InvalidOperationException("thrown"));
        context.MapHttp("GET", "/json", http => http.Response.WriteAsJsonAsync(new { context.Version, options.CurrentValue.Number }));
        context.MapHttp("GET", "/throw", _ => throw new InvalidOperationException("thrown"));
        context.MapHttp("GET", "/do/{action}", async http => await http.Response.WriteAsync(await TryAsync(http)));
        context.StartJob("wait", WaitAsync);
        Tell($"listens {context.Listen(EchoAsync)}");
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        Tell("stop");
        ProbePlugin.Hold("stop");
        return FailIf("stop");
    }

    public Task OnOptionsChangedAsync(ProbeOptions current, ProbeOptions previous, CancellationToken cancellationToken)
    {
        Tell($"options {previous.Number}>{current.Number} {current.Label}");
        ProbePlugin.Hold("options");
        return FailIf("options");
    }

    public Task OnPrimaryChangedAsync(bool isPrimary, CancellationToken cancellationToken)
    {
        Tell($"primary {isPrimary}");
        return FailIf("role");
    }

    public Task OnClusterLeaderChangedAsync(bool isLeader, CancellationToken cancellationToken)
    {
        Tell($"leader {isLeader}");
        return Task.CompletedTask;
    }

    private static CallTarget TargetOf(IQueryCollection query)
    {
        bool primary = !query.ContainsKey("any");
        CallTarget target = query.ContainsKey("instance") ? CallTarget.ToInstance(query["instance"]!)
            : query.ContainsKey("replicaset") ? CallTarget.ToReplicaset(query["replicaset"]!, primary)
            : query.ContainsKey("bucket") ? CallTarget.ToBucket(int.Parse(query["bucket"]!), primary, query["tier"])
            : CallTarget.Any;
        return target with { Plugin = query["plugin"], Service = query["service"], Version = query["version"] };
    }

    private static string Show(SqlResult result) =>
        string.Join('\n', result.Rows.Select(row => string.Join('|', row.Select(value => value switch
    {
        null => "null",
        byte[] bytes => Convert.ToHexString(bytes),
        DateTimeOffset moment => moment.ToUniversalTime().ToString("O"),
        _ => $"{value.GetType().Name}:{value}",
    }))).Append($"({result.RowCount})"));

    private bool Fails(string callback) =>
        options.CurrentValue is var now && now.Fail == callback && (now.At == "" || now.At == context.Instance.Name);

    private Task FailIf(string callback) =>
        Fails(callback) ? throw new InvalidOperationException($"{callback} is told to fail") : Task.CompletedTask;

    private void Tell(string what) => log.LogInformation("probe {Version} {What}", context.Version, what.TrimEnd());

    private Task<byte[]> WhoAsync(ServiceCall call, CancellationToken cancel) =>
        Task.FromResult(Encoding.UTF8.GetBytes($"{context.Instance.Name} {context.Version} {(call.IsLocal ? "local" : "remote")}"));

    private async Task WaitAsync(CancellationToken cancel)
    {
        Tell("job begins");
        await Task.Delay(Timeout.Infinite, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ProbePlugin.Hold("job");
        Tell("job ends");
    }

    private async Task<string> TryAsync(HttpContext http)
    {
        try
        {
            return await DoAsync((string)http.Request.RouteValues["action"]!, http.Request.Query, http);
        }
        catch (Exception failed)
        {
            string code = (failed as DatabaseException)?.SqlState ?? $"{(int?)(failed as ServiceCallException)?.Code}";
            return $"{code} {failed.Message}".Trim();
        }
    }

    private async Task<string> DoAsync(string action, IQueryCollection query, HttpContext http)
    {
        switch (action)
        {
            case "call":
                return Encoding.UTF8.GetString(await calls.CallAsync(TargetOf(query), query["path"].FirstOrDefault() ?? "/who", default));
            case "sql":
                return Show(await database.QueryAsync(query["text"]!, [.. query["value"]], http.RequestAborted));
            case "types":
                object?[] values =
                [
                    null, "é", true, 1, 2L, 0.5, 1.25m, new byte[] { 0, 255 }, Guid.Empty, DateTimeOffset.UnixEpoch,
                    new long?[] { 1, null },
                ];
                return Show(await database.QueryAsync($"SELECT {string.Join(", ", values.Select(_ => "?"))}", values));
            case "transaction":
                await using (ISqlTransaction transaction = database.BeginTransaction())
                {
                    await transaction.RunAsync([.. query["text"].Select(text => new SqlCommand(text!, []))]);
                    ProbePlugin.Hold("commit");
                    await (query.ContainsKey("commit") ? transaction.CommitAsync() : Task.CompletedTask);
                }

                break;
            case "forget":
                await database.BeginTransaction().QueryAsync(query["text"]!, []);
                break;
            case "collect":
                GC.Collect();
                break;
            case "bucket":
                return $"{calls.BucketOf([7, "x", true, new byte[] { 1 }, Guid.Parse("01234567-89ab-cdef-0123-456789abcdef")])}";
            case "login":
                return await users.LogInAsync(query["user"]!, query["password"]!, http) is { } login && users.IsValid(login)
                    ? login.User
                    : "no";
            case "map":
                context.MapCall(query["path"]!, (call, _) => Task.FromResult(call.Payload.ToArray()));
                break;
            case "cancel":
                await Task.WhenAll(context.CancelJobsAsync("wait", default), context.CancelJobsAsync("wait", default));
                break;
            case "job":
                context.StartJob(
                    "flaky", _ => failedRuns++ == 0 ? throw new InvalidOperationException("the first run fails") : Task.CompletedTask);
                break;
            case "thread":
                new Thread(() => throw new InvalidOperationException("nobody catches this")).Start();
                break;
        }

        return "done";
    }

    /// <summary>Answers each line with the version, and the number of lines that the connection has had.</summary>
    private async Task EchoAsync(IPluginConnection connection, CancellationToken leaving)
    {
        byte lines = connection.HandedOverState?[0] ?? 0;
        try
        {
            for (ReadResult read; !(read = await connection.Input.ReadAsync(leaving)).IsCompleted;)
            {
                int count = read.Buffer.ToArray().Count(value => value == '\n');
                connection.Input.AdvanceTo(read.Buffer.End);
                await connection.Output.WriteAsync(
                    Encoding.UTF8.GetBytes($"{context.Version} {lines += (byte)count}\n"), CancellationToken.None);
            }
        }
        catch (OperationCanceledException)
        {
            connection.HandOver([lines]);
        }
    }
}
