using System.Text.Json;
using Picodata.Cluster;
using Picodata.Replication;

namespace Picodata.Server;

/// <summary>Makes the picture from the catalog and from what the members have answered. Pure.</summary>
internal sealed class PictureDrawing
{
    private readonly ClusterModel model;
    private readonly IReadOnlyDictionary<string, MemberLook?> looks;
    private readonly HashSet<string> answering;
    private readonly string[] voters;
    private readonly string? leader;
    private readonly int votersUp;

    /// <param name="looks">As <see cref="MemberLooks.AskAsync"/> gives them.</param>
    /// <param name="knownVoters">iproto addresses of the voters as this instance knows them; the leader's word goes before.</param>
    public PictureDrawing(ClusterModel model, IReadOnlyDictionary<string, MemberLook?> looks, IReadOnlyCollection<string> knownVoters)
    {
        this.model = model;
        this.looks = looks;
        InstanceRow[] members = [.. model.Instances.Values.Where(row => !row.IsExpelled)];

        // a deposed leader may not know it yet, and hears fewer
        (string? leading, MemberLook? look) = looks.Where(pair => pair.Value?.Leads is not null).OrderByDescending(pair => pair.Value!.Leads!.Hears.Length).FirstOrDefault();
        answering = [.. looks.Keys, .. look?.Leads!.Hears ?? []];
        HashSet<string?> voteless = [.. members.Where(row => LookOf(row.Name) is { HasVote: false }).Select(row => model.AddressOf(row))];
        voters = look?.Leads!.Voters ?? [.. knownVoters.Select(voter => voteless.Contains(voter) ? "" : voter)];
        votersUp = members.Count(row => answering.Contains(row.Name) && IsVoter(row));
        leader = HasMajority ? leading : null;
    }

    /// <summary>iproto address of the leader that this instance knows. It counts when that one answers and tells nothing, as those of earlier releases do.</summary>
    public string? KnownLeader { get; init; }

    private bool HasMajority => votersUp > voters.Length / 2;

    public ClusterPicture Draw(string self, DateTimeOffset now)
    {
        IEnumerable<LossPicture> losses = Survival.Judge(model, voters, IsUp, NeedsCopy)
            .Select(verdict => new LossPicture(verdict.Loss.Label, verdict.Loss.Value, [.. verdict.LostReplicasets], [.. verdict.ShortenedReplicasets], verdict.LosesMajority));
        string? taciturn = looks.Where(pair => HasMajority && pair.Value is null).Select(pair => pair.Key)
            .FirstOrDefault(name => model.Instances.GetValueOrDefault(name) is { } row && model.AddressOf(row) == KnownLeader);
        return new ClusterPicture(
            model.ClusterName, model.ClusterUuid, self, now, leader ?? taciturn, voters.Length, votersUp, model.DataReplicaset,
            [.. model.Tiers.Values.OrderBy(tier => tier.Name != model.HomeTier).Select(Draw)], [.. losses], [.. PartnerAdvice.For(model).Select(advice => advice.Text)]);
    }

    private MemberLook? LookOf(string name) => looks.GetValueOrDefault(name);

    private bool IsVoter(InstanceRow row) => model.AddressOf(row) is { } address && voters.Contains(address);

    private bool IsUp(InstanceRow row) => answering.Contains(row.Name) && row.TargetState.Variant == StateVariant.Online;

    private bool NeedsCopy(InstanceRow row) => LookOf(row.Name) is { Role: ReplicationRole.NeedsCopy };

    private TierPicture Draw(TierRow tier)
    {
        TierOptions options = model.OptionsOf(tier.Name);
        IEnumerable<ReplicasetRow> replicasets = model.Replicasets.Values.Where(row => row.Tier == tier.Name && row.State != ReplicasetState.Expelled).OrderBy(row => row.Name.Length);
        return new TierPicture(tier.Name, tier.ReplicationFactor, tier.BucketCount, tier.CanVote, options.IsAsync, options.MinInSync, options.Survive, [.. replicasets.Select(row => Draw(row, options))]);
    }

    private ReplicasetPicture Draw(ReplicasetRow replicaset, TierOptions options)
    {
        ReignRow? reign = model.Reigns.GetValueOrDefault(replicaset.Name);
        InstancePicture[] members = [.. model.MembersOf(replicaset.Name).Select(row => Draw(row, reign))];
        int copies = members.Count(member => member is { IsUp: true, Role: MemberRole.Primary or MemberRole.InSync });
        ReplicasetService service = reign is null ? ReplicasetService.Starting
            : copies == 0 ? ReplicasetService.Lost
            : !Rules(members.FirstOrDefault(member => member.Role == MemberRole.Primary)) ? HasMajority ? ReplicasetService.Failover : ReplicasetService.Stopped
            : reign.InSync.Count < options.MinInSync || LookOf(reign.Primary) is { TakesWrites: false } ? ReplicasetService.ReadOnly
            : ReplicasetService.Serving;
        return new ReplicasetPicture(
            replicaset.Name, replicaset.Uuid, JsonNamingPolicy.KebabCaseLower.ConvertName(replicaset.State.ToString()), service, model.HoldsRows(replicaset.Name), reign?.Primary, copies, ShareOf(replicaset), members);
    }

    /// <summary>With a majority a lease that has run out comes again in a moment, and is not worth a word.</summary>
    private bool Rules(InstancePicture? primary) => primary is { IsUp: true }
        && (LookOf(primary.Name) is { } look ? look.Role == ReplicationRole.Primary && (HasMajority || look.MayAnswer) : HasMajority);

    private BucketShare ShareOf(ReplicasetRow replicaset)
    {
        (long here, long coming, long leaving) = ClusterStatus.BucketsOf(model, replicaset);
        return new BucketShare(here, coming, leaving);
    }

    private InstancePicture Draw(InstanceRow row, ReignRow? reign)
    {
        MemberLook? look = LookOf(row.Name);
        MemberRole role = NeedsCopy(row) ? MemberRole.Copying
            : reign?.Primary == row.Name ? MemberRole.Primary
            : reign?.InSync.Contains(row.Name) == true ? MemberRole.InSync
            : MemberRole.Behind;
        ReplicaLag? lag = reign is null ? null : LookOf(reign.Primary)?.Replicas.FirstOrDefault(replica => replica.Name == row.Name);
        return new InstancePicture(
            row.Name, row.Uuid, row.RaftId, row.FailureDomain.Labels, row.PicodataVersion, row.CurrentState.Variant.ToString(), row.TargetState.Variant.ToString(), answering.Contains(row.Name), IsUp(row),
            role, IsVoter(row), look?.Lsn, lag, look?.Figures, look?.Trouble, model.AddressOf(row) ?? "", model.AddressOf(row, "pgproto") ?? "", model.AddressOf(row, "http") ?? "",
            look?.Scrubs ?? []);
    }
}
