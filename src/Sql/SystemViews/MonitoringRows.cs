using Picodata.Core;
using Picodata.Sql.Functions;
using Picodata.Sql.Types;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>Snapshots that an instance has written since its start.</summary>
/// <param name="Timed">Because the interval had passed.</param>
/// <param name="Requested">Because somebody asked, or the log had grown.</param>
public sealed record CheckpointFigures(long Timed, long Requested, TimeSpan Writing);

/// <summary>What an instance has written to the archive since its start.</summary>
/// <param name="Writes">Pieces of the log.</param>
/// <param name="Lsn">Everything up to here is archived; null while that is not known.</param>
public sealed record ArchiveFigures(long Writes, long? Lsn, DateTimeOffset? LastWrite, long Failures, DateTimeOffset? LastFailure);

/// <summary>A replica that is connected to this primary.</summary>
/// <param name="Acknowledged">The last LSN that it has applied and written.</param>
/// <param name="IsInSync">It is in the in-sync set.</param>
public sealed record ReplicaFigures(string Name, long Acknowledged, bool IsInSync);

/// <summary>The log of an instance at one moment.</summary>
/// <param name="Lsn">Of the newest row of its replicaset that is synced here.</param>
public sealed record LogFigures(long Lsn, DateTimeOffset Started, CheckpointFigures Checkpoints, ArchiveFigures Archive, IReadOnlyList<ReplicaFigures> Replicas);

/// <summary>What monitoring asks of the instance that runs the statement: checkpoints, the archive, replicas, positions in the log.</summary>
internal static class MonitoringRows
{
    public const string Shape = """
        13310 v pg_stat_bgwriter
            checkpoints_timed int8, checkpoints_req int8, checkpoint_write_time float8, checkpoint_sync_time float8, buffers_checkpoint int8,
            buffers_clean int8, maxwritten_clean int8, buffers_backend int8, buffers_backend_fsync int8, buffers_alloc int8, stats_reset timestamptz
        13311 v pg_stat_archiver
            archived_count int8, last_archived_wal text, last_archived_time timestamptz, failed_count int8, last_failed_wal text,
            last_failed_time timestamptz, stats_reset timestamptz
        13312 v pg_stat_database_conflicts
            datid oid, datname name, confl_tablespace int8, confl_lock int8, confl_snapshot int8, confl_bufferpin int8, confl_deadlock int8
        """;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["pg_stat_bgwriter"] = scan => Figures(scan).Select(log => Checkpoints(scan, log));
        rows["pg_stat_archiver"] = scan => Figures(scan).Select(log => Archive(scan, log));
        rows["pg_stat_replication"] = scan => Figures(scan).SelectMany(log => log.Replicas).Select(replica => Replica(scan, replica));
        rows["pg_stat_database_conflicts"] = scan => NamespaceRows.Databases(scan).Select(one => scan.Row().Set("datid", one.Oid).Set("datname", one.Name).Done());
    }

    public static void Register()
    {
        foreach (string name in (string[])["pg_current_wal_lsn", "pg_current_wal_flush_lsn"])
        {
            Add(name, SqlType.PgLsn, [], (_, context) => IsReplica(context)
                ? throw new DbException(SqlStates.ObjectNotInPrerequisiteState, "recovery is in progress", hint: "WAL control functions cannot be executed during recovery.")
                : Position(context), Volatility.Volatile);
        }

        foreach (string name in (string[])["pg_last_wal_receive_lsn", "pg_last_wal_replay_lsn"])
        {
            Add(name, SqlType.PgLsn, [], (_, context) => IsReplica(context) ? Position(context) : Datum.Null, Volatility.Volatile);
        }

        // scans are not counted: NULL, as in pg_stat_all_indexes
        Add("pg_stat_get_numscans", SqlType.Int8, [SqlType.Oid_], (_, _) => Datum.Null);

        VirtualTableDef settings = SystemCatalog.Relations.First(relation => relation.Name == "pg_settings");
        AddSet("pg_show_all_settings", [], [.. settings.Columns.Select(column => (column.Name, column.Type))], (_, context) => settings.Rows(new VirtualScanContext
        {
            Catalog = context.System().Catalog,
            Transaction = context.System().Transaction!,
            Session = context.System(),
        }));
    }

    private static bool IsReplica(EvaluationContext context) => context.Settings?.Get("in_hot_standby") == "on";

    private static Datum Position(EvaluationContext context) => context.Feature<IClusterFacts>().Log is { } log ? Lsn(log.Lsn) : Datum.Null;

    private static Datum Lsn(long lsn) => PositionValue.Lsn((ulong)lsn);

    /// <summary>None for an engine on its own.</summary>
    private static IEnumerable<LogFigures> Figures(SystemScan scan) => scan.Session.Evaluation?.FindFeature<IClusterFacts>()?.Log is { } log ? [log] : [];

    /// <summary>There are no buffers, and syncs are part of writing. The Prometheus exporter takes no NULL here.</summary>
    private static Datum[] Checkpoints(SystemScan scan, LogFigures log)
    {
        RowBuilder row = scan.Row()
            .Set("checkpoints_timed", log.Checkpoints.Timed)
            .Set("checkpoints_req", log.Checkpoints.Requested)
            .Set("checkpoint_write_time", Math.Round(log.Checkpoints.Writing.TotalMilliseconds))
            .Set("checkpoint_sync_time", 0.0)
            .Set("stats_reset", RecoveryRows.Moment(log.Started));
        foreach (string column in (string[])["buffers_checkpoint", "buffers_clean", "maxwritten_clean", "buffers_backend", "buffers_backend_fsync", "buffers_alloc"])
        {
            row.Set(column, 0);
        }

        return row.Done();
    }

    private static Datum[] Archive(SystemScan scan, LogFigures log) => scan.Row()
        .Set("archived_count", log.Archive.Writes)
        .Set("last_archived_wal", log.Archive.Lsn is { } lsn ? CustomCodec.TextOf(Lsn(lsn)) : null)
        .Set("last_archived_time", RecoveryRows.Moment(log.Archive.LastWrite))
        .Set("failed_count", log.Archive.Failures)
        .Set("last_failed_time", RecoveryRows.Moment(log.Archive.LastFailure))
        .Set("stats_reset", RecoveryRows.Moment(log.Started))
        .Done();

    private static Datum[] Replica(SystemScan scan, ReplicaFigures replica) => scan.Row()
        .Set("application_name", replica.Name)
        .Set("state", replica.IsInSync ? "streaming" : "catchup")
        .Set("write_lsn", Lsn(replica.Acknowledged))
        .Set("flush_lsn", Lsn(replica.Acknowledged))
        .Set("replay_lsn", Lsn(replica.Acknowledged))
        .Done();
}
