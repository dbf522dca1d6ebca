using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Storage.Files;
using Picodata.Storage.Recovery;

namespace Picodata.Storage.Scrubbing;

/// <summary>Damage that a running instance has found in its directory.</summary>
/// <param name="IsInFile">False when files are missing or contradict each other. The named file may then be intact.</param>
public sealed record FileDamage(string Name, string Text, bool IsInFile)
{
    /// <summary>Leaves out the exception's hint, which is meant for a start.</summary>
    public static string Describe(CorruptionException found) =>
        $"{Path.GetFileName(found.File)}: {found.Kind}{(found.Offset < 0 ? "" : $" at offset {found.Offset}")}: "
        + $"expected {found.Expected}, found {found.Found}";

    internal static FileDamage Of(CorruptionException found, bool isInFile) => new(Path.GetFileName(found.File), Describe(found), isInFile);
}

/// <summary>Finds what would stop the next start of a running instance. Files may come and go meanwhile. It changes nothing.</summary>
internal sealed class DirectoryCheck(IFileSystem files, string directory, Guid instance)
{
    /// <summary>Of the newest log, which is being written, only the header is read.</summary>
    public List<FileDamage> FindDamage()
    {
        string[] names = [.. files.List(directory).Select(entry => entry.Name).Where(IsDataFile)];
        string? newestLog = names.LastOrDefault(name => Path.GetExtension(name) == LogFileName.Extension(LogFileKind.Xlog));
        List<FileDamage> damage = [.. names.Select(name => Check(name, isOpen: name == newestLog)).OfType<FileDamage>()];

        // A listing can miss a file that gets its name at that moment, so a break counts only when it is seen twice.
        return damage.Count == 0 && FindBreak() is not null && FindBreak() is { } broken ? [FileDamage.Of(broken, false)] : damage;
    }

    private static bool IsDataFile(string name) => LogFileName.TryParse(name, out _, out _, out _);

    /// <summary>The previous log's length is never written without its vclock. Without that vclock, a hole would go unseen.</summary>
    private static CorruptionException? LostLink(HeadedFile log) => log is { Header.PrevVClock: null, Origin.PreviousLength: not null }
        ? new CorruptionException(DamageKinds.MetaBadLine, log.Path, -1, "the header line PrevVClock", "none", "")
        : null;

    private FileDamage? Check(string name, bool isOpen)
    {
        string path = Path.Combine(directory, name);
        try
        {
            LogHeader header = LogFileReader.ReadHeader(files, path);
            using IFile file = files.OpenRead(path);

            // Tarantool leaves the log of a killed process unfinished.
            bool isForeign = header.Kind == LogFileKind.Xlog && !header.Version.StartsWith(LogReplay.OwnProduct, StringComparison.Ordinal);
            LogProblem? problem = header.Instance != instance
                ? new LogProblem(DamageKinds.UuidMismatch, -1, $"instance {instance}", $"{header.Instance}", IsError: true)
                : isOpen ? null : BlockCheck.FindDamage(file, header.Kind, mayBeUnfinished: isForeign);
            return problem is null ? null : FileDamage.Of(problem.ToException(path, header.Kind), true);
        }
        catch (CorruptionException found)
        {
            return FileDamage.Of(found, true);
        }
        catch (IOException unreadable)
        {
            return files.FileExists(path) ? new FileDamage(name, $"{name}: {DamageKinds.ReadError}: {unreadable.Message}", true) : null;
        }
    }

    /// <summary>Applies the rules of a start to the names and headers.</summary>
    private CorruptionException? FindBreak()
    {
        try
        {
            InstanceDirectory found = InstanceDirectory.Read(files, directory, new RecoveryReport(forced: false, NullLogger.Instance));
            if (found.NewestSnapshot() is not { IsLog: false } snapshot)
            {
                return new CorruptionException(DamageKinds.NoSnapshot, directory, -1, "a snapshot", "none", "");
            }

            IReadOnlyList<HeadedFile> logs = found.Logs;
            int first = LogChain.FirstNeeded(logs, snapshot.Clock);
            return LogChain.MissingEnd(snapshot, logs, found.Marks, hasServed: true)
                ?? (first < 0 ? LogChain.LateBeginning(snapshot, logs[0]) : null)
                ?? logs.Skip(first + 1).Select(LostLink).FirstOrDefault(lost => lost is not null)
                ?? logs.Zip(logs.Skip(1)).Skip(first)
                    .SelectMany(pair => LogChain.Breaks(pair.First, pair.Second.Clock, pair.Second, pair.Second.Clock)).FirstOrDefault();
        }
        catch (CorruptionException found)
        {
            return found;
        }
    }
}
