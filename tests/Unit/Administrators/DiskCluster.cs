using System.Collections.Immutable;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Server;
using Picodata.Storage;
using Picodata.Storage.Files;
using Picodata.Storage.Log;
using ReignRow = Picodata.Cluster.ReignRow;

namespace Picodata.Unit.Administrators;

/// <summary>
/// What instances of one cluster do together while they run: a small model of votes, reigns and replicas, over the product's catalog, rules and storage. There are no messages and no time in it: what can happen has happened
/// when a call returns.
/// </summary>
/// <param name="members">All that run and say that they belong to the cluster.</param>
internal sealed class DiskCluster(DiskMachines machines, IReadOnlyList<DiskInstance> members)
{
    private ImmutableArray<string> voters = [];
    private CatalogImage image = CatalogImage.Empty;

    /// <summary>The one with the newest catalog of a majority; null: there is none.</summary>
    public DiskInstance? Leader { get; private set; }

    /// <summary>Statements can be run.</summary>
    public bool HasWriter => Leader is not null && Model.DataReplicaset is { } home && PrimaryOf(home) is not null;

    /// <summary>Names of those that run and have all their rows.</summary>
    public ImmutableArray<string> Whole => [.. members.Where(member => member is { IsActive: true, Rows: not null }).Select(member => member.Self.Name)];

    private ClusterModel Model => ClusterModel.From(image);

    /// <summary>Looks who votes.</summary>
    public static DiskCluster Of(DiskMachines machines, IReadOnlyList<DiskInstance> members)
    {
        var cluster = new DiskCluster(machines, members);
        DiskInstance[] voting = [.. members.Where(member => member.Identity.Raft is not null)];
        cluster.voters = voting.Select(member => member.ReadVotes()).OrderByDescending(votes => votes.Image.Index).Select(votes => votes.Voters).FirstOrDefault([]);
        DiskInstance[] present = [.. voting.Where(member => cluster.voters.Contains(member.Identity.Raft!.ToString()))];
        if (present.Length > cluster.voters.Length / 2)
        {
            cluster.Leader = present.MaxBy(member => member.ReadVotes().Image.Index);
            cluster.image = cluster.Leader!.ReadVotes().Image;
        }

        return cluster;
    }

    /// <summary>Whoever runs is let in, votes where it is wanted, rules what nobody rules, and gets the rows.</summary>
    public async Task GovernAsync()
    {
        if (Leader is null)
        {
            return;
        }

        await TellAsync();
        await ChooseVotersAsync();
        foreach (DiskInstance member in members.Where(member => !member.IsActive).ToArray())
        {
            await ActivateAsync(member);
        }

        await ChooseVotersAsync();
        foreach (ReplicasetRow replicaset in Model.Replicasets.Values.Where(row => row.State != ReplicasetState.Expelled).ToArray())
        {
            await RuleAsync(replicaset);
        }
    }

    /// <summary>A newcomer asks for a place; false: it waits for a primary to copy from.</summary>
    public async Task<bool> JoinAsync(DiskInstance joining)
    {
        JoinRules.Decision decision = JoinRules.Decide(Model, joining.AskToJoin(), machines.NewUuid());
        if (decision.Proposal is { } proposal)
        {
            await ProposeAsync(proposal);
        }

        DiskInstance? primary = PrimaryOf(decision.Instance.ReplicasetName);
        if (primary is null && !decision.IsMaster)
        {
            return false;
        }

        await joining.JoinAsync(image, decision.Instance, decision.IsMaster ? null : primary);
        return true;
    }

    /// <summary>A planned end: others take over.</summary>
    public async Task LeaveAsync(DiskInstance leaving)
    {
        if (Leader is not null && ActivationRules.Decide(Model, leaving.Update(StateVariant.Offline), machines.Time.GetUtcNow()) is { } proposal)
        {
            await ProposeAsync(proposal);
        }
    }

    /// <summary>The one that takes writes: the home's primary, with a leader behind it, which lets it go on without those that have ended.</summary>
    public async Task<DiskInstance?> WriterAsync()
    {
        if (Leader is null || Model.DataReplicaset is not { } home || PrimaryOf(home) is not { } primary)
        {
            return null;
        }

        ReignRow reign = Model.Reigns[home];
        ImmutableSortedSet<string> present = [.. reign.InSync.Where(inSync => Ready(home).Any(member => member.Self.Name == inSync))];
        if (present.Count < reign.InSync.Count)
        {
            await ProposeAsync(new ProposalBuilder(Model).Put(reign with { Epoch = reign.Epoch + 1, InSync = present }));
        }

        return primary;
    }

    /// <summary>The replicas get what the primary has; then it is acknowledged.</summary>
    public async Task ReplicateAsync(DiskInstance primary)
    {
        foreach (DiskInstance replica in Ready(primary.Self.ReplicasetName).Where(member => member != primary))
        {
            await ShipAsync(primary.Rows!, replica.Rows!);
            replica.NotePosition();
        }

        primary.NotePosition();
    }

    private static async Task ShipAsync(Database from, Database to)
    {
        await from.WaitDurableAsync(from.AppliedLsn, CancellationToken.None);
        using LogCatchUp log = from.OpenCatchUp(to.LogLsn) ?? throw new InvalidOperationException("the primary's log does not reach back to its replica's end");
        while (log.TryRead(1 << 20, out ReadOnlyMemory<byte> rows))
        {
            long number = to.ApplyShipped(rows.ToArray(), to.LogLsn);
            await to.WaitDurableAsync(number, CancellationToken.None);
        }
    }

    private async Task ActivateAsync(DiskInstance member)
    {
        bool isHeard = members.Any(other => other != member && other.IsActive && other.Uuid == member.Uuid);
        try
        {
            if (ActivationRules.Decide(Model, member.Update(StateVariant.Online), machines.Time.GetUtcNow(), isHeard) is { } proposal)
            {
                await ProposeAsync(proposal);
            }

            member.Activated();
        }
        catch (PeerException refused)
        {
            await machines.RefuseAsync(member, refused.Message);
        }
    }

    /// <summary>As the governor: lost votes go, then the set becomes the wanted one.</summary>
    private async Task ChooseVotersAsync()
    {
        string[] lost = [.. voters.Where(voter => members.FirstOrDefault(member => member.Address == AddressOf(voter)) is { } there && there.Identity.Raft?.ToString() != voter)];
        voters = voters.RemoveRange(lost);
        for (int changes = 0; changes < 8 && VoterChoice.Next(Model, [.. voters.Select(AddressOf)], row => members.Any(member => member.Uuid == row.Uuid && member.Address == Model.AddressOf(row))) is { } wanted; changes++)
        {
            IEnumerable<string> added = wanted.Except(voters.Select(AddressOf)).Select(address => members.First(member => member.Address == address).Vote(image));
            voters = [.. voters.Where(voter => wanted.Contains(AddressOf(voter))), .. added];
        }

        foreach (DiskInstance removed in members.Where(member => member.Identity.Raft is { } vote && !voters.Contains(vote.ToString())))
        {
            removed.GiveUpVote();
        }

        await TellAsync();
    }

    /// <summary>The catalog's word that an instance goes on with the rows that it has, although it may have acknowledged more.</summary>
    public async Task GoOnAsync(DiskInstance member)
    {
        await ProposeAsync(ReplicasetRecovery.Propose(Model, member.Self, member.Sight(null).Position!.Value.Lsn, hasStrays: false));
        if (member.OldRows is not null)
        {
            await member.TrustRowsAsync();
        }
    }

    private async Task RuleAsync(ReplicasetRow replicaset)
    {
        if (!Model.HoldsRows(replicaset.Name) && members.FirstOrDefault(member => member is { IsActive: true, OldRows: not null } && member.Self.ReplicasetName == replicaset.Name) is { } rowless
            && Model.Reigns.TryGetValue(replicaset.Name, out ReignRow? own) && own.InSync.All(name => name == rowless.Self.Name))
        {
            await GoOnAsync(rowless); // nothing can be missing
        }

        DiskInstance[] ready = [.. Ready(replicaset.Name)];
        if (PrimaryOf(replicaset.Name) is null)
        {
            DiskInstance[] heirs = Model.Reigns.TryGetValue(replicaset.Name, out ReignRow? old)
                ? [.. ready.Where(member => old.InSync.Contains(member.Self.Name))]
                : [.. ready.Where(member => replicaset.CurrentMaster == member.Self.Name)];
            if (heirs.MaxBy(PositionOf) is not { } best)
            {
                return;
            }

            long term = Math.Max(old?.Term ?? 0, PositionOf(best).Term) + 1;
            await ProposeAsync(PutReign(new ReignRow(replicaset.Name, term, (old?.Epoch ?? 0) + 1, best.Self.Name, [.. heirs.Select(heir => heir.Self.Name)]), best));
            await best.Rows!.WaitDurableAsync(best.Rows.BeginReign(term).Number, CancellationToken.None);
        }

        DiskInstance primary = PrimaryOf(replicaset.Name)!;
        foreach (DiskInstance member in members.Where(member => member != primary && member.IsActive && member.Self.ReplicasetName == replicaset.Name))
        {
            await FollowAsync(member, primary);
        }
    }

    private async Task FollowAsync(DiskInstance member, DiskInstance primary)
    {
        if (member.Rows is null || !IsPrefix(member.Rows, primary.Rows!) || primary.Rows!.OldestLogLsn() > member.Rows.LogLsn)
        {
            await member.ReplaceRowsAsync(primary);
        }

        await ShipAsync(primary.Rows!, member.Rows!);
        ReignRow reign = Model.Reigns[primary.Self.ReplicasetName];
        if (!reign.InSync.Contains(member.Self.Name))
        {
            await ProposeAsync(new ProposalBuilder(Model).Put(reign with { Epoch = reign.Epoch + 1, InSync = reign.InSync.Add(member.Self.Name) }));
        }
    }

    private ProposalBuilder PutReign(ReignRow reign, DiskInstance primary)
    {
        ReplicasetRow replicaset = Model.Replicasets[reign.Replicaset];
        return new ProposalBuilder(Model).Put(reign)
            .Put(primary.Self with { SyncIncarnation = primary.Self.TargetState.Incarnation, CurrentState = primary.Self.TargetState })
            .Put(replicaset with { CurrentMaster = reign.Primary, TargetMaster = reign.Primary, PromotionPosition = PositionOf(primary).Lsn, State = ReplicasetState.Ready });
    }

    private static ReplicaPosition PositionOf(DiskInstance member) => new(member.Rows!.Reigns().LastOrDefault().Term, member.Rows.LogLsn);

    /// <summary>All that a log has is in the primary's.</summary>
    private static bool IsPrefix(Database log, Database primary)
    {
        IReadOnlyList<Picodata.Storage.ReignRow> here = log.Reigns(), there = primary.Reigns();
        long next = there.Count > here.Count ? there[here.Count].StartLsn : primary.LogLsn + 1;
        return log.LogLsn > 0 && here.SequenceEqual(there.Take(here.Count)) && log.LogLsn < next;
    }

    private static string AddressOf(string voter) => voter.Split('#')[0];

    private IEnumerable<DiskInstance> Ready(string replicaset) => members.Where(member => member is { IsActive: true, Rows: not null } && member.Self.ReplicasetName == replicaset);

    /// <summary>The primary by the present reign, in the process that the reign was given to.</summary>
    private DiskInstance? PrimaryOf(string replicaset) =>
        Model.Reigns.TryGetValue(replicaset, out ReignRow? reign)
            ? Ready(replicaset).FirstOrDefault(member => member.Self.Name == reign.Primary && member.Self.SyncIncarnation == member.Self.TargetState.Incarnation) : null;

    private async Task ProposeAsync(ProposalBuilder rows)
    {
        image = new CatalogEffect(image.Index + 1, 1, rows.Build(machines.NewUuid()).Changes).ApplyTo(image);
        await TellAsync();
    }

    private async Task TellAsync()
    {
        foreach (DiskInstance member in members)
        {
            await member.TakeAsync(image, voters);
        }
    }
}
