using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Storage.Recovery;

namespace Picodata.Storage.Files.Inspection;

/// <summary>
/// Do the files of a directory fit together as a start needs them? The start's own judgement (<see cref="InstanceDirectory"/>, <see cref="LogChain"/>), about files that were read before. Breaks before the first file that
/// a start needs are remarks.
/// </summary>
internal sealed class ChainCheck(IFileSystem files, string directory, IReadOnlyList<FileSummary> read)
{
    /// <summary>The clock that a start would reach; valid after <see cref="Check"/> was read to its end.</summary>
    public VClock Reached { get; private set; } = VClock.Empty;

    public IEnumerable<(CorruptionException Damage, bool IsNeeded)> Check()
    {
        var report = new RecoveryReport(forced: true, NullLogger.Instance);
        InstanceDirectory found = InstanceDirectory.Read(files, directory, report);
        HeadedFile? snapshot = Newest(found, out CorruptionException? none);
        // what is wrong at a place in a file was told when that was read
        foreach (CorruptionException damage in report.Damages.Where(damage => damage.Offset < 0))
        {
            yield return (damage, true);
        }

        if (snapshot is null)
        {
            yield return (none!, true);
            yield break;
        }

        if (LogChain.MissingEnd(snapshot, found.Logs, found.Marks, found.HasServed) is { } missing)
        {
            yield return (missing, true);
        }

        Reached = snapshot.Clock;
        foreach ((CorruptionException, bool) broken in Join(found.Logs, snapshot))
        {
            yield return broken;
        }
    }

    private static HeadedFile? Newest(InstanceDirectory found, out CorruptionException? none)
    {
        none = null;
        try
        {
            return found.NewestSnapshot();
        }
        catch (CorruptionException refused)
        {
            none = refused;
            return null;
        }
    }

    private IEnumerable<(CorruptionException Damage, bool IsNeeded)> Join(IReadOnlyList<HeadedFile> logs, HeadedFile snapshot)
    {
        int first = LogChain.FirstNeeded(logs, snapshot.Clock);
        if (first < 0 && logs.Count > 0)
        {
            first = 0;
            yield return (LogChain.LateBeginning(snapshot, logs[0]), true);
        }

        for (int i = 0; i < logs.Count; i++)
        {
            VClock end = EndOf(logs[i]);
            if (i > 0)
            {
                foreach (CorruptionException broken in LogChain.Breaks(logs[i - 1], EndOf(logs[i - 1]), logs[i], i > first ? Reached : EndOf(logs[i - 1])))
                {
                    yield return (broken, i > first);
                }
            }

            Reached = i >= first ? Reached.Max(end) : Reached;
        }
    }

    private VClock EndOf(HeadedFile log) => read.First(summary => summary.Path == log.Path).Reached;
}
