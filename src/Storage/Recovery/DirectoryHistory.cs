using System.Globalization;
using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Log;

namespace Picodata.Storage.Recovery;

/// <summary>
/// Are the files of a directory those of one history? Two come together when a directory is copied onto one that was started in between: which files are the newest then says nothing of what is wanted.
///
/// H1 What two headers say of who wrote the rows that both know of must be the same (<see cref="HistoryLines"/>).
/// H2 No log, and no snapshot that has one beside it, begins inside another log: logs end where their successor begins. How a log ends is told by its successor, which notes its length; only where that is missing, or not as noted, the log is read.
/// H3 Vector clocks grow with the names.
/// H4 Files that say nothing of themselves (of earlier releases, of Tarantool) are judged by H2 and H3 alone, and a log that the start replays is left to that.
///
/// What counts was true when the files got their names, or when the log had a successor: a copy of a working directory is judged as the directory was when the copying tool listed it.
/// </summary>
internal sealed class DirectoryHistory(IFileSystem files, InstanceDirectory directory)
{
    private readonly HeadedFile[] all = [.. directory.Snapshots.Concat(directory.Logs).OrderBy(file => file.Signature).ThenBy(file => file.IsLog)];
    private readonly IReadOnlyList<HeadedFile> logs = directory.Logs;
    private readonly Dictionary<HeadedFile, int> places = directory.Logs.Select((log, place) => (log, place)).ToDictionary(pair => pair.log, pair => pair.place);
    private readonly int firstNeeded = directory.Snapshots.Count == 0 ? 0 : LogChain.FirstNeeded(directory.Logs, directory.Snapshots[^1].Clock);
    private readonly Dictionary<HeadedFile, LogRows> rows = [];

    /// <summary>Two files that are not of one history; null when all are.</summary>
    public HistoryFork? FindFork()
    {
        for (int i = 0; i < all.Length - 1; i++)
        {
            // what holds up to the next log, and towards the newest file, holds between all
            for (int j = i + 1; j < all.Length && (j == i + 1 || !all[j - 1].IsLog); j++)
            {
                if (Fork(all[i], all[j]) is { } near)
                {
                    return near;
                }
            }
            if (Fork(all[i], all[^1]) is { } far)
            {
                return far;
            }
        }
        return null;
    }

    /// <summary>The histories in the directory, that of the newest file first.</summary>
    public IReadOnlyList<HistoryPart> Parts()
    {
        var parts = new List<HistoryPart>();
        for (HeadedFile? newest = all[^1]; newest is not null; newest = all.LastOrDefault(file => !parts.Exists(part => part.Files.Contains(file))))
        {
            List<HeadedFile> own = [newest];
            foreach (HeadedFile file in all.Reverse().Where(file => file != newest))
            {
                if (own.TrueForAll(other => (other.IsBefore(file) ? Fork(other, file) : Fork(file, other)) is null))
                {
                    own.Add(file);
                }
            }
            parts.Add(Describe([.. all.Where(own.Contains)]));
        }
        return parts;
    }

    /// <summary>Why a file and a newer one are not of one history; null when they are.</summary>
    private HistoryFork? Fork(HeadedFile older, HeadedFile newer)
    {
        HistoryLines before = older.Origin.Lines, after = newer.Origin.Lines;
        if (older.Clock.CompareTo(newer.Clock) is not (VClockOrder.Before or VClockOrder.Equal))
        {
            return new HistoryFork(older, newer, $"a clock before {newer.Clock} of {newer.Name}", older.Clock.ToString());
        }

        if (before.WriterOf(older.Signature) is { } writer && after.WriterOf(older.Signature) is { } known && known != writer)
        {
            return new HistoryFork(older, newer, $"the rows that {newer.Name} continues", $"those of another history: LSN {older.Signature} was written twice");
        }

        if (!older.IsLog || newer.Signature == older.Signature)
        {
            return null;
        }

        long limit = after.EndOf(before.Own, older.Signature) ?? long.MaxValue;
        if (newer.IsLog || newer.Origin.HasLog || logs.Any(log => log.Signature == newer.Signature))
        {
            limit = Math.Min(limit, newer.Signature);
        }

        return limit < long.MaxValue && EndOf(older) is var end && end > limit
            ? new HistoryFork(older, newer, $"its end at LSN {limit}, after which {newer.Name} has different rows", $"rows up to LSN {end}")
            : null;
    }

    /// <summary>H2. Signature behind the last row.</summary>
    private long EndOf(HeadedFile log)
    {
        int place = places[log];
        if (place + 1 == logs.Count || logs[place + 1] is not { Header.PrevVClock: { } previous } next || !previous.Equals(log.Clock))
        {
            return RowsOf(log).End;
        }

        bool isAsNoted = next.Origin.PreviousLength is { } length ? log.Length == length : place >= firstNeeded || !GoesBeyond(log, next.Clock);
        return isAsNoted ? next.Signature : RowsOf(log).End;
    }

    /// <summary>True when the last transactions of a log have rows that a clock does not count.</summary>
    private bool GoesBeyond(HeadedFile log, VClock clock)
    {
        bool isBeyond = false;
        Read(log, skipsToTail: true, transaction =>
        {
            foreach (ref readonly LogRow row in transaction.Rows)
            {
                isBeyond |= row.Header.Lsn > clock[row.Header.ReplicaId];
            }
        });
        return isBeyond;
    }

    /// <summary>Reads a log to its end, or to where it is damaged.</summary>
    private LogRows RowsOf(HeadedFile log)
    {
        if (rows.TryGetValue(log, out LogRows known))
        {
            return known;
        }

        var end = new RunningVClock(log.Clock);
        double time = 0;
        Read(log, skipsToTail: false, transaction =>
        {
            foreach (ref readonly LogRow row in transaction.Rows)
            {
                (end[row.Header.ReplicaId], time) = (Math.Max(end[row.Header.ReplicaId], row.Header.Lsn), Math.Max(time, row.Header.Timestamp));
            }
        });
        return rows[log] = new LogRows(end.ToVClock().Signature, time);
    }

    private void Read(HeadedFile log, bool skipsToTail, Action<LogTransaction> take)
    {
        using LogFileReader reader = LogFileReader.Open(files, log.Path, new LogReadOptions { Damage = DamagePolicy.Stop, Parallelism = Environment.ProcessorCount });
        if (skipsToTail)
        {
            reader.SkipToTail();
        }

        while (reader.TryReadTransaction(out LogTransaction transaction))
        {
            take(transaction);
        }
    }

    private HistoryPart Describe(IReadOnlyList<HeadedFile> own)
    {
        HeadedFile[] others = [.. all.Except(own)], ownLogs = [.. own.Where(file => file.IsLog)];
        HeadedFile? snapshot = own.LastOrDefault(file => !file.IsLog);
        long[] marks = [.. directory.Marks.Where(mark => !Array.Exists(others, other => other.IsLog && other.Signature == mark))];
        bool isWhole = snapshot is not null && LogChain.MissingEnd(snapshot, ownLogs, marks, directory.HasServed) is null && AreJoined(ownLogs, LogChain.FirstNeeded(ownLogs, snapshot.Clock));
        IEnumerable<string> names = others.Select(file => file.Name).Concat(directory.Marks.Except(marks).Where(mark => mark > own[^1].Signature).Select(NewestLogMark.Of));
        LogRows[] read = [.. ownLogs.TakeLast(2).Select(RowsOf)];
        long end = read.Select(log => log.End).Append(own[^1].Signature).Max();
        double time = read.Select(log => log.Time).DefaultIfEmpty(0).Max();
        string when = time > 0 ? DateTimeOffset.FromUnixTimeMilliseconds((long)(time * 1000)).ToString(" 'of' yyyy-MM-dd HH:mm:ss'Z'", CultureInfo.InvariantCulture) : "";
        return new HistoryPart(own, [.. names], isWhole, $"the rows up to LSN {end}{when}");
    }

    private static bool AreJoined(HeadedFile[] logs, int first)
    {
        for (int i = first + 1; first >= 0 && i < logs.Length; i++)
        {
            if ((logs[i].Header.PrevVClock is { } previous && !previous.Equals(logs[i - 1].Clock)) || (logs[i].Origin.PreviousLength is { } length && length != logs[i - 1].Length))
            {
                return false;
            }
        }
        return first >= 0 || logs.Length == 0;
    }

    /// <param name="End">Signature behind the last row.</param>
    /// <param name="Time">Seconds since 1970 of the newest row, 0 when there is none.</param>
    private readonly record struct LogRows(long End, double Time);
}
