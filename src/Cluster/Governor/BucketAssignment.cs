using System.Collections.Immutable;

namespace Picodata.Cluster;

/// <summary>
/// Who should own which bucket (docs/internals/buckets.md): a pure function of the catalog. The home's primary brings the rows there, and says in the same table how far it has come.
///
/// A row of <c>_pico_bucket</c> is <c>active</c> when the rows of its buckets are at <c>current_replicaset_name</c>, and <c>sending</c> while they are on their way to <c>target_replicaset_name</c>: those of some tables are there, of others not.
///
/// A1 Buckets go to replicasets of the tier that are ready, have a weight, and have a member that stays. Their shares are as their weights, to one bucket.
/// A2 As few as possible change their owner, and who owns one already, or is about to, keeps it rather than another: the same catalog gives the same result, and a result that was taken over gives itself.
/// A3 When there is nobody to own buckets, they stay where they are.
/// A4 Whoever is to own a bucket is noted as holding rows (<see cref="ClusterModel.HoldsRows"/>) in the proposal that says so: before it has one. So no replicaset with rows can leave.
/// A5 Tiers other than the home's may be without tables: their replicasets hold nothing then, and may leave. Before the first row can come there the home's primary writes that there may be tables (<see cref="Claim"/>).
/// </summary>
public static class BucketAssignment
{
    /// <summary>States of <c>_pico_bucket</c>.</summary>
    public const string Active = "active", Sending = "sending";

    /// <summary>So many ranges change their owner in one proposal, which has to stay below <see cref="CatalogCommand.MaxBytes"/>; with thousands of replicasets it takes several.</summary>
    private const int MovesMax = 400;

    /// <summary>The tier's rows as they should be, or null when they are.</summary>
    public static ImmutableArray<BucketRow>? Decide(ClusterModel model, TierRow tier)
    {
        ReplicasetRow[] owners = [.. model.Replicasets.Values.Where(row => row.Tier == tier.Name && CanOwn(model, row))];
        BucketRow[] rows = [.. model.Buckets.Where(row => row.Tier == tier.Name)];
        if (owners.Length == 0 || rows.Length == 0)
        {
            return null;
        }

        var missing = Shares(owners, rows, tier.BucketCount);
        foreach (BucketRow row in rows)
        {
            missing[row.Owner] = missing.GetValueOrDefault(row.Owner) - row.Count;
        }

        return missing.Values.All(count => count == 0) ? null : Merge(Move(rows, missing));
    }

    /// <summary>
    /// Gives the buckets of a lost replicaset to those that have less than their share, and moves no others: the rebalancer may be off.
    /// When nobody can own them they go to the home, or in another tier stay without an owner.
    /// </summary>
    internal static ProposalBuilder Bequeath(ProposalBuilder rows, ClusterModel model, ReplicasetRow lost)
    {
        ReplicasetRow[] heirs =
            [.. model.Replicasets.Values.Where(row => row.Tier == lost.Tier && row.Name != lost.Name && CanOwn(model, row))];
        heirs = heirs.Length == 0 && lost.Tier == model.HomeTier ? [model.Replicasets[model.DataReplicaset!] with { Weight = 1 }] : heirs;
        BucketRow[] present = [.. model.Buckets.Where(row => row.Tier == lost.Tier)];
        if (heirs.Length == 0 || !present.Any(row => row.Owner == lost.Name))
            return rows;

        SortedDictionary<string, long> missing = Shares(heirs, present, model.Tiers[lost.Tier].BucketCount);
        foreach (BucketRow row in present)
        {
            long left = missing.GetValueOrDefault(row.Owner) - row.Count;
            missing[row.Owner] = row.Owner == lost.Name ? left : Math.Max(0, left);
        }

        return Assign(rows, model, lost.Tier, Merge(Move(present, missing)));
    }

    /// <summary>True when buckets are whose they cannot stay: an owner was expelled, or is of another tier.</summary>
    public static bool IsAstray(ClusterModel model, TierRow tier) => model.Buckets.Any(row => row.Tier == tier.Name && !IsOf(model, tier.Name, row.Owner));

    /// <summary>
    /// Where new rows of a tier go: its buckets in order. Empty when it has no replicaset that could have them, because none is filled yet.
    /// </summary>
    public static ImmutableArray<BucketRow> PlacesIn(ClusterModel model, string tier)
    {
        ImmutableArray<BucketRow> rows = [.. model.Buckets.Where(row => row.Tier == tier)];
        return rows.All(row => IsOf(model, tier, row.Owner)) ? rows : [];
    }

    /// <summary>Takes down that a tier may have tables, and its replicasets rows (A5). Written also when it is there: an older word that they have none does not hold any more.</summary>
    public static ProposalBuilder Claim(ClusterModel model, string tier)
    {
        ProposalBuilder rows = new ProposalBuilder(model).ChangeTopology().PutProperty(ClusterModel.TablesKey(tier), 1);
        foreach (string owner in model.Buckets.Where(row => row.Tier == tier).SelectMany(row => new[] { row.CurrentReplicaset, row.Owner })
            .Where(name => IsOf(model, tier, name)).Distinct(StringComparer.Ordinal))
        {
            rows.PutProperty(ClusterModel.RowsKey(owner), 1);
        }

        return rows;
    }

    /// <summary>The change to what <see cref="Decide"/> gives. Nobody may be expelled, and no tier be changed, in between.</summary>
    public static ProposalBuilder Propose(ProposalBuilder rows, ClusterModel model, TierRow tier)
    {
        ImmutableArray<BucketRow> wanted = Decide(model, tier) ?? throw new InvalidOperationException($"the buckets of tier {tier.Name} are where they should be");
        return Assign(rows, model, tier.Name, wanted);
    }

    private static ProposalBuilder Assign(ProposalBuilder rows, ClusterModel model, string tier, ImmutableArray<BucketRow> wanted)
    {
        foreach (string owner in wanted.Except(model.Buckets).Select(row => row.Owner)
            .Where(owner => owner != model.DataReplicaset && model.HasTables(tier)).Distinct(StringComparer.Ordinal))
        {
            // written also when it is there: whoever is about to take it away has to look again
            rows.PutProperty(ClusterModel.RowsKey(owner), 1);
        }

        return Replace(rows, model, tier, wanted).Expect(CatalogTables.Property, ClusterModel.TopologyVersion);
    }

    /// <summary>Takes down what the home's primary has found: empty when it is known already.</summary>
    /// <param name="arrived">By tier, of those whose buckets are moved: the ones of which all rows are at the owner that is named, in order.</param>
    /// <param name="holdings">What there is, with all that anybody is about to make.</param>
    public static ProposalBuilder Note(ClusterModel model, IReadOnlyDictionary<string, IReadOnlyCollection<(long First, long Last, string Owner)>> arrived, Holdings holdings)
    {
        var rows = new ProposalBuilder(model);
        foreach (TierRow one in model.Tiers.Values)
        {
            if (arrived.ContainsKey(one.Name))
            {
                Replace(rows, model, one.Name, BucketsOf(model, one.Name, arrived));
            }

            if (!HasTables(model, one.Name, holdings))
            {
                rows.DeleteProperty(ClusterModel.TablesKey(one.Name));
            }
        }

        foreach (string left in Emptied(model, arrived, holdings))
        {
            rows.DeleteProperty(ClusterModel.RowsKey(left));
        }

        foreach (string left in model.Replicasets.Keys.Except(holdings.Placements))
        {
            rows.DeleteProperty(ClusterModel.PlacedKey(left));
        }

        return rows;
    }

    /// <summary>The replicasets that count as holding rows, and of which <see cref="Note"/> says that they have none.</summary>
    public static IEnumerable<string> Emptied(
        ClusterModel model, IReadOnlyDictionary<string, IReadOnlyCollection<(long First, long Last, string Owner)>> arrived,
        Holdings holdings) => model.OtherHolders.Except(holdings.Replicasets).Except(holdings.Placements).Except(
            model.Tiers.Keys.Where(tier => HasTables(model, tier, holdings)).SelectMany(tier => BucketsOf(model, tier, arrived))
                .SelectMany(row => new[] { row.CurrentReplicaset, row.Owner }));

    private static bool HasTables(ClusterModel model, string tier, Holdings holdings) =>
        tier == model.HomeTier || holdings.Tiers.Contains(tier);

    private static ImmutableArray<BucketRow> BucketsOf(
        ClusterModel model, string tier, IReadOnlyDictionary<string, IReadOnlyCollection<(long First, long Last, string Owner)>> arrived)
    {
        IEnumerable<BucketRow> rows = model.Buckets.Where(row => row.Tier == tier);
        return arrived.GetValueOrDefault(tier) is { } ranges ? Merge(rows.SelectMany(row => Arrive(row, ranges))) : [.. rows];
    }

    /// <summary>All rows of a tier become these.</summary>
    public static ProposalBuilder Replace(ProposalBuilder rows, ClusterModel model, string tier, IReadOnlyCollection<BucketRow> wanted)
    {
        BucketRow[] present = [.. model.Buckets.Where(row => row.Tier == tier)];
        foreach (BucketRow row in present.Where(row => !wanted.Any(other => other.Start == row.Start)))
        {
            rows.Delete(row);
        }

        foreach (BucketRow row in wanted.Except(present))
        {
            rows.Put(row);
        }

        return rows;
    }

    /// <summary>Rows that say the same of neighbouring buckets become one.</summary>
    public static ImmutableArray<BucketRow> Merge(IEnumerable<BucketRow> inOrder)
    {
        var merged = ImmutableArray.CreateBuilder<BucketRow>();
        foreach (BucketRow row in inOrder)
        {
            if (merged.Count > 0 && merged[^1] is var last && last.End + 1 == row.Start && last with { Start = row.Start, End = row.End } == row)
            {
                merged[^1] = last with { End = row.End };
            }
            else
            {
                merged.Add(row);
            }
        }

        return merged.ToImmutable();
    }

    internal static BucketRow Arrive(BucketRow row) => row with { State = Active, CurrentReplicaset = row.Owner, TargetReplicaset = null };

    /// <summary>Cuts a row that is on its way where buckets of it have arrived.</summary>
    private static IEnumerable<BucketRow> Arrive(BucketRow row, IEnumerable<(long First, long Last, string Owner)> arrived)
    {
        long next = row.Start;
        foreach ((long first, long last, string owner) in row.State == Sending ? arrived : [])
        {
            (long from, long to) = (Math.Max(first, next), Math.Min(last, row.End));
            if (owner != row.Owner || from > to)
            {
                continue;
            }

            if (from > next)
            {
                yield return row with { Start = next, End = from - 1 };
            }

            yield return Arrive(row with { Start = from, End = to });
            next = to + 1;
        }

        if (next <= row.End)
        {
            yield return row with { Start = next };
        }
    }

    private static bool IsOf(ClusterModel model, string tier, string replicaset) => model.Replicasets.TryGetValue(replicaset, out ReplicasetRow? row) && row.Tier == tier && row.IsLive;

    private static bool CanOwn(ClusterModel model, ReplicasetRow row) =>
        row.State == ReplicasetState.Ready && row.Weight > 0 && model.MembersOf(row.Name).Any(member => member.TargetState.Variant != StateVariant.Expelled);

    /// <summary>How many buckets each gets: what its weight gives, rounded down, and of those left over one each; first to who has that many already, then by the part that was cut off.</summary>
    private static SortedDictionary<string, long> Shares(ReplicasetRow[] owners, BucketRow[] rows, int count)
    {
        double all = owners.Sum(row => row.Weight);
        var exact = owners.ToDictionary(row => row.Name, row => row.Weight * count / all, StringComparer.Ordinal);
        var shares = new SortedDictionary<string, long>(exact.ToDictionary(pair => pair.Key, pair => (long)pair.Value), StringComparer.Ordinal);
        var owned = rows.GroupBy(row => row.Owner, StringComparer.Ordinal).ToDictionary(group => group.Key, group => group.Sum(row => row.Count), StringComparer.Ordinal);
        long Surplus(string name) => owned.GetValueOrDefault(name) - shares[name];
        foreach (string name in owners.Select(row => row.Name).OrderByDescending(name => Surplus(name) > 0).ThenByDescending(name => exact[name] - shares[name])
            .ThenBy(name => name, StringComparer.Ordinal).Take((int)(count - shares.Values.Sum())).ToArray())
        {
            shares[name]++;
        }

        return shares;
    }

    /// <summary>Takes buckets from whoever has too many (<paramref name="missing"/> below 0), the last ones first, and gives them to others, neighbours together.</summary>
    private static IEnumerable<BucketRow> Move(BucketRow[] rows, SortedDictionary<string, long> missing)
    {
        var kept = rows.GroupBy(row => row.Owner, StringComparer.Ordinal)
            .ToDictionary(group => group.Key, group => group.Sum(row => row.Count) + Math.Min(0, missing[group.Key]), StringComparer.Ordinal);
        string before = "";
        int moves = 0;
        foreach (BucketRow row in rows)
        {
            long keeps = moves == MovesMax ? row.Count : Math.Min(row.Count, kept[row.Owner]);
            kept[row.Owner] -= keeps;
            if (keeps > 0)
            {
                yield return row with { End = row.Start + keeps - 1 };
                before = row.Owner;
            }

            for (long start = row.Start + keeps; start <= row.End;)
            {
                if (moves == MovesMax)
                {
                    yield return row with { Start = start };
                    break;
                }

                moves++;
                string to = missing.GetValueOrDefault(before) > 0 ? before : missing.First(pair => pair.Value > 0).Key;
                long end = Math.Min(row.End, start + missing[to] - 1);
                missing[to] -= end - start + 1;
                yield return row with { Start = start, End = end, State = Sending, TargetReplicaset = to };
                (start, before) = (end + 1, to);
            }
        }
    }
}

/// <summary>Where rows of sharded tables may be.</summary>
/// <param name="Replicasets">Those other than the home that hold rows of any table.</param>
/// <param name="Tiers">Those that have tables.</param>
public sealed record Holdings(IReadOnlyCollection<string> Replicasets, IReadOnlyCollection<string> Tiers)
{
    /// <summary>The replicasets that tables are placed at.</summary>
    public IReadOnlyCollection<string> Placements { get; init; } = [];
}
