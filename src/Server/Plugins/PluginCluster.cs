using Picodata.Cluster;
using Picodata.Core;
using Picodata.PluginHost;
using Picodata.Plugins;

namespace Picodata.Server;

/// <summary>The catalog and the network, as the plugin host sees them. Thread-safe.</summary>
internal sealed class PluginCluster(InstanceContext here, Membership member) : IPluginCluster
{
    /// <summary>The second is Picodata's name.</summary>
    public const string StepProcedure = ".proc_plugin_step", CallProcedure = ".proc_rpc_dispatch";

    private volatile Listing? listing;

    public InstanceFacts Self => new()
    {
        Name = member.Self.Name,
        Uuid = member.Self.Uuid,
        Replicaset = member.Self.ReplicasetName,
        Tier = member.Self.Tier,
        ClusterUuid = member.Identity.ClusterUuid,
        ServerVersion = ProgramVersion.Text,
        IsPrimary = PrimaryOf(member.Model, member.Self.ReplicasetName) == member.Self.Name,
        IsClusterLeader = member.Catalog.IsLeader,
    };

    public IReadOnlyList<ClusterMember> Members => member.Model is var model && listing is { } known && known.Model == model
        ? known.Members
        : (listing = new Listing(model, [.. model.Instances.Values.Select(row => Describe(model, row))])).Members;

    public string? HomePrimary => member.Model is { DataReplicaset: { } home } model ? PrimaryOf(model, home) : null;

    public int? BucketCountOf(string tier) => member.Model.Tiers.GetValueOrDefault(tier)?.BucketCount;

    public string? ReplicasetOf(string tier, int bucket) =>
        member.Model.Buckets.FirstOrDefault(row => row.Tier == tier && row.Start <= bucket && bucket <= row.End)?.CurrentReplicaset;

    public Task WaitForChangeAsync(CancellationToken cancel) =>
        here.UntilAsync(here.Changes.Next, here.Time.UntilTick(InstanceRows.CalmInterval), cancel);

    public async Task<StepAnswer> AskAsync(string instance, Step step, TimeSpan limit, CancellationToken cancel) =>
        instance == member.Self.Name
            ? JsonMessage.Decode<StepAnswer>(
                await here.Services.CallAsync(StepProcedure, JsonMessage.Encode(step), cancel).AsTask().WaitAsync(cancel))
            : await JsonMessage.CallAsync<Step, StepAnswer>(here.Network, AddressOf(instance), StepProcedure, step, limit, cancel);

    public ValueTask<ReadOnlyMemory<byte>> CallAsync(string instance, ReadOnlyMemory<byte> call, CancellationToken cancel) =>
        here.Network.CallAsync(AddressOf(instance), CallProcedure, call, cancel);

    private static string? PrimaryOf(ClusterModel model, string replicaset) => model.Reigns.GetValueOrDefault(replicaset)?.Primary;

    /// <summary>An instance that is on its way to Online already runs its services.</summary>
    private static ClusterMember Describe(ClusterModel model, InstanceRow row) => new(
        row.Name, row.Tier, row.ReplicasetName, IsOnline: row.TargetState.Variant == StateVariant.Online,
        IsPrimary: PrimaryOf(model, row.ReplicasetName) == row.Name, row.IsExpelled);

    private string AddressOf(string instance) =>
        (member.Model is var model && model.Instances.TryGetValue(instance, out InstanceRow? row) ? model.AddressOf(row) : null)
            ?? throw new PeerException(PeerFailure.Unreachable, $"the address of {instance} is not known");

    private sealed record Listing(ClusterModel Model, ClusterMember[] Members);
}
