using Picodata.Storage.Files;

namespace Picodata.Storage.Log;

/// <summary>Headers of the files that one opening of a database writes; each tells its place in the history. Immutable.</summary>
/// <param name="instance">UUID of the instance.</param>
/// <param name="lines">Those of the files that were there, and the one that begins with this opening.</param>
/// <param name="founded">UUID of the replicaset when the instance is new.</param>
internal sealed class FileHeaders(Guid instance, HistoryLines lines, Guid? founded)
{
    /// <param name="start">State before the first row.</param>
    /// <param name="previous">The log before it; null: there was none.</param>
    public LogHeader Log(VClock start, FinishedLog? previous)
    {
        var origin = new FileOrigin(lines) { PreviousLength = previous?.Length, Replicaset = start.Signature == 0 ? founded : null };
        return new LogHeader(LogFileKind.Xlog, instance, start, previous?.Start) { OtherLines = origin.ToHeader() };
    }

    /// <param name="clock">The state.</param>
    /// <param name="hasLog">The log that begins there has its name.</param>
    public LogHeader Snapshot(VClock clock, bool hasLog) =>
        new(LogFileKind.Snap, instance, clock) { OtherLines = new FileOrigin(lines) { HasLog = hasLog }.ToHeader() };
}

/// <summary>A log to which nothing is added any more.</summary>
/// <param name="Start">State before its first row.</param>
/// <param name="Length">Bytes, with its EOF marker; null when unknown.</param>
internal sealed record FinishedLog(VClock Start, long? Length);
