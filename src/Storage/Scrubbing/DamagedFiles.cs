using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Log;
using Picodata.Storage.Recovery;

namespace Picodata.Storage.Scrubbing;

/// <summary>Takes damaged snapshots and logs out of use, and keeps them for the operator.</summary>
public sealed class DamagedFiles(IFileSystem files, string directory)
{
    /// <summary>Moves all snapshots and logs into a new folder. No database may be open. An interrupted move can be repeated.</summary>
    public void MoveAllTo(string folder)
    {
        using IDisposable held = files.LockDirectory(directory);
        files.CreateDirectory(folder);
        files.SyncDirectory(directory);
        NewestLogMark.Remove(files, directory);
        foreach (string name in Names().Where(name => LogFileName.IsIn(name) || Path.GetExtension(name) == ".vylog"))
        {
            files.Rename(Path.Combine(directory, name), Path.Combine(folder, name + SetAside.Corrupted));
        }

        files.SyncDirectory(folder);
        files.SyncDirectory(directory);
    }

    /// <summary>
    /// Renames the damaged files. The intact files before a break in the log lead nowhere, so they are superseded, oldest first.
    /// Replicas and the archive then see a log that begins after the break.
    /// </summary>
    /// <param name="snapshot">The signature of a new snapshot, which needs none of these files.</param>
    internal void SetAsideBefore(long snapshot, IReadOnlyList<FileDamage> damage)
    {
        if (!files.FileExists(Path.Combine(directory, LogFileName.Of(LogFileKind.Xlog, snapshot))))
        {
            throw new IOException("the log after the new snapshot could not be created");
        }

        long lastBreak = damage.Max(one => !one.IsInFile ? snapshot
            : LogFileName.TryParse(one.Name, out LogFileKind kind, out long start, out _) && kind == LogFileKind.Xlog ? start : -1);
        foreach (string name in Names())
        {
            bool isDamaged = damage.Any(one => one.Name == name);
            if (LogFileName.TryParse(name, out _, out long start, out _) && start < snapshot && (isDamaged || start <= lastBreak))
            {
                string path = Path.Combine(directory, name);
                files.Rename(path, path + (isDamaged ? SetAside.Corrupted : ReceivedSnapshot.Superseded));
            }
        }

        files.SyncDirectory(directory);
    }

    private IEnumerable<string> Names() => files.List(directory).Where(entry => !entry.IsDirectory).Select(entry => entry.Name);
}
