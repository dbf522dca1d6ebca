namespace Picodata.Storage;

/// <summary>
/// A private copy-on-write version of one of a table's trees, the <i>origin</i>. One thread changes the fork without the engine lock,
/// while commits change the origin. The fork takes those changes over, and finally replaces the origin's nodes.
///
/// The <i>base</i> is the origin as one view shows it. That view stays open as long as the fork exists. Invariants:
/// F1 A node of the fork or the origin belongs to the base exactly if its epoch is not above the view's. A second fork of the same origin
///    would break this when it is published, so a tree has one fork at a time.
/// F2 After <see cref="TryFollow"/>, the fork has no base node that the origin has retired.
/// F3 <see cref="replaced"/> has the base nodes that the origin has and the fork has not.
/// </summary>
internal sealed unsafe class TreeFork : NodeVersions
{
    private readonly RowTree origin;
    private readonly RowArena arena;
    private readonly HashSet<nint> replaced = [];

    /// <summary>Under the engine lock, just after the view of the base was opened.</summary>
    /// <param name="writeEpoch">The engine's epoch for writes at that moment.</param>
    public TreeFork(RowTree origin, ReadView baseView, long writeEpoch, RowArena arena)
    {
        (this.origin, this.arena) = (origin, arena);
        (SharedUpTo, WriteEpoch) = (baseView.Epoch, writeEpoch);
        Tree = new RowTree(origin.Key, arena, this);
        Tree.ShareNodesOf(origin);
    }

    public RowTree Tree { get; }

    public override long WriteEpoch { get; }

    public override long SharedUpTo { get; }

    public override void Retire(nint node)
    {
        if (IsOfBase(node))
        {
            replaced.Add(node);
        }
        else
        {
            arena.Free((byte*)node, RowTree.NodeSize);
        }
    }

    /// <summary>Repeats the changes of the origin between two views. False if one of them collides with a change of the fork.</summary>
    /// <param name="older">The view that the fork has followed so far.</param>
    /// <param name="changes">Grows by the number of rows that came or went.</param>
    public bool TryFollow(ReadView older, ReadView newer, ref long changes)
    {
        List<nint> retired = [];
        (List<nint> removed, List<nint> added) = TreeDifference.Between(older.RootOf(origin), newer.RootOf(origin), retired);
        foreach (nint node in retired)
        {
            if (IsOfBase(node) && !replaced.Remove(node))
            {
                // Writing a row over itself copies the nodes above it (F2).
                Tree.Replace(((RowTree.Node*)node)->Row(0));
                replaced.Remove(node);
            }
        }

        changes += removed.Count + added.Count;
        return removed.TrueForAll(row => Tree.Remove(RowArena.Data(row)) == row) && added.TrueForAll(row => Tree.Insert(row) == 0);
    }

    /// <summary>Under the engine lock, after following the newest state: the origin and the fork exchange their nodes.</summary>
    public void Publish() => origin.ExchangeNodesWith(Tree);

    /// <summary>Under the engine lock, after <see cref="Publish"/>: retires the nodes that the origin has lost.</summary>
    public void RetireReplaced(NodeVersions engineVersions)
    {
        ForEachNewNode(Tree.TakeNodes(), engineVersions.Retire);
        foreach (nint node in replaced)
        {
            engineVersions.Retire(node);
        }
    }

    /// <summary>Frees the nodes of a fork that was not published.</summary>
    public void Discard() => ForEachNewNode(Tree.TakeNodes(), Retire);

    private bool IsOfBase(nint node) => RowTree.Birth(node) <= SharedUpTo;

    /// <summary>Visits the nodes that are not of the base, children first. All nodes below a base node are of the base.</summary>
    private void ForEachNewNode(nint root, Action<nint> visit)
    {
        if (root == 0 || IsOfBase(root))
        {
            return;
        }

        var node = (RowTree.Node*)root;
        for (int i = 0; node->Level > 0 && i < node->Count; i++)
        {
            ForEachNewNode((nint)node->Child(i), visit);
        }

        visit(root);
    }
}
