using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Picodata.Replication;
using Picodata.Storage.Files;

namespace Picodata.Cluster;

/// <summary>
/// A catalog image as typed rows: what everybody decides from. Immutable, cheap enough to be made for every image.
///
/// T1 A decision is made from one model and proposed with expectations on the rows that it was made from (<see cref="ProposalBuilder"/>).
/// T2 Whatever changes who belongs where (joins, expels, tiers) also rewrites the property <c>topology_version</c> on the version that
///    was read, so that two such decisions never both hold (numbers of instances stay unique, a place is given once).
/// </summary>
public sealed class ClusterModel
{
    /// <summary>Keys of <c>_pico_property</c> that this room keeps.</summary>
    public const string TopologyVersion = "topology_version", ClusterNameKey = "cluster_name", ClusterUuidKey = "cluster_uuid", ClusterVersionKey = "cluster_version";

    /// <summary>
    /// Key of <c>_pico_property</c>: name of the home, the replicaset that holds all rows but those that were moved to others (<see cref="HoldsRows"/>): the founder's, fixed when the
    /// cluster began. Rows are there before any replicaset is ready, so it must not depend on who becomes ready first.
    /// </summary>
    public const string DataReplicasetKey = "data_replicaset";

    /// <summary>Key of <c>_pico_property</c>: the parameter of ALTER SYSTEM of the same name, once it was changed.</summary>
    public const string AutoOfflineKey = "governor_auto_offline_timeout";

    /// <summary>Key of <c>_pico_property</c>: <see cref="RoundTrip"/> in milliseconds.</summary>
    public const string RoundTripKey = "round_trip";

    /// <summary>Key of <c>_pico_property</c>: the parameter of ALTER SYSTEM of the same name, 1 or 0, once it was changed.</summary>
    public const string RebalancerKey = "rebalancer_enabled";

    private const string TierOptionsPrefix = "tier:", RowsPrefix = "rows_at:", TablesPrefix = "tables_in:", PlacedPrefix = "placed_at:";

    /// <summary>A view is made once for each image, and goes with it: heartbeats ask many times.</summary>
    private static readonly ConditionalWeakTable<CatalogImage, ClusterModel> Views = [];

    private readonly TypedTable<PeerAddressRow> addresses;
    private readonly Lazy<ImmutableArray<BucketRow>> buckets;
    private readonly Lazy<ILookup<string, InstanceRow>> members;
    private readonly Lazy<HashSet<string>> holders;

    private ClusterModel(CatalogImage image)
    {
        Image = image;
        Instances = new(image, CatalogTables.Instance, RowCodec.DecodeInstance);
        Replicasets = new(image, CatalogTables.Replicaset, RowCodec.DecodeReplicaset);
        Tiers = new(image, CatalogTables.Tier, RowCodec.DecodeTier);
        Reigns = new(image, CatalogTables.Reign, RowCodec.DecodeReign);
        addresses = new(image, CatalogTables.PeerAddress, RowCodec.DecodePeerAddress);
        buckets = new(() => [.. new TypedTable<BucketRow>(image, CatalogTables.Bucket, RowCodec.DecodeBucket).Values.OrderBy(row => row.Tier, StringComparer.Ordinal).ThenBy(row => row.Start)]);
        members = new(() => Instances.Values.Where(row => !row.IsExpelled).ToLookup(row => row.ReplicasetName, StringComparer.Ordinal));
        holders = new(() => Buckets.Where(row => HasTables(row.Tier)).SelectMany(row => new[] { row.CurrentReplicaset, row.Owner }).ToHashSet(StringComparer.Ordinal));
    }

    /// <summary>The image that this is a view of.</summary>
    public CatalogImage Image { get; }

    /// <summary>By name, expelled ones too.</summary>
    public TypedTable<InstanceRow> Instances { get; }

    /// <summary>By name, expelled ones too.</summary>
    public TypedTable<ReplicasetRow> Replicasets { get; }

    public TypedTable<TierRow> Tiers { get; }

    /// <summary>By name of the replicaset; a replicaset that never had a primary that was up has none.</summary>
    public TypedTable<ReignRow> Reigns { get; }

    public IReadOnlyList<PeerAddressRow> Addresses => addresses.Values;

    /// <summary>By tier, then first bucket.</summary>
    public ImmutableArray<BucketRow> Buckets => buckets.Value;

    /// <summary>Name of the cluster, or empty when the catalog is.</summary>
    public string ClusterName => TextProperty(ClusterNameKey) ?? "";

    /// <summary>Name of the home (<see cref="DataReplicasetKey"/>), or null when the catalog is empty.</summary>
    public string? DataReplicaset => TextProperty(DataReplicasetKey);

    /// <summary>Tier of the home, or null when the catalog is empty.</summary>
    public string? HomeTier => DataReplicaset is { } home && Replicasets.TryGetValue(home, out ReplicasetRow? row) ? row.Tier : null;

    /// <summary>UUID of the cluster; empty when the catalog is.</summary>
    public Guid ClusterUuid => Guid.TryParse(TextProperty(ClusterUuidKey), out Guid uuid) ? uuid : Guid.Empty;

    /// <summary>How long a message between two instances and its answer may be on the way; fixed when the cluster began, all limits have room for it.</summary>
    public TimeSpan RoundTrip => TimeSpan.FromMilliseconds(NumberProperty(RoundTripKey) ?? 0);

    /// <summary>The view of an image. Rows that cannot be read are <see cref="InvalidDataException"/> with table and key, when they are asked for.</summary>
    public static ClusterModel From(CatalogImage image) => Views.GetValue(image, static found => new ClusterModel(found));

    /// <summary>Members of a replicaset that are not expelled, by name.</summary>
    public IEnumerable<InstanceRow> MembersOf(string replicaset) => members.Value[replicaset];

    public InstanceRow? FindInstance(Guid uuid) => Instances.Values.FirstOrDefault(row => row.Uuid == uuid);

    /// <summary>What a tier has beyond Picodata's columns.</summary>
    public TierOptions OptionsOf(string tier) =>
        Property(TierOptionsPrefix + tier) is { } value ? RowCodec.DecodeTierOptions(value) : TierOptions.Default;

    /// <summary>Address of a kind (<c>iproto</c>, <c>pgproto</c>, <c>http</c>), or null when the instance announced none.</summary>
    public string? AddressOf(InstanceRow instance, string kind = "iproto") => addresses.GetValueOrDefault(RowCodec.KeyOf(new PeerAddressRow(instance.RaftId, "", kind)))?.Address;

    /// <summary>The MessagePack value of a property, or null.</summary>
    public byte[]? Property(string key) => Image.Find(CatalogTables.Property, key) is { } row ? RowCodec.DecodeProperty(row.Tuple.Span) : null;

    /// <summary>The version of the oldest member, but not below the founder's: it rises when all instances have been exchanged. Null in an empty catalog.</summary>
    public string? ClusterVersion => TextProperty(ClusterVersionKey) is { } founder
        ? new[] { founder, Instances.Values.Where(row => !row.IsExpelled).Select(row => row.PicodataVersion).MinBy(JoinRules.NumberOf) ?? founder }.MaxBy(JoinRules.NumberOf)
        : null;

    /// <summary>A property that is text; null when it is missing or something else.</summary>
    public string? TextProperty(string key)
    {
        if (Property(key) is not { } value)
        {
            return null;
        }

        var reader = new MsgPackReader(value);
        return reader.PeekKind() == MsgPackKind.String ? reader.ReadString() : null;
    }

    /// <summary>A property that is a number; null when it is missing or something else.</summary>
    public double? NumberProperty(string key)
    {
        if (Property(key) is not { } value)
        {
            return null;
        }

        var reader = new MsgPackReader(value);
        return reader.TryReadInt64(out long whole) ? whole : reader.TryReadDouble(out double real) ? real : null;
    }

    /// <summary>How long nothing may be heard of an instance before it counts as Offline: as ALTER SYSTEM has set it, else as given.</summary>
    public TimeSpan AutoOffline(TimeSpan standard) => NumberProperty(AutoOfflineKey) is { } seconds ? TimeSpan.FromSeconds(seconds) : standard;

    /// <summary>
    /// The catalog's word about a replicaset for the data path, or null when it has no reign yet. Epochs, terms and members as of this model.
    /// </summary>
    public Reign? ReignOf(string replicaset)
    {
        if (!Reigns.TryGetValue(replicaset, out ReignRow? row))
        {
            return null;
        }

        ImmutableArray<ReplicaMember> members = [.. MembersOf(replicaset).Select(member => new ReplicaMember(member.Name, member.Uuid, AddressOf(member) ?? "", member.TargetState.Variant != StateVariant.Online))];
        int minInSync = Replicasets.TryGetValue(replicaset, out ReplicasetRow? owner) ? OptionsOf(owner.Tier).MinInSync : TierOptions.Default.MinInSync;
        return new Reign(row.Term, row.Epoch, row.Primary, row.InSync, members) { MinInSync = minInSync };
    }

    /// <summary>
    /// True when the process of <paramref name="instance"/> that was activated with <paramref name="incarnation"/> may act on the present reign of its
    /// replicaset. False for a primary whose reign was given to an earlier process of the same instance (invariant R8: it may have lost
    /// what was not synced): it waits for the governor, which gives a new term. Replicas may always act.
    /// </summary>
    public bool MayFollowReign(string instance, long incarnation) =>
        Instances.TryGetValue(instance, out InstanceRow? row)
        && Reigns.TryGetValue(row.ReplicasetName, out ReignRow? reign)
        && (reign.Primary != instance || row.SyncIncarnation == incarnation);

    /// <summary>Buckets are being spread over replicasets by weight; else they stay where they are.</summary>
    public bool Rebalances => NumberProperty(RebalancerKey) is > 0;

    /// <summary>True when a tier may have tables: that of the home, and others as long as the home's primary says so, who asks before it makes the first (<see cref="BucketAssignment"/>, A5).</summary>
    public bool HasTables(string tier) => HomeTier is not { } home || tier == home || Property(TablesKey(tier)) is not null;

    /// <summary>
    /// True when the replicaset may hold rows that are nowhere else: it is the home, owns buckets of a tier that has tables, or did and it is not known yet that all have gone
    /// (<see cref="BucketAssignment"/>, A4).
    /// </summary>
    public bool HoldsRows(string replicaset) =>
        replicaset == DataReplicaset || Property(RowsKey(replicaset)) is not null || holders.Value.Contains(replicaset);

    /// <summary>True while tables may be placed at a replicaset other than the home (<see cref="PlacementRules"/>).</summary>
    public bool HasPlacedTables(string replicaset) =>
        Property(PlacedKey(replicaset)) is not null && Property(RowsKey(replicaset)) is not null;

    /// <summary>Replicasets besides the home that may hold rows, by name; what a rescue has given up does not count.</summary>
    public IEnumerable<string> OtherHolders => Replicasets.Values.Where(row => row.State != ReplicasetState.Expelled && row.Name != DataReplicaset && HoldsRows(row.Name)).Select(row => row.Name);

    /// <summary>The process that an instance was last activated in, and the boot counter of its directory then; empty when it never told.</summary>
    public (Guid Process, long BootCounter) ProcessOf(Guid instance)
    {
        if (Property(ProcessKey(instance)) is not { } value)
        {
            return default;
        }

        var reader = new MsgPackReader(value);
        reader.ReadArrayHead();
        return (Guid.Parse(reader.ReadString()), reader.ReadInt64());
    }

    internal static string ProcessKey(Guid instance) => $"process:{instance:D}";

    /// <summary>Key of <c>_pico_property</c> that is there while a replicaset other than the home may hold rows.</summary>
    internal static string RowsKey(string replicaset) => RowsPrefix + replicaset;

    /// <summary>Key of <c>_pico_property</c> that is there while a tier other than the home's may have tables.</summary>
    internal static string TablesKey(string tier) => TablesPrefix + tier;

    /// <summary>Key of <c>_pico_property</c> that is there while tables may be placed at a replicaset other than the home.</summary>
    internal static string PlacedKey(string replicaset) => PlacedPrefix + replicaset;

    /// <summary>Key of <c>_pico_property</c> that is there while a replicaset may have old rows of buckets that have left it.</summary>
    internal static string StraysKey(string replicaset) => $"strays_at:{replicaset}";

    internal static string TierOptionsKey(string tier) => TierOptionsPrefix + tier;
}
