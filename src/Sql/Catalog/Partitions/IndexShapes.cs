using System.Security.Cryptography;
using System.Text;
using Picodata.Core;

namespace Picodata.Sql;

/// <summary>
/// Which indexes of a tree belong together. That is not stored: an index of a partition stands for one of its parent when they have the same shape.
/// While a leaf's rows are in the root, the root has a hidden index for each of the leaf's that stands for none of the root's.
/// </summary>
internal static class IndexShapes
{
    /// <summary>What the name of a hidden index begins with.</summary>
    public const string HiddenPrefix = Storage.ComputedKeys.PartitionIndexPrefix;

    /// <summary>The leaf of a row, as hidden indexes write it in their keys and predicates.</summary>
    public const string LeafKey = "tableoid::int8";

    /// <summary>True when the hidden index of this name works for the leaf.</summary>
    public static bool Uses(Partition leaf, string hidden) => ClientView.IndexesOf(leaf.Table).Any(own => HiddenName(leaf, own) == hidden);

    public static bool IsHidden(TableIndex index) => index.Name.StartsWith(HiddenPrefix, StringComparison.Ordinal);

    public static bool IsUnique(TableIndex index) => index.IsUnique || index is { IsDeferrable: true, IsExclusion: false };

    /// <summary>Equal for indexes that hold and refuse the same rows.</summary>
    public static string Of(TableDef table, TableIndex index) => $"{IsUnique(index)} {index.Options.Deferral} {new IndexText(table, index).Shape}";

    /// <summary>The indexes of a table that stand for one of its parent, each with that. A constraint needs a constraint.</summary>
    public static Dictionary<TableIndex, TableIndex> Pairs(TableDef parent, TableDef table)
    {
        var pairs = new Dictionary<TableIndex, TableIndex>();
        ILookup<string, TableIndex> own = ClientView.IndexesOf(table).Where(index => !index.Options.IsInvalid)
            .ToLookup(index => Of(table, index));
        foreach (TableIndex above in ClientView.IndexesOf(parent).OrderByDescending(index => ClientView.IsConstraint(parent, index)))
        {
            bool needsConstraint = ClientView.IsConstraint(parent, above);
            if (own[Of(parent, above)].FirstOrDefault(index => !pairs.ContainsKey(index) && (!needsConstraint || ClientView.IsConstraint(table, index))) is { } found)
            {
                pairs[found] = above;
            }
        }

        return pairs;
    }

    /// <summary>The index of a partition that stands for one of its parent; null when there is none.</summary>
    public static TableIndex? Below(Partition partition, TableIndex above) => partition.ParentIndexes.FirstOrDefault(pair => pair.Value == above).Key;

    /// <summary>False while a partition lacks the index.</summary>
    public static bool IsComplete(Partition partition, TableIndex index)
    {
        StackGuard.Check();
        return partition.Children.All(child => Below(child, index) is { } own && IsComplete(child, own));
    }

    /// <summary>The root's index that an index stands for; null when there is none.</summary>
    public static TableIndex? Inherited(Partition partition, TableIndex index)
    {
        StackGuard.Check();
        return partition.Parent is null ? index : partition.ParentIndexes.GetValueOrDefault(index) is { } above ? Inherited(partition.Parent, above) : null;
    }

    /// <summary>The name of the hidden index for an index of a leaf. Leaves share it.</summary>
    public static string HiddenName(Partition leaf, TableIndex index) =>
        $"{HiddenPrefix}{leaf.Root.Table.SpaceId}.{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Of(leaf.Table, index))), 0, 12)}";

    /// <summary>The index of a leaf's holder that does the work of an index of a table at or above the leaf; null for none.</summary>
    public static TableIndex? InHolder(Partition named, TableIndex index, Partition leaf)
    {
        if (ClientView.IsHidden(named.Table, index))
        {
            return index.IsPrimary ? leaf.Holder.Table.PrimaryIndex : null;
        }

        TableIndex? own = index;
        foreach (Partition below in leaf.Upwards.TakeWhile(partition => partition != named).Reverse())
        {
            own = own is null ? null : Below(below, own);
        }

        return !leaf.IsInRoot ? own : Inherited(named, index) ?? (own is null ? null : InRoot(leaf, own));
    }

    /// <summary>True when an index of a table covers the rows of all its leaves.</summary>
    public static bool CoversLeaves(Partition named, TableIndex index) =>
        named.Leaves.All(leaf => InHolder(named, index, leaf) is not null);

    /// <summary>The root's index that does the work of an index, hidden or not; null when there is none.</summary>
    public static TableIndex? InRoot(Partition partition, TableIndex index) =>
        Inherited(partition, index) ?? (HiddenName(partition, index) is var name ? partition.Root.Table.Indexes.FirstOrDefault(other => other.Name == name) : null);
}
