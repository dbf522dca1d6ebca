using Picodata.Core;
using Picodata.Sql.Functions;
using static Picodata.Sql.SystemViews.FunctionRegistration;

namespace Picodata.Sql.SystemViews;

/// <summary>A piece of the cluster's past, or what is not archived yet: a row of <c>_pico_recovery_window</c>.</summary>
/// <param name="State">reachable: every moment of it can be restored. gap: none. pending: committed, and not archived yet. spread: only from 0.2.0, which has no points in time of sharded clusters.</param>
/// <param name="Backup">Name of the backup that it begins with.</param>
public sealed record RecoverySpan(string State, long? FromLsn, long? ToLsn, DateTimeOffset? From, DateTimeOffset? To, string? Backup, string? Note);

/// <summary>The backup that is being made: the row of <c>_pico_backup_progress</c>.</summary>
/// <param name="Total">Bytes of the rows as memory has them; those that come from other replicasets are known when they have come.</param>
public sealed record BackupProgress(string Name, string Directory, DateTimeOffset Begun, long Done, long Total, double? SecondsLeft);

/// <summary>A backup on the shelf: a row of <c>_pico_backup</c>.</summary>
/// <param name="Restored">When it was last restored on trial, and all rows were compared; null: never.</param>
/// <param name="Problem">Why it is no whole backup; null when it is one, as far as its manifest tells.</param>
public sealed record BackupEntry(string Name, string? Cluster, DateTimeOffset? Moment, string? Continues, long? Rows, long? Bytes, DateTimeOffset? Restored, double? RestoreSeconds, string? Problem);

/// <summary>Backups, what can be restored, and moments with names.</summary>
internal static class RecoveryRows
{
    public const string Shape = """
        13300 v _pico_recovery_window
            state text!, from_time timestamptz, to_time timestamptz, from_lsn int8, to_lsn int8, backup text, note text
        13301 v _pico_backup_progress
            name text!, directory text!, begun timestamptz!, bytes_done int8!, bytes_total int8!, seconds_left float8
        13302 v _pico_backup
            name text!, cluster text, moment timestamptz, continues text, rows int8, bytes int8, restored timestamptz, restore_seconds float8, problem text
        """;

    public static void AddTo(Dictionary<string, RowSourceOfSystem> rows)
    {
        rows["_pico_recovery_window"] = Window;
        rows["_pico_backup_progress"] = Progress;
        rows["_pico_backup"] = Backups;
    }

    public static void Register()
    {
        Add("pico_create_restore_point", SqlType.Int8, [SqlType.Text], static (arguments, context) => Datum.Int(context.System().MarkRestorePoint(arguments[0].AsText)), Volatility.Volatile);
        Add("pico_log", SqlType.Bool, [SqlType.Text], static (arguments, context) =>
        {
            context.System().WriteLog(arguments[0].AsText);
            return Datum.True;
        }, Volatility.Volatile);
    }

    private static IEnumerable<Datum[]> Window(SystemScan scan) => scan.Session.RecoveryWindow.Select(span => scan.Row()
        .Set("state", span.State)
        .Set("from_time", Moment(span.From))
        .Set("to_time", Moment(span.To))
        .Set("from_lsn", Number(span.FromLsn))
        .Set("to_lsn", Number(span.ToLsn))
        .Set("backup", span.Backup)
        .Set("note", span.Note)
        .Done());

    private static IEnumerable<Datum[]> Progress(SystemScan scan) => scan.Session.BackupProgress is not { } work ? [] :
    [
        scan.Row()
            .Set("name", work.Name)
            .Set("directory", work.Directory)
            .Set("begun", Moment(work.Begun))
            .Set("bytes_done", Number(work.Done))
            .Set("bytes_total", Number(work.Total))
            .Set("seconds_left", Seconds(work.SecondsLeft))
            .Done(),
    ];

    private static IEnumerable<Datum[]> Backups(SystemScan scan) => scan.Session.Backups.Select(backup => scan.Row()
        .Set("name", backup.Name)
        .Set("cluster", backup.Cluster)
        .Set("moment", Moment(backup.Moment))
        .Set("continues", backup.Continues)
        .Set("rows", Number(backup.Rows))
        .Set("bytes", Number(backup.Bytes))
        .Set("restored", Moment(backup.Restored))
        .Set("restore_seconds", Seconds(backup.RestoreSeconds))
        .Set("problem", backup.Problem)
        .Done());

    private static Datum Seconds(double? number) => number is { } known ? Datum.Double(known) : Datum.Null;

    public static Datum Moment(DateTimeOffset? time) => time is { } known ? Datum.Timestamp(EvaluationContext.TimestampOf(known)) : Datum.Null;

    private static Datum Number(long? number) => number is { } known ? Datum.Int(known) : Datum.Null;
}
