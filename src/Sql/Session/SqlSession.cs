using Picodata.Core;
using ExecutionContext = Picodata.Sql.Execution.ExecutionContext;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Parsing;
using Picodata.Sql.Routines;
using Picodata.Sql.Types;
using Picodata.Storage;

namespace Picodata.Sql;

/// <summary>
/// One client's session.
///
/// State: <c>Idle</c> (no transaction), <c>Implicit</c> (a transaction that ends with the Query message or Sync), <c>Block</c>
/// (BEGIN was said), <c>Failed</c> (an error inside of a block; only its end is accepted).
///
/// Invariants:
/// N1. Whatever was written to the output when a call returns (or flushes) rests on durable commits only.
/// N2. At most one statement of the storage's transaction is open: that of <see cref="running"/>, whose rows are still being pulled. Before
///     another one begins, the rest of its rows is taken into memory.
/// N3. An error leaves an implicit transaction rolled back and a block failed.
/// N4. A plan is used only with the catalog that it was made with.
/// </summary>
public sealed partial class SqlSession : ISqlSession
{
    private readonly SqlEngine engine;
    private readonly SessionOptions options;
    private readonly SessionSettings settings = new();
    private readonly EvaluationContext evaluation;
    private StatementMemory memory;
    private readonly StatementNormalizer normalizer = new();
    private readonly KeptStatements statements;
    private readonly Dictionary<string, Portal> portals = new(StringComparer.Ordinal);
    private readonly List<Notice> notices = [];
    private readonly SessionTransaction transaction;
    private readonly SessionSequences sequences;
    private readonly SessionWork work;
    private readonly SqlStripe counts;
    private readonly StatementClock clock;
    private ExecutionContext? reusedContext;
    private PlanCache plans = null!;

    /// <summary>Has given rows, and may give more: its statement is open.</summary>
    private Portal? running;

    private int plansOfSettings = -1;
    private SearchPath? plansOfPath;
    private bool hasChangedCatalog;
    private int settingsOfIdleLimits = -1;
    private TimeSpan idleLimit, idleInBlockLimit;
    private readonly SessionIdentity identity;
    private readonly OwnerRights ownerRights;
    private Action<DbException>? terminate;
    private bool isDisposed;

    internal SqlSession(SqlEngine engine, SessionOptions options, UserEntry user, int processId, uint database, bool isDirect = false)
    {
        this.engine = engine;
        this.options = options;
        Memory = engine.MemoryFor(user, options);
        memory = new StatementMemory(0, Memory);
        counts = engine.Options.Counters.For(processId);
        clock = new StatementClock(counts, engine.Time);
        statements = new KeptStatements(Memory, counts);
        ProcessId = processId;
        DatabaseOid = database;
        settings.SetFixed("read_preference", engine.Parameter("read_preference").AsText);
        settings.SetFixed("max_connections", engine.MaxConnections.ToString(System.Globalization.CultureInfo.InvariantCulture));
        settings.CountIn(Memory);
        if (engine.IsStandby && !isDirect)
        {
            settings.SetFixed("in_hot_standby", "on");
            settings.SetFixed("default_transaction_read_only", "on");
        }

        evaluation = new EvaluationContext(settings.Types)
        {
            Time = engine.Time,
            Random = new Xoroshiro(engine.Random),
            Chance = engine.Options.Unguessable ?? new Xoroshiro(engine.Random),
            Settings = this,
            ColumnWidened = TellWidened,
            PendingChecks = pendingChecks,
            Session = this,
        };
        transaction = new SessionTransaction(engine, settings, evaluation, new SessionPath(settings, database, engine.IsStandby ? 0 : OwnSchema.Oid))
        {
            IsDirect = isDirect,
            Channels = new SessionChannels(engine.Notifications, Memory, reason => terminate?.Invoke(reason)),
        };
        settings.Identity = identity = new SessionIdentity(user.Id, settings, () => transaction.Users);
        evaluation.SetFeature(ownerRights = new OwnerRights(identity, settings));
        evaluation.Sequences = sequences = new SessionSequences(transaction, identity);
        work = new SessionWork(engine, settings, evaluation, memory);
        if (engine.Options.ClusterFacts is { } cluster)
        {
            evaluation.SetFeature(cluster);
        }

        evaluation.SetFeature(new RoutineCalls(this, new StatementMemory(0, Memory)));
        evaluation.SetFeature<SystemViews.ISystemAccess>(this);
        settings.Types.Names = this;
        StartedAt = evaluation.ClockTimestamp();
    }

    /// <inheritdoc/>
    public int ProcessId { get; }

    /// <inheritdoc/>
    public MemoryShare Memory { get; }

    /// <inheritdoc/>
    public TypeContext Types => settings.Types;

    /// <inheritdoc/>
    public TransactionStatus Status => !transaction.InBlock ? TransactionStatus.Idle : transaction.IsFailed ? TransactionStatus.Failed : TransactionStatus.InTransaction;

    /// <inheritdoc/>
    public IReadOnlyDictionary<string, string> ReportedParameters
    {
        get
        {
            foreach ((string Name, string Value) _ in settings.TakeReports())
            {
                // told with the start of the session
            }

            return settings.Reported();
        }
    }

    /// <inheritdoc/>
    public TimeSpan IdleTimeLimit
    {
        get
        {
            if (settingsOfIdleLimits != settings.Version)
            {
                settingsOfIdleLimits = settings.Version;
                idleLimit = settings.GetTime("idle_session_timeout");
                idleInBlockLimit = settings.GetTime("idle_in_transaction_session_timeout");
            }

            return transaction.InBlock ? idleInBlockLimit : idleLimit;
        }
    }

    /// <inheritdoc/>
    public void Enter() => work.Enter();

    /// <inheritdoc/>
    public void Cancel() => work.Cancel(CancelReason.User);

    /// <inheritdoc/>
    public void Abandon() => work.Abandon();

    /// <inheritdoc/>
    public void SetTerminator(Action<DbException> terminate) => this.terminate = terminate;

    /// <inheritdoc/>
    public void SetStartupParameter(string name, string value) => settings.SetStartup(name, value);

    internal SessionOptions Options => options;

    /// <summary>Microseconds since 2000.</summary>
    internal long StartedAt { get; }

    /// <summary>False when the client has allowed reads that are a little old (<c>read_preference</c>).</summary>
    internal bool WantsCurrentRows(string sql) => ReadPreference.WantsCurrent(sql, settings.Get("read_preference"));

    /// <inheritdoc cref="WantsCurrentRows(string)"/>
    internal bool WantsCurrentRows(IPortal portal) => (ReadPreference.Of(((Portal)portal).Statement.Planned.Statement, ((Portal)portal).Parameters) ?? settings.Get("read_preference")) == "leader";

    /// <summary>Whose rights count, by the names of this moment.</summary>
    private UserEntry Actor => identity.Actor;

    /// <summary>The catalog that the next statement sees.</summary>
    private CatalogState Catalog => transaction.Catalog;

    /// <inheritdoc/>
    public IPreparedStatement GetStatement(string name) => WithCurrentTypes(FindStatement(name));

    /// <inheritdoc/>
    public IPortal GetPortal(string name) => FindPortal(name);

    /// <inheritdoc/>
    public void CloseStatement(string name) => statements.Remove(name);

    /// <inheritdoc/>
    public void ClosePortal(string name)
    {
        if (portals.Remove(name, out Portal? portal))
        {
            counts.Count(SqlEvent.PortalClosed);
            Close(portal);
        }
    }

    /// <inheritdoc/>
    public void Fail() => AbortTransaction();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (isDisposed)
        {
            return;
        }

        isDisposed = true;
        clock.End();
        engine.Forget(this);
        CloseAllPortals(true);
        GiveUpTransaction();
        statements.Clear();
        Channels.Close();
        memory.End();
        settings.End();
        engine.AdvisoryLocks.ReleaseSession(ProcessId);
        work.Dispose();
        if (hasChangedCatalog)
        {
            engine.DropTemporary(OwnSchema.Oid);
        }

        ended.SetResult();
        await Task.CompletedTask.ConfigureAwait(false);
    }

    private PreparedStatement FindStatement(string name) => statements.Find(name)
        ?? throw new DbException(SqlStates.InvalidSqlStatementName, name.Length == 0 ? "unnamed prepared statement does not exist" : $"prepared statement \"{name}\" does not exist");

    private Portal FindPortal(string name) => portals.GetValueOrDefault(name)
        ?? throw new DbException(SqlStates.InvalidCursorName, $"portal \"{name}\" does not exist");

    /// <summary>Tells the client what it must know besides results: notices and changed settings.</summary>
    private void TellClient(ISessionOutput output)
    {
        if (notices.Count > 0)
        {
            foreach (Notice notice in notices)
            {
                output.Notice(notice);
            }

            notices.Clear();
        }

        foreach ((string name, string value) in settings.TakeReports())
        {
            output.ParameterStatus(name, value);
        }
    }

    internal void AddNotice(NoticeSeverity severity, string sqlState, string message, string? hint = null)
    {
        NoticeSeverity least = settings.Get("client_min_messages") switch
        {
            "error" => (NoticeSeverity)99,
            "warning" => NoticeSeverity.Warning,
            "notice" => NoticeSeverity.Info,
            "log" => NoticeSeverity.Log,
            _ => NoticeSeverity.Debug,
        };
        if (severity >= least || severity == NoticeSeverity.Info)
        {
            notices.Add(new Notice(severity, sqlState, message, null, hint));
        }
    }
}
