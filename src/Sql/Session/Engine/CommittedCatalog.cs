using Picodata.Sql.Commands;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>Keeps the newest committed catalog, and loads it again after each change. Thread-safe.</summary>
internal sealed class CommittedCatalog(Database database, SqlEngineOptions options, NamedTransactions named, PartitionUpgrade upgrade)
{
    private readonly Lock loading = new();
    private long changes = 1;
    private long versions;
    private CatalogState state = null!;
    private long stateChanges;

    /// <summary>The newest committed catalog.</summary>
    public CatalogState State => Current ?? NewestSince(0);

    /// <summary>The catalog that was loaded last. It may be outdated, but reading it cannot fail.</summary>
    public CatalogState Loaded => Volatile.Read(ref state);

    /// <summary>Follows each catalog that is loaded.</summary>
    public PartitionUpgrade Upgrade => upgrade;

    public CatalogWriters Writers => LazyInitializer.EnsureInitialized(ref field, () => new CatalogWriters(database, NewestSince));

    public IReadOnlyList<TableTier> Tiers =>
        options.Tiers?.Invoke() ?? [new TableTier(options.Tier, options.BucketCount, IsDefault: true, HasInstances: true)];

    /// <summary>The loaded catalog, unless it is outdated. The count is written last, and so is read first.</summary>
    private CatalogState? Current =>
        Volatile.Read(ref stateChanges) == Changes && Loaded is { } last && last.SchemaVersion == database.Schema.Version ? last : null;

    /// <summary>Counts the changes of the catalog, by sessions and by other writers.</summary>
    private long Changes => Volatile.Read(ref changes) + database.ForeignCatalogChanges;

    /// <summary>Notes that a committed transaction has changed the catalog. Sessions see the change from now on.</summary>
    public void MarkChanged() => Interlocked.Increment(ref changes);

    /// <summary>The catalog as a transaction sees it, with its own changes.</summary>
    /// <param name="former">The transaction's previous one, whose unchanged objects are kept. Null for the committed one.</param>
    public CatalogState Load(Transaction transaction, CatalogState? former = null) => CatalogLoader.Load(
        transaction, options.Tier, Tiers, Interlocked.Increment(ref versions), former ?? Loaded, SystemCatalog.Additions);

    /// <summary>The newest committed catalog. It is loaded again if it is older than an LSN.</summary>
    private CatalogState NewestSince(long lsn)
    {
        lock (loading)
        {
            // All sessions come here after a change, and the first one loads for the others.
            if (Current is { } current && current.Lsn >= lsn)
            {
                return current;
            }

            long seen = Changes;
            using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, true);
            transaction.BeginStatement();
            CatalogState loaded = Load(transaction);
            transaction.EndStatement();
            transaction.Rollback();

            // Other replicasets must have the same types before any statement is planned with them.
            database.NoteDefinitions();
            named.Follow(loaded);
            database.SearchIndexes.Follow(
                options.IsOffline ? [] : Core.RunningStatement.Apart(() => Execution.KeyTerms.Of(loaded.Catalog)));
            Volatile.Write(ref state, loaded);
            Volatile.Write(ref stateChanges, seen);
            upgrade.Follow(loaded);
            return loaded;
        }
    }
}
