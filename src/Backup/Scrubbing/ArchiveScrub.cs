using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Damage in a run, between the start of one listed log and the start of the next.</summary>
/// <param name="End">Null for the last log of the run.</param>
public sealed record ArchiveFinding(string Text, string Run, long Start, long? End);

/// <summary>Checks the checksums of archived logs, without keys. The archive may be written and pruned meanwhile.</summary>
public sealed class ArchiveScrub(IFileSystem files)
{
    /// <summary>Returns one finding for each damaged log, and for each log that is missing between two others of its run.</summary>
    /// <param name="directory">The directory with the runs of one replicaset.</param>
    public List<ArchiveFinding> FindDamage(string directory) => !files.DirectoryExists(directory) ? []
        : [.. files.List(directory).Where(entry => entry.IsDirectory).SelectMany(run => CheckRun(Path.Combine(directory, run.Name)))];

    /// <summary>Returns the damage of one log, or null.</summary>
    /// <param name="nextStart">The LSN at which the next log of its run begins. Null for the last log, which may be unfinished.</param>
    internal string? CheckLog(string path, long start, long? nextStart)
    {
        try
        {
            ArchivedLog log = ArchivedLog.Read(files, path);
            using IFile file = SealedLog.Over(files.OpenRead(path), BackupKeys.None);
            string? damage = log.StartLsn != start ? $"its header says that it begins at LSN {log.StartLsn}"
                : file is SealedLog frames
                ? frames.FindDamage() ?? (frames.FindEnd()?.Lsn < nextStart ? $"it ends before LSN {nextStart}" : null)
                : BlockCheck.FindDamage(file, LogFileKind.Xlog, mayBeUnfinished: nextStart is null)?.ToString();
            return damage is null ? null : $"{path}: {damage}";
        }
        catch (CorruptionException found)
        {
            return ArchivedLog.Describe(found);
        }
    }

    private List<ArchiveFinding> CheckRun(string run)
    {
        var damage = new List<ArchiveFinding>();
        IReadOnlyList<(string Name, long StartLsn)> logs = files.DirectoryExists(run) ? ArchiveIndex.LogsOf(files, run, "") : [];
        for (int i = 0; i < logs.Count; i++)
        {
            string path = Path.Combine(run, logs[i].Name);
            try
            {
                long? end = i + 1 < logs.Count ? logs[i + 1].StartLsn : null;
                bool isFollowed = end is null || PredecessorOf(Path.Combine(run, logs[i + 1].Name)) == logs[i].StartLsn;
                string? found = CheckLog(path, logs[i].StartLsn, isFollowed ? end : null);
                if (found is null && !isFollowed && LastLsnOf(path) is var last && last < end)
                {
                    found = $"{Path.Combine(run, LogFileName.Of(LogFileKind.Xlog, last))}: it is missing";
                }

                damage.AddRange(found is null ? [] : [new ArchiveFinding(found, run, logs[i].StartLsn, end)]);
            }
            catch (IOException) when (!files.FileExists(path))
            {
                // The log was pruned, or replaced by a larger one.
            }
        }

        return damage;
    }

    private long LastLsnOf(string path)
    {
        using IFile file = SealedLog.Over(files.OpenRead(path), BackupKeys.None);
        if (file is SealedLog frames)
        {
            return frames.FindEnd()?.Lsn ?? 0;
        }

        using LogFileReader reader = LogFileReader.Open(files, path, ArchiveCursor.Options);
        long last = reader.Header.VClock.Signature;
        for (reader.SkipToTail(); reader.TryReadBlock(out LogBlock block);)
        {
            last = block.Rows[^1].Header.Lsn;
        }

        return last;
    }

    /// <summary>The start of the log that a header names as its predecessor. If it is another one, the LSNs decide.</summary>
    private long? PredecessorOf(string path)
    {
        try
        {
            return ArchivedLog.Read(files, path).Previous?.Signature;
        }
        catch (CorruptionException)
        {
            // The check of that log reports it.
            return null;
        }
    }
}
