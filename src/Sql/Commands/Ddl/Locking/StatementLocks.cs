using Picodata.Core;
using Picodata.Storage;

namespace Picodata.Sql.Commands;

/// <summary>
/// Takes the <see cref="CatalogLocks"/> for one run of a statement (docs/internals/schema-changes.md). If a conflicting lock was held by
/// a commit that the statement's first catalog does not show, the statement runs again, or gets 40001 above READ COMMITTED.
/// </summary>
internal sealed class StatementLocks(Transaction transaction, CatalogState first, CatalogWriters writers)
{
    /// <summary>The statement has seen the commits up to this LSN from its beginning.</summary>
    private readonly long seen = transaction.HasView ? Math.Min(first.Lsn, transaction.ViewLsn) : first.Lsn;

    /// <summary>The first catalog, and each later one that may show other DDL than the one before it.</summary>
    private readonly List<CatalogState> catalogs = [first];

    public CatalogWriters Writers => writers;

    public WrittenObjects Written { get; } = new();

    /// <summary>The spaces of the tables whose rows this run removes.</summary>
    public HashSet<uint> Emptied { get; } = [];

    /// <summary>Those of them that still have a bucket map. The statement has to be repeated without these.</summary>
    public List<SpreadTable> EmptiedElsewhere { get; } = [];

    /// <summary>The oids of the objects that the statement has created, changed or dropped.</summary>
    /// <param name="last">The catalog with all writes of the statement.</param>
    public HashSet<uint> Changed(CatalogState last) => Written.Oids(first, last);

    /// <summary>Call this for each catalog that the statement loads. Its texts may mean objects of any of them.</summary>
    public void NoteLoaded(CatalogState catalog)
    {
        if (catalogs[^1].Lsn < writers.LastCommit && catalogs[^1].Lsn < catalog.Lsn)
        {
            catalogs.Add(catalog);
        }
    }

    /// <summary>Keeps others from changing a part, or from building on it, until the transaction ends.</summary>
    public void Exclude(CatalogPart part) => Take(part, isExclusive: true);

    /// <summary>Keeps others from changing a part until the transaction ends.</summary>
    public void Share(CatalogPart part) => Take(part, isExclusive: false);

    /// <summary>In READ COMMITTED, runs the statement again unless it has seen the newest state of an object and its dependents.</summary>
    public void RequireNewest(uint oid)
    {
        if (!transaction.KeepsView)
        {
            RequireSeen(writers.LastCommitOf(CatalogPart.Definition(oid)));
        }
    }

    /// <summary>
    /// Locks all that a statement has changed, and all that the changed objects build on. A link that the last catalog can lose must have
    /// been noted or locked when the statement made it (docs/internals/schema-changes.md).
    /// </summary>
    /// <param name="last">The catalog with all writes of the statement.</param>
    public void LockChanges(CatalogState last)
    {
        if (CatalogLocks.HoldsWhole(transaction))
        {
            return;
        }

        var needed = new NeededLocks([.. catalogs.Append(last).Select(state => state.Catalog).Distinct()], Changed(last));
        foreach (CatalogPart part in needed.Exclusive)
        {
            Exclude(part);
        }

        foreach (CatalogPart part in needed.Shared.Union(Written.Links))
        {
            Share(part);
        }
    }

    /// <summary>An object that another transaction creates or drops meanwhile causes errors about names, or breaks an assumption.</summary>
    public static bool MayComeFromOthers(Exception error) => error is DbException known
        ? known.SqlState[..2] is "42" or "2B" or "3F" or "XX"
        : error is not (LockWaitException or RowsElsewhereException or UnclaimedPlaceException or OperationCanceledException);

    /// <summary>
    /// Call this when the statement has failed. It runs again if other DDL has committed meanwhile, which may be the cause: the catalog
    /// is loaded again in the middle of a statement, before all locks are held.
    /// </summary>
    public void RepeatIfOutdated()
    {
        if (!transaction.KeepsView)
        {
            RequireSeen(writers.LastCommit);
        }
    }

    private void Take(CatalogPart part, bool isExclusive)
    {
        if (part != CatalogPart.Whole && CatalogLocks.HoldsWhole(transaction))
        {
            return;
        }

        if (CatalogLocks.Lock(transaction, part, isExclusive) is { } wait)
        {
            throw new LockWaitException(wait);
        }

        RequireSeen(writers.Enter(transaction, part, isExclusive));
    }

    private void RequireSeen(long commit)
    {
        if (transaction.KeepsView && transaction.ViewLsn < commit)
        {
            throw new DbException(
                SqlStates.SerializationFailure, "could not serialize access due to concurrent update",
                "Another transaction has changed a definition that this statement depends on.", "run the transaction again");
        }

        if (seen < commit)
        {
            writers.Refresh(commit);
            throw new LockWaitException(Task.CompletedTask);
        }
    }
}
