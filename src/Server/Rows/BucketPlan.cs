using System.Collections.Concurrent;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Sharding;

namespace Picodata.Server;

/// <summary>
/// The catalog's word about who should own which bucket, for the mover and for new tables, and the mover's word for the catalog. Lives for one reign of the home's primary: so a word of an earlier one that a
/// tier has no tables does not hold any more when this one makes some.
/// </summary>
/// <param name="look">What there is in the home's rows, as is acknowledged when it completes.</param>
/// <param name="holdTables">Keeps tables from being made and dropped; null when that takes long.</param>
internal sealed class BucketPlan(ICatalog catalog, Chance chance, Pulse changes, Func<CancellationToken, ValueTask<Holdings>> look, Func<CancellationToken, ValueTask<IDisposable?>> holdTables) : IBucketPlan
{
    /// <summary>The tiers and the replicasets that this reign has claimed.</summary>
    private readonly ConcurrentDictionary<string, bool> claimed = new(StringComparer.Ordinal), claimedAt = new(StringComparer.Ordinal);

    /// <summary>
    /// Rows of the home's tier go where the catalog wants them while an administrator lets them be spread. Those of other tiers are never left at home; where they are within their tier is changed under the same condition.
    /// </summary>
    public IReadOnlyDictionary<string, TierBuckets> Wanted
    {
        get
        {
            ClusterModel model = ClusterModel.From(catalog.Image);
            return model.Tiers.Values.Where(tier => model.Rebalances || tier.Name != model.HomeTier)
                .Select(tier => (tier.Name, Buckets: tier.Name == model.HomeTier ? Ranges(model.Buckets.Where(row => row.Tier == tier.Name)) : Ranges(BucketAssignment.PlacesIn(model, tier.Name))))
                .Where(tier => tier.Buckets.Length > 0)
                .ToDictionary(tier => tier.Name, tier => new TierBuckets(tier.Buckets, model.Rebalances ? null : model.DataReplicaset), StringComparer.Ordinal);
        }
    }

    /// <summary>Gives those of some replicasets without rows that a prepared part elsewhere may still have to ask.</summary>
    public required Func<string[], CancellationToken, Task<string[]>> FindDeciders { get; init; }

    /// <summary>Gives those whose archives still lack commits that a point in time needs.</summary>
    public required Func<string[], CancellationToken, Task<string[]>> FindUnarchived { get; init; }

    /// <inheritdoc/>
    public bool HasOtherHolders => ClusterModel.From(catalog.Image).OtherHolders.Any();

    /// <inheritdoc/>
    public Task Changed => changes.Next;

    /// <inheritdoc/>
    public IReadOnlyList<BucketRange>? PlacesIn(string tier)
    {
        ClusterModel model = ClusterModel.From(catalog.Image);
        BucketRange[] places = Ranges(BucketAssignment.PlacesIn(model, tier));
        return places.Length == 0 || IsClaimed(model, tier) ? places : null;
    }

    /// <inheritdoc/>
    public async ValueTask ClaimAsync(string tier, CancellationToken cancel)
    {
        while (ClusterModel.From(catalog.Image) is var model && !IsClaimed(model, tier))
        {
            if (await TryRecordAsync(BucketAssignment.Claim(model, tier), $"tier '{tier}'", cancel))
            {
                claimed[tier] = true;
            }
        }
    }

    /// <inheritdoc/>
    public DbException? WhyNotAt(string replicaset) => PlacementRules.WhyNot(ClusterModel.From(catalog.Image), replicaset);

    /// <inheritdoc/>
    public bool IsOnline(string replicaset) =>
        ClusterModel.From(catalog.Image) is var model && model.ReignOf(replicaset) is { } reign && model.Instances[reign.Primary].IsOnline;

    /// <inheritdoc/>
    public bool IsClaimedAt(string replicaset) => IsClaimedAt(ClusterModel.From(catalog.Image), replicaset);

    /// <inheritdoc/>
    public async ValueTask ClaimAtAsync(string replicaset, CancellationToken cancel)
    {
        while (ClusterModel.From(catalog.Image) is var model && !IsClaimedAt(model, replicaset))
        {
            ProposalBuilder claim = PlacementRules.WhyNot(model, replicaset) is { } obstacle
                ? throw obstacle
                : PlacementRules.Claim(model, replicaset);
            if (await TryRecordAsync(claim, $"replicaset {replicaset}", cancel))
            {
                claimedAt[replicaset] = true;
            }
        }
    }

    /// <inheritdoc/>
    public async ValueTask<string?> NoteAsync(IReadOnlyDictionary<string, IReadOnlyList<BucketRange>> arrived, CancellationToken cancel)
    {
        var ranges = arrived.ToDictionary(pair => pair.Key, pair => (IReadOnlyCollection<(long, long, string)>)[.. pair.Value.Select(range => ((long)range.First, (long)range.Last, range.Owner))], StringComparer.Ordinal);
        ClusterModel model = ClusterModel.From(catalog.Image);
        Holdings holdings = await look(cancel);

        // A replicaset without rows can be expelled, and nobody could ask it for its decisions or its log then.
        string[] empty = [.. BucketAssignment.Emptied(model, ranges, holdings)];
        string[] deciders = empty.Length == 0 ? [] : await FindDeciders(empty, cancel);
        string[] unarchived = empty.Length == 0 ? [] : await FindUnarchived(empty, cancel);
        string[] needed = [.. model.OtherHolders.Except(empty), .. deciders.Union(unarchived)];
        string? obstacle = deciders.Length > 0
            ? $"{string.Join(", ", deciders)} cannot be released yet: another replicaset does not answer, "
                + "or waits for its decision (see _pico_in_doubt)"
            : unarchived.Length > 0
            ? $"{string.Join(", ", unarchived)} cannot be released yet: its archive is lagging; see the log of its primary"
            : null;
        Holdings Keeping(Holdings found) => found with { Replicasets = [.. found.Replicasets, .. needed] };
        if (BucketAssignment.Note(model, ranges, Keeping(holdings)).IsEmpty)
        {
            return obstacle;
        }

        // a table that is being made has its places already, and nobody sees it yet
        using IDisposable? held = await holdTables(cancel);
        if (held is null)
        {
            return "moved buckets cannot be recorded while a transaction that has changed definitions is open "
                + "(see pg_stat_activity and pg_prepared_xacts)";
        }

        if (BucketAssignment.Note(ClusterModel.From(catalog.Image), ranges, Keeping(await look(cancel))) is { IsEmpty: false } rows)
        {
            try
            {
                // refused when the catalog is another one by now: the next note is made from that
                await catalog.ProposeAsync(rows.Build(chance.NextUuid()), cancel);
            }
            catch
            {
                // The note may still be applied. The next table must write its claim again, which makes the catalog refuse the note.
                claimed.Clear();
                claimedAt.Clear();
                throw;
            }
        }

        return obstacle;
    }

    private static BucketRange[] Ranges(IEnumerable<BucketRow> rows) => [.. rows.Select(row => new BucketRange((int)row.Start, (int)row.End, row.Owner))];

    private bool IsClaimed(ClusterModel model, string tier) => tier == model.HomeTier || (claimed.ContainsKey(tier) && model.HasTables(tier));

    private bool IsClaimedAt(ClusterModel model, string replicaset) =>
        replicaset == model.DataReplicaset || (claimedAt.ContainsKey(replicaset) && model.HasPlacedTables(replicaset));

    /// <summary>False when the catalog has changed since the claim was made.</summary>
    private async ValueTask<bool> TryRecordAsync(ProposalBuilder claim, string place, CancellationToken cancel)
    {
        try
        {
            return (await catalog.ProposeAsync(claim.Build(chance.NextUuid()), cancel)).IsApplied;
        }
        catch (Exception problem) when (problem is CatalogUnavailableException or PeerException)
        {
            throw new DbException(
                SqlStates.ConnectionFailure, $"the catalog cannot currently record that {place} has tables: {problem.Message}",
                hint: "`picodata status` shows which instances are unavailable");
        }
    }
}
