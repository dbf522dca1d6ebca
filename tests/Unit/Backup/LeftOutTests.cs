using System.Security.Cryptography;
using Picodata.Backup;
using Picodata.Core;
using Picodata.Harness.Disk;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>Nothing short passes for whole: whatever tells that there was more than can be restored is told, and the rest is asked for.</summary>
public sealed class LeftOutTests
{
    [Theory]
    [InlineData("nothing", null)]
    [InlineData("the archive is not there", "there is no such directory")]
    [InlineData("the archive is empty", "is it mounted?")]
    [InlineData("the archive is another cluster's", "is it mounted?")]
    [InlineData("a log is missing", "damaged, or missing in the archive")]
    [InlineData("a bit flipped in the middle", "damaged, or missing in the archive")]
    [InlineData("a bit flipped in the last rows", "damaged in the archive")]
    [InlineData("the last log's head is damaged", "damaged in the archive")]
    [InlineData("the archive had ended before the backup", "before the backup was made")]
    public async Task Of_the_newest_moment_all_that_may_be_missing_is_told(string what, string? finding)
    {
        await using ArchivedHistory history = await BeginAsync();
        await BreakAsync(history, what);
        PointInTime found = history.Find(RecoveryTarget.Newest);
        if (finding is null)
        {
            Assert.Empty(found.LeftOut);
            Assert.Same(found, found.RequireAll(""));
            return;
        }
        Assert.Contains(found.LeftOut, text => text.Contains(finding, StringComparison.Ordinal));
        Assert.Contains(finding, Assert.Throws<BackupException>(() => found.RequireAll("say --incomplete")).Message, StringComparison.Ordinal);
        Moment reached = history.Moments.Single(moment => moment.LastLsn == found.Place.Lsn);
        await history.RestoreAsync(found);
        Assert.Equal(reached.Rows, await ArchivedHistory.ReadAsync(history.Disk, ArchivedHistory.Restored));
    }

    [Fact]
    public async Task A_directory_of_backups_gives_the_newest_one_and_tells_when_that_is_an_older_one()
    {
        await using ArchivedHistory history = await BeginAsync();
        BackupManifest newest = history.BackUp();
        PointInTimeSearch search = history.Search(ArchivedHistory.Shelf, []);
        Assert.Equal((newest.Name, 0), (search.Find(null).Manifest.Name, search.Find(null).LeftOut.Count));
        string snapshot = Path.Combine(ArchivedHistory.Shelf, newest.Name, newest.Files[0].Name), manifest = Path.Combine(ArchivedHistory.Shelf, newest.Name, BackupManifest.FileName);
        byte[] rows = history.Disk.Fetch(snapshot), head = history.Disk.Fetch(manifest);
        history.Disk.Place(snapshot, rows[..^30]);
        Assert.Contains(newest.Name, Assert.Single(history.Search(ArchivedHistory.Shelf, []).Find(null).LeftOut), StringComparison.Ordinal);
        history.Disk.Place(snapshot, rows);
        history.Disk.Place(manifest, head[..^30]);
        Assert.Contains(newest.Name, Assert.Single(history.Search(ArchivedHistory.Shelf, []).Find(null).LeftOut), StringComparison.Ordinal);

        // with the archive the older one leads to the same moment
        history.Ship();
        Assert.Empty(history.Find(RecoveryTarget.Newest).LeftOut);

        // who was killed during a BACKUP had promised nothing
        history.Disk.Delete(manifest);
        history.Disk.Place(Path.Combine(ArchivedHistory.Shelf, newest.Name, "unfinished"), []);
        Assert.Empty(history.Search(ArchivedHistory.Shelf, []).Find(null).LeftOut);
    }

    [Fact]
    public async Task A_moment_behind_a_gap_is_refused_and_with_less_accepted_the_nearest_before_it_is_given()
    {
        await using ArchivedHistory history = await BeginAsync();
        await BreakAsync(history, "a log is missing");
        RecoveryTarget last = RecoveryTarget.AtLsn(history.Moments[^1].LastLsn);
        Assert.Throws<BackupException>(() => history.Find(last));
        PointInTime less = history.Search(ArchivedHistory.Shelf, [history.Archive], acceptsLess: true).Find(last);
        Assert.True(less.Place.Lsn < history.Moments[^1].LastLsn);
        Assert.Contains($"{last}", Assert.Single(less.LeftOut), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_list_of_changes_says_where_a_gap_has_ended_it()
    {
        await using ArchivedHistory history = await BeginAsync();
        BackupManifest oldest = BackupShelf.List(history.Disk, ArchivedHistory.Shelf)[0].Manifest!;
        var changes = new ArchivedChanges(history.Disk, oldest, [history.Archive]);
        Assert.Equal(history.Moments[^1].LastLsn, changes.Read().Last().LastLsn);
        Assert.Empty(changes.Damage);

        await BreakAsync(history, "a log is missing");

        long last = changes.Read().LastOrDefault()?.LastLsn ?? oldest.Lsn;
        Assert.Contains($"after LSN {last}: the archive has a gap", changes.Damage[^1], StringComparison.Ordinal);
    }

    /// <summary>Nobody has written anything for hours: a time behind the last commit is that moment, as long as the archive proves it.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_time_in_which_nothing_was_committed_is_reached(bool hasStopped)
    {
        await using ArchivedHistory history = await BeginAsync();
        Moment last = history.Moments[^1];
        history.Clock.Advance(TimeSpan.FromHours(1));
        DateTimeOffset idle = history.Clock.GetUtcNow();
        history.Clock.Advance(TimeSpan.FromHours(1));
        Assert.Contains("cannot be reached", Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.AtTime(idle))).Message, StringComparison.Ordinal);
        if (hasStopped)
        {
            history.EndRun(cleanly: true);
        }
        else
        {
            history.NoteIdle();
        }

        history.Clock.Advance(TimeSpan.FromHours(1));
        await history.CheckAsync(RecoveryTarget.AtTime(idle), last);
        Assert.Equal(hasStopped, Record.Exception(() => history.Find(RecoveryTarget.AtTime(history.Clock.GetUtcNow()))) is null);
        Assert.Contains("is in the future", Assert.Throws<BackupException>(() => history.Find(RecoveryTarget.AtTime(history.Clock.GetUtcNow().AddYears(1)))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Files_of_systems_and_tools_are_no_damage()
    {
        await using ArchivedHistory history = await BeginAsync();
        BackupManifest made = history.BackUp();
        string stranger = Path.Combine(ArchivedHistory.Shelf, made.Name, ".DS_Store");
        history.Disk.Place(stranger, [1]);
        history.Disk.CreateDirectory(Path.Combine(ArchivedHistory.Shelf, made.Name, "lost+found"));
        BackupCheck check = history.Verify(made.Name);
        Assert.Empty(check.Damage);
        Assert.Contains(check.Strangers, text => text.StartsWith(stranger, StringComparison.Ordinal));
        Assert.Equal(history.Moments[^1].Rows, await history.RestoreAsync(made.Name));
    }

    /// <summary>The administrator of a backup has no data directory to recover.</summary>
    [Fact]
    public async Task Advice_for_a_damaged_backup_is_that_of_backups()
    {
        await using ArchivedHistory history = await BeginAsync();
        BackupManifest made = history.BackUp();
        string snapshot = Path.Combine(ArchivedHistory.Shelf, made.Name, made.Files[0].Name);
        byte[] bytes = history.Disk.Fetch(snapshot);
        bytes[bytes.Length / 2] ^= 1;
        history.Disk.Place(snapshot, bytes);
        string told = string.Join('\n', history.Verify(made.Name).Damage);
        Assert.Contains("another backup", told, StringComparison.Ordinal);
        Assert.DoesNotContain("--force-recovery", told, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Whoever_names_the_wrong_directory_is_led_to_the_right_one()
    {
        await using ArchivedHistory history = await BeginAsync();
        string newest = Path.Combine(ArchivedHistory.Shelf, history.BackUp().Name);
        history.Disk.CreateDirectory("/empty");
        foreach ((string path, string advice) in new[] { (ArchivedHistory.Shelf, newest), (newest + "0", newest), ("/empty", "is it mounted?"), (Path.Combine(newest, BackupManifest.FileName), "is a file"), (ArchivedHistory.Data, "copy of an instance's directory") })
        {
            Assert.Contains(advice, Assert.Single(BackupCheck.Run(history.Disk, path, (_, _) => { }, CancellationToken.None).Damage), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("2026-12-17T10:15:00.250+01:00", "2026-12-17T09:15:00.2500000")]
    [InlineData("2026-12-17 10:15:00.25+01", "2026-12-17T09:15:00.2500000")]
    [InlineData("2026-12-17T10:15:00,250Z", "2026-12-17T10:15:00.2500000")]
    [InlineData("2026-12-17 10:15 UTC", "2026-12-17T10:15:00.0000000")]
    [InlineData("2026-12-17", "2026-12-17T00:00:00.0000000")]
    [InlineData("20261217T101500", "2026-12-17T10:15:00.0000000")]
    [InlineData("05/12/2026 02:00", null)]
    [InlineData("5.12.2026 02:00", null)]
    [InlineData("12/2026", null)]
    [InlineData("2026-12", null)]
    [InlineData("02:35:08", null)]
    [InlineData("Dec 23, 2026 02:35", null)]
    [InlineData("2026-13-01", null)]
    [InlineData("yesterday", null)]
    [InlineData("", null)]
    public void Nobody_guesses_which_number_is_the_month(string text, string? moment) =>
        Assert.Equal(moment, RecoveryTarget.ParseTime(text)?.UtcDateTime.ToString("O")[..27]);

    private static async Task BreakAsync(ArchivedHistory history, string what)
    {
        string cluster = Path.Combine(history.Archive, $"{history.Uuid}"), run = Path.Combine(cluster, history.Disk.List(cluster)[^1].Name);
        string[] logs = [.. history.Disk.List(run).Select(log => Path.Combine(run, log.Name))];
        switch (what)
        {
            case "the archive is not there":
                history.Archive = "/archvie";
                break;
            case "the archive is empty":
                history.Disk.CreateDirectory(history.Archive = "/empty");
                break;
            case "the archive is another cluster's":
                await using (ArchivedHistory stranger = await ArchivedHistory.BeginAsync(history.Disk, "/stranger"))
                {
                    (stranger.Uuid, stranger.Archive) = (Guid.NewGuid(), "/strange");
                    stranger.Create();
                    stranger.Ship();
                    history.Archive = stranger.Archive;
                }
                break;
            case "a log is missing":
                history.Disk.Delete(logs[^2]);
                break;
            case "a bit flipped in the middle":
                Flip(history.Disk, logs[^2], history.Disk.Fetch(logs[^2]).Length / 2);
                break;
            case "a bit flipped in the last rows":
                history.EndRun(cleanly: true);
                Flip(history.Disk, logs[^1], history.Disk.Fetch(logs[^1]).Length - 10);
                history.Disk.Delete(Path.Combine(run, history.Disk.List(run)[^1].Name)); // that tells where the log before it ends
                break;
            case "the last log's head is damaged":
                Flip(history.Disk, logs[^1], 0);
                break;
            case "the archive had ended before the backup":
                history.Put((1, 1));
                history.Put((1, 2));
                history.BackUp();
                break;
        }
    }

    private static void Flip(ModelledDisk disk, string path, int at)
    {
        byte[] bytes = disk.Fetch(path);
        bytes[at] ^= 1;
        disk.Place(path, bytes);
    }

    private static async Task<ArchivedHistory> BeginAsync()
    {
        ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.BackUp();
        for (int i = 0; i < 12; i++)
        {
            history.Put((i, i), (i + 100, i));
            history.Ship(fileBytes: 400);
        }
        return history;
    }
}
