using Microsoft.Extensions.Logging;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Storage.Log;

/// <summary>
/// The chain of log files: makes segments when there is something to write, rotates and finishes them. A segment is finished before its
/// successor gets its name (S6), except when its marker could not be written. Used by the log thread only.
/// </summary>
internal sealed class LogWriter(StorageEnvironment environment, Func<StorageOptions> options, FileHeaders headers, FinishedLog? previous) : IDisposable
{
    private LogSegment? segment;
    private FinishedLog? previous = previous;

    /// <summary>The large blocks of these files that are in memory. Any thread may use it.</summary>
    public LargeBlocks LargeBlocks { get; } = new();

    public string? Path => segment?.Path;

    /// <summary>The segment that takes the next block; <paramref name="start"/> is the clock before its first row.</summary>
    public LogSegment SegmentFor(VClock start)
    {
        if (segment is { HasRows: true } && segment.Position >= options().WalMaxSize)
            TryFinish();
        segment ??= Create(start);
        segment.Syncs = options().WalMode == WalMode.Fsync;
        return segment;
    }

    /// <summary>Takes back what a failed write left.</summary>
    public void CutBack() => segment?.CutBack();

    /// <summary>
    /// Finishes the file in use when it holds rows, and makes the next one, which begins at <paramref name="end"/>: a snapshot of that state finds its log there. False when there is none: the disk
    /// refused, and the next commit tries again.
    /// </summary>
    public bool Rotate(VClock end)
    {
        if (segment is { HasRows: true } && !TryFinish())
            return false;
        try
        {
            segment ??= Create(end);
            return true;
        }
        catch (IOException unwritable)
        {
            environment.Log.LogWarning("the next log could not be created: {Reason}", unwritable.Message);
            return false;
        }
    }

    /// <summary>
    /// Finishes the log for a clean stop. Behind a log with rows comes an empty finished one, as Tarantool leaves it: its clock proves
    /// where the last rows end.
    /// </summary>
    public void Close(VClock end)
    {
        if (segment is null)
            return;
        bool hadRows = segment.HasRows;
        if (!TryFinish() || !hadRows)
            return;
        try
        {
            segment = Create(end);
            TryFinish();
        }
        catch (IOException unwritable)
        {
            environment.Log.LogWarning("the empty log that marks a clean shutdown could not be created: {Reason}", unwritable.Message);
        }
    }

    public void Dispose() => segment?.Dispose();

    private LogSegment Create(VClock start)
    {
        StorageOptions now = options();
        LogSegment created = LogSegment.Create(environment.Files, now.Directory, headers.Log(start, previous), now.WalMode == WalMode.Fsync);
        NewestLogMark.Set(environment, now.Directory, start.Signature);
        return created;
    }

    /// <summary>False when the marker could not be written: the segment stays in use and is finished another time.</summary>
    private bool TryFinish()
    {
        try
        {
            segment!.Finish();
        }
        catch (IOException unwritable)
        {
            segment!.CutBack();
            environment.Log.LogWarning("{Path} could not be finished: {Reason}", segment.Path, unwritable.Message);
            return false;
        }
        if (segment.HasRows)
            previous = new FinishedLog(segment.Start, segment.Position + BlockFormat.EofMarker.Length);
        segment.Dispose();
        segment = null;
        return true;
    }
}
