using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>A quick look at who is there, before a start decides anything.</summary>
internal sealed class PeerLooks(InstanceContext here)
{
    /// <summary>Who does not answer within it says nothing.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(1);

    /// <summary>An instance without a leader looks for a majority for <see cref="Limit"/> before it tells of itself.</summary>
    private static readonly TimeSpan SightLimit = 3 * Limit;

    /// <summary>
    /// How long a start waits for silent peers before a decision that is wrong if they run. A first connection over a long distance or
    /// on a busy machine takes more than <see cref="Limit"/>, and so does an election.
    /// </summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10), Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>iproto addresses of all others that the catalog, the configuration or an order names.</summary>
    public ImmutableArray<string> Of(ClusterModel model, InstanceRow row) =>
    [
        .. model.Instances.Values.Where(other => !other.IsExpelled && other.Name != row.Name).Select(other => model.AddressOf(other)).Append(here.Files.Successor).OfType<string>()
            .Concat(here.Config.Peers).Where(address => address != here.Config.IprotoAdvertise).Distinct(),
    ];

    /// <summary>iproto address of the leader that one of them knows, or null.</summary>
    public async Task<string?> LivingLeaderAsync(ImmutableArray<string> addresses, CancellationToken stop) =>
        (await LookPatientlyAsync(addresses, look => look.IsSilent || look.LacksLeader, stop))
            .Select(look => look.Leader).FirstOrDefault(leader => leader is not null);

    /// <summary>Where the original of a copy runs; null when that is not elsewhere, or does not answer, or somebody else does.</summary>
    public async Task<string?> FindTwinAsync(ClusterModel model, InstanceRow self, CancellationToken stop)
    {
        if (model.AddressOf(self) is not { } address || address == here.Config.IprotoAdvertise
            || (await LookPatientlyAsync([address], look => look.IsSilent, stop))[0] is not { IsThere: true, IsOfAnother: false })
        {
            return null;
        }

        // another member may have been put in its place
        return (await AskAsync(address, stop)).Sight is { } there && there.Uuid != self.Uuid ? null : address;
    }

    /// <summary>What an instance tells of itself and its cluster, or why it does not.</summary>
    public Task<RecoveryVoice> AskAsync(string address, CancellationToken cancel) => AskAsync(here.Network, address, cancel);

    /// <summary>
    /// The catalog of a cluster that this instance is not a member of; null without an answer. The instance's other connections keep its
    /// identity. Otherwise its own catalog could follow that cluster's.
    /// </summary>
    public async Task<ClusterModel?> AskOtherClusterAsync(string address, CancellationToken cancel)
    {
        await using PeerNetwork separate = here.Network.WithoutCluster();
        return (await AskAsync(separate, address, cancel)).Sight?.Model;
    }

    private static async Task<RecoveryVoice> AskAsync(PeerNetwork network, string address, CancellationToken cancel)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(SightLimit);
        try
        {
            return new RecoveryVoice(address, await RecoverySight.AskAsync(network, address, limit.Token), null);
        }
        catch (Exception silent) when (silent is PeerException or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            return RecoveryVoice.Failed(address, silent);
        }
    }

    /// <summary>What peers say at once: a leader, a refusal, or nothing.</summary>
    public async Task<PeerLook[]> LookAsync(ImmutableArray<string> addresses, CancellationToken stop) => await Task.WhenAll(addresses.Select(async address =>
    {
        var request = new DiscoveryRequest(here.Chance.NextUuid(), false, [], [], address);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(Limit);
        try
        {
            return new PeerLook(address, true, DiscoveryAnswer.Decode((await here.Network.CallAsync(address, ".proc_discover", request.Encode(), limit.Token)).Span).Leader, null);
        }
        catch (Exception silent) when (silent is PeerException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            here.Log.LogDebug("{Address} knows no leader: {Reason}", address, silent.Message);
            return new PeerLook(address, silent is PeerException { Failure: PeerFailure.Refused }, null, silent.Message)
            {
                IsSilent = silent is OperationCanceledException or PeerException { Failure: PeerFailure.Unknown }
                    or { InnerException: OperationCanceledException },
            };
        }
    }));

    /// <summary>Asks until a peer names a leader, no answer is open, or <see cref="Patience"/> is over.</summary>
    private async Task<PeerLook[]> LookPatientlyAsync(ImmutableArray<string> addresses, Func<PeerLook, bool> isOpen, CancellationToken stop)
    {
        long began = here.Time.GetTimestamp();
        for (bool isFirst = true; ; isFirst = false)
        {
            PeerLook[] looks = await LookAsync(addresses, stop);
            string open = string.Join(", ", looks.Where(isOpen).Select(look => look.Address));
            if (open.Length == 0 || looks.Any(look => look.Leader is not null))
            {
                return looks;
            }

            if (here.Time.GetElapsedTime(began) >= Patience)
            {
                here.Log.LogWarning(
                    "no answer from a working cluster at {Addresses} within {Seconds} s: the start assumes that none runs there",
                    open, Patience.TotalSeconds);
                return looks;
            }

            if (isFirst)
            {
                here.Log.LogInformation("waiting up to {Seconds} s for an answer from {Addresses}", Patience.TotalSeconds, open);
            }

            await Task.Delay(Pause, here.Time, stop);
        }
    }
}

/// <param name="IsThere">It answered, if only with a refusal.</param>
internal sealed record PeerLook(string Address, bool IsThere, string? Leader, string? Refusal)
{
    /// <summary>Begins the refusal of a member without a leader, in all releases.</summary>
    public const string Member = "this instance belongs to a cluster";

    /// <summary>Time ran out, so an instance may run there. False when the machine has refused the connection.</summary>
    public bool IsSilent { get; init; }

    /// <summary>It is starting, or its cluster has no leader at present.</summary>
    public bool LacksLeader => Refusal?.Contains(Member, StringComparison.Ordinal) == true;

    /// <summary>It belongs to another cluster.</summary>
    public bool IsOfAnother => Refusal?.Contains(" mismatch: ", StringComparison.Ordinal) == true;
}
