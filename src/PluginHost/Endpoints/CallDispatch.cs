using Microsoft.Extensions.Logging;
using Picodata.Plugins;

namespace Picodata.PluginHost;

/// <summary>Gives a call to its handler on this instance. Thread-safe.</summary>
internal sealed class CallDispatch(ServiceTable table, IPluginCluster cluster)
{
    /// <summary>A message between instances has at most 256 MiB, and a longer one would break the line that all calls share.</summary>
    public const int MostPayloadBytes = 64 << 20;

    public async Task<CallOutcome> AnswerAsync(CallMessage call, bool isLocal, CancellationToken cancel)
    {
        RunningService? enabled = table.FindServing(call.Plugin, call.Service);
        RunningService? service = call.Version == CallTarget.EnabledVersion ? enabled : Array.Find(
            table.Started, one => (one.Key.Plugin.Name, one.Key.Plugin.Version, one.Key.Name) == (call.Plugin, call.Version, call.Service));
        if (service is null && enabled is not null)
        {
            return CallOutcome.Refused(
                CallError.WrongPluginVersion,
                $"RPC request to an endpoint `{call.Plugin}.{call.Service}{call.Path}` with incompatible version "
                    + $"(requestor: {call.Version}, handler: {enabled.Key.Plugin.Version})");
        }

        if (service is null || !service.Calls.TryEnter())
        {
            return CallOutcome.Refused(CallError.ServiceNotStarted, $"service '{call.Subject}' is not running on {cluster.Self.Name}");
        }

        try
        {
            return service.Health.IsPoisoned
                ? CallOutcome.Refused(CallError.ServicePoisoned, $"service '{service.Key}' is poisoned on {cluster.Self.Name}")
                : await RunAsync(service, call, isLocal, cancel);
        }
        finally
        {
            service.Calls.Exit();
        }
    }

    private static async Task<CallOutcome> RunAsync(RunningService service, CallMessage call, bool isLocal, CancellationToken cancel)
    {
        if (service.Context.FindCall(call.Path) is not { } answer)
        {
            return CallOutcome.Refused(CallError.NoSuchPath, $"no RPC endpoint `{call.Plugin}.{call.Service}{call.Path}` is registered");
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, service.Ending);
        try
        {
            byte[] payload = await answer(new ServiceCall(call.Id, call.Payload, isLocal), either.Token).WaitAsync(either.Token);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(payload.Length, MostPayloadBytes, "the answer's length");
            return new CallOutcome(payload);
        }
        catch (ServiceCallException own)
        {
            return new CallOutcome(null, own.Code, own.Message);
        }
        catch (Exception failure) when (!cancel.IsCancellationRequested)
        {
            service.Health.Log.LogError(failure, "the handler of {Path} of service {Service} failed", call.Path, service.Key);
            return new CallOutcome(null, CallError.PluginError, Callback.Describe(failure));
        }
    }
}
