using System.Collections.Concurrent;
using Picodata.Core;
using Picodata.Storage;
using Picodata.Storage.Files;

namespace Picodata.Backup;

/// <summary>
/// What an archive holds of one cluster's log, over all its directories and runs: they may overlap, and any of them will do for a row.
///
/// X1 A row counts when no later term begins at or before it: what an old primary wrote beyond that was not kept.
/// X2 The log goes on from a place with a row of the same term, or with the first row of a later one. So rows of two histories are never put together.
/// X3 A log may go while the archive is read, when another one holds its rows (<see cref="BucketArchive"/>): then all lists are read again.
/// Made from names and headers; of a run's last log also the end is read. Used by one thread.
/// </summary>
public sealed class ArchiveIndex
{
    private const int ReadAtOnce = 16, Attempts = 10, NotesRead = 4;

    private readonly IFileSystem files;
    private readonly Func<IEnumerable<Run>> runs;
    private readonly IReadOnlyList<ReignRow>? history;
    private long from;

    /// <summary>By paths: headers do not change.</summary>
    private readonly ConcurrentDictionary<string, ArchivedLog> headers = new(StringComparer.Ordinal);

    /// <summary>By paths: the last transaction of a log when its end was last read, and the end of its block.</summary>
    private readonly Dictionary<string, (long Lsn, DateTimeOffset Time, long Offset)> tails = new(StringComparer.Ordinal);
    private readonly List<ArchivedLog> logs = [];
    private readonly List<Finding> damage = [];
    private readonly SortedDictionary<long, long> terms = [];
    private ILookup<long, ArchivedLog> byStart = Array.Empty<ArchivedLog>().ToLookup(log => log.StartLsn);

    /// <param name="IsArchived">False for an incremental backup.</param>
    /// <param name="Prefix">What the names of its logs begin with.</param>
    private readonly record struct Run(string Directory, bool IsArchived, bool MustBeSigned, string Prefix = "");

    /// <summary>Something that cannot be read, and what may be lost by it: rows of a term behind an LSN.</summary>
    private readonly record struct Finding(string Text, long Term, long BehindLsn);

    private ArchiveIndex(IFileSystem files, Guid cluster, Func<IEnumerable<Run>> runs, IReadOnlyList<ReignRow>? history, long from)
    {
        Cluster = cluster;
        this.files = files;
        this.runs = runs;
        this.history = history;
        this.from = from;
    }

    /// <summary>Whose log it is.</summary>
    public Guid Cluster { get; }

    public IReadOnlyList<ArchivedLog> Logs => logs;

    /// <summary>What could not be read, one finding a line.</summary>
    public IReadOnlyList<string> Damage => [.. damage.Select(finding => finding.Text)];

    /// <summary>The highest LSN that is held and counts; 0 when there is none.</summary>
    public long End => logs.Select(LastOf).DefaultIfEmpty(0).Max();

    /// <summary>The same, without incremental backups; null when there is no archived log.</summary>
    internal long? ArchivedEnd => logs.Where(log => log.IsArchived).Select(LastOf).Cast<long?>().Max();

    /// <summary>Until when nothing was committed behind <see cref="End"/>, as the archive's newest run tells; null when it does not.</summary>
    internal DateTimeOffset? CompleteUntil
    {
        get
        {
            ArchivedLog? last = logs.Where(log => log.IsArchived && log.Term == terms.Keys.Last()).MaxBy(log => (log.StartLsn, !log.EndsOnlyRun));
            if (last is null || damage.Count > 0)
                return null;
            // a log without rows is the last one of a primary that has stopped in order
            return EndOf(last).Lsn == last.StartLsn && !last.EndsOnlyRun ? DateTimeOffset.MaxValue
                : files is not UnsealedFiles { AsksForSignatures: true } && ArchiveRun.ReadIdle(files, BackupPath.Parent(last.Path)) is var (lsn, until) && lsn >= End ? until : null;
        }
    }

    /// <summary>How far the archive reached when its newest runs noted that they were idle; 0 when they did not. More than <see cref="End"/> when logs have gone since.</summary>
    internal long NotedEnd => runs().Where(run => run.IsArchived).OrderBy(run => Path.GetFileName(run.Directory), StringComparer.Ordinal).TakeLast(NotesRead).Select(run => NotedIn(run.Directory)).DefaultIfEmpty(0).Max();

    /// <param name="roots">Directories of archives; those that do not exist hold nothing.</param>
    /// <param name="history">Reigns of the log that counts; null: the archive's newest.</param>
    /// <param name="runs">Further runs that stand elsewhere: incremental backups of the cluster.</param>
    /// <param name="from">Who asks for nothing up to this LSN saves the reading of most logs that end there.</param>
    public static ArchiveIndex Read(
        IFileSystem files, IReadOnlyList<string> roots, Guid cluster, IReadOnlyList<ReignRow>? history = null, IEnumerable<string>? runs = null, long from = 0) =>
        Read(files, roots, cluster, history, [.. (runs ?? []).Select(run => new Run(run, false, false))], from);

    /// <summary>The same for the log of a replicaset other than the home. <see cref="Cluster"/> is then the replicaset's UUID.</summary>
    public static ArchiveIndex ReadPart(IFileSystem files, IReadOnlyList<string> roots, Guid cluster, Guid replicaset, IEnumerable<string>? runs = null, long from = 0) => Read(
        files, [.. roots.Select(root => ArchiveRun.RootOfParts(root, cluster))], replicaset, null, [.. (runs ?? []).Select(run => new Run(run, false, false, BackedPart.PrefixOf(replicaset)))], from);

    /// <summary>The marks that the archived runs have noted, and that count, in the order of the log.</summary>
    internal IReadOnlyList<ClusterMark> NotedMarks() =>
        [.. runs().Where(run => run.IsArchived).SelectMany(run => MarkNotes.Read(files, run.Directory)).Where(mark => Keeps(mark.Home)).DistinctBy(mark => mark.Home.Lsn).OrderBy(mark => mark.Home.Lsn)];

    private static ArchiveIndex Read(IFileSystem files, IReadOnlyList<string> roots, Guid cluster, IReadOnlyList<ReignRow>? history, Run[] others, long from)
    {
        bool mustBeSigned = files is UnsealedFiles { AsksForSignatures: true };
        IEnumerable<string> own = roots.Select(root => ArchiveRun.DirectoryOf(root, cluster)).Where(files.DirectoryExists)
            .SelectMany(directory => files.List(directory).Where(entry => entry.IsDirectory).Select(run => Path.Combine(directory, run.Name)));
        var index = new ArchiveIndex(files, cluster, () => [.. others, .. own.Select(run => new Run(run, true, mustBeSigned))], history, from);
        index.Renew();
        return index;
    }

    private long NotedIn(string run)
    {
        long term = ArchiveRun.TermOf(Path.GetFileName(run));
        return Math.Min(ArchiveRun.ReadIdle(files, run)?.Lsn ?? 0, terms.Where(later => later.Key > term).Select(later => later.Value - 1).DefaultIfEmpty(long.MaxValue).Min());
    }

    /// <summary>For a reader that follows the archive: finds new rows, forgets those up to an LSN, and tries damaged logs again.</summary>
    internal void RenewAfter(long lsn)
    {
        HashSet<string> kept = damage.Count > 0 ? [] : [.. logs.Select(log => log.Path)];
        foreach (string path in headers.Keys.Where(path => !kept.Contains(path)))
        {
            headers.TryRemove(path, out _);
            tails.Remove(path);
        }
        from = lsn;
        damage.Clear();
        Renew();
    }

    /// <summary>The log that begins with the newest restore point of a name; null if there is none.</summary>
    internal ArchivedLog? RestorePoint(string name) => logs.Where(log => log.Point == name && LastOf(log) > log.StartLsn).MaxBy(log => log.StartLsn);

    /// <summary>X3.</summary>
    internal void Renew()
    {
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                ReadLogs();
                return;
            }
            catch (FileNotFoundException) when (attempt < Attempts)
            {
                // another log has its rows, and is in the next list
            }
        }
    }

    /// <summary>False when a later term began at or before a place (X1).</summary>
    public bool Keeps(LogPlace place) => !terms.Any(later => later.Key > place.Term && later.Value <= place.Lsn);

    /// <summary>True for a place of this very log, also when a cluster has noted it that this one goes on from.</summary>
    internal bool Holds(LogPlace place) => Keeps(place) && terms.TryGetValue(place.Term, out long start) && start == place.TermStart;

    /// <summary>The log with the last row of the newest term; null when there is none.</summary>
    internal ArchivedLog? Newest() => logs.Where(log => log.Term == terms.Keys.Last()).MaxBy(LastOf);

    /// <summary>A log that holds the row behind a place; null where the archive ends, or has a gap.</summary>
    public ArchivedLog? After(LogPlace place)
    {
        long term = TermAt(place.Lsn + 1);
        return term < place.Term ? null : byStart[place.Lsn].FirstOrDefault(GoesOn) ?? logs.Find(GoesOn);

        bool GoesOn(ArchivedLog log) =>
            log.Term == term && log.StartLsn <= place.Lsn && (term == place.Term ? log.TermStart == place.TermStart : log.TermStart > place.Lsn) && EndOf(log).Lsn > place.Lsn && LastOf(log) > place.Lsn;
    }

    /// <summary>Last LSN of a log that counts.</summary>
    public long LastOf(ArchivedLog log) => Math.Min(EndOf(log).Lsn, terms.Where(later => later.Key > log.Term).Select(later => later.Value - 1).DefaultIfEmpty(long.MaxValue).Min());

    /// <summary>Where the rows end that follow a place without a gap, and when the last transaction there was made (about, when it is no log's last).</summary>
    public (LogPlace Place, DateTimeOffset? Time) Follow(LogPlace place)
    {
        DateTimeOffset? time = null;
        while (After(place) is { } log)
        {
            place = new LogPlace(log.Term, log.TermStart, LastOf(log));
            time = EndOf(log).Time;
        }
        return (place, time);
    }

    /// <summary>
    /// Where an instance goes on with the archive: behind the first row that is missing in it, from the first one on that it has at all. What was removed before that is not missed.
    /// </summary>
    /// <param name="oldestLsn">LSN behind which the instance's own logs begin.</param>
    public long WhereToGoOn(long oldestLsn)
    {
        long first = logs.Where(log => log.Term == TermAt(log.StartLsn + 1) && LastOf(log) > oldestLsn).Select(log => Math.Max(log.StartLsn, oldestLsn)).DefaultIfEmpty(oldestLsn).Min();
        long term = TermAt(first);
        return Follow(new LogPlace(term, terms.GetValueOrDefault(term), first)).Place.Lsn;
    }

    /// <summary>What follows here in a log cannot be used: it ends here.</summary>
    internal void EndAt(ArchivedLog log, long lsn, string reason)
    {
        log.UndamagedEnd ??= EndOf(log).Lsn;
        log.End = (lsn, EndOf(log).Time);
        Report(new Finding(reason, log.Term, lsn));
    }

    /// <summary>As <see cref="After"/>, but tries damaged logs again if other logs have led past their damage.</summary>
    internal ArchivedLog? AfterDamage(LogPlace place)
    {
        foreach (ArchivedLog log in logs.Where(log => log.UndamagedEnd > place.Lsn && EndOf(log).Lsn < place.Lsn))
            log.End = (log.UndamagedEnd!.Value, EndOf(log).Time);
        return After(place);
    }

    /// <summary>What cannot be read, and may have held rows behind a place that no other log holds.</summary>
    internal IEnumerable<string> DamageBehind(LogPlace place) =>
        damage.Where(finding => finding.BehindLsn >= place.Lsn && !terms.Any(later => later.Key > finding.Term && later.Value <= finding.BehindLsn + 1)).Select(finding => finding.Text);

    private void ReadLogs()
    {
        logs.Clear();
        foreach (Run run in runs())
            AddRun(run);
        terms.Clear();
        foreach ((long term, long start) in history?.Select(reign => (reign.Term, reign.StartLsn)) ?? logs.Select(log => (log.Term, log.TermStart)))
            terms[term] = start;
        logs.Sort(static (left, right) => left.StartLsn.CompareTo(right.StartLsn));
        byStart = logs.ToLookup(log => log.StartLsn);
        // later it may be gone
        foreach (ArchivedLog last in logs.Where(log => log.IsLastOfRun && BackupPath.IsInBucket(log.Path)))
            EndOf(last);
    }

    private void Report(Finding finding)
    {
        if (!damage.Any(known => known.Text == finding.Text))
            damage.Add(finding);
    }

    private long TermAt(long lsn) => terms.Where(term => term.Value <= lsn).Select(term => term.Key).DefaultIfEmpty(0).Max();

    /// <summary>Names of a run's logs, oldest first.</summary>
    internal static IReadOnlyList<(string Name, long StartLsn)> LogsOf(IFileSystem files, string run, string prefix) =>
    [
        .. files.List(run).Where(entry => !entry.IsDirectory && entry.Name.StartsWith(prefix, StringComparison.Ordinal) && LogFileName.TryParse(entry.Name[prefix.Length..], out LogFileKind kind, out _, out bool isCanonical) && isCanonical && kind == LogFileKind.Xlog)
            .Select(entry => (entry.Name, long.Parse(entry.Name.AsSpan(prefix.Length, 20), System.Globalization.CultureInfo.InvariantCulture))),
    ];

    private void AddRun(Run run)
    {
        (string directory, bool mustBeSigned) = (run.Directory, run.MustBeSigned);
        IReadOnlyList<(string Name, long StartLsn)> names = LogsOf(files, directory, run.Prefix);
        // all that begin behind the place, and the one in which it is
        names = [.. names.Skip(names.Count(log => log.StartLsn <= from) - 1)];
        if (BackupPath.IsInBucket(directory))
            ReadAhead(names.Select(log => Path.Combine(directory, log.Name)), mustBeSigned);
        ArchivedLog? next = null;
        for (int i = names.Count - 1; i >= 0; i--)
        {
            try
            {
                ArchivedLog log = ReadHeader(Path.Combine(directory, names[i].Name), mustBeSigned);
                log.RequireStart(names[i].StartLsn);
                long? nextStart = i + 1 < names.Count ? names[i + 1].StartLsn : null;

                // A copy lacks the logs that were pruned between two of its runs.
                bool precedesGap = next?.StartLsn == nextStart && next?.Previous?.Signature > log.StartLsn;
                logs.Add(log with
                {
                    IsArchived = run.IsArchived, NextStart = precedesGap ? null : nextStart, NextTime = next?.Time,
                    IsLastOfRun = nextStart is null,
                });
                next = log;
            }
            catch (CorruptionException unreadable)
            {
                Report(new Finding(ArchivedLog.Describe(unreadable), ArchiveRun.TermOf(Path.GetFileName(directory)), names[i].StartLsn));
            }
        }
    }

    /// <summary>A storage answers late, but many at once.</summary>
    private void ReadAhead(IEnumerable<string> paths, bool mustBeSigned)
    {
        bool isAnyGone = false;
        Parallel.ForEach(paths, new ParallelOptions { MaxDegreeOfParallelism = ReadAtOnce }, path =>
        {
            try
            {
                ReadHeader(path, mustBeSigned);
            }
            catch (FileNotFoundException)
            {
                isAnyGone = true;
            }
            catch (CorruptionException)
            {
                // told by who reads it in its turn
            }
        });
        if (isAnyGone)
            throw new FileNotFoundException("an archived log was removed while the archive was being read");
    }

    private ArchivedLog ReadHeader(string path, bool mustBeSigned)
    {
        if (headers.TryGetValue(path, out ArchivedLog? known))
            return known;
        ArchivedLog log = ArchivedLog.Read(files, path);
        if (mustBeSigned)
            RequireSignature(log);
        return headers[path] = log;
    }

    /// <summary>A header that nobody has signed could have rows of others left out (X1).</summary>
    private void RequireSignature(ArchivedLog log)
    {
        using IFile file = files.OpenRead(log.Path);
        if (file is not SealedLog signed)
            throw new CorruptionException(ArchivedLog.NotSigned, log.Path, 0, "a log signed by the required key", "an unsigned log", "it was archived without a backup_signing_key; omit --signed-by to use it");
        signed.RequireSignedHeader();
    }

    /// <summary>Its last row, whether it counts or not, and when that was made (about, when another log follows).</summary>
    internal (long Lsn, DateTimeOffset Time) EndOf(ArchivedLog log) => log.End ??= log.NextStart is { } next ? (next, log.NextTime ?? log.Time) : ReadEnd(log);

    private (long Lsn, DateTimeOffset Time) ReadEnd(ArchivedLog log, bool onlyTail = true)
    {
        (long lsn, DateTimeOffset time) = (log.StartLsn, log.Time);
        if (tails.TryGetValue(log.Path, out (long Lsn, DateTimeOffset Time, long Offset) known) && BackupPath.IsInBucket(log.Path))
            return (known.Lsn, known.Time); // objects do not grow
        if (log.IsSealed)
        {
            using var sealedLog = (SealedLog)SealedLog.Over(files.OpenRead(log.Path), BackupKeys.None);
            (lsn, time) = sealedLog.FindEnd() ?? (lsn, time);
            tails[log.Path] = (lsn, time, 0);
            return (lsn, time);
        }
        using LogFileReader reader = LogFileReader.Open(files, log.Path, ArchiveCursor.Options);
        long offset = 0;
        if (onlyTail && known.Offset > 0 && known.Offset <= reader.Length)
            (lsn, time, offset) = known;
        if (onlyTail)
            reader.SkipToTail(offset);
        while (reader.TryReadTransaction(out LogTransaction transaction))
        {
            RowHeader last = transaction.Rows[^1].Header;
            (lsn, time, offset) = (last.Lsn, ArchivedTransaction.TimeOf(last), reader.Position);
        }

        // After a damaged length, the tail may have been looked for in the wrong place.
        if (onlyTail && reader.IsDamaged)
            return ReadEnd(log, onlyTail: false);

        // Damage before the last transaction is found by whoever needs those rows.
        foreach (LogProblem problem in reader.Problems.Where(problem => problem.IsError && problem.Offset >= offset))
            Report(new Finding(log.Describe(problem), log.Term, lsn));
        tails[log.Path] = (lsn, time, offset);
        return (lsn, time);
    }
}
