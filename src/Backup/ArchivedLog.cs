using System.Globalization;
using System.Text;
using Picodata.Core;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>One log of an archive, as its name and header tell (docs/reference/backup-format.md). All of its rows are of one term.</summary>
/// <param name="StartLsn">LSN before its first row.</param>
/// <param name="Term">Term of the primary that wrote its rows.</param>
/// <param name="TermStart">LSN of that term's first row.</param>
/// <param name="Time">When its first transaction was made; in a log without rows, the last one before it.</param>
/// <param name="Point">Name of the restore point that its first transaction is, or null.</param>
public sealed record ArchivedLog(string Path, long StartLsn, long Term, long TermStart, DateTimeOffset Time, string? Point)
{
    private const string TermKey = "Term: ", TimeKey = "Time: ", PointKey = "Restore-Point: ", ContinuesKey = "Continues: ", SumKey = "Checksum: ";

    private const string EndsOnlyRunLine = "Ends: run";

    /// <summary>Class of what counts only for those who ask for no signature.</summary>
    internal const string NotSigned = "NOT_SIGNED";

    /// <summary>The start of the log that was written before it in its run; null if it names none.</summary>
    internal VClock? Previous { get; init; }

    /// <summary>It has no rows and ends its run, but its replicaset may have committed more.</summary>
    internal bool EndsOnlyRun { get; init; }

    /// <summary>No log follows it in its run, not even after a missing one.</summary>
    internal bool IsLastOfRun { get; init; }

    /// <summary>UUID of the instance that was primary.</summary>
    public Guid Instance { get; init; }

    /// <summary>The clusters that this one goes on from, as <see cref="FormerCluster"/> has them; not more than some.</summary>
    public IReadOnlyList<FormerCluster> Continues { get; init; } = [];

    /// <summary>Signed or encrypted: it consists of frames.</summary>
    public bool IsSealed { get; init; }

    /// <summary>False for one of an incremental backup.</summary>
    public bool IsArchived { get; init; }

    /// <summary>Where the log that follows it in its run begins; null for the last, and before a missing one.</summary>
    public long? NextStart { get; init; }

    /// <summary>Time of that log: that of its first transaction, or, where a run was ended in order, of this one's last.</summary>
    internal DateTimeOffset? NextTime { get; init; }

    /// <summary>Its last row's LSN, and when that was made; null until somebody has asked.</summary>
    internal (long Lsn, DateTimeOffset Time)? End { get; set; }

    /// <summary>Where it ended before damage was found in it; null while none is known.</summary>
    internal long? UndamagedEnd { get; set; }

    /// <summary>The header's lines that Tarantool does not know.</summary>
    internal IReadOnlyList<string> Lines => [SumKey + SumOf(Previous, Facts), .. Facts];

    private IReadOnlyList<string> Facts =>
    [
        string.Create(CultureInfo.InvariantCulture, $"{TermKey}{Term} from {TermStart}"),
        TimeKey + Time.UtcDateTime.ToString("O", CultureInfo.InvariantCulture),
        .. Continues.Count == 0 ? Array.Empty<string>() : [ContinuesKey + FormerCluster.Text(Continues)],
        .. Point is null ? Array.Empty<string>() : [PointKey + Point],
        .. EndsOnlyRun ? [EndsOnlyRunLine] : Array.Empty<string>(),
        .. IsSealed ? [SealedLogFrame.HeaderLine] : Array.Empty<string>(),
    ];

    /// <summary>Throws <see cref="CorruptionException"/> when the header cannot be read, or is not that of an archive.</summary>
    internal static ArchivedLog Read(IFileSystem files, string path)
    {
        LogHeader header = ReadHeader(files, path);
        if (Value(header, SumKey) is { } noted
            && SumOf(header.PrevVClock, header.OtherLines.SkipWhile(line => line != SumKey + noted).Skip(1)) is var sum && sum != noted)
            throw new CorruptionException(DamageKinds.MetaBadLine, path, 0, $"header lines with the checksum {noted}", $"the checksum {sum}", "use another copy");
        string[] term = Value(header, TermKey)?.Split(' ') ?? [];
        if (term.Length == 3 && long.TryParse(term[0], CultureInfo.InvariantCulture, out long number) && long.TryParse(term[2], CultureInfo.InvariantCulture, out long start)
            && DateTimeOffset.TryParse(Value(header, TimeKey), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time))
        {
            return new ArchivedLog(path, header.VClock.Signature, number, start, time, Value(header, PointKey))
            {
                IsSealed = header.OtherLines.Contains(SealedLogFrame.HeaderLine), Instance = header.Instance, Continues = FormerCluster.Parse(Value(header, ContinuesKey)),
                Previous = header.PrevVClock, EndsOnlyRun = header.OtherLines.Contains(EndsOnlyRunLine),
            };
        }
        throw new CorruptionException(DamageKinds.MetaBadLine, path, 0, "the header lines Term and Time of an archived log", "none", "the file does not belong in an archive");
    }

    /// <summary>The checksum does not cover the LSN, so that is compared with the one in the file's name.</summary>
    internal void RequireStart(long named)
    {
        if (StartLsn != named)
            throw new CorruptionException(DamageKinds.MetaBadLine, Path, 0, $"LSN {named}, as in the file's name", $"LSN {StartLsn}", "use another copy");
    }

    /// <summary>What is wrong in it, for a person; there is nothing to do but to use another copy.</summary>
    internal string Describe(LogProblem problem) => string.Create(CultureInfo.InvariantCulture, $"{Path}: {problem.Kind} at offset {problem.Offset}: {problem.Found} instead of {problem.Expected}");

    /// <summary>The same for a header. What is advised for an instance's own logs does not help here.</summary>
    internal static string Describe(CorruptionException found) => found.Kind == NotSigned ? found.Message
        : string.Create(CultureInfo.InvariantCulture, $"{found.File}: {found.Kind} at offset {found.Offset}: {found.Found} instead of {found.Expected}");

    /// <summary>As <see cref="LogFileReader.ReadHeader"/>, for thousands of files.</summary>
    internal static LogHeader ReadHeader(IFileSystem files, string path)
    {
        using IFile file = files.OpenRead(path);
        Span<byte> start = stackalloc byte[LogHeader.MaxLength];
        int length = file.Read(0, start);
        return LogHeader.TryParse(start[..length], LogFileKind.Xlog, out LogHeader header, out _, out LogProblem? problem) ? header : throw problem!.ToException(path, LogFileKind.Xlog);
    }

    private static string SumOf(VClock? previous, IEnumerable<string> lines) =>
        Crc32C.Compute(Encoding.UTF8.GetBytes(string.Join('\n', previous is null ? lines : lines.Prepend($"PrevVClock: {previous}"))))
            .ToString("x8", CultureInfo.InvariantCulture);

    private static string? Value(LogHeader header, string key) =>
        header.OtherLines.FirstOrDefault(line => line.StartsWith(key, StringComparison.Ordinal))?[key.Length..];
}
