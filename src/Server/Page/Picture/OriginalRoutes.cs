using System.Text.Json;
using Picodata.Cluster;
using Picodata.Core;

namespace Picodata.Server;

/// <summary>Answers the routes that Picodata has, mostly from the picture.</summary>
internal sealed class OriginalRoutes(
    InstanceContext here, Membership member, PictureSource pictures, OwnLook own, ClusterFacts facts, Func<Sql.PluginState> plugins)
{
    private static readonly TimeSpan SettingsLimit = TimeSpan.FromSeconds(3);

    public async Task<TierAnswer[]> TiersAsync(CancellationToken cancel)
    {
        ClusterPicture picture = await pictures.GetAsync(cancel);
        return [.. picture.Tiers.Select(tier => Describe(tier, picture.Leader))];
    }

    public async Task<TierMemoryAnswer[]> MemoryAsync(CancellationToken cancel) =>
    [
        .. (await TiersAsync(cancel)).Select(tier =>
            new TierMemoryAnswer(tier.Name, tier.Memory.Usable, tier.Memory.Used, [.. tier.Replicasets.Select(one => new ReplicasetMemoryAnswer(one.Name, one.Memory.Usable, one.Memory.Used))])),
    ];

    public async Task<ClusterAnswer> ClusterAsync(CancellationToken cancel)
    {
        ReplicasetAnswer[] replicasets = [.. (await TiersAsync(cancel)).SelectMany(tier => tier.Replicasets)];
        int all = replicasets.Sum(one => one.InstanceCount), online = replicasets.SelectMany(one => one.Instances).Count(instance => instance.CurrentState == nameof(StateVariant.Online));
        MemoryAnswer memory = Sum(replicasets);
        ClusterModel model = member.Model;
        string[] enabled =
            [.. plugins().Plugins.Where(plugin => plugin.IsEnabled).Select(plugin => $"{plugin.Id.Name} {plugin.Id.Version}")];
        return new ClusterAnswer(memory.Usage(), model.ClusterName, model.ClusterVersion ?? "", ProgramVersion.Text, replicasets.Length, all - online, memory, online, enabled);
    }

    /// <summary>404 for an unknown UUID, 503 when that instance does not answer.</summary>
    /// <param name="showsPaths">They are for admin, as <c>pico_instance_dir</c> is.</param>
    public async Task<InstanceAnswer> InstanceAsync(string uuid, bool showsPaths, CancellationToken cancel)
    {
        if (!Guid.TryParse(uuid, out Guid wanted) || member.Model.FindInstance(wanted) is not { IsExpelled: false } row)
        {
            throw HttpRefusal.NotFound($"instance with uuid '{uuid}' not found");
        }

        MemberSettings settings = await AskSettingsAsync(row, cancel);
        if (!showsPaths)
        {
            settings = new MemberSettings("", "", "", "", null, settings.Log with { Destination = null }, settings.Memtx);
        }

        InstancePicture[] members = [.. (await pictures.GetAsync(cancel)).Tiers.SelectMany(tier => tier.Replicasets).Where(one => one.Name == row.ReplicasetName).SelectMany(one => one.Instances)];
        InstancePicture? self = members.FirstOrDefault(one => one.Uuid == row.Uuid);
        return new InstanceAnswer(
            row.Uuid, row.Name, row.RaftId, row.ReplicasetName, row.ReplicasetUuid, row.CurrentState.Variant.ToString(), row.TargetState.Variant.ToString(), row.Tier, row.PicodataVersion,
            settings.InstanceDir, settings.BackupDir, settings.AdminSocket, settings.ShareDir, settings.Audit, settings.Log, settings.Memtx, members.ToDictionary(one => one.RaftId, one => Link(self, one)));
    }

    /// <summary>What <c>pico_instance_health_status</c> says of this instance, and the fields that Picodata's route has beyond.</summary>
    public HealthAnswer Health(CancellationToken cancel)
    {
        HealthAnswer known = JsonSerializer.Deserialize<HealthAnswer>(facts.Health(facts.Find(facts.Self)!, cancel), JsonSerializerOptions.Web)!;
        (ClusterModel model, InstanceRow self) = (member.Model, member.Self);
        (long buckets, long coming, long leaving) = ClusterStatus.BucketsOf(model, model.Replicasets[self.ReplicasetName]);
        long index = model.Image.Index;
        return known with
        {
            TargetStateReason = self.TargetStateReason,
            TargetStateChangeTime = self.TargetStateChangeTime is { } changed ? DateTimeOffset.FromUnixTimeSeconds(changed.Seconds) : null,
            Raft = new RaftAnswer(member.Catalog.IsLeader ? "Leader" : "Follower", known.Raft.Term, known.Raft.LeaderId ?? 0, known.Raft.LeaderName ?? "", index, index, 0, index),
            Buckets = new BucketsAnswer(buckets - leaving, 0, leaving, coming, 0, model.Tiers[self.Tier].BucketCount),
        };
    }

    private static MemoryAnswer Sum(ReplicasetAnswer[] replicasets) => new(replicasets.Sum(one => one.Memory.Usable), replicasets.Sum(one => one.Memory.Used));

    private TierAnswer Describe(TierPicture tier, string? leader)
    {
        ReplicasetAnswer[] replicasets = [.. tier.Replicasets.Select(one => Describe(one, leader))];
        MemoryAnswer memory = Sum(replicasets);
        string[] services = [.. plugins().ServicesOf(tier.Name).Select(service => service.Name)];
        return new TierAnswer(replicasets, replicasets.Length, tier.ReplicationFactor, tier.BucketCount, replicasets.Sum(one => one.InstanceCount), tier.CanVote, tier.Name, services, memory, memory.Usage());
    }

    private static ReplicasetAnswer Describe(ReplicasetPicture replicaset, string? leader)
    {
        InstancePicture? primary = replicaset.Instances.FirstOrDefault(one => one.Name == replicaset.Primary) ?? replicaset.Instances.FirstOrDefault();
        var memory = new MemoryAnswer(primary?.Figures?.MemoryLimit ?? 0, primary?.Figures?.MemoryUsed ?? 0);
        IEnumerable<MemberAnswer> members = replicaset.Instances.Select(one => new MemberAnswer(
            one.Uuid, one.HttpAddress, one.Version, one.FailureDomain, one.Name == replicaset.Primary, one.IsVoter, one.Name == leader, one.CurrentState, one.TargetState, one.Name, one.BinaryAddress, one.PgAddress));
        return new ReplicasetAnswer(
            primary?.Version ?? "", primary?.CurrentState ?? nameof(StateVariant.Offline), replicaset.State, replicaset.Instances.Length, replicaset.Uuid, [.. members], memory.Usage(), memory, replicaset.Name);
    }

    private static ReplicationAnswer Link(InstancePicture? self, InstancePicture other)
    {
        StreamAnswer Stream(ReplicaLag? lag) => new(lag is { IsConnected: true } ? "follow" : "disconnected", lag?.Seconds ?? 0, other.BinaryAddress, lag?.Seconds ?? 0);
        bool isOther = self is not null && self.Uuid != other.Uuid;
        return new ReplicationAnswer(
            other.RaftId, other.Uuid, other.Lsn ?? 0, isOther && other.Role == MemberRole.Primary ? Stream(self!.Lag) : null, isOther && self!.Role == MemberRole.Primary ? Stream(other.Lag) : null);
    }

    private async Task<MemberSettings> AskSettingsAsync(InstanceRow row, CancellationToken cancel)
    {
        try
        {
            return row.Uuid == member.Self.Uuid ? own.Settings()
                : await PeerJson.CallAsync<bool, MemberSettings>(here.Network, member.Model.AddressOf(row) ?? "", OwnLook.SettingsProcedure, true, SettingsLimit, cancel);
        }
        catch (PeerException silent)
        {
            throw HttpRefusal.Unavailable($"instance {row.Name} did not return its settings: {silent.Message}");
        }
    }
}
