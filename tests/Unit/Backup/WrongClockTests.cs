using Picodata.Backup;
using Xunit;

namespace Picodata.Unit.Backup;

/// <summary>A restore by time, after the clock was wrong by a year for a moment.</summary>
public sealed class WrongClockTests
{
    private static readonly TimeSpan Year = TimeSpan.FromDays(365);

    [Fact]
    public async Task A_backup_that_was_dated_back_is_not_taken_for_an_earlier_state()
    {
        await using ArchivedHistory history = await BeginAsync();
        history.Put((1, 11));
        Moment wanted = history.Moments[^1];
        history.Clock.Advance(TimeSpan.FromHours(1));
        history.Drop();
        history.Clock.Advance(-Year);
        history.BackUp();
        history.Clock.Advance(Year);
        history.Create();
        history.Ship();

        await history.CheckAsync(RecoveryTarget.AtTime(wanted.Time), wanted);
    }

    [Fact]
    public async Task A_commit_that_was_dated_ahead_does_not_end_a_restore_in_silence()
    {
        await using ArchivedHistory history = await BeginAsync();
        history.Put((1, 11));
        Moment before = history.Moments[^1];
        history.Clock.Advance(Year);
        history.Put((1, 12));
        history.Clock.Advance(TimeSpan.FromHours(1) - Year);
        history.Put((1, 13));
        Moment wanted = history.Moments[^1];
        history.Clock.Advance(TimeSpan.FromHours(1));
        history.Put((1, 14));
        history.Ship();

        Assert.Contains($"up to LSN {wanted.LastLsn} ", Assert.Single(history.Find(RecoveryTarget.AtTime(wanted.Time)).LeftOut));
        Assert.Empty(history.Find(RecoveryTarget.AtTime(before.Time)).LeftOut);
        await history.CheckAsync(RecoveryTarget.AtLsn(wanted.LastLsn), wanted);
    }

    [Fact]
    public async Task A_clock_that_goes_back_after_the_target_changes_nothing()
    {
        await using ArchivedHistory history = await BeginAsync();
        history.Put((1, 11));
        Moment wanted = history.Moments[^1];
        history.Clock.Advance(TimeSpan.FromMinutes(1));
        history.Drop();
        history.Clock.Advance(TimeSpan.FromMinutes(-30));
        history.Create();
        history.Ship();
        history.Clock.Advance(TimeSpan.FromHours(1));

        Assert.Empty(history.Find(RecoveryTarget.AtTime(wanted.Time)).LeftOut);
        await history.CheckAsync(RecoveryTarget.AtTime(wanted.Time), wanted);
    }

    private static async Task<ArchivedHistory> BeginAsync()
    {
        ArchivedHistory history = await ArchivedHistory.BeginAsync();
        history.Create();
        history.BackUp();
        history.Clock.Advance(TimeSpan.FromHours(1));
        return history;
    }
}
