using Picodata.Sql.Commands;
using Picodata.Sql.Functions;
using Picodata.Sql.Routines;
using Picodata.Sql.SystemViews;

namespace Picodata.Sql;

/// <summary>
/// Wires the parts of one session together, and closes them. Only <see cref="SqlSession"/> and <see cref="RentedSession"/> know this class.
/// Each part gets what it uses through its constructor. The command families are built when the first command needs them.
/// </summary>
internal sealed class SessionParts
{
    private readonly SessionCore core;
    private bool isClosed;

    public SessionParts(SessionCore core)
    {
        this.core = core;
        Commands = new Lazy<SessionCommands>(NewCommands, LazyThreadSafetyMode.None);
        var threads = new StatementThreads(core.Engine, core.Transaction, core.Evaluation, core.Frame, core.Work.Thread);
        Limits = new StatementLimits(core.Settings, core.Transaction, core.Login.Options.IsAdminSocket);
        Portals = new Portals(core.Transaction, core.Evaluation, core.Frame, core.Counts, core.Share);
        Rights = new StatementRights(
            core.Engine, core.Login, core.Transaction, core.Settings, core.Identity, core.OwnerRights, core.Work, core.Audit);
        Spread = new SpreadStatements(core.Engine, core.Transaction, core.Evaluation, core.Work, core.Frame, threads, Limits, core.Direct);
        Plans = new SessionPlans(
            core.Engine, core.Transaction, core.Settings, core.Evaluation, core.Work, core.Counts, Rights, Spread, core.Notices);
        var triggers = new TriggerQueue(core.Engine, core.Transaction, core.OwnerRights, core.Share, core.Frame, threads, core.Deferred);
        Undo = new TransactionUndo(core.Engine, core.Login, core.Transaction, core.Frame, Portals, core.Deferred, triggers, NamedLocks);
        var clusterRows = new ClusterRowUpdates(core.Engine, core.Login, core.Transaction, core.Work, core.Frame, Undo);
        var advisory = new AdvisoryJournal(core.Engine.AdvisoryLocks, core.Login.ProcessId, core.Share);
        core.Evaluation.SetFeature(advisory);
        var effects = new RunEffects(core.Transaction, core.Settings, Portals, core.Deferred, triggers, core.Sequences, advisory);
        Runner = new StatementRunner(core.Engine, core.Transaction, core.Evaluation, core.Work, core.Clock,
            core.Counts, core.Notices, core.Frame, threads, Rights, Limits, Spread, Plans, triggers, clusterRows, core.Sequences,
            effects, core.Direct);
        var keyRows = new KeyRows(core.Engine, core.Transaction, core.Evaluation, core.Work, Spread, Plans, Runner, core.Direct);
        var keys = new ForeignKeyChecks(
            core.Transaction, core.Evaluation, core.OwnerRights, core.Frame, Runner, core.Deferred, keyRows, core.Refusal);
        Runner.Checks = Constraints = new ConstraintChecks(core.Transaction, core.Evaluation, core.Notices, core.Frame, Spread, Runner,
            core.PendingChecks, core.Deferred, keys, triggers, Undo);
        Ddl = new DdlRunner(
            core.Engine, core.Login, core.Transaction, core.Evaluation, core.OwnerRights, core.Notices, Rights, Spread, Runner);
        Control = new TransactionControl(core.Engine, core.Login, core.Transaction, core.Settings, core.Evaluation, core.Notices,
            core.Frame, Runner, Portals, Constraints, Undo, Ddl);
        Prepared = new PreparedStatements(
            core.Transaction, core.Evaluation, core.Work, core.Counts, Spread, Plans, Runner, core.Statements, Control, Commands,
            core.Settings);
        SettingCommands = new SettingCommands(
            core.Engine, core.Transaction, core.Settings, core.Evaluation, core.Notices, Control, core.Direct);
        Activity = new SessionActivity(core.Login, core.Transaction, core.Settings, core.Evaluation, core.Work, NamedLocks);
        ServeFunctions();
    }

    public Portals Portals { get; }

    public StatementRights Rights { get; }

    public SessionPlans Plans { get; }

    public TransactionUndo Undo { get; }

    public StatementRunner Runner { get; }

    public TransactionControl Control { get; }

    public PreparedStatements Prepared { get; }

    public SessionActivity Activity { get; }

    public Lazy<SessionCommands> Commands { get; }

    private StatementLimits Limits { get; }

    private SpreadStatements Spread { get; }

    private SettingCommands SettingCommands { get; }

    private ConstraintChecks Constraints { get; }

    private DdlRunner Ddl { get; }

    private NamedLocks NamedLocks { get; } = new();

    public DirectHandover NewHandover() => new(core, this);

    public BlockPortals NewBlockPortals() => new(Portals, core.Transaction, core.Evaluation);

    public BlockTakeover NewTakeover() =>
        new(core.Engine, core.Transaction, new(core.Settings, core.Transaction, NewBlockPortals()), core.Work, core.Counts, Undo);

    /// <summary>Closes a client's session: rolls its transaction back and releases everything that it holds.</summary>
    public void Close()
    {
        if (!Interlocked.Exchange(ref isClosed, true))
        {
            core.Engine.Sessions.Close(core.Login, Release);
        }
    }

    private void Release()
    {
        core.Clock.End();
        Portals.CloseAll(true);
        Undo.GiveUp();
        core.Transaction.ForgetSavepoints();
        core.Statements.Clear();
        core.Transaction.Channels.Close();
        core.Work.Dispose();
        core.Settings.End();
        core.Engine.AdvisoryLocks.ReleaseSession(core.Login.ProcessId);
        if (Ddl.HasRun)
        {
            core.Engine.TemporarySchemas.DropTemporary(core.Login.OwnSchema.Oid);
        }
    }

    /// <summary>Gives SQL functions their ways into the session.</summary>
    private void ServeFunctions()
    {
        var facts = new SessionFacts(core.Login, core.Transaction, core.Evaluation, core.Identity, Rights, core.Round);
        (core.Evaluation.Session, core.Evaluation.Settings) = (facts, SettingCommands);
        var host = new RoutineHost(core.Engine, core.Transaction, core.Settings, core.Evaluation, core.OwnerRights, core.Share,
            core.Notices, core.Frame, Rights, Spread, Plans, Runner, Portals, Undo, Control, Commands, core.Work.Watch);
        core.Evaluation.SetFeature(new RoutineCalls(host, new StatementMemory(0, core.Share), new RoutinePlans(core.Share)));
        core.Evaluation.SetFeature<IArgumentQueries>(new ArgumentQueries(host));
        var activity = new ClusterActivity(core.Engine, core.Transaction, core.Evaluation, core.Identity, core.Notices);
        var system = new SystemAccess(core.Engine, core.Login, core.Transaction, core.Settings, core.Evaluation, core.Identity, core.Share,
            Rights, Portals, core.Statements, SettingCommands, Commands, activity, core.Notices);
        core.Settings.Types.Names = system;
        core.Evaluation.SetFeature<INotifier>(NewChannelCommands());
        if (core.Direct is null)
        {
            core.Evaluation.SetFeature<ISystemAccess>(system);
            core.Evaluation.SetFeature(new SessionSnapshots(core.Engine, core.Login, core.Transaction, core.Evaluation, core.Work));
            core.Evaluation.SetFeature(new LargeObjectSession(host, core.Transaction, core.Identity));
        }
        else
        {
            core.Evaluation.SetFeature<ISessionCatalog>(new DirectCatalog(core.Transaction, core.Evaluation, Rights, Portals));
        }
    }

    private ChannelCommands NewChannelCommands() => new(core.Engine, core.Login, core.Transaction, core.Frame, core.Round);

    private SessionCommands NewCommands()
    {
        var users = new UserCommands(core.Engine, core.Login, core.Transaction, core.Settings, core.Identity, core.Notices, Rights, Ddl);
        var explainer = new ExplainCommand(core.Engine, core.Transaction, core.Notices, Rights, Limits, Plans, Runner, Prepared);
        ChannelCommands channels = NewChannelCommands();
        var tables = new TableCommands(
            core.Transaction, core.Evaluation, core.Notices, Spread, Runner, Constraints, Ddl, Control, core.Engine.Database);
        var views = new MaterializedViewCommands(core.Transaction, core.OwnerRights, Runner, Ddl);
        var namespaces = new NamespaceCommands(core.Engine, core.Login, core.Transaction, core.Settings, core.Notices, Rights, Runner, Ddl);
        var system = new SystemCommands(core.Engine, core.Login, core.Transaction, Rights, Runner, Ddl);
        return new SessionCommands(core.Evaluation)
        {
            Ddl = new DdlCommands(Ddl, tables, views, namespaces, users, system),
            Copy = new CopyCommand(core.Transaction, core.Settings, core.Evaluation, core.Notices, Rights, Plans, Runner, Constraints),
            Explain = explainer,
            Snapshots = core.Evaluation.FindFeature<SessionSnapshots>()!,
            Backups = new BackupFamily(
                new BackupCommands(core.Engine, core.Transaction, core.Notices, Rights, Runner, core.Login.Name),
                new OwnerBackupCommands(core.Engine, core.Login, core.Transaction, core.Notices, Rights, Runner),
                new RestoreCommand(core.Engine, core.Transaction, Rights, Runner, Ddl, users)),
            Plugins = new PluginCommands(core.Engine, core.Transaction, core.Notices, Rights, Runner, Ddl),
            TwoPhase = new TwoPhaseCommands(
                core.Engine, core.Login, core.Transaction, core.Evaluation, core.Notices, Rights, Runner, Control),
            Blocks = new TransactionalBlocks(core.Engine, core.Transaction, core.Settings, core.Evaluation, core.Notices, core.Frame,
                Rights, Limits, Spread, Plans, Runner, explainer),
            Calls = new ProcedureCalls(core.Transaction, core.Settings, core.Evaluation, core.Frame, Rights, Spread, Plans, Runner),
            Cursors = new CursorCommands(core.Transaction, core.Evaluation, core.Frame, Plans, Runner, Portals, core.Round),
            Locks = new LockCommand(core.Engine, core.Transaction, core.Evaluation, core.Frame, Rights, Runner, NamedLocks),
            Discard = new DiscardCommands(core.Engine, core.Login, core.Transaction, core.Settings, core.Sequences, Portals,
                core.Statements, Ddl, channels, core.Carried),
            Channels = channels,
            Notifier = channels,
            Prepared = Prepared,
            Settings = SettingCommands,
            Constraints = Constraints,
            Notices = core.Notices,
        };
    }
}
