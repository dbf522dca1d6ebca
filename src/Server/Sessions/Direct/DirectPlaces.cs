using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Sharding;
using Picodata.Sql;

namespace Picodata.Server;

/// <summary>Where direct statements go, by the catalog. That may be out of date, so each owner checks. Thread-safe.</summary>
internal sealed class DirectPlaces(InstanceContext here, Membership member, SqlInRole sql) : IDirectPlaces
{
    /// <summary>A statement waits no longer for a stream, and one that could not be opened is not tried again sooner.</summary>
    private static readonly TimeSpan DialPatience = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<string, (Task<DirectLine?> Line, long DialledAt)> lines = new(StringComparer.Ordinal);
    private readonly MapCopies maps = new();
    private volatile Owners? owners;

    public bool MaySpread => Now?.MaySpread == true;

    public bool IsSpread => Now is { Tiers.Count: > 0 } or { Placed.Count: > 0 };

    public DirectOwner? Nearest => Now!.Nearest;

    public DirectOwner? Home => Now!.Home;

    public TimeSpan BlockTime => SpreadRows.FailoverTimeOf(member) / 10;

    public TimeProvider Time => here.Time;

    public DirectSessions? Sessions => sql.Direct;

    public bool IsTrusted => here.Gate.IsOpen;

    public IDirectRows? OwnRows => (sql.Beside is Coordination home ? home.Rows.Service : sql.Beside as BranchService)?.Direct;

    public INotificationCourier Courier { get; } = new NotificationCalls(here, member, sql);

    public IDirectRows? ReplicaRows => sql.Beside as ReplicaRows;

    /// <summary>Null before the instance has a catalog.</summary>
    private Owners? Now => member.CatalogIfOpen?.Image is not { } image ? null : owners is { } known && ReferenceEquals(known.Image, image) ? known : owners = Look(image);

    public DirectOwner? OwnerOf(SpreadTable table, int bucket, KeyFinder finder) =>
        Now!.Tiers.GetValueOrDefault(table.Tier)?.Of(bucket) switch
        {
            { IsMoving: true } => maps.OwnerOf(finder.Database, table, bucket) is { } replicaset ? Find(replicaset) : null,
            var settled => settled?.Owner,
        };

    public DirectOwner? CoordinatorOf(string tier, bool prefersHome) => Now!.Tiers.GetValueOrDefault(tier)?.CoordinatorOf(prefersHome);

    public DirectOwner? PrimaryOf(string replicaset) => Now!.Placed.GetValueOrDefault(replicaset);

    public DirectOwner? Find(string replicaset) => Now!.All.GetValueOrDefault(replicaset);

    public DirectOwner? ReplicaOf(SpreadTable table, int bucket, Reader reader) => Now!.Replicas.Find(table, bucket, reader);

    public ValueTask<DirectReply> SendAsync(string owner, DirectRequest request) =>
        lines.GetValueOrDefault(owner).Line is { IsCompletedSuccessfully: true, Result: { IsOpen: true } line }
            ? line.SendAsync(request)
            : DialAndSendAsync(owner, request);

    private Owners Look(CatalogImage image)
    {
        ClusterModel model = ClusterModel.From(image);
        var primaries = model.Replicasets.Keys.Select(Locate).OfType<DirectOwner>()
            .ToDictionary(owner => owner.Replicaset, StringComparer.Ordinal);
        bool maySpread = model.Instances.Values.Any(row => !row.IsExpelled && row.ReplicasetName != model.DataReplicaset);
        var placed = primaries.Where(primary => !primary.Value.IsHome && model.HasPlacedTables(primary.Key))
            .ToDictionary(StringComparer.Ordinal);
        InstanceRow? self = member.SelfIfKnown;
        DirectOwner? nearest = self is null ? null : primaries.GetValueOrDefault(self.ReplicasetName);

        // A home of 0.2.0 could not take a block's savepoints and settings over.
        bool isUpgraded = Membership.AllKnow(model, ClusterFeature.ClusterRestores);
        var tiers = model.Buckets.GroupBy(row => row.Tier).Where(rows => isUpgraded && model.Tiers.ContainsKey(rows.Key))
            .Select(rows => KeyValuePair.Create(rows.Key, new TierOwners(model.Tiers[rows.Key], rows, primaries, nearest)))
            .Where(tier => tier.Value.IsSpread).ToDictionary(StringComparer.Ordinal);
        return new Owners(image, maySpread, primaries, tiers, placed, nearest, new(model, self));

        DirectOwner? Locate(string replicaset) =>
            model.ReignOf(replicaset) is { } reign
            && model.Instances.TryGetValue(reign.Primary, out InstanceRow? primary)
            && (primary.Name == member.SelfIfKnown?.Name ? "" : model.AddressOf(primary)) is { } address
                ? new DirectOwner(replicaset, address) { IsHome = replicaset == model.DataReplicaset }
                : null;
    }

    private async ValueTask<DirectReply> DialAndSendAsync(string owner, DirectRequest request)
    {
        Task<DirectLine?>? dialled;
        long dialledAt;
        lock (lines)
        {
            (dialled, dialledAt) = lines.GetValueOrDefault(owner);
            if (dialled is null || (dialled is { IsCompleted: true, Result: not { IsOpen: true } } && here.Time.GetElapsedTime(dialledAt) >= DialPatience))
            {
                (dialled, dialledAt) = lines[owner] = (DialAsync(owner), here.Time.GetTimestamp());
            }
        }

        if (DialPatience - here.Time.GetElapsedTime(dialledAt) is { Ticks: > 0 } left)
        {
            await ((Task)dialled.WaitAsync(left, here.Time)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return dialled is { IsCompleted: true, Result: { } line } ? await line.SendAsync(request) : default;
    }

    /// <summary>Null when the owner cannot be reached, or is of an older version.</summary>
    private async Task<DirectLine?> DialAsync(string owner)
    {
        await PoolThread.Anew;
        try
        {
            using var limit = new CancellationTokenSource(here.Network.Patience, here.Time);
            Stream stream = await here.Network.OpenAsync(owner, StreamServices.Direct, DirectFrames.Opening, limit.Token);
            return new DirectLine(stream, () => !here.Ending.IsCancellationRequested && Now!.Include(owner), here.Time);
        }
        catch (Exception failed)
        {
            bool isExpected = failed is PeerException or OperationCanceledException;
            here.Log.Log(
                isExpected ? LogLevel.Debug : LogLevel.Error, isExpected ? null : failed,
                "statements for {Owner} go through the home for now: {Reason}", owner, failed.Message);
            return null;
        }
    }

    /// <param name="All">For each replicaset, what <see cref="Find"/> gives.</param>
    /// <param name="Tiers">Those with buckets at other replicasets than the home.</param>
    /// <param name="Placed">For each replicaset with placed tables, what <see cref="PrimaryOf"/> gives.</param>
    private sealed record Owners(
        CatalogImage Image, bool MaySpread, Dictionary<string, DirectOwner> All, Dictionary<string, TierOwners> Tiers,
        Dictionary<string, DirectOwner> Placed, DirectOwner? Nearest, ReplicaChoice Replicas)
    {
        public DirectOwner? Home { get; } = All.Values.FirstOrDefault(primary => primary.IsHome);

        public bool Include(string address) => Replicas.Includes(address) || All.Values.Any(known => known.Address == address);
    }
}
