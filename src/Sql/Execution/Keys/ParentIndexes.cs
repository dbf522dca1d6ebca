using Picodata.Core;
using Picodata.Sql.Functions;

namespace Picodata.Sql.Execution;

/// <summary>
/// Finds the index that has the parent of some values. A partitioned parent has one in each leaf, and the key's columns contain the
/// partition keys. One thread at a time.
/// </summary>
internal sealed class ParentIndexes
{
    private readonly TableDef parent;
    private readonly TableIndex index;
    private readonly int[] places;
    private readonly Dictionary<Partition, ParentIndex> ofHolders = [];

    /// <summary>Null when the parent's rows are in several spaces, or in none.</summary>
    private readonly ParentIndex? only;

    /// <summary>For each partition key of the parent, its place among the key's columns; -1 if it has none.</summary>
    private readonly int[] routePlaces = [];

    public ParentIndexes(ForeignKey key, TableDef parent)
    {
        this.parent = parent;
        index = key.IndexIn(parent) ?? throw KeyLink.NoIndex(parent);
        List<int> columns = [.. key.ParentColumns];
        places = [.. index.Parts.Select(part => columns.IndexOf(part.Ordinal))];
        if (parent.Holders is [var holder] && holder.SpaceId == parent.SpaceId)
        {
            only = new ParentIndex(holder, index, places);
            return;
        }

        routePlaces = [.. parent.Partition!.RouteKeys().Select(part => part is BoundSlot slot ? columns.IndexOf(slot.Slot) : -1)];
    }

    public bool ArePrimary => index.IsPrimary;

    /// <summary>The indexes of all spaces that hold parents.</summary>
    public IEnumerable<ParentIndex> All => only is not null ? [only] : parent.Partition!.Leaves.Select(Of).Distinct();

    /// <summary>Returns null when no parent can have the values.</summary>
    public ParentIndex? For(Datum[] values) => RowEquality.HasNull(values) ? null : only ?? Route(values);

    private ParentIndex? Route(Datum[] values) =>
        parent.Partition!.Router.Find(Array.ConvertAll(routePlaces, place => place < 0 ? Datum.Null : values[place]))
            is { IsLeaf: true } leaf ? Of(leaf) : null;

    private ParentIndex Of(Partition leaf) => ofHolders.GetValueOrDefault(leaf.Holder) ?? (ofHolders[leaf.Holder] = new ParentIndex(
        leaf.Holder.Table, IndexShapes.InHolder(parent.Partition!, index, leaf) ?? throw KeyLink.NoIndex(leaf.Table), places));
}
