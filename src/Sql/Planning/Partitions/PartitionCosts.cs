using static Picodata.Sql.IndexMatching;

namespace Picodata.Sql;

/// <summary>
/// Estimates the ways to read a routed table. The search for a join order asks many times, so only the largest holder is examined, and
/// stands for the others.
/// </summary>
internal sealed class PartitionCosts(Planner planner, Func<uint, long> estimateRows)
{
    /// <summary>Of one comparison in a merge.</summary>
    private const double MergeCost = 0.3;

    private readonly Dictionary<uint, long> rows = [];

    public long RowsOf(TableDef table) => table.IsRouted ? table.Holders.Sum(RowsOfHolder) : estimateRows(table.SpaceId);

    /// <summary>Returns the column whose statistics stand for a column of a routed table. A partition key has none.</summary>
    public (TableDef Table, int Ordinal)? SampleOf(TableDef table, int ordinal)
    {
        Partition named = table.Partition!;
        Partition? holder = named.Leaves.Select(leaf => leaf.Holder).MaxBy(one => RowsOfHolder(one.Table));
        bool isKey = holder is { IsLeaf: true } && named.IsInKeys(ordinal);
        return holder is null || isKey || table.Columns[ordinal].IsHidden ? null : (holder.Table, named.OrdinalIn(holder, ordinal));
    }

    public Access AccessOf(BoundTableSource source, IReadOnlyList<BoundExpression> conditions, OrderWish? wish)
    {
        if (Examine(source, conditions) is not { } sample)
        {
            return new Access { Scanned = 1, Wish = wish, IsOrdered = wish is not null };
        }

        Access own = planner.ChooseAccess(sample.Scan.Source, sample.Conditions, sample.Scan.Over(wish));
        double held = Math.Max(1, RowsOfHolder(sample.Scan.Holder.Table));
        double passing = Math.Max(1, Math.Min(own.Scanned, held * planner.ShareOf(sample.Conditions, held))) * sample.Weight;
        double merging = own.IsOrdered ? Math.Min(passing, wish!.Limit) * Math.Log2(sample.Visited) * MergeCost : 0;
        return own with
        {
            IsPoint = false,
            Wish = own.IsOrdered ? wish : null,
            Scanned = own.Scanned * sample.Weight,
            Passing = passing,
            Cost = (own.Cost * sample.Weight) + (DescentCost * sample.Visited) + merging,
        };
    }

    public LookupKey? FindLookup(BoundTableSource source, IReadOnlyList<BoundExpression> conditions) =>
        Examine(source, conditions) is { } sample
            && planner.FindLookup(sample.Scan.Source, sample.Conditions, Math.Max(1, RowsOfHolder(sample.Scan.Holder.Table))) is { } own
            ? own with { Rows = own.Rows * sample.Weight, Probes = sample.Visited }
            : null;

    private long RowsOfHolder(TableDef holder) =>
        rows.TryGetValue(holder.SpaceId, out long known) ? known : rows[holder.SpaceId] = estimateRows(holder.SpaceId);

    /// <summary>Null when no partition can have rows.</summary>
    private Sample? Examine(BoundTableSource source, IReadOnlyList<BoundExpression> conditions)
    {
        var split = new SplitConditions(source, conditions);
        var pruning = new PartitionPruning(source.Table.Partition!, source.Range, split.Below);
        List<Partition> holders = pruning.Holders(pruning.Constants);
        if (holders.MaxBy(holder => RowsOfHolder(holder.Table)) is not { } largest)
        {
            return null;
        }

        var scan = new HolderScan(source, largest);
        planner.UseStatistics(scan.Source);
        double visited = pruning.Visited(holders.Count);
        double share = holders.Average(holder => Math.Max(1.0, RowsOfHolder(holder.Table))) / Math.Max(1, RowsOfHolder(largest.Table));
        return new Sample(scan, scan.ConditionsOf(split), visited, Math.Max(1, visited * share));
    }

    /// <param name="Visited">The number of holders that a run reads.</param>
    /// <param name="Weight">Their rows together, as a multiple of the sample's.</param>
    private sealed record Sample(HolderScan Scan, List<BoundExpression> Conditions, double Visited, double Weight);
}
