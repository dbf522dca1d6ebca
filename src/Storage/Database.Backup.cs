using Picodata.Storage.Files;

namespace Picodata.Storage;

/// <summary>
/// What <c>BACKUP</c> needs beside an image, as rows of <c>_schema</c>: the second that names it, <c>["pico:backup", seconds since 1970]</c>, and where the log begins that the next
/// incremental one will hold, <c>["pico:backup_log", LSN]</c>. Every member of the replicaset keeps the log from there on (<see cref="StorageOptions.PinnedLogShare"/>).
/// </summary>
public sealed partial class Database
{
    private static readonly byte[] BackupKey = SystemSpaces.SchemaKey(KeyFamily.BackupSecond.Text);
    private static readonly byte[] BackupLogKey = SystemSpaces.SchemaKey(KeyFamily.BackupLog.Text);

    /// <summary>
    /// Takes a second that no backup of these rows has had or will have, also when clocks go back, primaries change, or the rows are restored: it is noted before the
    /// backup's image, and so is in it. Returns it with the number to wait for.
    /// </summary>
    /// <param name="now">Seconds since 1970.</param>
    public (long Second, long Number) TakeBackupSecond(long now)
    {
        lock (Engine.Gate)
        {
            long second = Math.Max(now, ReadNumber(BackupKey) + 1 ?? 0);
            return (second, WriteNumber(BackupKey, second));
        }
    }

    /// <summary>A backup was made up to this LSN: the log behind it is kept for the next one, if incremental ones are wanted.</summary>
    /// <param name="isIncremental">True when this one was; else the log is kept only when one was before.</param>
    public void KeepLogForBackups(long lsn, bool isIncremental)
    {
        lock (Engine.Gate)
        {
            if (isIncremental || ReadNumber(BackupLogKey) is not null)
                WriteNumber(BackupLogKey, lsn);
        }
    }

    private long WriteNumber(byte[] key, long number)
    {
        var row = new MsgPackWriter(32);
        row.WriteArrayHead(2);
        row.WriteRaw(key.AsSpan(1));
        row.WriteInt64(number);
        return Engine.CommitRow(SystemSpaces.Schema, row.WrittenSpan);
    }

    private long? ReadNumber(byte[] key)
    {
        using ReadView view = Engine.OpenReadView();
        using IndexCursor cursor = view.OpenCursor(SystemSpaces.Schema, 0, KeyRange.Prefix(key), descending: false);
        if (!cursor.MoveNext())
            return null;
        var row = new MsgPackReader(cursor.Current);
        row.ReadArrayHead();
        row.Skip();
        return row.ReadInt64();
    }
}
