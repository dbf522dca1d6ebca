using Microsoft.Extensions.Logging;
using Picodata.Cluster;
using Picodata.Core;
using Picodata.Replication;
using Picodata.Sql;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>Opens what stands on the instance's directory: the database, and the SQL engine on it.</summary>
internal sealed class InstanceFiles(InstanceConfig config, RecoveryChoice recovery, ILoggerFactory loggers, InstanceMetrics metrics, Action<string> die)
{
    /// <summary>Environment variable with the password that admin gets in a new cluster.</summary>
    public const string AdminPasswordVariable = "PICODATA_ADMIN_PASSWORD";

    private const string PendingUuidName = InstanceData.JoinFile, FormerName = "instance_name";

    /// <summary>Bytes of the disk that data leave to <see cref="Disk"/>, at most.</summary>
    private const long KeptFree = 8 << 20;

    /// <summary>What a directory holds of its instance beside its data: who it is, what it has promised, its vote.</summary>
    public static readonly IReadOnlyList<string> Identity = [InstanceIdentity.FileName, PendingUuidName, FormerName, PromiseFile.FileName, LastPosition.FileName, ReplicatedCatalog.RaftFolder];

    private TaskCompletionSource nextCommit = new();

    /// <summary>File with the UUID of an instance whose join has not come to its end: the next start asks with the same.</summary>
    private string PendingUuidFile => Path.Combine(config.InstanceDir, PendingUuidName);

    /// <summary>For the few bytes that the cluster lives by: identity, promises, votes. They find room where the data find none any more.</summary>
    public IFileSystem Disk { get; } = new RealFileSystem();

    /// <summary>The order to begin a new cluster on this directory alone, or null.</summary>
    public RescueOrder? Rescue => recovery.Rescue;

    /// <summary>Addresses to discover the cluster by; an order to follow one instance leaves no choice.</summary>
    public IReadOnlyList<string> Peers => recovery.Follow is { } address ? [address] : config.Peers;

    /// <summary>The operator says that the instance has new addresses for good.</summary>
    public bool HasMoved => recovery.HasMoved;

    /// <summary>True when the instance that was here ends, and a new one joins in its directory.</summary>
    public bool BeginsAnew => recovery.Follow is not null;

    /// <inheritdoc cref="RecoveryChoice.Successor"/>
    public string? Successor => recovery.Successor;

    /// <inheritdoc cref="RecoveryChoice.Rewind"/>
    public RewindChoice? Rewind => recovery.Rewind;

    /// <inheritdoc cref="RecoveryChoice.KeepsAddresses"/>
    public bool KeepsAddresses => recovery.KeepsAddresses;

    public InstanceMetrics Metrics => metrics;

    public string Directory => config.InstanceDir;

    public ProcessMemory Memory { get; } = new(config.Memory, loggers.CreateLogger("Instance"));

    /// <summary>What storage reaches the world with.</summary>
    public StorageEnvironment Environment => field ??= new StorageEnvironment(
        new RealFileSystem { KeepsFree = static total => Math.Min(KeptFree, total / 50) })
    {
        Log = loggers.CreateLogger("Storage"),
        WorkMemory = Memory.Work,
        OnRowLimit = Memory.Guard.SetRowLimit,
        OnFatal = die,
        OnAcknowledged = TellAcknowledged,
    };

    /// <summary>Completes with the next commit that is acknowledged. For one who waits.</summary>
    public Task NextCommit()
    {
        var next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Exchange(ref nextCommit, next);
        return next.Task;
    }

    /// <summary>False for a directory that never held an instance's data.</summary>
    public bool HasData => InstanceData.IsIn(Disk, Directory);

    /// <summary>True when a join has been begun here and not ended.</summary>
    public bool HasPendingUuid => File.Exists(PendingUuidFile);

    /// <summary>Opens it with a log that is synced; the tier may want less (<see cref="ClusterInstance"/>).</summary>
    /// <param name="instance">For a new directory; null draws one.</param>
    /// <param name="replicaset">For a new directory; null draws one.</param>
    public async Task<Database> OpenDatabaseAsync(Guid? instance, Guid? replicaset, CancellationToken stop)
    {
        var options = new StorageOptions
        {
            Directory = Directory,
            MemtxMemory = config.MemtxMemory,
            SystemMemory = config.SystemMemory,
            MaxTupleSize = config.MaxTupleSize,
            ForceRecovery = recovery.Force,
            RecoverToGap = recovery.ToGap,
            InstanceUuid = instance,
            ReplicasetUuid = replicaset,
        };
        using var progress = new RecoveryProgress(Console.Error, !Console.IsErrorRedirected);
        void Tell(long done, long total)
        {
            progress.Report(done, total);
            SystemdNotices.Own?.Recovering(done, total);
        }

        Database database = await Database.OpenAsync(options, Environment with { OnRecoveryProgress = Tell }, stop);
        DatabaseParameters.ApplyStored(database, config.Tier);

        // Until the instance has a role, nobody knows which logs the archive lacks. A primary then sets its own pin.
        long opened = database.LogLsn;
        database.PinLogForArchive(() => database.LogLsn == opened ? 0 : null);
        SystemdNotices.Own?.Recovered();
        return database;
    }

    /// <summary>The engine; makes the system tables where there are none.</summary>
    /// <param name="settle">What the cluster knows better than the instance's own configuration.</param>
    public Task<SqlEngine> OpenEngineAsync(
        Database database, Guid cluster, string instanceName, string replicasetName, CancellationToken stop, Func<SqlEngineOptions, SqlEngineOptions>? settle = null)
    {
        var options = new SqlEngineOptions
        {
            InstanceName = instanceName,
            ReplicasetName = replicasetName,
            InstanceUuid = database.InstanceUuid,
            ReplicasetUuid = database.ReplicasetUuid,
            ClusterUuid = cluster,
            ClusterName = config.ClusterName,
            Tier = config.Tier,
            BucketCount = (int)config.BucketCount,
            ReplicationFactor = config.ReplicationFactor,
            FailureDomain = config.FailureDomain,
            AdminPassword = System.Environment.GetEnvironmentVariable(AdminPasswordVariable)?.TrimEnd('\r', '\n'),
            IprotoAddress = config.IprotoAdvertise,
            PgprotoAddress = config.PgAdvertise,
            HttpAddress = config.HttpAdvertise,
            Version = ProgramVersion.Text,
            OwnsTopology = false,
            Counters = metrics.Sql,
            Unguessable = new SystemRandom(),
        };
        return SqlEngine.OpenAsync(database, settle?.Invoke(options) ?? options, TimeProvider.System, Random.Shared, loggers.CreateLogger("Sql"), stop);
    }

    /// <summary>The name that a restored instance had, for its first start; null when there is none, or the configuration gives another.</summary>
    private string? NameBefore => config.InstanceName is null && Disk.FileExists(Path.Combine(Directory, FormerName)) ? File.ReadAllText(Path.Combine(Directory, FormerName)) : null;

    /// <summary>The UUID to join with: that of an attempt that was cut off, else a new one, kept until <see cref="ForgetPendingUuid"/>.</summary>
    public Guid PendingUuid()
    {
        if (File.Exists(PendingUuidFile) && Guid.TryParse(File.ReadAllText(PendingUuidFile).Trim(), out Guid kept))
        {
            return kept;
        }

        return LetJoin(Disk, Directory, Guid.NewGuid());
    }

    /// <summary>From now on an instance that starts in the directory joins a cluster, and never begins one.</summary>
    /// <param name="drawn">The UUID that it asks with.</param>
    public static Guid LetJoin(IFileSystem disk, string directory, Guid drawn)
    {
        Write(disk, directory, PendingUuidName, drawn.ToString("D"));
        return drawn;
    }

    /// <summary>The instance that starts in the directory asks for this name.</summary>
    public static void KeepName(IFileSystem disk, string directory, string name) => Write(disk, directory, FormerName, name);

    /// <summary>Nobody asks for the former name any more; false when there was none.</summary>
    public bool ForgetName()
    {
        bool isThere = NameBefore is not null;
        File.Delete(Path.Combine(Directory, FormerName));
        return isThere;
    }

    private static void Write(IFileSystem disk, string directory, string file, string text) =>
        PendingFile.WriteAll(disk, Path.Combine(directory, file), System.Text.Encoding.UTF8.GetBytes(text));

    /// <summary>The instance has its place, or was refused one.</summary>
    public void ForgetPendingUuid()
    {
        File.Delete(PendingUuidFile);
        ForgetName();
    }

    private void TellAcknowledged(TimeSpan elapsed)
    {
        metrics.Acknowledged(elapsed);
        nextCommit.TrySetResult();
    }

    /// <summary>What this instance asks for when it joins.</summary>
    public JoinRequest JoinRequest(Guid uuid) => new(
        config.ClusterName, uuid, config.InstanceName ?? NameBefore, config.ReplicasetName, config.Tier, FailureDomain.From(config.FailureDomain), ProgramVersion.Text,
        config.IprotoAdvertise, config.PgEnabled ? config.PgAdvertise : null, config.HttpEnabled ? config.HttpAdvertise : null);
}
