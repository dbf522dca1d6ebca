using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>The SQL engine over one database. Thread-safe.</summary>
public sealed partial class SqlEngine : ISqlEngine
{
    /// <summary>Admin gets in when other users have taken all of <c>max_connections</c>. The admin socket has no limit.</summary>
    private const int SessionsOfAdmin = 16;

    private readonly ConcurrentDictionary<int, SqlSession> sessions = new();
    private readonly Lock loading = new();
    private readonly byte[] secret = new byte[32];
    private long changes = 1;
    private long versions;
    private CatalogState state = null!;
    private long stateChanges;
    private int lastProcessId;

    private SqlEngine(Database database, SqlEngineOptions options, TimeProvider time, Random random, ILogger log)
    {
        Database = database;
        Options = options;
        Time = time;
        Random = random;
        Log = log;
        random.NextBytes(secret);
        initial = database.Options;
        Plans = new PlanCaches(options.Counters.For(0));
        Direct = new DirectSessions(this);
        Outboxes = new Outboxes(options.ClientMemory);
        Named = new NamedTransactions(database, AdvisoryLocks);
        WaitingThreads = new WaitingThreads("statement", SystemParameter.MostConnections + SessionsOfAdmin);
    }

    /// <summary>Sessions that act for those of other instances.</summary>
    public DirectSessions Direct { get; }

    internal Database Database { get; }

    internal SqlEngineOptions Options { get; }

    internal TimeProvider Time { get; }

    internal Random Random { get; }

    internal ILogger Log { get; }

    internal PlanCaches Plans { get; }

    internal StatisticsCache Statistics { get; } = new();

    internal TableStatistics StatisticsOf(TableDef table) => Statistics.Of(Database, table, Options.Shards);

    /// <summary>Half of the threads that the pool gives without hesitation (<c>InstanceHost</c>).</summary>
    internal PoolSeats Seats { get; } = new(16);

    /// <summary>For statements that wait for other instances, or find no seat.</summary>
    internal WaitingThreads WaitingThreads { get; }

    /// <summary>The tables whose rows may be spread over several replicasets, as the newest committed catalog has them.</summary>
    public IReadOnlyList<SpreadTable> SpreadTables => [.. State.Catalog.AllRelations.OfType<TableDef>().Select(table => table.Spread).OfType<SpreadTable>()];

    /// <summary>All objects of the newest committed catalog.</summary>
    public IReadOnlyList<CatalogObject> CatalogObjects => CatalogListing.Of(State);

    /// <summary>The value of a parameter of ALTER SYSTEM.</summary>
    public Datum Parameter(string name) => State.Config[name];

    /// <summary>True where somebody else writes: sessions only read.</summary>
    internal bool IsStandby => Options.WaitCurrent is not null;

    internal IReadOnlyCollection<SqlSession> Sessions => (IReadOnlyCollection<SqlSession>)sessions.Values;

    /// <summary>
    /// Opens the engine: makes Picodata's system tables and built-in users when the directory has none (one transaction), reads the
    /// catalog and the settings. The database stays the caller's to dispose, after the engine.
    /// </summary>
    public static async Task<SqlEngine> OpenAsync(Database database, SqlEngineOptions options, TimeProvider time, Random random, ILogger log, CancellationToken cancel)
    {
        SystemCatalog.RegisterFunctions();
        var engine = new SqlEngine(database, options.OwnsTopology ? Settle(database, options) : options, time, random, log);
        if (!engine.IsStandby)
        {
            await engine.PrepareAsync(cancel).ConfigureAwait(false);
        }

        engine.Refresh();
        if (!engine.IsStandby && !options.IsOffline)
        {
            engine.Named.TakeUp(engine.State);
            IndexRowUpgrade.Run(database, log);
        }

        engine.DropLeftSchemas();
        return engine;
    }

    private async ValueTask PrepareAsync(CancellationToken cancel)
    {
        using Transaction transaction = Database.BeginTransaction(IsolationLevel.ReadCommitted, false);
        transaction.BeginStatement();
        SystemBootstrap.Run(transaction, Options, Database.Options.WalMode);
        transaction.EndStatement();
        // a new primary is not allowed to answer yet: sessions may come all the same, unless something was missing
        if (transaction.Commit() is > 0 and var written)
        {
            await Database.WaitDurableAsync(written, cancel).ConfigureAwait(false);
        }
    }

    /// <summary>Somebody else than a session has changed the catalog: statements see it, and stored parameters take effect, from now on.</summary>
    public void Refresh()
    {
        CatalogChanged();
        ApplyParameters();
        DismissSessions();
    }

    private static SqlEngineOptions Settle(Database database, SqlEngineOptions options)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, true);
        transaction.BeginStatement();
        return StoredIdentity.Settle(transaction, options);
    }

    // ---- catalog

    /// <summary>The newest committed catalog.</summary>
    internal CatalogState State
    {
        get
        {
            CatalogState current = Volatile.Read(ref state);
            return current is not null && current.SchemaVersion == Database.Schema.Version && Volatile.Read(ref stateChanges) == Changes
                ? current
                : Reload();
        }
    }

    /// <summary>Changes of the catalog, by sessions and by others.</summary>
    private long Changes => Volatile.Read(ref changes) + Database.ForeignCatalogChanges;

    /// <summary>A committed transaction changed the catalog: sessions must see it from now on.</summary>
    internal void CatalogChanged() => Interlocked.Increment(ref changes);

    /// <summary>The catalog as a transaction sees it, with its own changes.</summary>
    internal CatalogState Load(Transaction transaction) => CatalogLoader.Load(transaction, Options.Tier, Tiers, Interlocked.Increment(ref versions), Volatile.Read(ref state));

    internal IReadOnlyList<TableTier> Tiers => Options.Tiers?.Invoke() ?? [new TableTier(Options.Tier, Options.BucketCount, IsDefault: true, HasInstances: true)];

    private CatalogState Reload()
    {
        lock (loading)
        {
            long seen = Changes;
            using Transaction transaction = Database.BeginTransaction(IsolationLevel.ReadCommitted, true);
            transaction.BeginStatement();
            CatalogState loaded = Load(transaction);
            transaction.EndStatement();
            transaction.Rollback();

            // before anybody plans with it: owners have to have the same types
            Database.NoteDefinitions();
            Named.Follow(loaded);
            Volatile.Write(ref state, loaded);
            Volatile.Write(ref stateChanges, seen);
            return loaded;
        }
    }

    // ---- sessions

    internal SystemViews.AdvisoryLocks AdvisoryLocks { get; } = new();

    /// <inheritdoc/>
    public ISqlSession OpenSession(SessionOptions options)
    {
        UserCatalog users = State.Users;
        UserEntry? user = users.Find(options.User);
        if (user is null || user.IsRole || (!options.IsAdminSocket && !MayLogin(users, user)))
        {
            throw new DbException(SqlStates.InvalidAuthorizationSpecification, $"user \"{options.User}\" does not have login privilege");
        }

        if (!options.IsAdminSocket && sessions.Count >= MaxConnections + (user.Id == UserCatalog.Admin ? SessionsOfAdmin : 0))
        {
            throw new DbException(
                SqlStates.TooManyConnections, "sorry, too many clients already",
                hint: $"max_connections is {MaxConnections}: close sessions, or raise it with ALTER SYSTEM SET max_connections");
        }

        DatabaseDef database = DatabaseFor(options, user);
        var session = new SqlSession(this, options, user, NextProcessId(), database.Oid);
        sessions[session.ProcessId] = session;
        try
        {
            CheckCount(user);
            CheckCount(database, user);
            session.Begin(database.Settings);
            session.Begin(user.Attributes.Settings);
        }
        catch (DbException)
        {
            Forget(session);
            throw;
        }

        return Options.WaitCurrent is { } waitCurrent ? new StandbySession(session, waitCurrent) : session;
    }

    internal int NextProcessId() => Interlocked.Increment(ref lastProcessId);

    internal void Forget(SqlSession session) => sessions.TryRemove(session.ProcessId, out _);

    internal SqlSession? FindSession(int processId) => sessions.GetValueOrDefault(processId);

    /// <inheritdoc/>
    public void CancelSession(int processId) => FindSession(processId)?.Cancel();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        ForgetExpiry();
        await Direct.CloseAsync().ConfigureAwait(false);
        await StopDroppingAsync().ConfigureAwait(false);
        foreach (SqlSession session in sessions.Values)
        {
            await session.DisposeAsync().ConfigureAwait(false);
        }

        Named.Close();
        Plans.Clear();
        ForgetFragments();
    }
}
