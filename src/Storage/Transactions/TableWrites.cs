namespace Picodata.Storage;

/// <summary>What a serializable transaction writes to one table. It may say more than is written, never less. Immutable.</summary>
/// <param name="Space">The version of the table; null for all rows of any version.</param>
/// <param name="Keys">Hashes of the primary keys.</param>
/// <param name="Rows">Old and new versions of the rows; null when they are too many to keep, and count as being in every range.</param>
/// <param name="Bytes">An estimate of the memory that it holds.</param>
internal sealed unsafe record TableWrites(Space? Space, HashSet<ulong> Keys, List<byte[]>? Rows, int Bytes)
{
    private const int ArrayBytes = 32;

    public static readonly TableWrites Whole = new(null, [], null, 0);

    /// <param name="overlay">The new versions.</param>
    /// <param name="view">Has the old ones.</param>
    public static TableWrites Of(SpaceOverlay overlay, ReadView view)
    {
        if (overlay.Touched.Count > TableReads.MostBytes / TableReads.KeyBytes)
        {
            return Whole;
        }

        RowTree primary = overlay.Space.Primary!;
        var keys = new HashSet<ulong>();
        List<byte[]>? rows = [];
        int rowBytes = 0;
        TreeCursor cursor = default;
        for (cursor.SeekFirst(overlay.Touched.Root, primary.Key, default, orEqual: true); cursor.Current != 0; cursor.Next())
        {
            byte* data = RowArena.Data(cursor.Current);
            keys.Add(primary.Key.HashRow(data));
            Keep(cursor.Current);
            Keep(RowTree.Find(view.RootOf(primary), primary.Key, primary.Key.ProbeRow(data, primary.Key.Count)));
        }

        return new TableWrites(overlay.Space, keys, rows, rowBytes + (keys.Count * TableReads.KeyBytes));

        void Keep(nint row)
        {
            if (rows is null || row == 0 || SpaceOverlay.IsTombstone(row))
            {
                return;
            }

            rowBytes += ArrayBytes + RowArena.Length(row);
            if (rowBytes > TableReads.MostBytes)
            {
                (rows, rowBytes) = (null, 0);
                return;
            }

            rows.Add(RowArena.Span(row).ToArray());
        }
    }
}
