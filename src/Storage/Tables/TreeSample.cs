namespace Picodata.Storage;

/// <summary>Picks rows from all over a tree without reading all of it. The same tree gives the same rows.</summary>
internal static unsafe class TreeSample
{
    /// <summary>The few nodes near the root differ much in size. So the choice begins at the first level with this many.</summary>
    private const int EvenLevel = 256;

    /// <summary>Up to <paramref name="count"/> different rows; all rows of a tree that has no more.</summary>
    /// <param name="root">Of an open read view.</param>
    public static IEnumerable<nint> Take(nint root, int count)
    {
        if (root == 0)
        {
            return [];
        }

        List<nint> level = [root];
        while (level.Count < EvenLevel && ((RowTree.Node*)level[0])->Level > 0)
        {
            level = Below(level);
        }

        if (level.Count < EvenLevel && Below(level) is var all && all.Count <= count)
        {
            return all;
        }

        var rows = new HashSet<nint>();
        var chance = new Random(count);
        for (int tries = 0; tries < 4 * count && rows.Count < count; tries++)
        {
            var node = (RowTree.Node*)level[chance.Next(level.Count)];
            while (node->Level > 0)
            {
                node = node->Child(chance.Next(node->Count));
            }

            // an empty place is a miss, so that rows of a thin leaf are not preferred
            int place = chance.Next(RowTree.LeafCapacity);
            if (place < node->Count)
            {
                rows.Add(node->Row(place));
            }
        }

        return rows;
    }

    /// <summary>The children of inner nodes, or the rows of leaves.</summary>
    private static List<nint> Below(List<nint> level)
    {
        var below = new List<nint>();
        foreach (nint address in level)
        {
            var node = (RowTree.Node*)address;
            for (int i = 0; i < node->Count; i++)
            {
                below.Add(node->Level > 0 ? node->Children[i] : node->Row(i));
            }
        }

        return below;
    }
}
