using System.Runtime.InteropServices;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Picodata.Backup;
using Picodata.Core;
using Picodata.PgWire;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>
/// The composition of one instance: files, engine, SQL, doors; and its life from start to SIGTERM.
///
/// Order of the start: log, directory, the port for monitoring, recovery (which takes the directory's lock), SQL catalog, then the doors; no client can
/// connect to an instance that has not recovered. The stop goes the other way round and ends with the log's EOF marker.
/// </summary>
internal sealed class InstanceHost
{
    /// <summary>Statements that take long run on the pool: so many may do so before the pool hesitates to add a thread for the next.</summary>
    private const int LeastPoolThreads = 32;

    private static readonly TimeSpan StopTimeLimit = TimeSpan.FromSeconds(30);

    private readonly InstanceConfig config;
    private readonly ILoggerFactory loggers;
    private readonly ILogger log;
    private readonly InstanceMetrics metrics = new();
    private readonly AuditLog audit;
    private bool hasStarted;
    private volatile Reloading? reloading;

    private InstanceHost(InstanceConfig config, ILoggerFactory loggers, AuditLog audit)
    {
        this.config = config;
        this.loggers = loggers;
        this.audit = audit;
        log = loggers.CreateLogger("Instance");
    }

    /// <summary>Runs an instance until it is told to stop; 0 after a clean stop.</summary>
    public static async Task<int> RunAsync(InstanceConfig config, IReadOnlyList<string> warnings, RecoveryChoice recovery, CancellationToken cancel)
    {
        using LogDestination destination = LogDestination.Open("instance.log.destination", config.LogDestination);
        using var logging = new LineLogging(destination, LineLogging.LevelOf(config.LogLevel), config.LogsJson, TimeProvider.System);
        using ILoggerFactory loggers = logging.CreateFactory();
        byte[]? auditKey = config.AuditKeyFile is { } keyFile ? AuditSeal.ReadKey(keyFile) : null;
        await using AuditLog audit = AuditLog.Open(config.Audit, loggers.CreateLogger("Audit"), TimeProvider.System, auditKey);
        var host = new InstanceHost(config, loggers, audit);
        host.Announce(warnings);
        PrepareThreads();
        ProgramFiles.BeginHashing();
        using var stop = new StopSignal(cancel);
        using CancellationTokenRegistration stopping = stop.Token.Register(static () => SystemdNotices.Own?.Stopping());
        using PosixSignalRegistration hangup = Hangup.Hear(() => SystemdNotices.Reload(() => host.reloading?.Run() ?? true));
        try
        {
            return await host.ServeAsync(recovery, stop.Token);
        }
        catch (OperationCanceledException) when (stop.Token.IsCancellationRequested)
        {
            host.log.LogInformation("stopped before the instance was ready");
            host.RecordStop(StopSignal.Reason);
            return 0;
        }
        catch (Exception problem)
        {
            host.log.LogCritical("the instance {What}: {Reason}", host.hasStarted ? "is exiting" : "cannot start", Failure.Describe(problem));
            host.log.LogDebug("stack trace: {Trace}", problem);
            if (problem is Core.CorruptionException)
            {
                audit.Tell(new AuditEvent("integrity_violation", AuditSeverity.High, "admin", "data of the instance are damaged") { Fields = [("error", problem.Message)] });
            }

            host.RecordStop(Failure.Describe(problem));
            throw;
        }
    }

    /// <summary>
    /// Sockets tell their completions to the pool, the runtime's default. Handling them on the threads that poll is faster, but one session that waits there stops
    /// every socket of that thread, heartbeats and Raft too (docs/internals/sql.md, "Threads").
    /// </summary>
    private static void PrepareThreads() => ThreadPool.SetMinThreads(LeastPoolThreads, LeastPoolThreads);

    private void Announce(IReadOnlyList<string> warnings)
    {
        log.LogInformation("picodata {Version}, process {ProcessId}", ProgramVersion.Text, Environment.ProcessId);
        foreach ((string path, string text, ConfigSource source) in config.Values)
        {
            log.LogDebug("'{Path}': {Value} ({Source})", path, text, source);
        }

        if (config.Values.Where(value => value.Source == ConfigSource.Inherited).ToArray() is { Length: > 0 } inherited)
        {
            string settings = string.Join(", ", inherited.Select(value => $"{value.Path}={value.Text}"));
            log.LogInformation("this directory is a copy, and inherits these settings unless you override them: {Settings}", settings);
        }

        foreach (string warning in warnings)
        {
            log.LogWarning("{Warning}", warning);
        }

        MemoryBudget memory = config.Memory;
        log.LogInformation(
            "memory: {Limit} MiB for the process, {Rows} MiB for rows, {Work} MiB for transactions and clients"
                + " ({Clients} MiB of it for clients, and half of that for one session)",
            memory.Limit >> 20, memory.Rows >> 20, memory.Work >> 20, memory.Clients >> 20);
        log.LogInformation(
            "limits: {Threads} threads for statements, {Files} open files", config.StatementThreads, Posix.OpenFilesLimit());
        if (memory.Warning is { } tooMuch)
        {
            log.LogWarning("{Warning}", tooMuch);
        }

        foreach (string path in config.WithoutEffect)
        {
            log.LogWarning("`{Path}` is set, but this release does not use it yet", path);
        }
    }

    /// <summary>Serves until the end; an instance that is ordered to begin anew does so in the same process.</summary>
    private async Task<int> ServeAsync(RecoveryChoice recovery, CancellationToken stop)
    {
        for (RecoveryChoice? choice = recovery; ; )
        {
            SystemdNotices.Own?.Starting();
            (int exitCode, choice) = await ServeOnceAsync(choice, stop);
            if (choice is null)
            {
                return exitCode;
            }
        }
    }

    /// <summary>One life of the instance: exit code, or the order for the next.</summary>
    private async Task<(int ExitCode, RecoveryChoice? Next)> ServeOnceAsync(RecoveryChoice recovery, CancellationToken stop)
    {
        audit.Tell(new AuditEvent("init_audit", AuditSeverity.Low, "admin", "audit log is ready"));
        audit.Tell(new AuditEvent("local_startup", AuditSeverity.Low, "admin", "instance is starting"));
        await using var instance = new ClusterInstance(config, recovery, loggers, metrics, Die, audit);
        reloading = instance.Reloading;
        bool isNew = PrepareDirectory();

        // refused before anything is written
        using var socket = new SocketPath(config.AdminSocket);
        ListenAddress.Check(config.Doors);
        var http = new HttpDoor(instance, metrics, config.KubernetesProbes);
        await using WebApplication? monitoring = config.HttpEnabled ? await http.OpenAsync(config, loggers, stop) : null;
        try
        {
            await instance.StartAsync(stop);
        }
        catch (Exception abandoned) when (instance.Ordered is not null && !stop.IsCancellationRequested)
        {
            // The operator was told that the order is taken. A refusal by a peer can arrive before the cancellation is noticed.
            log.LogDebug("the start is abandoned for a recovery: {Reason}", abandoned.Message);
            return (0, instance.Ordered);
        }

        RecordConfiguration();
        using IDisposable? traces = instance.BeginTraces();
        var pg = new PgConnectionService(
            instance.Sessions, TlsFiles.Options(config) with { Gate = instance.Gate, Router = instance.Router, Direct = instance.Direct, TraceRatio = config.TraceRatio }, TimeProvider.System, loggers.CreateLogger("PgProto"));
        var admin = new PgConnectionService(
            instance.Sessions, new PgWireOptions { TrustedUser = "admin", Router = instance.Router }, TimeProvider.System, loggers.CreateLogger("Admin"));
        if (config.TlsEnabled)
        {
            instance.Reloading.Add("the certificate for clients", () => pg.RenewTls(TlsFiles.Options(config)));
        }

        instance.AddDoor(pg);
        instance.AddDoor(admin);
        await using WebApplication doors = BuildDoors(pg, admin, socket.Text);
        try
        {
            await doors.StartAsync(stop);
        }
        catch (IOException taken) when (config.PgEnabled && taken.InnerException is Microsoft.AspNetCore.Connections.AddressInUseException)
        {
            throw ListenAddress.Refused(config.PgListen, "pg", taken);
        }

        http.IsServing = hasStarted = true;
        AnnounceDoors(instance.Name, isNew);
        Task<string> end = instance.MustEnd;
        await UntilStopped(end, stop);
        http.IsServing = false;
        RecordStop(!end.IsCompleted ? StopSignal.Reason : instance.Ordered is null ? await end : "ordered to start again in this process");
        await StopAsync(instance, doors, pg, admin);
        if (!end.IsCompleted || instance.Ordered is not null)
        {
            return (0, stop.IsCancellationRequested ? null : instance.Ordered);
        }

        log.LogCritical("the instance is exiting: {Reason}", await end);
        return (1, null);
    }

    /// <summary>True if the directory holds no instance yet.</summary>
    private bool PrepareDirectory()
    {
        // a second process in the directory is told of the first, not of a port that is taken
        using IDisposable held = new RealFileSystem().LockDirectory(config.InstanceDir);
        audit.KeepChainIn(config.InstanceDir);
        RestorePlace.FinishInterrupted(new RealFileSystem(), config.InstanceDir, InstanceFiles.Identity);
        bool isNew = !InstanceData.IsIn(new RealFileSystem(), config.InstanceDir);
        if (isNew)
        {
            InstanceData.RequireNoneBelow(new RealFileSystem(), config.InstanceDir);
        }
        FileRights.Settle(config, isNew, log);
        return isNew;
    }

    /// <summary>Only after a start has succeeded, so that a refused configuration never replaces the one that worked.</summary>
    private void RecordConfiguration()
    {
        try
        {
            new DirectoryConfig(new RealFileSystem(), config.InstanceDir).Write(config);
        }
        catch (IOException failed)
        {
            log.LogWarning("the configuration could not be recorded in {Directory}: {Reason}", config.InstanceDir, failed.Message);
        }
    }

    /// <summary>The storage engine can promise nothing any more: leave at once, without the writes of a clean stop.</summary>
    private void Die(string reason)
    {
        log.LogCritical("the instance is stopping: {Reason}; fix the disk and start it again; recovery will determine which writes were saved", reason);
        RecordStop(reason);
        audit.DisposeAsync().AsTask().Wait(TimeSpan.FromMilliseconds(500));
        Environment.Exit(1);
    }

    private void RecordStop(string reason) => audit.Tell(
        new AuditEvent("local_shutdown", AuditSeverity.High, "admin", "instance is shutting down") { Fields = [("reason", reason)] });

    private WebApplication BuildDoors(PgConnectionService pg, PgConnectionService admin, string socket)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.Services.AddSingleton(loggers);
        builder.WebHost.UseKestrelCore().UseSockets(sockets =>
        {
            sockets.NoDelay = true;
            sockets.UnsafePreferInlineScheduling = true;

            // a read that waits for bytes first costs a system call a message; a connection without one holds 4 KiB
            sockets.WaitForDataBeforeAllocatingBuffer = false;
            sockets.Backlog = 1024;
        });

        // The admin socket has another transport, and may use the reserve.
        builder.Services.AddSingleton<IConnectionListenerFactory>(
            new GuardedTransport(new PolledTransport(), DescriptorReserve.ForClients, log)
            {
                Refusal = PgConnectionService.Refusal("close connections, or raise the limit on open files (LimitNOFILE, ulimit -n)"),
            });
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.AddServerHeader = false;
            if (config.PgEnabled)
            {
                kestrel.Listen(PolledTransport.At(ListenAddress.Of(config.PgListen.Host, config.PgListen.Port)), listen => listen.Run(metrics.Counting(pg.RunAsync)));
            }

            // a socket file of a killed predecessor; the directory's lock says that nobody uses it
            File.Delete(config.AdminSocket);
            kestrel.ListenUnixSocket(socket, listen => listen.Run(admin.RunAsync));
        });
        WebApplication doors = builder.Build();
        doors.Run(static _ => Task.CompletedTask);
        return doors;
    }

    private void AnnounceDoors(string name, bool isNew)
    {
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(config.AdminSocket, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.GroupRead | UnixFileMode.GroupWrite);
        }

        log.LogInformation("instance {Name}: {State} in {Directory}", name, isNew ? "new" : "recovered", config.InstanceDir);
        if (config.PgEnabled)
        {
            (string host, int port) = config.PgListen;
            log.LogInformation("ready; connect with: psql -h {Host} -p {Port} -U admin", host, port);
        }

        if (config.HttpEnabled)
        {
            log.LogInformation("web UI: {Where}", config.WhyNoPage ?? $"{(config.HttpTls is null ? "http" : "https")}://{config.HttpAdvertise}/");
        }

        log.LogInformation("admin console: picodata admin {Socket}", config.AdminSocket);
        if (isNew && config.Peers is [var first] && first == config.IprotoAdvertise && string.IsNullOrEmpty(Environment.GetEnvironmentVariable(InstanceFiles.AdminPasswordVariable)))
        {
            log.LogInformation("admin has no password yet, and psql needs one: run ALTER USER \"admin\" WITH PASSWORD '...' in the admin console");
        }

        SystemdNotices.Own?.Ready(name);
    }

    private static async Task UntilStopped(Task end, CancellationToken stop)
    {
        var stopped = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using CancellationTokenRegistration registration = stop.Register(() => stopped.TrySetResult());
        await Task.WhenAny(stopped.Task, end);
    }

    private async Task StopAsync(ClusterInstance instance, WebApplication doors, PgConnectionService pg, PgConnectionService admin)
    {
        log.LogInformation("stopping");
        await instance.Plugins.Runtime.StopAsync();
        using var deadline = new CancellationTokenSource(StopTimeLimit);
        await instance.HandOverAsync(deadline.Token);
        Task sessionsEnd = Task.WhenAll(pg.ShutdownAsync(deadline.Token), admin.ShutdownAsync(deadline.Token));
        await instance.EndingCommitsAsync(sessionsEnd, deadline.Token);
        await doors.StopAsync(deadline.Token);
        File.Delete(config.AdminSocket);
    }
}
