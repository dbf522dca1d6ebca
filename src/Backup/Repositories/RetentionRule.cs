namespace Picodata.Backup;

/// <summary>Which backups of a cluster stay. A backup stays if any part keeps it, or if all parts are zero.</summary>
/// <param name="Count">This many of the newest, with the archive since the oldest of them.</param>
/// <param name="Days">All that is needed to restore any point in time of the last days.</param>
/// <param name="Weeks">The first backup of each of the last calendar weeks, which begin on Monday (UTC), without its archive.</param>
/// <param name="Months">The same for calendar months.</param>
public sealed record RetentionRule(int Count, int Days = 0, int Weeks = 0, int Months = 0)
{
    /// <summary>An unusually long gap between backups is distrusted until so many have followed it.</summary>
    private const int BackupsToTrust = 7;

    public bool KeepsAll => Count == 0 && Days == 0 && Weeks == 0 && Months == 0;

    /// <summary>
    /// Returns the oldest backup whose archive stays, and the names of all that stay, with their parents. Ages count from the newest
    /// backup if that is before <paramref name="now"/>. So a stopped schedule removes no backups,
    /// nor does a clock that is wrong for a while.
    /// </summary>
    /// <param name="backups">At least one. Partial ones count for no part of the rule.</param>
    /// <param name="pinned">Names of backups that stay in any case.</param>
    /// <param name="isContinued">False for a backup with commits that a failover has lost. An older backup then stays too.</param>
    /// <param name="damaged">Names of backups that take no intact one's place.</param>
    /// <remarks>The result is filled if there are as many backups as the rule asks for.</remarks>
    public (BackupManifest Oldest, HashSet<string> Kept, bool IsFilled) Choose(
        IEnumerable<BackupManifest> backups, IEnumerable<string> pinned, DateTimeOffset now, Func<BackupManifest, bool>? isContinued = null,
        ICollection<string>? damaged = null)
    {
        // After a failover in an asynchronous tier, a later backup may have a lower LSN.
        BackupManifest[] all = [.. backups.OrderByDescending(one => one.Place.Term).ThenByDescending(one => one.Lsn)
            .ThenByDescending(one => one.Name, StringComparer.Ordinal)];
        bool IsIntact(BackupManifest one) => damaged?.Contains(one.Name) != true;
        BackupManifest[] whole = [.. all.Where(one => !one.IsPartial && IsIntact(one))];
        now = MomentsBeforeJumps(all).Append(all[0].Moment).Append(now).Min();
        int recent = Days == 0 ? 1 : Array.FindLastIndex(whole, one => (now - one.Moment).TotalDays < Days) + 2;
        BackupManifest oldest = (KeepsAll ? null : whole.Take(Math.Max(Count, recent)).LastOrDefault()) ?? all[^1];
        oldest = whole.SkipWhile(one => !ReferenceEquals(one, oldest)).FirstOrDefault(isContinued ?? (_ => true)) ?? oldest;
        bool isFilled = whole.Length >= Math.Max(Count, recent);

        // A damaged backup may be repaired, so it stays until enough intact ones replace it.
        IEnumerable<BackupManifest> chosen = all.Take(Array.IndexOf(all, oldest) + 1).Concat(all.Where(one => !isFilled && !IsIntact(one)))
            .Concat(Firsts(Weeks, WeekOf)).Concat(Firsts(Months, MonthOf));
        HashSet<string> kept = [.. chosen.Select(one => one.Name), .. pinned];
        foreach (BackupManifest child in all.Where(one => one.Parent is not null && kept.Contains(one.Name)))
        {
            kept.Add(child.Parent!.Name);
        }

        return (oldest, kept, isFilled);

        IEnumerable<BackupManifest> Firsts(int periods, Func<DateTimeOffset, long> periodOf) => all.Where(one => !one.IsPartial)
            .GroupBy(one => periodOf(one.Moment)).Where(period => periods > 0 && periodOf(now) - period.Key < periods)
            .Select(period => period.LastOrDefault(IsIntact) ?? period.Last());
    }

    /// <summary>A clock that jumps ahead also dates the newest backups. Their only sign is a gap much longer than the one before.</summary>
    private static IEnumerable<DateTimeOffset> MomentsBeforeJumps(BackupManifest[] newestFirst)
    {
        double DaysAfter(int older) => (newestFirst[older - 1].Moment - newestFirst[older].Moment).TotalDays;
        return Enumerable.Range(1, Math.Clamp(newestFirst.Length - 2, 0, BackupsToTrust))
            .Where(i => DaysAfter(i) > Math.Max(2, 4 * Math.Abs(DaysAfter(i + 1)))).Select(i => newestFirst[i].Moment);
    }

    /// <summary>The calendar begins on a Monday.</summary>
    private static long WeekOf(DateTimeOffset time) => time.UtcTicks / (TimeSpan.TicksPerDay * 7);

    private static long MonthOf(DateTimeOffset time) => (time.UtcDateTime.Year * 12L) + time.UtcDateTime.Month;
}
