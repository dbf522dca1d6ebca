using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Storage.Recovery;

/// <summary>A snapshot or log of the directory whose header could be read.</summary>
internal sealed class HeadedFile(string path, LogHeader header, long length)
{
    public string Path => path;

    public LogHeader Header => header;

    /// <summary>Bytes when the directory was listed.</summary>
    public long Length => length;

    public VClock Clock => header.VClock;

    /// <summary>Rows before it, as in its name.</summary>
    public long Signature { get; } = header.VClock.Signature;

    public FileOrigin Origin { get; } = FileOrigin.Of(header);

    public string Name => System.IO.Path.GetFileName(path);

    public bool IsLog => header.Kind == LogFileKind.Xlog;

    /// <summary>The order of a history; a snapshot comes before the log that begins with it.</summary>
    public bool IsBefore(HeadedFile other) => Signature < other.Signature || (Signature == other.Signature && !IsLog && other.IsLog);
}

/// <summary>
/// The files of a working directory, by their names and headers. Nothing is changed here.
///
/// D1 Only names of 20 digits and an extension count; other numbers are refused, other names are none of ours.
/// D2 Every header must be readable, fit its name, and carry the UUID of the newest snapshot. Forced, a file that does not is left out and listed.
/// D3 All files must be of one history (<see cref="DirectoryHistory"/>). Forced, those of one that can be started stay.
/// D4 A new instance makes its log before its snapshot: the first log alone is an instance whose beginning was cut off, or copied. What its header tells gives the snapshot.
/// </summary>
internal sealed class InstanceDirectory
{
    private readonly IFileSystem files;
    private readonly RecoveryReport report;
    private readonly List<HeadedFile> snapshots = [];
    private readonly List<HeadedFile> logs = [];
    private readonly List<string> leftovers = [];
    private readonly List<string> rejected = [];
    private readonly List<long> marks = [];

    private InstanceDirectory(IFileSystem files, string path, RecoveryReport report)
    {
        this.files = files;
        this.report = report;
        Path = path;
    }

    public string Path { get; }

    /// <summary>Ascending.</summary>
    public IReadOnlyList<HeadedFile> Snapshots => snapshots;

    /// <summary>Ascending.</summary>
    public IReadOnlyList<HeadedFile> Logs => logs;

    /// <summary>Paths of files that were being made when the last process ended.</summary>
    public IReadOnlyList<string> Leftovers => leftovers;

    /// <summary>Forced: paths of snapshots and logs that cannot be used at all.</summary>
    public IReadOnlyList<string> Rejected => rejected;

    /// <summary>Names that tell that an instance has lived here, when there is no snapshot.</summary>
    public string? Trace { get; private set; }

    /// <summary>Numbers of logs that were the newest (<see cref="NewestLogMark"/>); ascending.</summary>
    public IReadOnlyList<long> Marks => marks;

    /// <summary>An instance has run here, as its identity tells, and did not get the rows from another one since: earlier releases left a log then.</summary>
    public bool HasServed { get; private set; }

    /// <summary>Lists a directory and reads all headers.</summary>
    public static InstanceDirectory Read(IFileSystem files, string path, RecoveryReport report)
    {
        var directory = new InstanceDirectory(files, path, report);
        FileEntry[] entries = [.. files.List(path).Where(entry => !entry.IsDirectory)];
        bool isJoining = entries.Any(entry => entry.Name == InstanceData.JoinFile), isReplaced = entries.Any(entry => ReceivedSnapshot.IsSuperseded(entry.Name));
        directory.HasServed = !isJoining && !isReplaced && entries.Any(entry => entry.Name == InstanceData.IdentityFile);
        foreach (FileEntry entry in entries)
            directory.Add(entry, isJoining);
        return directory;
    }

    /// <summary>The newest snapshot; null in an empty directory. Throws NO_SNAPSHOT where there are traces of an instance without one.</summary>
    public HeadedFile? NewestSnapshot()
    {
        if (snapshots.Count == 0 && logs is [{ Signature: 0, Origin.Replicaset: not null } first] && rejected.Count == 0)
            return first;
        if (snapshots.Count == 0 && (Trace ?? rejected.FirstOrDefault()) is { } trace)
        {
            throw new CorruptionException(
                DamageKinds.NoSnapshot, Path, -1, "a usable snapshot", $"none, but {System.IO.Path.GetFileName(trace)} shows that an instance has run here",
                "restore the snapshot from a backup or take the data from a replica; to create a new instance, choose an empty directory");
        }
        HeadedFile? newest = snapshots.LastOrDefault();
        if (newest is not null)
        {
            RejectForeign(snapshots, newest.Header.Instance);
            RejectForeign(logs, newest.Header.Instance);
            RejectOtherHistories();
        }
        return snapshots.LastOrDefault();
    }

    /// <summary>D3.</summary>
    private void RejectOtherHistories()
    {
        var check = new DirectoryHistory(files, this);
        if (check.FindFork() is not { } fork)
            return;
        IReadOnlyList<HistoryPart> parts = check.Parts();
        report.Damage(fork.ToException(parts));
        HistoryPart kept = parts.FirstOrDefault(part => part.IsWhole) ?? parts[0];
        rejected.AddRange(snapshots.Concat(logs).Except(kept.Files).Select(other => other.Path));
        snapshots.RemoveAll(file => !kept.Files.Contains(file));
        logs.RemoveAll(file => !kept.Files.Contains(file));
    }

    private void Add(FileEntry entry, bool isJoining)
    {
        string path = System.IO.Path.Combine(Path, entry.Name);
        if (entry.Name == ReceivedSnapshot.Part || ScratchSpace.IsLeftover(entry.Name))
            leftovers.Add(path);
        if (entry.Name.EndsWith(LogFileName.InProgress, StringComparison.Ordinal))
        {
            string finished = entry.Name[..^LogFileName.InProgress.Length];
            if (LogFileName.TryParse(finished, out _, out long at, out _))
            {
                leftovers.Add(path);
                if (at > 0)
                    Trace ??= path;
            }
            return;
        }
        bool isMark = NewestLogMark.TryParse(entry.Name, out long mark);
        if (isMark)
            marks.Add(mark);
        if (isMark || entry.Name.EndsWith(".vylog", StringComparison.Ordinal) || (LogFileName.IsIn(entry.Name) && !(isJoining && ReceivedSnapshot.IsSuperseded(entry.Name))))
            Trace ??= path;
        if (!LogFileName.TryParse(entry.Name, out LogFileKind kind, out long signature, out bool isCanonical))
            return;
        Trace ??= path;
        if (!isCanonical)
        {
            Reject(path, new CorruptionException(DamageKinds.BadFileName, path, -1, $"a name of 20 digits such as {LogFileName.Of(kind, signature)}", entry.Name, "restore the file's original name, or move it away if it does not belong here"));
            return;
        }
        try
        {
            using LogFileReader reader = LogFileReader.Open(files, path, new LogReadOptions());
            (kind == LogFileKind.Snap ? snapshots : logs).Add(new HeadedFile(path, reader.Header, entry.Length));
        }
        catch (CorruptionException damage)
        {
            Reject(path, damage);
        }
    }

    private void RejectForeign(List<HeadedFile> list, Guid instance)
    {
        foreach (HeadedFile foreign in list.Where(file => file.Header.Instance != instance).ToList())
        {
            Reject(foreign.Path, new CorruptionException(
                DamageKinds.UuidMismatch, foreign.Path, -1, $"instance {instance} as in the newest snapshot", foreign.Header.Instance.ToString(),
                "the directory holds files of two instances. If one directory was copied onto another, the newest snapshot may belong to either: copy it again with `rsync -a --delete`. If only this file is misplaced, move it away"));
            list.Remove(foreign);
        }
    }

    private void Reject(string path, CorruptionException damage)
    {
        report.Damage(damage);
        rejected.Add(path);
    }
}

/// <summary>Endings that files get which a forced start or a recovery to a gap leaves out: kept, and never read again.</summary>
internal static class SetAside
{
    public const string Corrupted = ".corrupted", BeyondGap = ".beyond-gap";
}
