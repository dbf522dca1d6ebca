using Microsoft.Extensions.Logging.Abstractions;
using Picodata.Core;
using Picodata.Harness;
using Picodata.Server;
using Xunit;

namespace Picodata.Unit.Server;

/// <summary>Invariants V1-V3 of <see cref="BackupSchedule"/>: at two every night, over failures, halts and failovers.</summary>
public sealed class BackupScheduleTests : IScheduledBackups
{
    private readonly ManualTime time = new(); // midnight, January 1, 2030
    private readonly List<string> done = [], told = [];
    private readonly List<DateTimeOffset> shelf = [];
    private bool isBusy, cannotBeMade, cannotBeProved;

    [Fact]
    public async Task A_slot_is_done_once_and_the_first_backup_is_made_at_once()
    {
        BackupSchedule schedule = Begin();
        Assert.Equal(["make 01 00:00", "prove", "prune 7"], await PassAsync(schedule, TimeSpan.FromHours(1)));
        Assert.Equal(["make 01 02:00", "prove", "prune 7"], await PassAsync(schedule, TimeSpan.FromHours(20)));
        Assert.Equal(["make 02 02:00", "prove", "prune 7"], await PassAsync(schedule, TimeSpan.FromHours(24)));
        Assert.Equal(0, schedule.Failures);
    }

    [Fact]
    public async Task Slots_that_nobody_saw_are_made_up_once_and_those_of_another_primary_are_not()
    {
        shelf.Add(time.GetUtcNow());
        time.Advance(TimeSpan.FromHours(75)); // three slots without a primary
        BackupSchedule schedule = Begin();
        Assert.Equal(["make 04 03:00", "prove", "prune 7"], await PassAsync(schedule, TimeSpan.FromHours(20)));
        schedule.Forget();
        time.Advance(TimeSpan.FromHours(4));
        shelf.Add(time.GetUtcNow()); // the other one has done it
        Assert.Empty(await PassAsync(schedule, TimeSpan.FromHours(20)));
    }

    [Fact]
    public async Task A_failure_is_counted_and_tried_again_until_it_is_done()
    {
        shelf.Add(time.GetUtcNow());
        BackupSchedule schedule = Begin();
        Assert.Empty(await PassAsync(schedule, TimeSpan.FromMinutes(119)));
        cannotBeMade = true;
        Assert.Equal(["make 01 02:00", "make 01 02:05"], await PassAsync(schedule, TimeSpan.FromMinutes(10)));
        Assert.Equal(2, schedule.Failures);
        Assert.InRange(schedule.Overdue, TimeSpan.FromMinutes(8), TimeSpan.FromMinutes(10));
        (cannotBeMade, cannotBeProved) = (false, true);
        Assert.Equal(["make 01 02:10", "prove"], await PassAsync(schedule, TimeSpan.FromMinutes(5)));
        Assert.Equal(3, schedule.Failures);
        cannotBeProved = false;
        isBusy = true; // somebody makes one by hand: that is no failure
        Assert.All(await PassAsync(schedule, TimeSpan.FromMinutes(3)), what => Assert.StartsWith("make", what, StringComparison.Ordinal));
        isBusy = false;
        Assert.Equal(["make", "prove", "prune 7"], (await PassAsync(schedule, TimeSpan.FromHours(20))).Select(what => what.StartsWith("make", StringComparison.Ordinal) ? "make" : what));
        Assert.Equal(3, schedule.Failures);
        Assert.Equal(TimeSpan.Zero, schedule.Overdue);
        Assert.Equal([.. Enumerable.Repeat("scheduled_backup_failed", 3), "scheduled_backup_finished"], told);
    }

    [Fact]
    public async Task Backups_that_cannot_be_proved_do_not_fill_the_disk_and_no_slot_is_skipped()
    {
        BackupSchedule schedule = Begin();
        cannotBeProved = true;

        string[] work = await PassAsync(schedule, TimeSpan.FromHours(27));

        Assert.Equal(
            ["01 00:00", "01 00:05", "01 00:15", "01 00:35", "01 01:15", "01 02:00", "01 04:40", "01 10:00", "01 20:40", "02 02:00"],
            work.Where(step => step != "prove").Select(step => step["make ".Length..]));
        cannotBeProved = false;
        Assert.Equal(["make 02 23:20", "prove", "prune 7"], await PassAsync(schedule, TimeSpan.FromHours(22)));
        cannotBeProved = true;
        Assert.Equal(["make 03 02:00", "prove", "make 03 02:05", "prove"], await PassAsync(schedule, TimeSpan.FromMinutes(70)));
    }

    [Fact]
    public async Task A_failure_while_the_clock_was_ahead_stops_nothing()
    {
        shelf.Add(time.GetUtcNow());
        BackupSchedule schedule = Begin();
        (time.Error, cannotBeMade) = (TimeSpan.FromDays(365), true);
        Assert.Single(await PassAsync(schedule, TimeSpan.FromMinutes(1)));

        (time.Error, cannotBeMade) = (TimeSpan.Zero, false);

        Assert.Equal(["make 01 02:00", "prove", "prune 7"], await PassAsync(schedule, TimeSpan.FromHours(3)));
    }

    /// <summary>A clock was wrong for a while, here or on the machine that was primary then.</summary>
    [Fact]
    public async Task A_backup_dated_in_the_future_stops_nothing()
    {
        shelf.Add(time.GetUtcNow());
        shelf.Add(time.GetUtcNow().AddYears(1));
        BackupSchedule schedule = Begin();
        Assert.Equal(["make 01 02:00", "prove", "prune 7"], await PassAsync(schedule, TimeSpan.FromHours(25)));
        Assert.Equal(["make 02 02:00", "prove", "prune 7"], await PassAsync(schedule, TimeSpan.FromHours(24)));
    }

    /// <summary>A cluster that goes on from another one, and archives its log, needs one backup to begin with.</summary>
    [Fact]
    public async Task Without_a_schedule_there_is_one_backup_where_the_archive_needs_it()
    {
        BackupSchedule schedule = Begin();
        Assert.Empty(await PassAsync(schedule, TimeSpan.FromHours(25), new BackupPolicy(null, new(0), true)));
        Assert.Equal(["make 02 01:00", "prove"], await PassAsync(schedule, TimeSpan.FromHours(50), new BackupPolicy(null, new(0), false) { WantsFirst = true }));
    }

    [Theory]
    [InlineData("30 2 * * *", "2030-01-01T02:30 2030-01-02T02:30 2030-01-03T02:30")]
    [InlineData("0 0 15 * 1", "2030-01-07T00:00 2030-01-14T00:00 2030-01-15T00:00")] // on Mondays, and on the 15th
    [InlineData("0 0 0 15 * 1", "2030-01-07T00:00 2030-01-14T00:00 2030-01-15T00:00")]
    [InlineData("0 0 */2 * 1", "2030-01-07T00:00 2030-01-21T00:00 2030-02-11T00:00")] // a field that begins with a star restricts nothing by itself
    [InlineData("0\t0\t15\t*\t*", "2030-01-15T00:00 2030-02-15T00:00 2030-03-15T00:00")]
    public void Days_are_those_of_cron(string schedule, string expected)
    {
        var found = new List<DateTimeOffset>();
        for (DateTimeOffset last = time.GetUtcNow(); found.Count < 3; found.Add(last))
        {
            last = BackupSlots.Parse(schedule)!.After(last)!.Value;
        }

        Assert.Equal(expected, string.Join(' ', found.Select(slot => slot.ToString("yyyy-MM-dd'T'HH:mm"))));
    }

    [Fact]
    public void What_is_no_schedule_is_refused_when_it_is_set()
    {
        BackupSchedule.Check("backup_schedule", Datum.Text(""));
        BackupSchedule.Check("backup_schedule", Datum.Text("*/10 * * * *"));
        BackupSchedule.Check("another", Datum.Text("x"));
        foreach (string wrong in new[] { "daily", "61 * * * *", "0 0 31 2 *" })
        {
            Assert.Equal(SqlStates.InvalidParameterValue, Assert.Throws<DbException>(() => BackupSchedule.Check("backup_schedule", Datum.Text(wrong))).SqlState);
        }
    }

    Task<IReadOnlyList<DateTimeOffset>> IScheduledBackups.FindAsync(CancellationToken cancel) => Task.FromResult<IReadOnlyList<DateTimeOffset>>([.. shelf]);

    Task<string?> IScheduledBackups.MakeAsync(CancellationToken cancel)
    {
        done.Add($"make {time.GetUtcNow():dd HH:mm}");
        if (!cannotBeMade && !isBusy)
        {
            shelf.Add(time.GetUtcNow());
        }

        return cannotBeMade ? throw new IOException("the disk is full") : Task.FromResult(isBusy ? null : "backup");
    }

    Task IScheduledBackups.ProveAsync(string directory, bool restores, CancellationToken cancel)
    {
        done.Add("prove");
        return cannotBeProved ? throw new IOException("a row is missing") : Task.CompletedTask;
    }

    Task IScheduledBackups.PruneAsync(Picodata.Backup.RetentionRule keep, CancellationToken cancel)
    {
        done.Add($"prune {keep.Count}");
        return Task.CompletedTask;
    }

    void IScheduledBackups.Tell(AuditEvent what) => told.Add(what.Title);

    private BackupSchedule Begin() => new(this, time, NullLogger.Instance);

    /// <summary>Lets it look every minute; gives what it had done.</summary>
    private async Task<string[]> PassAsync(BackupSchedule schedule, TimeSpan span, BackupPolicy? policy = null)
    {
        done.Clear();
        policy = policy ?? new BackupPolicy(BackupSlots.Parse("0 2 * * *"), new(7), true);
        for (DateTimeOffset end = time.GetUtcNow() + span; time.GetUtcNow() < end; time.Advance(TimeSpan.FromMinutes(1)))
        {
            await schedule.LookAsync(policy, CancellationToken.None);
        }

        return [.. done];
    }
}
