using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.SystemViews;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>The SQL engine over one database. Thread-safe.</summary>
public sealed partial class SqlEngine : ISqlEngine, IFragments
{
    /// <summary>Admin gets in when other users have taken all of <c>max_connections</c>. The admin socket has no limit.</summary>
    private const int SessionsOfAdmin = 16;

    private readonly Authenticator authenticator;
    private readonly CommittedCatalog committed;

    private SqlEngine(Database database, SqlEngineOptions options, TimeProvider time, Random random, ILogger log)
    {
        Database = database;
        Options = options;
        Time = time;
        Random = random;
        Log = log;
        Cancels = new PendingCancels(time, GC.GetTotalPauseDuration);
        byte[] secret = new byte[32];
        random.NextBytes(secret);
        authenticator = new Authenticator(this, options.LoginSecret ?? secret);
        var planBudget = new PlanBudget(options.ClientMemory);
        Plans = new PlanCaches(planBudget, options.Counters.For(0));

        // One transaction can send half of the clients' memory.
        Notifications = new NotificationHub(options.ClientMemory.Limit / 4 * 3);
        Direct = new DirectSessions(this);
        var ids = new Functions.TransactionIds(time);
        Named = new NamedTransactions(database, AdvisoryLocks, ids);
        committed = new CommittedCatalog(database, options, Named, new PartitionUpgrade(this));
        Parameters = new EngineParameters(database, options, committed);
        Sessions = new SessionRegistry(committed, options.ClientMemory, ids, time, log);
        TemporarySchemas = new TemporarySchemas(database, options, committed, time, log);
        Statistics = new StatisticsCache(database, options.Shards, options.Sizes is { } sizes ? new(database, sizes) : null);
        Fragments = new FragmentRunner(database, options, committed, Parameters, time, Statistics.Of, planBudget, random);
        Quota = new ThreadQuota(options.MostThreads);
    }

    /// <summary>Sessions that act for those of other instances.</summary>
    public DirectSessions Direct { get; }

    internal NamedTransactions Named { get; }

    internal NotificationHub Notifications { get; }

    internal Database Database { get; }

    internal SqlEngineOptions Options { get; }

    internal TimeProvider Time { get; }

    internal Random Random { get; }

    internal ILogger Log { get; }

    internal PlanCaches Plans { get; }

    /// <summary>Outside the home, these count only this replicaset's rows.</summary>
    internal StatisticsCache Statistics { get; }

    /// <summary>Half of the threads that the pool gives without hesitation (<c>InstanceHost</c>).</summary>
    internal PoolSeats Seats { get; } = new(16);

    internal PendingCancels Cancels { get; }

    internal TimeSlice NewSlice() => new(Time, Seats.OutnumberCores, Cancels);

    /// <summary>For statements that wait for other instances, or find no seat.</summary>
    internal ThreadQuota Quota { get; }

    /// <summary>The tables whose rows may be spread over several replicasets, as the newest committed catalog has them.</summary>
    public IReadOnlyList<SpreadTable> SpreadTables => [.. State.Catalog.AllRelations.OfType<TableDef>().Select(table => table.Spread).OfType<SpreadTable>()];

    /// <summary>By the newest committed catalog. Null for a table that is in no tree of partitions.</summary>
    public Execution.BoundsSieve? BoundsOf(uint spaceId) => Execution.BoundsSieve.Of(State.Catalog, spaceId);

    /// <summary>False for a partitioned table whose rows are all in its partitions.</summary>
    public bool HoldsRows(uint spaceId) =>
        State.Catalog is var catalog && catalog.FindTableBySpace(spaceId) is { } table && catalog.HoldsRows(table);

    /// <inheritdoc cref="RowIdSequences.AdvanceAll"/>
    public void AdvanceRowIds(CancellationToken cancel) => RowIdSequences.AdvanceAll(this, cancel);

    /// <summary>True when a database or schema is placed at a replicaset.</summary>
    public bool HasPlacements => State.Catalog.Namespaces is var all && all.Schemas.Any(schema => all.ReplicasetOf(schema) is not null);

    /// <summary>Why tables stay on the home although their tier is spread, by the newest committed catalog.</summary>
    public IReadOnlyList<SpreadObstacle> SpreadObstacles =>
        (Options.Shards, State.Catalog) is ({ } shards, var catalog)
            ? [.. SpreadObstacle.Among(catalog.AllRelations, catalog, shards.SpreadsTier)]
            : [];

    /// <summary>All objects of the newest committed catalog.</summary>
    public IReadOnlyList<CatalogObject> CatalogObjects => CatalogListing.Of(State);

    /// <inheritdoc/>
    public int LoginsAtOnce => Parameters.LoginsAtOnce;

    /// <summary>The statements that the open sessions could run at the same time.</summary>
    public int PossibleStatements => Math.Min(Sessions.Count + Direct.RentedCount, Options.MostThreads);

    /// <summary>The value of a parameter of ALTER SYSTEM.</summary>
    public Datum Parameter(string name) => State.Config[name];

    /// <summary>True where somebody else writes: sessions only read.</summary>
    internal bool IsStandby => Options.WaitCurrent is not null;

    /// <summary>Rows that wait here for other replicasets.</summary>
    public Outboxes Outboxes => Fragments.Outboxes;

    internal SessionRegistry Sessions { get; }

    internal EngineParameters Parameters { get; }

    internal TemporarySchemas TemporarySchemas { get; }

    internal PartitionUpgrade Partitions => committed.Upgrade;

    internal FragmentRunner Fragments { get; }

    /// <summary>
    /// Opens the engine: makes Picodata's system tables and built-in users when the directory has none (one transaction), reads the
    /// catalog and the settings. The database stays the caller's to dispose, after the engine.
    /// </summary>
    public static async Task<SqlEngine> OpenAsync(Database database, SqlEngineOptions options, TimeProvider time, Random random, ILogger log, CancellationToken cancel)
    {
        SystemCatalog.RegisterFunctions();
        var engine = new SqlEngine(database, options.OwnsTopology ? Settle(database, options) : options, time, random, log);
        try
        {
            await engine.StartAsync(log, cancel).ConfigureAwait(false);
            return engine;
        }
        catch
        {
            // The database outlives this attempt, and would keep the locks of its prepared transactions.
            await engine.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    private async ValueTask StartAsync(ILogger log, CancellationToken cancel)
    {
        if (!IsStandby)
        {
            await PrepareAsync(cancel).ConfigureAwait(false);
        }

        Refresh();
        if (!IsStandby && !Options.IsOffline)
        {
            Named.TakeUp(State);
            Options.Counters.CountPrepared = CountPrepared;
            await IndexRowUpgrade.RunAsync(Database, log, cancel).ConfigureAwait(false);
        }

        Sessions.SkipProcessIds(TemporarySchemas.DropLeftSchemas());
        if (!IsStandby && !Options.IsOffline && !Options.FollowsArchive)
        {
            Partitions.Enable();
        }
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
        Parameters.Apply();
        Sessions.DismissSessions();
    }

    private static SqlEngineOptions Settle(Database database, SqlEngineOptions options)
    {
        using Transaction transaction = database.BeginTransaction(IsolationLevel.ReadCommitted, true);
        transaction.BeginStatement();
        return StoredIdentity.Settle(transaction, options);
    }

    /// <inheritdoc/>
    public IndexCursor Open(Transaction transaction, ReadOnlyMemory<byte> fragment, CancellationToken cancel) =>
        Fragments.Open(transaction, fragment, NewSlice(), cancel);

    /// <inheritdoc/>
    public ValueTask<bool> ComputeAsync(Func<bool> read) => new CallThread(Seats, Quota, isAdmin: false).RunAsync(read);

    // ---- catalog

    /// <inheritdoc cref="CommittedCatalog.State"/>
    internal CatalogState State => committed.State;

    internal IReadOnlyList<TableTier> Tiers => committed.Tiers;

    /// <inheritdoc cref="CommittedCatalog.MarkChanged"/>
    internal void CatalogChanged() => committed.MarkChanged();

    /// <inheritdoc cref="CommittedCatalog.Load"/>
    internal CatalogState Load(Transaction transaction, CatalogState? former = null) => committed.Load(transaction, former);

    // ---- sessions

    internal SystemViews.AdvisoryLocks AdvisoryLocks { get; } = new();

    /// <inheritdoc/>
    public ISqlSession OpenSession(SessionOptions options)
    {
        UserCatalog users = State.Users;
        UserEntry? user = users.Find(options.User);
        if (user is not null && !options.IsAdminSocket && Sessions.HasOldPassword(user))
        {
            throw new DbException(
                SqlStates.InvalidAuthorizationSpecification, $"the password of user \"{user.Name}\" has expired",
                hint: "an administrator sets a new one with ALTER USER ... PASSWORD");
        }

        if (user is null || user.IsRole || (!options.IsAdminSocket && !Sessions.MayLogin(users, user)))
        {
            throw new DbException(SqlStates.InvalidAuthorizationSpecification, $"user \"{options.User}\" does not have login privilege");
        }

        if (!options.IsAdminSocket && Sessions.Count >= Parameters.MaxConnections + (user.Id == UserCatalog.Admin ? SessionsOfAdmin : 0))
        {
            throw new DbException(
                SqlStates.TooManyConnections, "sorry, too many clients already",
                hint: $"max_connections is {Parameters.MaxConnections}: close sessions, or raise it with ALTER SYSTEM SET max_connections");
        }

        DatabaseDef database = DatabaseFor(options, user);
        var core = new SessionCore(this, options, user, database.Oid);
        var session = new SqlSession(core, new SessionParts(core));
        Sessions.Add(session);
        try
        {
            Sessions.CheckCount(user);
            Sessions.CheckCount(database, user);
            session.Begin(database.Settings);
            session.Begin(user.Attributes.Settings);
        }
        catch (DbException)
        {
            Sessions.Forget(session.ProcessId);
            throw;
        }

        return Options.WaitCurrent is { } waitCurrent ? new StandbySession(session, waitCurrent) : session;
    }

    /// <summary>The database that a name leads to, when the user may connect to it; 3D000, 55000, 42501.</summary>
    private DatabaseDef DatabaseFor(SessionOptions options, UserEntry user)
    {
        CatalogState now = State;
        DatabaseDef database = now.Catalog.Namespaces.Reached(options.Database, now.Users) ?? throw Namespaces.NoDatabase(options.Database);
        if (!database.AllowsConnections)
        {
            throw new DbException(SqlStates.ObjectNotInPrerequisiteState, $"database \"{options.Database}\" is not currently accepting connections");
        }

        return AccessGate.MayConnect(now.Users, user.Id, database) ? database
            : throw new DbException(SqlStates.InsufficientPrivilege, $"permission denied for database \"{options.Database}\"", "User does not have CONNECT privilege.");
    }

    /// <inheritdoc/>
    public void CancelSession(int processId) => Sessions.Find(processId)?.Cancel();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Sessions.ForgetExpiry();
        await Partitions.StopAsync().ConfigureAwait(false);
        await Direct.CloseAsync().ConfigureAwait(false);
        await TemporarySchemas.StopDroppingAsync().ConfigureAwait(false);
        await Sessions.CloseAllAsync().ConfigureAwait(false);

        // Prepared transactions lose their locks only until the next engine takes them up. No owner may write their rows meanwhile.
        (Named.All is [] ? null : Options.Shards)?.KeepClaims();
        Named.Close();

        // The engine of a replica may end after its successor has opened.
        if (Options.Counters.CountPrepared?.Target == this)
        {
            Options.Counters.CountPrepared = null;
        }

        Plans.ClearForNewCatalog();
    }

    private int CountPrepared() => Named.All.Length;
}
