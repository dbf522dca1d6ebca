using Picodata.Backup;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Backup;

public sealed class RetentionRuleTests
{
    /// <summary>A Wednesday.</summary>
    private static readonly DateTimeOffset Last = new(2026, 3, 11, 2, 0, 0, TimeSpan.Zero);

    /// <summary>Each night has a backup, named by month and day. That of 1 February is incremental.</summary>
    [Theory]
    [InlineData("keep=2", "0310", "0310 0311")]
    [InlineData("days=3", "0308", "0308 0309 0310 0311")]
    [InlineData("keep=3&days=1", "0309", "0309 0310 0311")]
    [InlineData("weeks=3", "0311", "0223 0302 0309 0311")]
    [InlineData("months=2", "0311", "0131 0201 0301 0311")]
    public void A_rule_keeps_the_same_backups_however_long_the_schedule_has_stopped(string settings, string oldest, string kept)
    {
        RetentionRule rule = BackupRepository.ParseAll($"/second?{settings}", [])[0].Retention;
        BackupManifest[] backups = [.. Enumerable.Range(0, 60).Select(age => Nightly(Last.AddDays(-age)))];
        foreach (DateTimeOffset now in (DateTimeOffset[])[Last, Last.AddYears(5)])
        {
            (BackupManifest from, HashSet<string> names, _) = rule.Choose(backups, [], now);
            Assert.Equal((oldest, kept), (from.Name, string.Join(' ', names.Order())));
        }
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(7, true)]
    [InlineData(8, false)]
    public void A_clock_that_jumps_ahead_ages_no_backups_for_a_while(int nights, bool stay)
    {
        var rule = new RetentionRule(0, Days: 3, Months: 2);
        BackupManifest[] before = [.. Enumerable.Range(0, 60).Select(age => Nightly(Last.AddDays(-age)))];
        BackupManifest[] after = [.. Enumerable.Range(1, nights).Select(night => Nightly(Last.AddYears(1).AddDays(night)))];

        HashSet<string> kept = rule.Choose([.. before, .. after], [], after[^1].Moment).Kept;

        Assert.Equal(stay, kept.IsSupersetOf(rule.Choose(before, [], Last).Kept));
    }

    [Theory]
    [InlineData("second", "absolute path")]
    [InlineData("/second?years=1", "invalid setting 'years=1'")]
    [InlineData("/second?keep=-1", "invalid setting 'keep=-1'")]
    [InlineData("/second, /second/", "used twice")]
    [InlineData("/mnt", "/mnt/backup would be used twice")]
    public void A_wrong_repository_is_refused(string text, string reason) =>
        Assert.Contains(reason, Assert.Throws<ConfigException>(() => BackupRepository.ParseAll(text, ["/mnt/backup/"])).Message);

    [Fact]
    public async Task A_pinned_backup_stays_with_its_parent_until_it_is_unpinned()
    {
        await using ArchivedHistory history = await ArchivedHistory.BeginAsync();
        string[] names = [history.BackUp().Name, history.Continue().Name, history.BackUp().Name, history.BackUp().Name];
        string pinned = $"{ArchivedHistory.Shelf}/{names[1]}";
        var retention = new ArchiveRetention(history.Disk, _ => { }, CancellationToken.None);
        BackupPin.Set(history.Disk, pinned, true);

        retention.Run(ArchivedHistory.Shelf, new(1), []);

        Assert.Contains("pinned", Assert.Throws<BackupException>(() => BackupShelf.Delete(history.Disk, pinned)).Message);
        Assert.Equal([names[0], names[1], names[3]], BackupShelf.Names(history.Disk, ArchivedHistory.Shelf));
        BackupPin.Set(history.Disk, pinned, false);
        retention.Run(ArchivedHistory.Shelf, new(1), []);
        Assert.Equal(names[3], Assert.Single(history.Disk.List(ArchivedHistory.Shelf)).Name);
    }

    private static BackupManifest Nightly(DateTimeOffset time) => new()
    {
        Name = $"{time:MMdd}",
        Moment = time,
        Lsn = time.DayOfYear,
        Parent = time is { Month: 2, Day: 1 } ? new ParentBackup("0131", "") : null,
        Version = "1",
        ClusterName = "c",
        ClusterUuid = Guid.Empty,
        Instance = "i",
        Replicaset = "r",
    };
}
