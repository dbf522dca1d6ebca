using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Storage;

/// <summary>What the archive of the log, and restoring to a point in time, need of the storage (docs/internals/backup.md).</summary>
public sealed partial class Database
{
    /// <summary>LSN behind which the oldest log of the directory begins; null when there is no log.</summary>
    public long? OldestLogLsn()
    {
        string? oldest = LogCatchUp.Logs(environment.Files, Options.Directory).FirstOrDefault();
        return oldest is null ? null : LogFileReader.ReadHeader(environment.Files, oldest).VClock[LogComponent];
    }

    /// <summary>Asked when files are removed: the LSN up to which the log is archived; null when it is not archived. See <see cref="StorageOptions.PinnedLogShare"/>.</summary>
    public void PinLogForArchive(Func<long?> archivedUpTo) => removal.PinForArchive(LogComponent, archivedUpTo);

    /// <summary>The newest mark in the log; null if there is none.</summary>
    public ClusterMark? LastMark()
    {
        using ReadView view = Engine.OpenReadView();
        using IndexCursor row = view.OpenCursor(SystemSpaces.Schema, 0, KeyRange.Prefix(SystemSpaces.SchemaKey(KeyFamily.Mark.Text)), false);
        return row.MoveNext() ? ClusterMark.Read(SystemSpaces.Schema, row.Current) : null;
    }

    /// <summary>Logs a mark in a commit of its own, and returns the commit's LSN and its number to wait for.</summary>
    public (long Lsn, long Number) WriteMark(ClusterMark mark)
    {
        byte[] row = mark.ToRow();
        lock (Engine.Gate)
        {
            long number = Engine.CommitRow(SystemSpaces.Schema, row);
            return (pipeline.LogLsn, number);
        }
    }

    /// <summary>Names this point of the log with the row <c>["pico:restore_point", name]</c>, in a commit of its own. Returns the commit's LSN, and its number to wait for.</summary>
    public (long Lsn, long Number) MarkRestorePoint(string name)
    {
        var row = new MsgPackWriter(64);
        row.WriteArrayHead(2);
        row.WriteString(KeyFamily.RestorePoint.Text);
        row.WriteString(name);
        lock (Engine.Gate)
        {
            long lsn = pipeline.LogLsn + 1;
            return (lsn, Engine.CommitRow(SystemSpaces.Schema, row.WrittenSpan));
        }
    }
}
