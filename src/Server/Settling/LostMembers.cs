using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>Makes sure that a replicaset is lost, and changes the catalog for its settlement (<see cref="LostReplicaset"/>).</summary>
internal sealed class LostMembers(InstanceContext here, Membership member, PeerLooks peers)
{
    /// <summary>Lines for the operator about the replicaset and its members. Refuses one that cannot be settled, or that lives.</summary>
    public async Task<IReadOnlyList<string>> JudgeAsync(ClusterModel model, string name, CancellationToken cancel)
    {
        if (LostReplicaset.WhyNot(model, name) is { } reason)
        {
            throw new PeerException(PeerFailure.Refused, reason);
        }

        if (model.Instances.Values.FirstOrDefault(row => !row.IsExpelled && row.ReplicasetName != name && IsOld(row)) is { } old)
        {
            throw new PeerException(
                PeerFailure.Refused,
                $"settling needs version {ClusterFeature.ClusterRestores.Since} on all other instances: {old.Name} runs "
                    + $"{old.PicodataVersion}");
        }

        return LostReplicaset.IsLost(model, name) ? [$"{name} is expelled, and not settled yet"]
            : LostReplicaset.IsExpelled(model, name) ? [$"{name} is expelled, and settled"]
            : await JudgeMembersAsync(model, name, cancel);
    }

    /// <summary>Expels the replicaset. An instance of it that comes back meanwhile changes its row, and is judged again.</summary>
    public Task ExpelAsync(string name, CancellationToken cancel) => ChangeAsync(
        async model =>
        {
            await JudgeAsync(model, name, cancel);
            return LostReplicaset.Expel(model, name, here.Time.GetUtcNow());
        },
        cancel);

    public Task FinishAsync(string name, CancellationToken cancel) => ChangeAsync(
        model => Task.FromResult(LostReplicaset.IsLost(model, name) ? LostReplicaset.Finish(model, name) : new ProposalBuilder(model)),
        cancel);

    private static bool IsOld(InstanceRow row) => !MemberVersions.Know([row.PicodataVersion], ClusterFeature.ClusterRestores);

    private static string Describe(InstanceRow row, RecoveryVoice voice) =>
        voice.IsStarting ? $"{row.Name} is not ready, and will be expelled ({voice.Silence})"
        : voice.Sight is not { } sight || sight.Uuid != row.Uuid ? $"{row.Name} does not answer, and will be expelled"
        : sight.Position is not { } position ? $"{row.Name} answers without rows, and will be expelled"
        : $"{row.Name} answers with older rows, up to LSN {position.Lsn}, and will be expelled; `picodata recover` would keep them";

    private async Task<IReadOnlyList<string>> JudgeMembersAsync(ClusterModel model, string name, CancellationToken cancel)
    {
        InstanceRow[] members = [.. model.MembersOf(name)];
        string leader = member.Catalog.LeaderAddress ?? throw SettleDesk.TryAgain("the cluster has no leader right now");
        RecoveryVoice[] voices = await Task.WhenAll(
            members.Select(row => model.AddressOf(row) ?? "").Append(leader).Select(address => peers.AskAsync(address, cancel)));
        if (voices[^1].Sight is not { HasMajority: true, Leads: true })
        {
            throw SettleDesk.TryAgain("the cluster's leader did not report which instances it can reach");
        }

        if (model.Reigns.ContainsKey(name) && ReplicasetRecovery.Make(voices)?.Lost.Any(reign => reign.Replicaset == name) != true)
        {
            throw new PeerException(
                PeerFailure.Refused,
                $"{name} is not lost: a member with all its rows is running. To remove it, set its weight to 0, then use `picodata expel`");
        }

        return [.. members.Select((row, at) => Describe(row, voices[at]))];
    }

    private async Task ChangeAsync(Func<ClusterModel, Task<ProposalBuilder>> decide, CancellationToken cancel)
    {
        for (bool isDone = false; !isDone;)
        {
            ProposalBuilder rows = await decide(ClusterModel.From(await member.Catalog.ReadBarrierAsync(cancel)));
            isDone = rows.IsEmpty || (await member.Catalog.ProposeAsync(rows.Build(here.Chance.NextUuid()), cancel)).IsApplied;
        }

        await member.Catalog.ReadBarrierAsync(cancel);
    }
}
