using Picodata.Core;

namespace Picodata.Storage.Files;

/// <summary>Makes the <see cref="ScratchFile"/>s of a database, in its directory. Thread-safe.</summary>
/// <param name="snapshotSize">About the size of the next snapshot.</param>
/// <param name="mayOpen">False while the process must keep its remaining file descriptors for itself.</param>
public sealed class ScratchSpace(IFileSystem files, string directory, Func<long> snapshotSize, Func<bool> mayOpen)
{
    /// <summary>A tenth of the disk is kept for the log, but no more than this.</summary>
    private const long MostForLog = 4L << 30;

    private const string Ending = ".spill";

    /// <summary>Numbers the files of the whole process, because a new engine can begin while statements of the old one end.</summary>
    private static long count;

    /// <summary>The largest size of one file; 0 when statements must not use any.</summary>
    public long Limit { get; set; }

    public ScratchFile Create() => mayOpen()
        ? new(files, Path.Combine(directory, $"{Interlocked.Increment(ref count)}{Ending}"), Limit, Room)
        : throw new DbException(
            SqlStates.InsufficientResources, "could not create a temporary file: the instance is near its limit on open files",
            hint: "close connections or cursors, or raise the limit (LimitNOFILE, ulimit -n)");

    /// <summary>True for a file that a crash has left behind, on a file system without unnamed files.</summary>
    internal static bool IsLeftover(string name) => name.EndsWith(Ending + RenamedFile.Ending, StringComparison.Ordinal);

    private long Room() => files.AvailableBytes(directory) - snapshotSize() - Math.Min(files.TotalBytes(directory) / 10, MostForLog);
}
