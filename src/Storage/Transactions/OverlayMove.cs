using Picodata.Core;

namespace Picodata.Storage;

/// <summary>Carries a transaction's own rows over to a new version of their space, and checks them against its unique keys.</summary>
internal readonly unsafe struct OverlayMove(RowArena arena, NodeVersions versions)
{
    /// <summary>The overlay of the old version in the order of the new one.</summary>
    public SpaceOverlay? Move(SchemaStep step, SpaceOverlay? overlay)
    {
        if (overlay is null || step.DropsRows || step.After is not { Primary: { } primary } after)
        {
            return null;
        }

        bool keepsOrder = overlay.Touched.Key.OrdersAs(primary.Key);
        var moved = new SpaceOverlay(after, arena, versions);
        TreeCursor cursor = default;
        for (cursor.SeekFirst(overlay.Touched.Root, overlay.Touched.Key, default, orEqual: true); cursor.Current != 0; cursor.Next())
        {
            nint row = cursor.Current;
            if (!keepsOrder && step.Before!.Primary!.FindRow(RowArena.Data(row)) != 0)
            {
                // in the new order nothing would tell which committed row it stands for
                moved.Free(arena);
                throw new DbException(
                    SqlStates.FeatureNotSupported,
                    $"the primary key of \"{after.Def.Name}\" cannot be changed in a transaction that changed its rows",
                    hint: "commit first");
            }

            if (keepsOrder || !SpaceOverlay.IsTombstone(row))
            {
                MoveRow(after, moved, row, isNewOrder: !keepsOrder);
            }
        }

        CheckUnique(after, moved);
        return moved;
    }

    /// <summary>No row of the transaction has a unique key of a committed one that it has left alone.</summary>
    private void CheckUnique(Space after, SpaceOverlay moved)
    {
        TreeCursor cursor = default;
        for (cursor.SeekFirst(moved.Touched.Root, moved.Touched.Key, default, orEqual: true); cursor.Current != 0; cursor.Next())
        {
            for (int i = 1; i < after.Indexes.Length && !SpaceOverlay.IsTombstone(cursor.Current); i++)
            {
                byte* data = RowArena.Data(cursor.Current);
                if (after.Indexes[i] is { Tree: { } tree, Key: { IsUnique: true } key } index && !key.HasNull(data)
                    && tree.Find(key.ProbeRow(data, key.Own)) is not 0 and var committed && moved.Latest(RowArena.Data(committed)) == 0)
                {
                    throw Conflict(after, moved, index.Def, committed);
                }
            }
        }
    }

    private DbException Conflict(Space after, SpaceOverlay moved, IndexDef index, nint row)
    {
        DbException duplicate = SpaceAlteration.Duplicate(after, index, row);
        moved.Free(arena);
        return duplicate;
    }

    private void MoveRow(Space after, SpaceOverlay moved, nint row, bool isNewOrder)
    {
        byte* data = RowArena.Data(row);
        IndexDef? taken = moved.Latest(data) != 0 || (isNewOrder && after.Primary!.FindRow(data) != 0) ? after.Indexes[0].Def : null;
        for (int i = 1; i < after.Indexes.Length && taken is null && !SpaceOverlay.IsTombstone(row); i++)
        {
            bool conflicts = after.Indexes[i] is { Tree: not null, Key: { IsUnique: true } key } && !key.HasNull(data)
                && moved.Tree(i)!.Find(key.ProbeRow(data, key.Own)) != 0;
            taken = conflicts ? after.Indexes[i].Def : null;
        }

        if (taken is not null)
        {
            throw Conflict(after, moved, taken, row);
        }

        moved.Put(row);
    }
}
