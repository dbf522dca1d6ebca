using Picodata.Core;

namespace Picodata.Storage;

/// <summary>
/// The tree of a future index. It is built from a view without a table lock, and then follows the table by the differences between views
/// (docs/internals/schema-changes.md). One thread builds it and disposes of it. Any thread may update it, or move it into its index.
/// </summary>
public sealed class IndexDraft : IDisposable
{
    private readonly Engine engine;
    private readonly Space space;
    private readonly SpaceIndex index;
    private readonly RowTree primary, tree;

    /// <summary>Guards the tree and the view. A commit takes it under the gate, so its holder never asks for the gate.</summary>
    private readonly Lock guard = new();

    /// <summary>Keeps the views in order when two threads catch up. It is taken before the gate.</summary>
    private readonly Lock turn = new();

    private ReadView view;
    private Stage stage;

    private IndexDraft(Engine engine, ReadView view, Space space, IndexDef definition)
    {
        (this.engine, this.view, this.space, primary) = (engine, view, space, space.Primary!);
        tree = new RowTree(KeyDef.Create(space.Def, definition, space.Def.Primary!), engine.Arena, new PrivateVersions(engine.Arena));
        index = new SpaceIndex(definition, tree.Key, tree);
    }

    /// <summary>While it is <c>Following</c>, the tree holds exactly the rows of the view.</summary>
    private enum Stage { Empty, Following, Over }

    /// <summary>False after an error, after its use, and after a change of the table that it cannot follow, such as TRUNCATE.</summary>
    public bool IsValid => stage == Stage.Following && Shows(engine.Catalog, engine.Generation);

    /// <summary>Builds the tree from the committed rows; 23505. Returns null if the table is gone, or its rows need a check.</summary>
    /// <param name="indexRow">The future row of <c>_index</c>.</param>
    public static IndexDraft? Build(Database database, ReadOnlySpan<byte> indexRow) => Build(database.Engine, indexRow);

    /// <summary>Applies the commits since the last call, and returns the number of row versions that came or went; 23505.</summary>
    public int CatchUp()
    {
        using Lock.Scope inTurn = turn.EnterScope();
        ReadView spare = engine.OpenReadView();
        try
        {
            lock (guard)
            {
                if (stage != Stage.Following || !Shows(spare.Catalog, spare.Generation))
                {
                    return 0;
                }

                int changes = Follow(spare.RootOf(primary));
                (view, spare) = (spare, view);
                return changes;
            }
        }
        finally
        {
            spare.Dispose();
        }
    }

    public void Dispose()
    {
        nint nodes;
        lock (guard)
        {
            (stage, nodes) = (Stage.Over, tree.TakeNodes());
        }

        space.State.WithdrawDraft(this);
        RowTree.FreeNodes(engine.Arena, nodes, withRows: false);
        view.Dispose();
    }

    internal static IndexDraft? Build(Engine engine, ReadOnlySpan<byte> indexRow)
    {
        IndexDef definition = DefinitionReader.ReadIndex(indexRow);
        ReadView view = engine.OpenReadView();
        if (view.Catalog.Find(definition.SpaceId) is not { Primary: not null } space || !KeyDef.IsSupported(definition)
            || FormatOfKey(space, definition).IsNarrowerThan(space.Format, space.State.MostFields))
        {
            view.Dispose();
            return null;
        }

        var draft = new IndexDraft(engine, view, space, definition);
        try
        {
            draft.Fill();
            return draft;
        }
        catch
        {
            draft.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Fills a new, empty tree if the draft has its order and follows its table; 23505. It waits for a build that has begun.
    /// </summary>
    /// <param name="root">The newest root of <paramref name="source"/>, which nobody can change now.</param>
    internal bool TryMoveInto(RowTree target, RowTree source, nint root)
    {
        if (source != primary || !tree.Key.OrdersAs(target.Key))
        {
            return false;
        }

        lock (guard)
        {
            if (!IsValid)
            {
                return false;
            }

            Follow(root);
            if (stage != Stage.Following)
            {
                return false;
            }

            target.TakeNodesOf(tree);
            stage = Stage.Over;
            return true;
        }
    }

    /// <summary>True when the draft shows that the committed rows can have an index with this key; 23505.</summary>
    internal bool Proves(KeyDef key)
    {
        if (!tree.Key.OrdersAs(key))
        {
            return false;
        }

        CatchUp();
        return IsValid;
    }

    private static TupleFormat FormatOfKey(Space space, IndexDef index) => new(space.Def with { Format = [], Indexes = [index] });

    private bool Shows(Catalog catalog, long generation) => generation == view.Generation && catalog.Find(space.Id)?.Primary == primary;

    private void Fill()
    {
        lock (guard)
        {
            space.State.OfferDraft(this);
            SpaceAlteration.BuildFrom(space, index, primary.CopyRows(view.RootOf(primary)));
            stage = Stage.Following;
        }
    }

    /// <summary>Other DDL may have converted a column meanwhile.</summary>
    private bool HaveTypesOfKey(List<nint> rows)
    {
        TupleFormat format = FormatOfKey(space, index.Def);
        try
        {
            rows.ForEach(row => format.Check(RowArena.Span(row)));
            return true;
        }
        catch (DbException)
        {
            return false;
        }
    }

    /// <summary>The draft is over if this fails.</summary>
    private unsafe int Follow(nint root)
    {
        (List<nint> removed, List<nint> added) = TreeDifference.Between(view.RootOf(primary), root);
        stage = Stage.Over;
        if (!HaveTypesOfKey(added))
        {
            return 0;
        }

        foreach (nint row in removed)
        {
            tree.Remove(RowArena.Data(row));
        }

        KeyDef key = tree.Key;
        foreach (nint row in added)
        {
            byte* data = RowArena.Data(row);
            if (key.IsUnique && !key.HasNull(data) && tree.Find(key.ProbeRow(data, key.Own)) != 0)
            {
                throw SpaceAlteration.Duplicate(space, index.Def, row);
            }

            tree.Insert(row);
        }

        stage = Stage.Following;
        return removed.Count + added.Count;
    }
}
