using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>Checks the checksums of archived logs, without keys. The archive may be written and pruned meanwhile.</summary>
public sealed class ArchiveScrub(IFileSystem files)
{
    /// <summary>Returns one finding for each damaged log, and for each log that is missing between two others of its run.</summary>
    /// <param name="directory">The directory with the runs of one replicaset.</param>
    public List<string> FindDamage(string directory) => !files.DirectoryExists(directory) ? []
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

    private List<string> CheckRun(string run)
    {
        var damage = new List<string>();
        IReadOnlyList<(string Name, long StartLsn)> logs = files.DirectoryExists(run) ? ArchiveIndex.LogsOf(files, run, "") : [];
        for (int i = 0; i < logs.Count; i++)
        {
            string path = Path.Combine(run, logs[i].Name);
            try
            {
                long? missing = i + 1 < logs.Count ? MissingBefore(Path.Combine(run, logs[i + 1].Name), logs[i].StartLsn) : null;
                if (CheckLog(path, logs[i].StartLsn, missing is null && i + 1 < logs.Count ? logs[i + 1].StartLsn : null) is { } found)
                {
                    damage.Add(found);
                }

                if (missing is { } start)
                {
                    damage.Add($"{Path.Combine(run, LogFileName.Of(LogFileKind.Xlog, start))}: it is missing");
                }
            }
            catch (IOException) when (!files.FileExists(path))
            {
                // The log was pruned, or replaced by a larger one.
            }
        }

        return damage;
    }

    /// <summary>The start of the log that a header names as its predecessor, if that is later than the listed predecessor's.</summary>
    private long? MissingBefore(string path, long listed)
    {
        try
        {
            return ArchivedLog.ReadHeader(files, path).PrevVClock?.Signature is { } named && named > listed ? named : null;
        }
        catch (CorruptionException)
        {
            // The check of that log reports it.
            return null;
        }
    }
}
