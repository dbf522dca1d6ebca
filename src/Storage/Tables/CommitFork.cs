namespace Picodata.Storage;

/// <summary>
/// A range of a large commit's writes, applied to forks of the tables' trees without the engine lock. Nobody sees them before
/// <see cref="Publish"/>. The transaction holds its row locks meanwhile, so other commits change only other keys, and the order of the
/// changes does not affect the result. One thread builds, publishes and disposes of it (docs/internals/storage.md#large-commits).
/// </summary>
internal sealed unsafe class CommitFork : IDisposable
{
    /// <summary>The fork follows other commits without the engine lock until a round has so few changes, or for so many rounds.</summary>
    private const int FewChanges = 512, MostRounds = 8;

    private readonly Engine engine;
    private readonly Dictionary<uint, ForkedSpace> spaces = [];
    private readonly List<TreeFork> trees = [];
    private readonly List<Lock> heldLocks = [];

    /// <summary>The first view shows the base, and the last one the state that the forks have followed.</summary>
    private readonly List<ReadView> views = [];

    /// <summary>They belong to the commit's undo record after <see cref="Publish"/>.</summary>
    private ForkedSteps? steps;

    private bool isValid = true, isPublished;

    private CommitFork(Engine engine, WriteRange writes) => (this.engine, Writes) = (engine, writes);

    public WriteRange Writes { get; }

    public IEnumerable<SpaceState> Touched => spaces.Values.Select(space => space.Origin.State);

    /// <summary>
    /// Applies the journal's <see cref="WriteRange"/>. Returns null if that has few writes, or if this instance is a replica, whose rows
    /// change without locks. Waits for other forks of the same tables. The caller must not hold the engine lock.
    /// </summary>
    /// <param name="checkValid">Runs under the engine lock, and throws if the journal does not fit the newest tables.</param>
    public static CommitFork? Build(Engine engine, Journal journal, Action checkValid)
    {
        var writes = new WriteRange(journal);
        if (writes.Count < Engine.LargeCommit || writes.SpaceIds.Count > ForkedSteps.MostTables)
        {
            return null;
        }

        var fork = new CommitFork(engine, writes);
        try
        {
            if (fork.TryBegin(checkValid) && fork.TryApply(journal))
            {
                fork.CatchUp();
                return fork;
            }
        }
        catch
        {
            fork.Dispose();
            throw;
        }

        fork.Dispose();
        return null;
    }

    /// <summary>Follows the commits of others, so that little is left for <see cref="TryFollowNewest"/> under the engine lock.</summary>
    public void CatchUp()
    {
        long changes = long.MaxValue;
        for (int round = 0; round < MostRounds && changes > FewChanges && TryFollowNewest(out changes); round++)
        {
            if (views.Count > 2)
            {
                views[1].Dispose();
                views.RemoveAt(1);
            }
        }
    }

    /// <summary>
    /// Follows the commits since the last call. False if the fork cannot be published: commits were rolled back, a table was altered, or a
    /// commit that takes no locks has changed one of the fork's keys.
    /// </summary>
    public bool TryFollowNewest(out long changes)
    {
        changes = 0;
        ReadView older = views[^1], newer = OpenView();
        isValid &= newer.Generation == older.Generation && AreTablesSame(older.Catalog, newer.Catalog);
        foreach (TreeFork tree in trees)
        {
            isValid = isValid && tree.TryFollow(older, newer, ref changes);
        }

        return isValid;
    }

    /// <summary>Makes the writes part of the tables. The engine lock has been held since <see cref="TryFollowNewest"/> succeeded.</summary>
    /// <remarks>If this throws, the writes are in the tables nevertheless, and <paramref name="undo"/> rolls them back.</remarks>
    public void Publish(CommitUndo undo, NodeVersions engineVersions)
    {
        undo.Add(steps!);
        isPublished = true;
        foreach (TreeFork tree in trees)
        {
            tree.Publish();
        }

        bool isSearched = false;
        foreach (ForkedSpace space in spaces.Values)
        {
            space.Origin.State.Add(space.Fork.State);
            isSearched |= space.Origin.Primary!.SearchIndexes.Length > 0;
        }

        if (isSearched)
        {
            NotifySearchIndexes();
        }

        trees.ForEach(tree => tree.RetireReplaced(engineVersions));
    }

    /// <summary>Call it without the engine lock: it frees the nodes that the commit has replaced, or those of an unused fork.</summary>
    public void Dispose()
    {
        heldLocks.ForEach(held => held.Exit());
        heldLocks.Clear();
        if (!isPublished)
        {
            trees.ForEach(tree => tree.Discard());
            steps?.Clear();
            steps = null;
        }

        for (int i = views.Count - 1; i >= 0; i--)
        {
            views[i].Dispose();
        }
    }

    private bool AreTablesSame(Catalog older, Catalog newer) => Writes.SpaceIds.All(id => older.Find(id) == newer.Find(id));

    private bool TryBegin(Action checkValid)
    {
        // The ids ascend, so forks do not deadlock.
        Catalog catalog = engine.Catalog;
        heldLocks.EnsureCapacity(Writes.SpaceIds.Count);
        foreach (uint id in Writes.SpaceIds)
        {
            if (Writes.SpaceIn(catalog, id) is not { } space)
            {
                return false;
            }

            space.State.ForkLock.Enter();
            heldLocks.Add(space.State.ForkLock);
        }

        lock (engine.Gate)
        {
            checkValid();
            if (engine.SharedRefusal is not null || !AreTablesSame(catalog, engine.Catalog))
            {
                return false;
            }

            ReadView baseView = OpenView();
            foreach (uint id in Writes.SpaceIds)
            {
                Space origin = Writes.SpaceIn(catalog, id)!;
                SpaceIndex[] indexes = Array.ConvertAll(origin.Indexes, index => index with { Tree = Fork(index.Tree, baseView) });
                spaces.Add(id, new ForkedSpace(spaces.Count, origin, new Space(origin.Def, indexes, new SpaceState(id))));
            }

            return true;
        }
    }

    private RowTree? Fork(RowTree? origin, ReadView baseView)
    {
        if (origin is null)
        {
            return null;
        }

        trees.Add(new TreeFork(origin, baseView, engine.WriteEpoch, engine.Arena));
        return trees[^1].Tree;
    }

    private ReadView OpenView()
    {
        views.EnsureCapacity(views.Count + 1);
        views.Add(engine.OpenReadView());
        return views[^1];
    }

    /// <summary>False if a row to delete is gone, which only a commit without locks can cause.</summary>
    private bool TryApply(Journal journal)
    {
        Space[] origins = [.. spaces.Values.OrderBy(space => space.Number).Select(space => space.Origin)];
        steps = new ForkedSteps(journal.ShareRows(), Writes.Start, origins);
        ForkedSpace? space = null;
        for (int i = Writes.Start; i < Writes.End; i++)
        {
            JournalEntry entry = journal[i];
            space = space?.Origin.Id == entry.SpaceId ? space : spaces[entry.SpaceId];
            if (entry.Kind == JournalKind.Put)
            {
                RowArena.SetBirth(entry.Row, space.Fork.Writable().WriteEpoch);
                steps.Add(space.Number, SpaceRows.Put(space.Fork, entry.Row));
            }
            else if (SpaceRows.Remove(space.Fork, RowArena.Data(entry.Row)) is not 0 and var old)
            {
                steps.Add(space.Number, old);
            }
            else
            {
                return false;
            }
        }

        return true;
    }

    private void NotifySearchIndexes()
    {
        for (int i = 0; i < steps!.Count; i++)
        {
            CommitUndo.Step step = steps[i];
            step.Space!.Primary!.Note(step.Old, step.New);
        }
    }

    /// <param name="Number">Its position among the tables of the <see cref="ForkedSteps"/>.</param>
    /// <param name="Fork">Has the forked trees. Its statistics start at zero, so they count only this commit.</param>
    private sealed record ForkedSpace(int Number, Space Origin, Space Fork);
}
