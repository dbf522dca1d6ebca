using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Replication;
using Picodata.Sharding;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// One instance as a member of its cluster: from the open iproto port through founding, joining or waking up to being Online, and back. Composition, and the order of start and stop;
/// what is decided is decided in the Cluster and Replication rooms.
///
/// Life
///   1. a directory with data is opened, which takes its lock; the iproto port opens, so that others can discover this instance
///   2. the directory has data: the catalog that is applied in it says who this is (wakeup);
///      else discovery: this instance founds the cluster (boot), or joins one: its place is granted by the leader, its rows are copied from its primary (join)
///   3. catalog (voter or learner), data path, heartbeats and governor run
///   4. activation: the leader gives the process its incarnation; from then on reigns are followed
///   5. the doors for clients open
/// Stop: target state Offline (a primary hands over first), doors close, data path, engine, database, catalog, port.
///
/// Invariants
/// 1. A directory with data never founds a second cluster by itself: only the catalog applied in it, or the operator (<c>--rescue</c>), makes it lead.
/// 2. Sessions that write run here only while the data path is primary of the home.
/// 3. An instance that is told that it is expelled, or that another process runs under its name, ends.
/// </summary>
internal sealed class ClusterInstance : IAsyncDisposable
{
    /// <summary>How long a stop waits for commits that wait for other members.</summary>
    private static readonly TimeSpan CommitPatience = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan FollowLimit = TimeSpan.FromSeconds(1), LeaveLimit = TimeSpan.FromMilliseconds(200);

    private readonly InstanceContext here;
    private readonly string cookie;
    private readonly PeerTls? tls;
    private readonly CancellationTokenSource ending = new();
    private readonly List<Task> loops = [];

    private readonly Membership member;
    private readonly InstanceRows rows;
    private readonly GlobalRows global;
    private readonly SpreadRows spread;
    private readonly SqlInRole sql;
    private readonly InstanceSessions sessions;
    private readonly InstanceBackups backups;
    private readonly InstanceAudit news;
    private readonly InstanceEntry entry;
    private readonly RecoveryDesk recovery;
    private readonly MovedStart moved;
    private readonly StatusDesk status;
    private readonly ClusterFacts facts;

    private WebApplication? port;

    public ClusterInstance(InstanceConfig config, RecoveryChoice choice, ILoggerFactory loggers, InstanceMetrics metrics, Action<string> die, AuditLog audit)
    {
        ILogger log = loggers.CreateLogger("Cluster");
        if (config.MemoryLimit is { } limit)
        {
            ProcessMemory.LimitHeap(limit);
        }

        var files = new InstanceFiles(config, choice, loggers, metrics, die);
        ConfigPath.RequireNoBrokenLink(files.Directory);
        Directory.CreateDirectory(files.Directory);
        cookie = ServiceCookie.Read(files.Directory, log);
        tls = config.IprotoTls is { } paths ? PeerTls.Read(paths.Certificate, paths.Key, paths.Ca, paths.Password) : null;
        here = new InstanceContext
        {
            Config = config,
            Loggers = loggers,
            Log = log,
            Files = files,
            Network = new PeerNetwork(new PeerProof(cookie, tls), () => member!.Identity) { Counters = metrics.Peers },
            Audit = audit,
            Gate = new LoginGate(InstanceAudit.Admin, (user, address) => audit.Tell(IntegrityVerdict.Refusal(user, address))),
            Scrubs = new ScrubResults(loggers.CreateLogger("Scrub"), audit, TimeProvider.System),
            Time = TimeProvider.System,
            Chance = new Chance(new Random()),
            Reloading = new Reloading(log),
            ClientMemory = files.Memory.Clients,
            Ending = ending.Token,
        };

        if (tls is not null)
        {
            here.Reloading.Add("the certificate for other instances", tls.Renew);
        }

        files.Memory.Guard.PossibleStatements = () => (Sessions.Current as Sql.SqlEngine)?.PossibleStatements ?? 0;

        // each part knows those before it
        member = new Membership(here, () => rows!.Report(global!.HomeLsn), () => rows!.Data?.Node.LeaseBegan());
        news = new InstanceAudit(here, member);
        RoleEngine? engine = null;
        sql = new SqlInRole(Sessions, (onlyReads, cancel) => engine!.OpenAsync(onlyReads, cancel), log);
        rows = new InstanceRows(here, member, sql, news.Listen);
        global = new GlobalRows(here, member, rows, sql);
        spread = new SpreadRows(here, member, global, sql) { ArchivedLsn = () => backups!.Archive.ArchivedLsn };
        sessions = new InstanceSessions(here, member, rows, global, sql, Sessions);
        backups = new InstanceBackups(here, member, rows, sql, sessions);
        facts = new ClusterFacts(here, member, rows, backups.Archive);
        var logins = new ClusterLogins(here, member, sql);
        here.Services.Add(ClusterLogins.Procedure, (arguments, _) => logins.AnswerAsync(arguments));
        var restores = new OwnerRestore(here, member, rows, sessions);
        engine = new RoleEngine(here, member, rows, global, spread, (options, path, coordinator) => backups.Offer(options with
        {
            Audit = news.Of(path.Database),
            CheckDefinitions = next => SealRules.RequireKept(next, here.Time.GetUtcNow()),
            Reload = here.Reloading.Run,
            ClientMemory = here.ClientMemory,
            MostThreads = here.Config.StatementThreads,
            MayOpenFile = DescriptorReserve.ForClients.HasRoom,
            LoginSecret = SHA256.HashData([.. options.ClusterUuid.ToByteArray(), .. Encoding.UTF8.GetBytes(cookie)]),
            ClusterFacts = facts,
            JudgeAtHome = logins.JudgeAsync,
            Ldap = logins.Ldap,
            RunPluginStatement = Plugins!.Runtime.RunAsync,
            RestoreDatabase = coordinator is null ? null : restores.RunAsync,
        }, coordinator));
        var peers = new PeerLooks(here);
        var obstacles = new HomeNote(here, member, MoveObstacles.Procedure, _ => Task.FromResult(MoveObstacles.Describe(sql)));
        obstacles.Serve();
        var standby = new StandbyDesk(here, member, sql);
        standby.Serve();
        status = new StatusDesk(here, member, peers) { Note = async cancel => await standby.Note.AskAsync(cancel) + await obstacles.AskAsync(cancel) + await backups.AskNotesAsync(cancel) + sql.DescribeOldPasswords() };
        Gauges = new InstanceGauges(here, member, rows, sql, status, backups, standby);
        var ownSql = new InstanceSql(sql, Sessions, logins);
        Page = new ClusterPage(here, member, rows, ownSql, backups, new InstanceKnowledge(status, facts, () => Plugins!.Runtime.State));
        recovery = new RecoveryDesk(here, member, rows, news);
        var discovery = new PeerDiscovery(here, member);
        here.Services.Add(".proc_discover", (arguments, _) => discovery.AnswerDiscovery(arguments));
        var beginning = new NewBeginning(here, member, peers, news);
        entry = new InstanceEntry(here, member, rows, discovery, beginning, peers);
        moved = new MovedStart(here, member, peers, beginning, recovery);
        Direct = new DirectStatements(new DirectPlaces(here, member, sql), here.Files.Metrics.Sql, here.Loggers.CreateLogger("Sharding"));
        Router = NewRouter();
        Plugins = new InstancePlugins(here, member, rows, ownSql, sessions, new PgWireOptions { Router = Router, Direct = Direct });
    }

    /// <inheritdoc cref="InstanceContext.ClientMemory"/>
    public MemoryShare Memory => here.ClientMemory;

    /// <inheritdoc cref="InstanceContext.Reloading"/>
    public Reloading Reloading => here.Reloading;

    /// <inheritdoc cref="InstanceContext.Gate"/>
    public LoginGate Gate => here.Gate;

    /// <summary>Where sessions run.</summary>
    public ISessionRouter Router { get; }

    /// <summary>Takes statements of one bucket to the replicaset that has it.</summary>
    public DirectStatements Direct { get; }

    /// <summary>The engine while this instance is primary.</summary>
    public SwitchedEngine Sessions { get; } = new();

    /// <summary>What the page for the cluster asks.</summary>
    public ClusterPage Page { get; }

    /// <summary>The plugin host.</summary>
    public InstancePlugins Plugins { get; }

    /// <summary>What monitoring asks.</summary>
    public InstanceGauges Gauges { get; }

    /// <summary>Completes with the reason when the process must end: expelled, or superseded.</summary>
    public Task<string> MustEnd => here.MustEnd;

    /// <summary>What the operator has ordered this process to begin anew with, in the same directory; null: nothing.</summary>
    public RecoveryChoice? Ordered => recovery.Ordered;

    /// <summary>Name in the cluster.</summary>
    public string Name => member.Self.Name;

    /// <summary>Starts until the instance is Online; then clients can be served. Cancelled also by an order to begin anew (<see cref="Ordered"/>).</summary>
    public async Task StartAsync(CancellationToken outer)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(outer, recovery.WhenOrdered);
        CancellationToken stop = either.Token;
        var shredding = new InstanceShredding(here);
        shredding.Begin();
        Database? existing = await entry.OpenExistingAsync(stop);
        await OpenPortAsync(stop);

        // The web UI admits users as soon as the instance knows its cluster.
        IntegrityControl? integrity = BeginIntegrityControl();
        string reason = await entry.EnterAsync(existing, stop);
        news.TellEntry(reason);
        new SealService(here, member, sql, () => news.Of(rows.Data!.Database), () => integrity?.SealedBy).Serve();
        Serve();
        Begin("client memory", cancel => new MemoryReturn(here.ClientMemory).RunAsync(here.Time, cancel));
        Begin("heartbeats", member.Heartbeats.RunAsync);
        Begin("superseded", member.WatchSupersededAsync);
        Begin("governor", member.GovernAsync);
        Begin("membership", cancel => member.WatchAsync(TellChanges, cancel));
        Begin("audit", news.TellNewsAsync);
        await moved.WhileAsync(member.ActivateAsync(reason, stop), stop);
        here.Files.ForgetPendingUuid();
        Begin("reigns", rows.FollowReignsAsync);
        Begin("roles", sessions.FollowRoleAsync);
        Begin("global rows", global.FollowAsync);
        Begin("copies", rows.ReplaceCopiesAsync);
        Begin("position", rows.NotePositionAsync);
        Begin("sentinel", member.WatchOfflineAsync);
        Begin("scheduled backups", backups.Schedule.FollowAsync);
        var program = new DirectoryProgram(here.Files.Environment.Files, here.Files.Directory, here.Log);
        Begin("program", cancel => program.FollowAsync(() => sql.Parameter("backup_include_program")?.AsBool, here.Time, cancel));
        Begin("shredding", cancel => shredding.FollowAsync(() => sessions.HasRows ? sql.Parameter("shredding")?.AsBool : null, cancel));
        Begin("points in time", backups.Marks.WatchAsync);
        backups.Archive.Begin();
        var scrubbing = new InstanceScrubbing(here, member, rows, sql, backups);
        scrubbing.Serve();
        Begin("scrubbing", scrubbing.RunAsync);
        Begin("plugins", Plugins.Runtime.FollowAsync);
    }

    /// <summary>Has statements traced until the result is disposed of; null when the configuration names no collector. Behind <see cref="StartAsync"/>.</summary>
    public IDisposable? BeginTraces() => here.Config.TracesEndpoint is { } endpoint
        ? new TraceExport(endpoint, member.Identity.ClusterName, member.Self, here.Files.Metrics.TraceFailures, here.Loggers.CreateLogger("Traces"))
        : null;

    /// <summary>Sessions of a client door end with the instance's reign.</summary>
    public void AddDoor(PgConnectionService door) => sql.Doors.Add(door);

    /// <summary>Tells the cluster, lets another take over where there is one, and waits for that a while.</summary>
    public async Task HandOverAsync(CancellationToken deadline)
    {
        member.IsStopping = true;
        if (member.SelfIfKnown is null || member.CatalogIfOpen is null)
        {
            return;
        }

        if (Ordered is not null)
        {
            // there is nobody to hand over to, and nobody to acknowledge what still waits
            await rows.EndCommitsAsync();
            return;
        }

        backups.Archive.IsStopping = true;
        await spread.WaitForLastMarkAsync();
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(deadline);
        limit.CancelAfter(TimeSpan.FromSeconds(5));
        try
        {
            await member.Client.UpdateAsync(member.Update(StateVariant.Offline, "shutdown"), member.LeaderAddresses, limit.Token);
            while ((rows.Data?.Node.Role is ReplicationRole.Primary or ReplicationRole.Fenced || sql.IsOpen) && member.HasSuccessor)
            {
                await here.UntilAsync(here.Changes.Next, TimeSpan.FromMilliseconds(20), limit.Token);
            }

            await LeaveAsync(limit.Token);
        }
        catch (Exception problem) when (problem is PeerException or OperationCanceledException)
        {
            string reason = problem is PeerException ? problem.Message : "no leader of the cluster answered in time, or no replica took over";
            here.Log.LogWarning("the instance is stopping without handing over its role: {Reason}", reason);
        }
    }

    /// <summary>
    /// As a replica, of the successor too: has all that is committed, then takes no more rows, and gives the primary a moment to go on without this instance while there is certainly a leader
    /// who lets it. When nobody writes nothing changes: this instance has everything when it comes back.
    /// </summary>
    private async Task LeaveAsync(CancellationToken cancel)
    {
        if (rows.Data is not { Node.Role: ReplicationRole.Following } path)
        {
            return;
        }

        Reign? Present() => member.Model.ReignOf(member.Self.ReplicasetName);
        if (member.HasSuccessor)
        {
            await here.UntilAsync(() => path.Node.Role != ReplicationRole.Following || path.Node.Position.Term == Present()?.Term, FollowLimit, cancel);
            await path.Node.DisposeAsync();
        }

        await here.UntilAsync(() => Present() is not { } reign || (!reign.InSync.Contains(member.Self.Name) && IsHeard(reign)), LeaveLimit, cancel);
    }

    /// <summary>
    /// The primary follows this word already. If the catalog's leader goes before that, the primary hears of it from the next one, and its commits wait until then.
    /// </summary>
    private bool IsHeard(Reign reign) =>
        !member.Catalog.IsLeader || (member.Desk.Look().TryGetValue(reign.Primary, out InstanceSight? primary) && primary.Report.ReignEpoch >= reign.Epoch);

    /// <summary>Waits for a task that waits for sessions. Commits that nobody acknowledges within a moment get 40003.</summary>
    public async Task EndingCommitsAsync(Task sessionsEnd, CancellationToken deadline = default)
    {
        if (await Task.WhenAny(sessionsEnd, Task.Delay(CommitPatience, here.Time, deadline)) != sessionsEnd)
        {
            await rows.EndCommitsAsync();
        }

        await sessionsEnd;
    }

    public async ValueTask DisposeAsync()
    {
        await ending.CancelAsync();
        await EndingCommitsAsync(Task.WhenAll(loops));
        await Plugins.Runtime.StopAsync();
        await EndingCommitsAsync(sql.CloseAsync("the instance is being stopped"));
        await backups.Archive.EndAsync();
        if (port is not null)
        {
            using var limit = new CancellationTokenSource(TimeSpan.FromSeconds(1));
            await port.StopAsync(limit.Token);
        }

        if (rows.Data is { } served)
        {
            await served.Node.DisposeAsync();
        }

        if (member.CatalogIfOpen is { } catalog)
        {
            await catalog.DisposeAsync();
        }

        await rows.CloseAsync();

        if (port is not null)
        {
            await port.DisposeAsync();
        }

        await here.Network.DisposeAsync();
        ending.Dispose();
        recovery.Dispose();
    }

    private SessionRouter NewRouter() =>
        new(here.Network, member.HomePrimaryAddress, () => sql.IsOpen && member.IsHome, sessions.StayAsync, () => here.Changes.Next, here.Time)
        {
            WhyNobody = sessions.WhyNobody,
            ResumeHere = sessions.Resume,
            IsEncrypted = tls is not null,
        };

    private async Task OpenPortAsync(CancellationToken stop)
    {
        (string host, int number) = here.Config.IprotoListen;
        IPEndPoint listen = ListenAddress.Of(host, number);
        if (cookie.Length == 0 && tls is null && !IPAddress.IsLoopback(listen.Address))
        {
            here.Log.LogWarning(
                "there is no {File} in {Directory}: anyone who can connect to {Host}:{Port} can act as an instance of this cluster, and as admin; write the same password into that file on all instances",
                ServiceCookie.FileName, here.Files.Directory, host, number);
        }

        var door = new PeerDoor(here.Services, cookie, () => member.Identity, here.Loggers.CreateLogger("Iproto"), ending.Token, tls)
        {
            Counters = here.Files.Metrics.Peers,

            // After a failover, the relayed sessions and the instances themselves connect at once.
            MostGreetings = () => 2 * Sessions.UnprovedConnections,
        };
        try
        {
            port = await ClusterDoor.OpenAsync(listen, door, here.Loggers, stop);
        }
        catch (IOException taken)
        {
            throw ListenAddress.Refused((host, number), "iproto", taken);
        }
    }

    private IntegrityControl? BeginIntegrityControl()
    {
        IntegrityControl? control = here.Config.IntegrityDir is { } directory
            ? new(here, directory, sql, () => member.IsHome || rows.Data?.Database.GlobalPosition() is not null)
            : null;
        if (control is not null)
        {
            control.Begin();
            Plugins.Integrity = control;
            Begin("integrity", control.RunAsync);
        }

        return control;
    }

    /// <summary>What others may ask of this instance.</summary>
    private void Serve()
    {
        ICatalog words = member.Catalog;
        var route = new LeaderRoute(words, here.Network);
        var joins = new JoinDesk(words, route, here.Chance, here.Time);
        var activations = new ActivationDesk(words, route, here.Chance, here.Time, member.Desk);
        var expels = new ExpelDesk(words, route, here.Chance, here.Time);
        var members = new MemberDesk(() => rows.Data?.Node, () => member.Self.ReplicasetName, words, here.Time)
        {
            BeforeFence = backups.Archive.ShipBeforeFenceAsync,
        };
        PeerServices services = here.Services;
        services.Add(JoinDesk.Procedure, joins.AnswerAsync);
        services.Add(ActivationDesk.Procedure, activations.AnswerAsync);
        services.Add(ExpelDesk.Procedure, expels.AnswerAsync);
        services.Add(MemberDesk.FenceProcedure, (arguments, cancel) => AndLook(members.FenceAsync(arguments, cancel)));
        services.Add(MemberDesk.DemoteProcedure, (arguments, cancel) => AndLook(members.DemoteAsync(arguments, cancel)));
        services.Add(StatusDesk.Procedure, status.StatusAsync);
        services.Add(ClusterFacts.Procedure, (_, _) => ValueTask.FromResult(facts.Answer()));
        services.Add(RecoverySight.Procedure, recovery.TellSightAsync);
        services.Add(RecoveryOrder.Procedure, recovery.TakeOrderAsync);
        var rewinds = new RewindDesk(here, member, rows, recovery, news);
        services.Add(MarkQuestion.Procedure, rewinds.TellMarkAsync);
        services.Add(RewindOrder.CostProcedure, rewinds.TellCostAsync);
        services.Add(RewindOrder.Procedure, rewinds.TakeOrderAsync);
        services.AddService(HeartbeatDesk.Service, member.Desk.ServeAsync);
        services.AddService(StreamServices.Replication, rows.ServeAsync);
        services.AddService(GlobalFollower.Service, global.ServeAsync);
        services.AddService(BranchService.Service, spread.ServeAsync);
        services.Add(BranchService.PartProcedure, spread.AnswerPartAsync);
        services.AddService(HomeLeases.Service, spread.ServeLeaseAsync);
        services.AddService(SequenceWire.Service, spread.ServeSequencesAsync);
        services.AddService(ExchangeService.Service, spread.ExchangeService().ServeAsync);
        services.AddService(StreamServices.Direct, new DirectService(Direct, here.Time).ServeAsync);
        services.Add(DirectWorkCalls.Procedure, (_, _) => ValueTask.FromResult(DirectWorkCalls.Answer(Direct)));
        services.Add(
            StatementCalls.Procedure, (arguments, _) => new(StatementCalls.Answer(here.Files.Metrics.Sql.Statements, arguments.Span)));
        services.Add(NotificationCalls.Procedure, (arguments, _) => new(NotificationCalls.Answer(sql.Notifications, arguments.Span)));
        services.Add(GlobalRows.CurrentProcedure, global.AnswerCurrentAsync);
        new SettleDesk(here, member, sql, new LostMembers(here, member, new PeerLooks(here)), news).Serve();
        backups.Serve();
        Page.Serve();
        Plugins.Serve();
        sessions.OpenDoors();
        services.AddService(StreamServices.Session, sessions.ServeAsync);
    }

    private async ValueTask<ReadOnlyMemory<byte>> AndLook(ValueTask<ReadOnlyMemory<byte>> call)
    {
        try
        {
            return await call;
        }
        finally
        {
            member.Heartbeats.Nudge();
            here.Changes.Beat();
        }
    }

    private void TellChanges(ClusterModel model)
    {
        Gauges.Advise(model);
        news.TellMembers(model);
    }

    /// <summary>Something that goes on as long as the instance lives.</summary>
    private void Begin(string name, Func<CancellationToken, Task> loop) => loops.Add(Task.Run(async () =>
    {
        try
        {
            await loop(ending.Token);
        }
        catch (OperationCanceledException) when (ending.IsCancellationRequested)
        {
            // the instance stops
        }
        catch (Exception failure)
        {
            here.Log.LogError(failure, "{Loop} failed", name);
            here.End($"an internal part failed ({name}: {failure.Message}); start the instance again");
        }
    }));
}
