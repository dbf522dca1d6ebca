using Picodata.Cluster;
using Picodata.Replication;
using Picodata.Storage;

namespace Picodata.Server;

/// <summary>What an instance holds. Sizes are bytes.</summary>
/// <param name="Rows">Of users' tables.</param>
/// <param name="DiskUsed">By snapshots and logs; null when the disk does not tell.</param>
internal sealed record InstanceFigures(long MemoryUsed, long MemoryLimit, long Rows, long? DiskUsed, long? DiskFree);

/// <summary>How far a replica is behind, as its primary sees it.</summary>
internal sealed record ReplicaLag(string Name, long Rows, double Seconds, bool IsConnected);

/// <summary>What only the Raft leader knows.</summary>
/// <param name="Hears">Names of the instances whose heartbeats come.</param>
/// <param name="Voters">As <see cref="StatusDesk.VotersInForce"/>.</param>
internal sealed record LeaderLook(string[] Hears, string[] Voters);

/// <summary>What an instance tells of itself for the picture.</summary>
/// <param name="MayAnswer">As a primary it has a lease, or needs none.</param>
/// <param name="Leads">Null unless it is the Raft leader.</param>
internal sealed record MemberLook(Guid Uuid, ReplicationRole Role, long Lsn, bool MayAnswer, bool TakesWrites, bool HasVote, string? Trouble, ReplicaLag[] Replicas, InstanceFigures? Figures, LeaderLook? Leads,
    ScrubLook[]? Scrubs = null, StatementCounters? Statements = null);

/// <summary>A <see cref="ScrubResult"/> without its paths and table names, which not every user may see.</summary>
internal sealed record ScrubLook(string Subject, DateTimeOffset? WholeAt, bool IsDamaged);

/// <summary>What an instance was started with.</summary>
internal sealed record MemberSettings(string InstanceDir, string BackupDir, string AdminSocket, string ShareDir, string? Audit, LogSettings Log, MemtxSettings Memtx);

internal sealed record LogSettings(string Level, string? Destination, string Format);

/// <summary>In bytes.</summary>
internal sealed record MemtxSettings(long Memory, long SystemMemory, long MaxTupleSize);

/// <summary>Answers the instances that draw the picture. Thread-safe.</summary>
internal sealed class OwnLook(InstanceContext here, Membership member, InstanceRows rows, StatusDesk status)
{
    public const string Procedure = ".proc_page_look", SettingsProcedure = ".proc_page_settings";

    private static readonly TimeSpan FiguresLife = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private Task<(long? Used, long? Free)>? measuring;
    private (long? Used, long? Free) disk;
    private long tableRows, measuredAt;

    public MemberLook Look()
    {
        DataPath? path = rows.Data;
        IReplicationNode? node = path?.Node;
        ReplicaLag[] replicas = node is null ? []
            : [.. node.Progress.Select(replica => new ReplicaLag(replica.Name, Math.Max(0, node.Position.Lsn - replica.Acknowledged), Math.Round(replica.SilentFor.TotalSeconds, 1), replica.IsConnected))];
        HeartbeatReport report = rows.Report(0);
        return new MemberLook(
            report.Uuid, report.Role, report.Position.Lsn, node is not null && member.Lease.Allows(node.Answers, node.PrimaryTerm), report.UnwritableFor == TimeSpan.Zero, member.Catalog.IsVoter,
            report.Trouble, replicas, path is null ? null : Measure(path.Database), member.Catalog.IsLeader ? Lead() : null,
            [.. here.Scrubs.All.Select(result => new ScrubLook(result.Subject, result.WholeAt, result.Damage is not null))],
            StatementCounters.Read(here.Files.Metrics.Sql, member.Process, here.Time));
    }

    public MemberSettings Settings()
    {
        InstanceConfig config = here.Config;
        return new MemberSettings(
            config.InstanceDir, config.BackupDir, config.AdminSocket, config.ShareDir ?? "", config.Audit,
            new LogSettings(config.LogLevel, config.LogDestination, config.LogsJson ? "json" : "plain"), new MemtxSettings(config.MemtxMemory, config.SystemMemory, config.MaxTupleSize));
    }

    private LeaderLook Lead()
    {
        IReadOnlyDictionary<string, InstanceSight> sights = member.Desk.Look();
        TimeSpan patience = MemberLooks.PatienceFor(member.Timings);
        return new LeaderLook([.. sights.Where(pair => pair.Value.IsConnected && pair.Value.SilentFor < patience).Select(pair => pair.Key)], [.. status.VotersInForce(member.Model, sights)]);
    }

    /// <summary>The disk is asked beside the answer, which tells what it said last: an instance whose disk hangs is not silent.</summary>
    private InstanceFigures Measure(Database database)
    {
        lock (gate)
        {
            disk = measuring is { IsCompletedSuccessfully: true } ? measuring.Result : disk;
            if (measuring is null || here.Time.GetElapsedTime(measuredAt) > FiguresLife)
            {
                measuredAt = here.Time.GetTimestamp();
                tableRows = database.Schema.Spaces.Where(space => !space.IsView && space.Primary is not null && space.Id >= SystemSpaces.FirstUserSpace).Sum(space => database.Statistics(space.Id).Rows);
                measuring = measuring is { IsCompleted: false } ? measuring : Task.Run(MeasureDisk);
            }

            return new InstanceFigures(database.UsedMemory, database.Options.MemtxMemory, tableRows, disk.Used, disk.Free);
        }
    }

    private (long? Used, long? Free) MeasureDisk()
    {
        try
        {
            string directory = here.Files.Directory;
            return (here.Files.Disk.List(directory).Where(entry => Path.GetExtension(entry.Name) is ".snap" or ".xlog").Sum(entry => entry.Length), here.Files.Disk.AvailableBytes(directory));
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException)
        {
            return (null, null);
        }
    }
}
