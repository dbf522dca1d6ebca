using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Calls a procedure at all instances that are online, side by side.</summary>
internal static class OnlineInstances
{
    /// <summary>An instance that does not answer within <see cref="PeerLooks.Limit"/> has an empty answer.</summary>
    /// <param name="skipped">The names of instances that are not to be asked.</param>
    public static Task<(string Instance, ReadOnlyMemory<byte> Answer)[]> AskAsync(
        InstanceContext here, ClusterModel model, string[] skipped, string procedure, ReadOnlyMemory<byte> arguments,
        CancellationToken cancel)
    {
        return Task.WhenAll(model.Instances.Values.Where(row => row.IsOnline && !skipped.Contains(row.Name))
            .OrderBy(row => row.RaftId).Select(AskOneAsync));

        async Task<(string, ReadOnlyMemory<byte>)> AskOneAsync(InstanceRow instance)
        {
            using TimeLimit limit = here.Time.Limit(PeerLooks.Limit, cancel);
            try
            {
                return (instance.Name, model.AddressOf(instance) is { } address
                    ? await here.Network.CallAsync(address, procedure, arguments, limit.Token).ConfigureAwait(false)
                    : default);
            }
            catch (Exception silent) when (silent is PeerException or OperationCanceledException && !cancel.IsCancellationRequested)
            {
                return (instance.Name, default);
            }
        }
    }
}
