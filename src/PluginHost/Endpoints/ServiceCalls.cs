using Picodata.Core;
using Picodata.Plugins;
using Picodata.Sql;
using Picodata.Storage.Files;

namespace Picodata.PluginHost;

/// <summary>
/// Routes the calls of one service. The receiver knows best whether it can answer, so a refusal leads to the next candidate.
/// </summary>
internal sealed class ServiceCalls(ServiceKey caller, IPluginCluster cluster, ServiceTable table, CallDispatch local) : IServiceCalls
{
    public IReadOnlyList<string> Instances => [.. Assigned(caller.Plugin.Name, caller.Name).Select(member => member.Name)];

    public async Task<byte[]> CallAsync(
        CallTarget target, string path, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(payload.Length, CallDispatch.MostPayloadBytes, nameof(payload));
        string plugin = target.Plugin ?? caller.Plugin.Name;
        string version = target.Version ?? (plugin == caller.Plugin.Name ? caller.Plugin.Version : CallTarget.EnabledVersion);
        var call = new CallMessage(Guid.NewGuid(), plugin, target.Service ?? caller.Name, version, path, payload);
        if (!table.State.Services.Any(row => row.Plugin.Name == plugin && row.Name == call.Service))
        {
            throw new ServiceCallException(CallError.NoSuchService, $"service '{plugin}.{call.Service}' not found");
        }

        CallOutcome? outcome = null;
        foreach (ClusterMember member in Candidates(target, call))
        {
            if ((outcome = await SendAsync(member.Name, call, cancellationToken)).HasRun)
            {
                break;
            }
        }

        outcome ??= target is { Replicaset: null, Bucket: null }
            ? CallOutcome.Refused(CallError.ServiceNotStarted, $"service '{call.Subject}' is not started on any instance")
            : CallOutcome.Refused(CallError.ServiceNotAvailable, $"no replicas are available for service {call.Subject}");
        return outcome.Payload ?? throw new ServiceCallException(outcome.Code, outcome.Message);
    }

    public int BucketOf(IReadOnlyList<object> key, string? tier = null)
    {
        var tuple = new MsgPackWriter();
        tuple.WriteArrayHead(key.Count);
        foreach (object value in key)
        {
            Write(tuple, value);
        }

        return BucketHash.Of(tuple.WrittenSpan, [.. Enumerable.Range(0, key.Count)], BucketCountOf(tier ?? cluster.Self.Tier));
    }

    private static void Write(MsgPackWriter tuple, object value)
    {
        switch (value)
        {
            case int or long:
                tuple.WriteInt64(value is int small ? small : (long)value);
                break;
            case string text:
                tuple.WriteString(text);
                break;
            case byte[] bytes:
                tuple.WriteBinary(bytes);
                break;
            case bool truth:
                tuple.WriteBoolean(truth);
                break;
            case Guid uuid:
                MpUuid.Write(tuple, uuid);
                break;
            default:
                throw new ArgumentException($"a distribution key cannot have a value of type {value?.GetType()}");
        }
    }

    private static ServiceCallException Invalid(string message) => new(CallError.InvalidTarget, message);

    private IEnumerable<ClusterMember> Candidates(CallTarget target, CallMessage call)
    {
        if (target.Instance is { } name)
        {
            ClusterMember member = cluster.Members.FirstOrDefault(one => one.Name == name)
                ?? throw new ServiceCallException(CallError.NoSuchInstance, $"instance with name '{name}' not found");
            return member.IsExpelled
                ? throw new ServiceCallException(CallError.InstanceExpelled, $"instance named '{name}' was expelled")
                : [member];
        }

        if (target is { Replicaset: null, Bucket: null })
        {
            return Assigned(call.Plugin, call.Service).Shuffle();
        }

        string? replicaset = target.Bucket is { } bucket ? OwnerOf(target.Tier ?? cluster.Self.Tier, bucket)
            : cluster.Members.Any(one => one.Replicaset == target.Replicaset && !one.IsExpelled) ? target.Replicaset
            : throw Invalid($"replicaset with name \"{target.Replicaset}\" not found");
        return cluster.Members.Where(one => one.Replicaset == replicaset && (target.NeedsPrimary ? one.IsPrimary : one.IsOnline)).Shuffle();
    }

    /// <summary>By the tiers of any version, because two can run during an upgrade.</summary>
    private IEnumerable<ClusterMember> Assigned(string plugin, string service)
    {
        PluginState state = table.State;
        ServiceRow[] rows = [.. state.Services.Where(row => row.Plugin.Name == plugin && row.Name == service)];
        return cluster.Members.Where(member => member.IsOnline && Array.Exists(rows, row => row.Tiers.Contains(member.Tier)));
    }

    private int BucketCountOf(string tier) => cluster.BucketCountOf(tier) ?? throw Invalid($"tier with name \"{tier}\" not found");

    private string? OwnerOf(string tier, int bucket) => BucketCountOf(tier) is var count && bucket >= 1 && bucket <= count
        ? cluster.ReplicasetOf(tier, bucket)
        : throw Invalid($"invalid bucket id: must be within 1..{count}, got {bucket}");

    private async Task<CallOutcome> SendAsync(string instance, CallMessage call, CancellationToken cancel)
    {
        try
        {
            return instance == cluster.Self.Name
                ? await local.AnswerAsync(call, isLocal: true, cancel)
                : CallOutcome.Decode((await cluster.CallAsync(instance, call.Encode(), cancel)).Span);
        }
        catch (PeerException failed)
        {
            return failed.Failure == PeerFailure.Unknown
                ? new CallOutcome(null, CallError.OutcomeUnknown, $"{instance} has not answered: {failed.Message}")
                : CallOutcome.Refused(CallError.ServiceNotAvailable, $"{instance} is not available: {failed.Message}");
        }
    }
}
