using System.Globalization;
using System.Text.RegularExpressions;

namespace Picodata.Backup;

/// <summary>The moment that a restore shall reach, as a person names it. A transaction is in it whole or not at all.</summary>
public sealed partial record RecoveryTarget
{
    private readonly long? lsn, before;

    private RecoveryTarget(long? lsn = null, long? before = null) => (this.lsn, this.before) = (lsn, before);

    /// <summary>All that the archive has.</summary>
    public static RecoveryTarget Newest { get; } = new();

    /// <summary>With every transaction that was made until then, the moment itself included.</summary>
    public DateTimeOffset? Time { get; private init; }

    /// <summary>Name of a restore point; the newest of several with one name.</summary>
    public string? Name { get; private init; }

    /// <summary>The last LSN that can belong to it, where it was named by one.</summary>
    internal long? Position => lsn ?? before - 1;

    /// <summary>The last mark before it will do, without a word about the commits in between.</summary>
    public bool IsRough { get; init; }

    /// <summary>It is the LSN of a restore point. On a sharded cluster the mark that follows that row belongs to it.</summary>
    internal bool IsRestorePoint { get; init; }

    /// <summary>It was named by the first transaction that does not belong to it.</summary>
    internal bool IsExclusive => before is not null;

    public static RecoveryTarget AtTime(DateTimeOffset time) => new() { Time = time };

    /// <summary>With every transaction that ends at this LSN or before.</summary>
    public static RecoveryTarget AtLsn(long lsn) => new(lsn: lsn);

    /// <summary>The last moment before a transaction, told by the LSN of any of its rows.</summary>
    public static RecoveryTarget Before(long lsn) => new(before: lsn);

    public static RecoveryTarget At(string name) => new() { Name = name };

    public override string ToString() =>
        Time is { } time ? Format(time)
        : Name is not null ? $"restore point \"{Name}\""
        : lsn is not null ? $"LSN {lsn}"
        : before is not null ? $"the point in time before the transaction with LSN {before}"
        : "the newest point in time";

    public static string Format(DateTimeOffset time) => time.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    /// <summary>
    /// Reads a moment as a person writes it: the year first, as ISO 8601 has it and PostgreSQL prints it, or a backup's name; without an offset it is UTC. Null for everything else: nobody guesses which number is the month.
    /// </summary>
    public static DateTimeOffset? ParseTime(string text)
    {
        text = text.Trim();
        if (BackupName.TimeOf(text.TrimEnd('Z')) is { } named)
            return named;
        return YearFirst().IsMatch(text) && DateTimeOffset.TryParse(text.Replace("UTC", "Z", StringComparison.Ordinal), CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset time) ? time : null;
    }

    /// <summary>True when a backup's rows are no later than this.</summary>
    internal bool MayBeginWith(BackupManifest backup) => Time is { } time ? backup.Moment <= time : backup.Lsn <= (Position ?? long.MaxValue);

    /// <summary>True for the first transaction that is not part of it.</summary>
    internal bool Excludes(long lastLsn, DateTimeOffset made) => Time is { } time ? made > time : lastLsn > lsn || lastLsn >= before;

    /// <summary>True when a log that ends here, as far as anybody knows, is enough.</summary>
    internal bool IsReachedAt(long end) => lsn is not null ? end == lsn : Time is null && before is null;

    [GeneratedRegex(@"^[0-9]{4}([-/])[0-9]{1,2}\1[0-9]{1,2}([Tt ]\s*[0-9]{1,2}:[0-9]{2}(:[0-9]{2}([.,][0-9]+)?)?)?\s*([Zz]|UTC|GMT|[+-][0-9]{1,2}(:?[0-9]{2})?)?$")]
    private static partial Regex YearFirst();
}
