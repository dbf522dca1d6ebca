using System.Runtime.InteropServices;

namespace Picodata.Storage;

internal sealed unsafe partial class RowTree
{
    /// <summary>
    /// Adds a row that is probably behind all others, as when a snapshot is loaded; returns what <see cref="Insert"/> does. Only while no
    /// node is shared.
    /// </summary>
    /// <param name="tail">Kept by the caller between calls; 0 at first, and after any other change of the tree.</param>
    public nint Append(nint row, ref nint tail)
    {
        var leaf = (Node*)tail;
        if (leaf != null && leaf->Count < LeafCapacity)
        {
            Probe probe = Key.ProbeRow(RowArena.Data(row), Key.Count);
            if (Key.Compare(in probe, leaf->Hints[leaf->Count - 1], leaf->Row(leaf->Count - 1)) > 0)
            {
                leaf->SetLeaf(leaf->Count, probe.Hint, row);
                leaf->Count++;
                Count++;
                return 0;
            }
        }

        nint existing = Insert(row);
        var node = (Node*)Root;
        while (node->Level > 0)
        {
            node = node->Child(node->Count - 1);
        }

        tail = (nint)node;
        return existing;
    }

    /// <summary>
    /// Fills an empty tree with rows in any order, on several threads when told. Returns the first pair of rows that have the same full key, or the same own
    /// parts without NULL of a unique index; then the tree stays empty.
    /// </summary>
    public (nint First, nint Second) Build(nint[] rows, int threads = 1)
    {
        nint[] held = Key.IsPartial ? Array.FindAll(rows, row => !Key.LeavesOut(RowArena.Data(row))) : rows;
        if (held.Length == 0)
        {
            return default;
        }

        using var sorted = new RowSort(Key, held, threads);
        (nint First, nint Second) conflict = sorted.Sort();
        if (conflict.First == 0)
        {
            BuildNodes(sorted);
        }

        return conflict;
    }

    /// <summary>Fills an empty tree with the nodes of another of the same order. Neither tree is the engine's yet.</summary>
    public void TakeNodesOf(RowTree other)
    {
        (Count, NodeCount) = (other.Count, other.NodeCount);
        Root = other.TakeNodes();
    }

    /// <summary>Makes an empty tree a fork of another. Its versions must count all these nodes as shared.</summary>
    public void ShareNodesOf(RowTree other) => (Root, Count, NodeCount) = (other.Root, other.Count, other.NodeCount);

    public void ExchangeNodesWith(RowTree other)
    {
        (nint root, long count, long nodeCount) = (Root, Count, NodeCount);
        ShareNodesOf(other);
        (other.Root, other.Count, other.NodeCount) = (root, count, nodeCount);
    }

    /// <summary>Rows below a root of this tree in order, for building others.</summary>
    public nint[] CopyRows(nint root)
    {
        nint[] rows = GC.AllocateUninitializedArray<nint>(checked((int)CountRows((Node*)root)));
        int count = 0;
        CopyRows((Node*)root, rows, ref count);
        return rows;
    }

    private static long CountRows(Node* node)
    {
        if (node == null || node->Level == 0)
        {
            return node == null ? 0 : node->Count;
        }

        long count = 0;
        for (int i = 0; i < node->Count; i++)
        {
            count += CountRows(node->Child(i));
        }

        return count;
    }

    private static void CopyRows(Node* node, nint[] rows, ref int count)
    {
        for (int i = 0; node != null && i < node->Count; i++)
        {
            if (node->Level > 0)
            {
                CopyRows(node->Child(i), rows, ref count);
            }
            else
            {
                rows[count++] = node->Row(i);
            }
        }
    }

    private void BuildNodes(RowSort sorted)
    {
        const int LeavesAtOnce = 1024;
        var leaves = new nint[(sorted.Count + LeafCapacity - 1) / LeafCapacity];
        sorted.InParallel((leaves.Length + LeavesAtOnce - 1) / LeavesAtOnce, piece =>
        {
            for (int i = piece * LeavesAtOnce; i < Math.Min((piece + 1) * LeavesAtOnce, leaves.Length); i++)
            {
                leaves[i] = (nint)MakeLeaf(sorted, i * LeafCapacity);
            }
        });
        NodeCount += leaves.Length;
        List<nint> level = [.. leaves];
        for (int height = 1; level.Count > 1; height++)
        {
            level = BuildLevel(level, height);
        }

        Root = level.Count > 0 ? level[0] : 0;
        Count = sorted.Count;
    }

    private Node* MakeLeaf(RowSort sorted, int from)
    {
        Node* leaf = AllocateNode(0);
        int size = Math.Min(LeafCapacity, sorted.Count - from);
        for (int i = 0; i < size; i++)
        {
            leaf->SetLeaf(i, sorted.Hints[from + i], sorted.Rows[from + i]);
        }

        leaf->Count = (ushort)size;
        return leaf;
    }

    private List<nint> BuildLevel(List<nint> children, int height)
    {
        var level = new List<nint>((children.Count / InnerCapacity) + 1);
        for (int from = 0; from < children.Count; from += InnerCapacity)
        {
            Node* node = NewNode(height);
            foreach (nint child in CollectionsMarshal.AsSpan(children).Slice(from, Math.Min(InnerCapacity, children.Count - from)))
            {
                node->InsertChild(node->Count, (Node*)child);
            }

            level.Add((nint)node);
        }

        return level;
    }
}
