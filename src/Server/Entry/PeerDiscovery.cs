using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Finding the cluster by the peers of the configuration, and helping others to find it.</summary>
internal sealed class PeerDiscovery(InstanceContext here, Membership member)
{
    /// <summary>Peers that a log line names; there may be thousands.</summary>
    private const int ShownPeers = 8;

    private readonly SortedDictionary<string, string> silentPeers = new(StringComparer.Ordinal);

    private volatile Discovery? discovering;

    /// <summary>A peer has another password: that does not pass by itself.</summary>
    private bool isDenied;

    public async Task<DiscoveryOutcome> DiscoverAsync(CancellationToken stop)
    {
        var discovery = new Discovery(here.Chance.NextUuid(), here.Config.IprotoAdvertise, here.Config.CanVote, here.Files.Peers);
        discovering = discovery;
        long warned = 0;
        while (true)
        {
            var dead = new HashSet<string>(StringComparer.Ordinal);
            while (NextAddress(discovery, dead) is { } address)
            {
                if (!await AskAsync(discovery, address, stop))
                {
                    dead.Add(address);
                }

                lock (discovery)
                {
                    if (discovery.Outcome is { } outcome)
                    {
                        return outcome;
                    }
                }
            }

            if (warned == 0 || here.Time.GetElapsedTime(warned) > TimeSpan.FromSeconds(5))
            {
                string others = silentPeers.Count > ShownPeers ? $"; and {silentPeers.Count - ShownPeers} more that do not answer" : "";
                here.Log.Log(
                    isDenied ? LogLevel.Warning : LogLevel.Information,
                    "discovering the cluster through {Peers}{Silent}{Others}", string.Join(", ", here.Files.Peers.Take(ShownPeers)), string.Concat(silentPeers.Take(ShownPeers).Select(pair => $"; {pair.Value}")), others);
                warned = here.Time.GetTimestamp();
            }

            lock (discovery)
            {
                discovery.BeginRound();
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), here.Time, stop);
        }
    }

    /// <summary>
    /// The served side. A member of a cluster that does not know the leader at the moment says so: it must not help to found a second one.
    /// </summary>
    public ValueTask<ReadOnlyMemory<byte>> AnswerDiscovery(ReadOnlyMemory<byte> arguments)
    {
        if (member.CatalogIfOpen?.LeaderAddress is { } leader)
        {
            return new(new DiscoveryAnswer(leader, [], [], false).Encode());
        }

        if (discovering is not { } discovery)
        {
            throw new PeerException(PeerFailure.Refused, $"{PeerLook.Member} but does not currently know its leader");
        }

        lock (discovery)
        {
            return new(discovery.Answer(DiscoveryRequest.Decode(arguments.Span), null).Encode());
        }
    }

    private static string? NextAddress(Discovery discovery, HashSet<string> dead)
    {
        lock (discovery)
        {
            return discovery.NextBeside(dead);
        }
    }

    private async Task<bool> AskAsync(Discovery discovery, string address, CancellationToken stop)
    {
        DiscoveryRequest request;
        lock (discovery)
        {
            request = discovery.RequestTo(address);
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stop);
        limit.CancelAfter(TimeSpan.FromSeconds(2));
        try
        {
            ReadOnlyMemory<byte> answer = await here.Network.CallAsync(address, ".proc_discover", request.Encode(), limit.Token);
            lock (discovery)
            {
                discovery.Take(address, DiscoveryAnswer.Decode(answer.Span));
            }

            silentPeers.Remove(address);
            return true;
        }
        catch (PeerException refused) when (refused.Message.Contains("cluster_name mismatch", StringComparison.Ordinal))
        {
            throw new ConfigException(refused.Message);
        }
        catch (Exception silent) when (silent is PeerException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            bool isStranger = silent.Message == Iproto.WrongPassword;
            isDenied |= isStranger;
            silentPeers[address] = silent is OperationCanceledException ? $"{address} does not answer"
                : isStranger ? $"{address}: {silent.Message}: the password in {Path.Combine(here.Files.Directory, ServiceCookie.FileName)} is not the cluster's; copy that file from one of its instances and start again"
                : silent.Message;
            return false;
        }
    }
}
