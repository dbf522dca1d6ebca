using Picodata.Core;
using Picodata.Sql.Commands;
using Picodata.Sql.Execution;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;

namespace Picodata.Sql;

/// <summary>Builds the objects that hold the state of one session. <see cref="SessionParts"/> builds those that act on it.</summary>
internal sealed class SessionCore
{
    private readonly RentedParts? rented;

    /// <param name="isRented">False for a client's own session.</param>
    public SessionCore(SqlEngine engine, SessionOptions options, UserEntry user, uint database, bool isRented = false)
    {
        int processId = engine.Sessions.NextProcessId();
        (Engine, Share) = (engine, engine.Sessions.MemoryFor(user, options));
        Counts = engine.Options.Counters.For(processId);
        SqlCounters timed = options.IsCounted ? engine.Options.Counters : new SqlCounters();
        var tally = new StatementTally(timed.Statements, user.Id, database, holds: isRented);
        Clock = new StatementClock(timed.For(processId), tally, engine.Time, holds: isRented);
        Statements = new KeptStatements(Share, isRented ? null : Counts);
        Deferred = new DeferredKeys(Share);
        Settings = NewSettings(isRented);
        Notices = new PendingNotices(Settings);
        Evaluation = new EvaluationContext(Settings.Types)
        {
            Time = engine.Time,
            Random = new Xoroshiro(engine.Random),
            Chance = engine.Options.Unguessable ?? new Xoroshiro(engine.Random),
            ColumnWidened = TellWidened,
            PendingChecks = PendingChecks,
            IsAway = isRented,
        };
        if (isRented)
        {
            rented = NewRentedParts((user.Id, database));
        }

        var memory = new StatementMemory(0, Share);
        Work = new SessionWork(engine, Settings, Evaluation, memory, new ValueMemory(Share))
        {
            Thread = new CallThread(engine.Seats, engine.Quota, isAdmin: user.Id == UserCatalog.Admin),
            DropBuffers = () => Frame!.Spare = null,
            Watch = Refusal is { } refusal ? new RoundWatch(engine.Time, refusal, () => Work!.Cancel(CancelReason.LeftToHome)) : null,
        };
        Settings.Types.Clock = () => Work.IsRunning ? Evaluation.StatementTimestamp : Evaluation.ClockTimestamp();
        Login = new SessionLogin(engine, Work, options, user.Id, processId, database);
        var path = new SessionPath(Settings, database, engine.IsStandby ? 0 : Login.OwnSchema.Oid);
        Transaction = new SessionTransaction(engine, Settings, Evaluation, path, Round, Share)
        {
            Channels = new SessionChannels(engine.Notifications, Share, reason => Login.Terminate?.Invoke(reason)),
        };
        Frame = new StatementFrame(Transaction, memory);
        Settings.Identity = Identity = new SessionIdentity(user.Id, Settings, () => Transaction.Users);
        Evaluation.SetFeature(OwnerRights = new OwnerRights(Identity, Settings));
        Evaluation.Sequences = Sequences = new SessionSequences(engine, Transaction, Identity, Evaluation, Direct?.Draws);
        if (!isRented && engine.Options.ClusterFacts is { } cluster)
        {
            Evaluation.SetFeature(cluster);
        }

        Evaluation.SetFeature(Deferred);
        Evaluation.SetFeature(engine.Parameters.Scratch);
        Evaluation.SetFeature(new SearchIndexBuilder(engine.Database.SearchIndexes, processId));
    }

    public SqlEngine Engine { get; }

    /// <summary>Null in a client's own session, as are the next four.</summary>
    public DirectAdmission? Direct => rented?.Admission;

    public RoundTransaction? Round => rented?.Round;

    public RoundRefusal? Refusal => rented?.Refusal;

    public CarriedSession? Carried => rented?.Carried;

    public RoundAudit? Audit => rented?.Audit;

    public MemoryShare Share { get; }

    public SqlStripe Counts { get; }

    public StatementClock Clock { get; }

    public SessionSettings Settings { get; }

    public PendingNotices Notices { get; }

    public EvaluationContext Evaluation { get; }

    public SessionWork Work { get; }

    public SessionLogin Login { get; }

    public SessionTransaction Transaction { get; }

    public StatementFrame Frame { get; }

    public SessionIdentity Identity { get; }

    public OwnerRights OwnerRights { get; }

    public SessionSequences Sequences { get; }

    public KeptStatements Statements { get; }

    public DeferredKeys Deferred { get; }

    public PendingChecks PendingChecks { get; } = new();

    private RentedParts NewRentedParts((uint User, uint Database) login)
    {
        var refusal = new RoundRefusal(Evaluation);
        var carried = new CarriedSession(Settings, refusal, login);
        var round = new RoundTransaction(Engine, Evaluation, refusal, carried);
        Evaluation.SetFeature<ICarriedSession>(carried);
        Settings.BeforeSessionChange = carried.Require;
        var audit = new RoundAudit(Engine.Options.Audit, round, refusal);
        return new RentedParts(new DirectAdmission(Evaluation, round, refusal, audit), round, refusal, carried, audit);
    }

    private SessionSettings NewSettings(bool isRented)
    {
        var settings = new SessionSettings();
        settings.CountIn(Share);
        if (isRented)
        {
            return settings;
        }

        settings.SetFixed("read_preference", Engine.Parameter("read_preference").AsText);
        if (Engine.Parameter(SqlRules.Dialect).AsText == SqlRules.Postgres)
        {
            settings.SetStartup(SqlRules.Dialect, SqlRules.Postgres);
        }

        if (Engine.Parameter(SqlRules.Int8Results).AsBool)
        {
            settings.SetStartup(SqlRules.Int8Results, "on");
        }

        if (Engine.IsStandby)
        {
            settings.SetFixed("in_hot_standby", "on");
            settings.SetFixed("default_transaction_read_only", "on");
        }

        return settings;
    }

    /// <summary>Notes that a statement has widened an integer column (<see cref="NarrowIntegers"/>), and tells the client.</summary>
    private void TellWidened(TableDef table, int ordinal)
    {
        Transaction.MarkDdl();
        ColumnDef column = table.Columns[ordinal];
        Notices.Tell(
            $"column \"{column.Name}\" of table \"{table.Name}\" is {NarrowIntegers.Wide(column.Type).DisplayName} from now on: a "
                + $"value does not fit {column.Type.DisplayName}");
    }

    private sealed record RentedParts(
        DirectAdmission Admission, RoundTransaction Round, RoundRefusal Refusal, CarriedSession Carried, RoundAudit Audit);
}
