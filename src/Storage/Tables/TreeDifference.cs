namespace Picodata.Storage;

/// <summary>
/// Compares two versions of a tree that open views show. They share their unchanged nodes and rows, so the cost follows the changes.
/// </summary>
internal static unsafe class TreeDifference
{
    /// <summary>The rows that only the older version has, and those that only the newer one has, in no useful order.</summary>
    /// <param name="removedNodes">Receives the nodes that only the older version has, parents before their children.</param>
    public static (List<nint> Removed, List<nint> Added) Between(nint olderRoot, nint newerRoot, List<nint>? removedNodes = null)
    {
        List<nint> older = olderRoot == 0 ? [] : [olderRoot], newer = newerRoot == 0 ? [] : [newerRoot];
        for (int level = Math.Max(LevelOf(older), LevelOf(newer)); level >= 0; level--)
        {
            (older, newer) = WithoutCommon(older, newer);
            if (LevelOf(older) == level)
            {
                removedNodes?.AddRange(older);
            }

            (older, newer) = (Expand(older, level), Expand(newer, level));
        }

        return WithoutCommon(older, newer);
    }

    private static int LevelOf(List<nint> nodes) => nodes.Count == 0 ? -1 : ((RowTree.Node*)nodes[0])->Level;

    /// <summary>The children or rows of nodes of this level. The root of a lower tree waits for its level.</summary>
    private static List<nint> Expand(List<nint> nodes, int level)
    {
        if (LevelOf(nodes) != level)
        {
            return nodes;
        }

        var below = new List<nint>();
        foreach (nint address in nodes)
        {
            var node = (RowTree.Node*)address;
            for (int i = 0; i < node->Count; i++)
            {
                below.Add(level == 0 ? node->Row(i) : (nint)node->Child(i));
            }
        }

        return below;
    }

    private static (List<nint>, List<nint>) WithoutCommon(List<nint> first, List<nint> second)
    {
        first.Sort();
        second.Sort();
        List<nint> onlyFirst = [], onlySecond = [];
        int i = 0, j = 0;
        while (i < first.Count || j < second.Count)
        {
            if (j == second.Count || (i < first.Count && first[i] < second[j]))
            {
                onlyFirst.Add(first[i++]);
            }
            else if (i == first.Count || second[j] < first[i])
            {
                onlySecond.Add(second[j++]);
            }
            else
            {
                (i, j) = (i + 1, j + 1);
            }
        }

        return (onlyFirst, onlySecond);
    }
}
