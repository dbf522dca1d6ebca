using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Server;

/// <summary>What <c>picodata status</c> is told.</summary>
internal sealed class StatusDesk(InstanceContext here, Membership member, PeerLooks peers)
{
    /// <summary>
    /// Answers the text; no arguments: as the leader sees it; <see cref="OfThisInstance"/>: only if the asked instance leads.
    /// </summary>
    public const string Procedure = ".proc_cluster_status";

    /// <summary>Arguments [true].</summary>
    private static ReadOnlySpan<byte> OfThisInstance => [0x91, 0xc3];

    /// <summary>Asked for what else people should know of the cluster; may give an empty text.</summary>
    public required Func<CancellationToken, Task<string>> Note { get; init; }

    /// <summary>The leader knows who is connected and how far; who does not lead asks it, and tells what it sees itself when no leader answers.</summary>
    public async ValueTask<ReadOnlyMemory<byte>> StatusAsync(ReadOnlyMemory<byte> arguments, CancellationToken cancel)
    {
        if (member.Catalog.IsLeader)
        {
            IReadOnlyDictionary<string, InstanceSight> sights = member.Desk.Look();
            ClusterModel model = member.Model;
            return Encode(ClusterStatus.Full(model, sights, VotersInForce(model, sights)) + await Note(cancel));
        }

        if (arguments.Span.SequenceEqual(OfThisInstance))
        {
            throw new PeerException(PeerFailure.Refused, $"{member.Self.Name} is not the cluster's leader");
        }

        if (member.Catalog.LeaderAddress is { } leader)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            limit.CancelAfter(PeerLooks.Limit);
            try
            {
                return await here.Network.CallAsync(leader, StatusDesk.Procedure, OfThisInstance.ToArray(), limit.Token);
            }
            catch (Exception silent) when (silent is PeerException or OperationCanceledException && !cancel.IsCancellationRequested)
            {
                here.Log.LogDebug("the leader at {Address} did not return the status: {Reason}", leader, silent.Message);
            }
        }

        ClusterModel known = member.Model;
        Task<string[]> lost = LostVotesAsync(cancel);
        PeerLook[] looks = await peers.LookAsync(peers.Of(known, member.Self), cancel);
        return Encode(ClusterStatus.WithoutLeader(known, member.Self, member.Catalog.Voters, address => looks.Any(look => look.Address == address && look.IsThere), await lost));
    }

    /// <summary>Addresses of voters whose instances answer, and have lost their votes with their files.</summary>
    private async Task<string[]> LostVotesAsync(CancellationToken cancel)
    {
        RecoveryVoice[] others = await Task.WhenAll(member.Catalog.Voters.Where(voter => voter != here.Config.IprotoAdvertise).Select(voter => peers.AskAsync(voter, cancel)));
        return [.. others.Where(voice => voice.Sight is { HasVote: false }).Select(voice => voice.Address), .. member.Catalog.IsVoter ? [] : new[] { here.Config.IprotoAdvertise }];
    }

    private static ReadOnlyMemory<byte> Encode(string text)
    {
        var writer = new MsgPackWriter();
        writer.WriteString(text);
        return writer.WrittenMemory;
    }

    /// <summary>The voters' addresses; empty for one whose instance has come back without its Raft files, and is not admitted anew yet.</summary>
    public ImmutableArray<string> VotersInForce(ClusterModel model, IReadOnlyDictionary<string, InstanceSight> sights)
    {
        HashSet<string> lost =
        [
            .. model.Instances.Values.Where(row => sights.TryGetValue(row.Name, out InstanceSight? sight) && member.Catalog.IsVoteLost(model.AddressOf(row) ?? "", sight.Report.VoterId))
                .Select(row => model.AddressOf(row)!),
        ];
        return [.. member.Catalog.Voters.Select(voter => lost.Contains(voter) ? "" : voter)];
    }
}
