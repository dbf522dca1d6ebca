using System.Globalization;
using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Storage.Recovery;

/// <summary>
/// Brings the state of a directory back into an empty engine. It only reads; what must be changed is in the result
/// and is done by <see cref="DirectoryRepair"/> when all went well.
///
/// R1 The newest snapshot by name counts, no other. Traces of an instance without one are refused.
/// R2 Which logs are needed, and whether one is missing, is for <see cref="LogChain"/> to say. How a log ended is told by the last row that was replayed.
/// R3 Only the last log may end without proof: a partial block, or (in our own files) a torn last block, is left out and reported.
/// R4 Any other damage refuses; forced, it is listed and passed over; to a gap, recovery ends before a hole and says where.
/// R5 The state must be registered (<c>_cluster</c>) and versioned (<c>_schema</c>), and its unique keys unique.
/// </summary>
internal sealed class DirectoryRecovery(Engine engine, StorageOptions options, StorageEnvironment environment, RecoveryReport report, CancellationToken cancel)
{
    private readonly List<(string Path, string Ending)> setAside = [];
    private bool needsCheckpoint;

    public RecoveredState Run(InstanceDirectory directory, HeadedFile snapshot)
    {
        CorruptionException? missing = LogChain.MissingEnd(snapshot, directory.Logs, directory.Marks, directory.HasServed);
        if (missing is not null && ((snapshot.Signature == 0 && directory.Logs.Count == 0) || !(options.RecoverToGap || report.IsForced)))
            throw missing;
        if (LogChain.Doubt(snapshot, directory.Logs) is { } doubt)
            report.Doubt(doubt);
        List<HeadedFile> logs = NeededLogs(directory, snapshot);
        var progress = new RecoveryProgress(environment, snapshot.Length + logs.Sum(log => log.Length));
        bool whole = Load(snapshot, progress);
        var replay = new LogReplay(engine, environment.Files, snapshot.Clock, report, progress);
        ReplayedLog? last = ReplayChain(logs, replay);
        if (missing is not null && !EndsAtGap(missing, logs, logs.Count, replay.Clock, replay.LastTimestamp))
            report.Damage(missing);
        replay.Finish();
        FinishEngine(snapshot.Path);
        progress.Done();
        VClock clock = replay.Clock;
        if (report.Skipped.Count > 0 || last is { Dropped: true })
            needsCheckpoint = true;
        StateRows.Require(engine, snapshot, report);
        if (!whole && clock.Equals(snapshot.Clock))
        {
            // what was loaded is less than the snapshot of this name holds: it gets a name of its own
            int self = StateRows.ReplicaId(engine, snapshot, report);
            clock = clock.With(self, clock[self] + 1);
        }
        SetAsideRejected(directory, clock);
        HeadedFile[] kept = [.. directory.Snapshots.Concat(directory.Logs).Where(file => file.Signature <= clock.Signature && !setAside.Exists(aside => aside.Path == file.Path))];
        return new RecoveredState(clock, snapshot.Header.Instance, snapshot.IsLog ? null : snapshot)
        {
            PreviousLog = last is null ? null : LogBefore(last, clock),
            Lines = kept.MaxBy(file => (file.Signature, file.IsLog))?.Origin.Lines ?? HistoryLines.Unknown,
            HasLog = kept.Any(file => file.IsLog) && missing is null && !setAside.Exists(aside => aside.Ending == SetAside.BeyondGap),
            Unfinished = last is { End.IsFinished: false } ? last : null,
            LogBytes = logs.Sum(log => log.Length),
            Leftovers = directory.Leftovers,
            SetAside = setAside,
            NeedsCheckpoint = needsCheckpoint,
        };
    }

    /// <summary>The log that ended with a state; null when none did, because files are missing.</summary>
    private static FinishedLog? LogBefore(ReplayedLog last, VClock clock)
    {
        HeadedFile log = last.Log;
        if (log.Clock.Equals(clock)) // without rows: it makes room for the next one
            return log.Header.PrevVClock is { } previous ? new FinishedLog(previous, log.Origin.PreviousLength) : null;
        return last.Reached.Equals(clock) ? new FinishedLog(log.Clock, last.End.IsFinished ? log.Length : last.End.ValidBytes + BlockFormat.EofMarker.Length) : null;
    }

    /// <summary>The rows of the newest snapshot. A new instance's are the same for all: its first log alone gives them. True when nothing had to be skipped.</summary>
    private bool Load(HeadedFile snapshot, RecoveryProgress progress)
    {
        if (!snapshot.IsLog)
            return SnapshotLoader.Load(engine, environment.Files, snapshot, report, progress, cancel);
        Bootstrap.Load(engine, snapshot.Header.Instance, snapshot.Origin.Replicaset!.Value);
        needsCheckpoint = true;
        return true;
    }

    /// <summary>R2: from the last log that begins at or before the snapshot.</summary>
    private List<HeadedFile> NeededLogs(InstanceDirectory directory, HeadedFile snapshot)
    {
        List<HeadedFile> logs = [.. directory.Logs];
        int first = LogChain.FirstNeeded(logs, snapshot.Clock);
        if (first >= 0)
            return logs[first..];
        if (logs.Count > 0)
        {
            CorruptionException gap = LogChain.LateBeginning(snapshot, logs[0]);
            if (snapshot.Signature == 0 || !EndsAtGap(gap, logs, 0, snapshot.Clock, 0))
                report.Damage(gap);
            else
                return [];
        }
        return logs;
    }

    private ReplayedLog? ReplayChain(List<HeadedFile> logs, LogReplay replay)
    {
        ReplayedLog? last = null;
        for (int i = 0; i < logs.Count; i++)
        {
            HeadedFile log = logs[i];
            if (last is not null && LogChain.Breaks(last.Log, last.Reached, log, replay.Clock).FirstOrDefault() is { } hole)
            {
                if (EndsAtGap(hole, logs, i, replay.Clock, replay.LastTimestamp))
                    break;
                report.Damage(hole);
            }
            last = replay.Replay(log, i == logs.Count - 1, cancel);
        }
        return last;
    }

    /// <summary>R4: leaves out the logs from a hole on. False when that was not asked for.</summary>
    private bool EndsAtGap(CorruptionException hole, List<HeadedFile> logs, int from, VClock reached, double time)
    {
        if (!options.RecoverToGap)
            return false;
        string when = time > 0 ? DateTimeOffset.FromUnixTimeMilliseconds((long)(time * 1000)).ToString("yyyy-MM-dd HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture) : "unknown time";
        report.Gap($"recovery ended at a gap: LSN {reached.Signature} {reached}, {when}; {hole.Message}");
        setAside.AddRange(logs.Skip(from).Select(log => (log.Path, Recovery.SetAside.BeyondGap)));
        needsCheckpoint = true;
        return true;
    }

    /// <summary>Files that could not be used must not stand in the way of the next start.</summary>
    private void SetAsideRejected(InstanceDirectory directory, VClock clock)
    {
        setAside.AddRange(directory.Rejected.Select(path => (path, Recovery.SetAside.Corrupted)));
        if (needsCheckpoint)
        {
            // the snapshot that is about to be written must be the newest of all
            IEnumerable<HeadedFile> ahead = directory.Logs.Where(log => log.Clock.CompareTo(clock) is VClockOrder.After or VClockOrder.Incomparable);
            setAside.AddRange(ahead.Select(log => (log.Path, Recovery.SetAside.Corrupted)).Where(aside => !setAside.Exists(known => known.Path == aside.Path)));
        }
    }

    private void FinishEngine(string path)
    {
        try
        {
            engine.FinishRecovery(Environment.ProcessorCount);
        }
        catch (RowApplyException refused)
        {
            throw new CorruptionException(DamageKinds.ApplyError, path, -1, refused.Expected, refused.Found, "the files hold rows that contradict each other: take them from a backup or a replica");
        }
    }
}
