using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Storage.Recovery;

/// <summary>
/// Which logs a start needs, and what shows that one of them is missing: at the beginning, between two, or at the end. The same for a start, for <c>picodata inspect</c> and for a restore of a copy.
///
/// L1 The first needed log is the last one whose clock is not behind the snapshot's.
/// L2 Each later one must begin exactly where the one before ended, and its PrevVClock must name that one's beginning.
/// L3 A snapshot whose header says so has its log beside it, and a <see cref="NewestLogMark"/> a log with its number or a later one. Snapshots of earlier releases say nothing: where an instance has served, there must be a log.
/// </summary>
internal static class LogChain
{
    private const string Nothing = "all rows were in the missing logs: bring them back, or restore a backup; to create a new instance, choose an empty directory";

    private const string Bring = "take the missing or newer file from a backup, or copy the directory again with `rsync -a --delete`, or start with --recover-to-gap, which stops at the gap, or with --force-recovery, which skips the gap";

    /// <summary>L1. Index of the first needed log, -1 when there is none.</summary>
    public static int FirstNeeded(IReadOnlyList<HeadedFile> logs, VClock snapshot)
    {
        int index = logs.Count - 1;
        while (index >= 0 && logs[index].Clock.CompareTo(snapshot) is not (VClockOrder.Before or VClockOrder.Equal))
        {
            index--;
        }

        return index;
    }

    /// <summary>The logs begin behind the snapshot.</summary>
    public static CorruptionException LateBeginning(HeadedFile snapshot, HeadedFile first) => new(
        DamageKinds.VClockGap, first.Path, -1, $"a log that begins at or before {snapshot.Clock} of {snapshot.Name}", $"{first.Clock} as the first",
        snapshot.Signature == 0 ? Nothing : "take the missing logs from a backup, or start with --recover-to-gap, which stops at the gap");

    /// <summary>L2. What is wrong where a log should continue the one before.</summary>
    /// <param name="end">Where the one before ended, told by its last row.</param>
    /// <param name="reached">The state behind it.</param>
    public static IEnumerable<CorruptionException> Breaks(HeadedFile before, VClock end, HeadedFile log, VClock reached)
    {
        if (log.Header.PrevVClock is { } previous && !previous.Equals(before.Clock))
        {
            yield return new CorruptionException(DamageKinds.VClockGap, log.Path, -1, $"PrevVClock {before.Clock}, where {before.Name} begins", previous.ToString(), Bring);
        }

        if (log.Clock.Equals(end))
        {
            yield break;
        }

        VClockOrder order = log.Clock.CompareTo(reached);
        string kind = order is VClockOrder.Before or VClockOrder.Equal ? DamageKinds.VClockGap : DamageKinds.HoleBetweenFiles;
        yield return new CorruptionException(kind, log.Path, -1, $"a log that begins at {end}, where {before.Name} ends", log.Clock.ToString(), Bring);
    }

    /// <summary>
    /// What earlier releases leave open: they made the log behind a snapshot with the next commit only, so a directory without it is whole, or has lost it. Null when nothing is in doubt.
    /// </summary>
    public static string? Doubt(HeadedFile snapshot, IReadOnlyList<HeadedFile> logs) =>
        snapshot.Header.Version.StartsWith(LogReplay.OwnProduct, StringComparison.Ordinal) && snapshot.Origin.Lines.Own is null && !snapshot.Origin.HasLog && (logs.Count == 0 || logs[^1].Signature < snapshot.Signature)
            ? $"there is no log after {snapshot.Name}, which an earlier release wrote: either nothing was committed after it, or its log was deleted or not copied"
            : null;

    /// <summary>L3. Null when nothing shows that newer logs were there.</summary>
    /// <param name="marks">Numbers of logs that were the newest; ascending.</param>
    /// <param name="hasServed">See <see cref="InstanceDirectory.HasServed"/>.</param>
    public static CorruptionException? MissingEnd(HeadedFile snapshot, IReadOnlyList<HeadedFile> logs, IReadOnlyList<long> marks, bool hasServed)
    {
        long newest = logs.Count == 0 ? -1 : logs[^1].Signature;
        string directory = Path.GetDirectoryName(snapshot.Path) ?? "";
        if (marks.Count > 0 && marks[^1] > newest)
        {
            return Missing(Path.Combine(directory, NewestLogMark.Of(marks[^1])), $"{LogFileName.Of(LogFileKind.Xlog, marks[^1])}, which existed earlier, or a newer log");
        }

        if (snapshot.Origin.HasLog && newest < snapshot.Signature)
        {
            return Missing(snapshot.Path, $"{LogFileName.Of(LogFileKind.Xlog, snapshot.Signature)}, which existed before this snapshot");
        }

        return hasServed && logs.Count == 0
            ? Missing(snapshot.Path, "a log after this snapshot, because an instance has run here")
            : null;

        CorruptionException Missing(string file, string expected) => new(
            DamageKinds.VClockGap, file, -1, expected, newest < 0 ? "no log" : $"{logs[^1].Name} as the newest",
            snapshot.Signature == 0 && logs.Count == 0
                ? Nothing
                : "bring the missing logs back, or copy the directory again; `picodata run --recover-to-gap` starts without their commits");
    }
}
