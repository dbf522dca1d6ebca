using Picodata.Core;
using Picodata.Harness;
using Picodata.Sql;
using Xunit;

namespace Picodata.Unit.Sql.Session;

/// <summary>A listener gets the notifications of other instances' commits in their order, or is disconnected.</summary>
public sealed class DirectNotificationsTests
{
    private readonly ManualTime time = new();
    private readonly TaskCompletionSource<DbException> ended = new();
    private readonly Listener ofA, ofB = new(_ => { });
    private readonly DirectNotifications home;
    private readonly DirectBatch first = BatchOf("a", "1"), second = BatchOf("b", "2");
    private bool isPrimary = true;

    public DirectNotificationsTests()
    {
        var hub = new NotificationHub();
        (home, ofA) = (new DirectNotifications(hub, time, () => isPrimary), new Listener(ended.SetResult));
        hub.Add(1, "a", ofA);
        hub.Add(1, "b", ofB);
    }

    [Theory]
    [InlineData(CommitOutcome.Durable, "1")]
    [InlineData(CommitOutcome.Failed, "")]
    public async Task A_later_commit_waits_for_the_outcome_of_an_earlier_one(CommitOutcome outcome, string heard)
    {
        home.TryReserve(first);
        home.TryReserve(second);
        home.TrySettle(second, CommitOutcome.Durable);
        Assert.Empty(ofB.Take());

        home.TrySettle(first, outcome);

        await ofB.Arrival.WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal((heard, "2"), (string.Concat(ofA.Take().Select(sent => sent.Payload)), ofB.Take().Single().Payload));
        Assert.Equal(0, time.Timers);
    }

    [Fact]
    public async Task A_silent_sender_costs_only_its_own_listeners_their_connections()
    {
        home.TryReserve(first);
        home.TryReserve(second);
        home.TrySettle(second, CommitOutcome.Durable);

        time.Advance(DirectNotifications.Patience);

        Assert.Equal(SqlStates.AdminShutdown, (await ended.Task.WaitAsync(TimeSpan.FromMinutes(1))).SqlState);
        await ofB.Arrival.WaitAsync(TimeSpan.FromMinutes(1));
    }

    [Fact]
    public async Task A_commit_that_another_primary_has_reserved_disconnects_its_listeners()
    {
        home.TrySettle(first, CommitOutcome.Durable);

        Assert.Equal(SqlStates.AdminShutdown, (await ended.Task.WaitAsync(TimeSpan.FromMinutes(1))).SqlState);
        Assert.Empty(ofA.Take());
    }

    [Fact]
    public void A_repeated_outcome_costs_no_listener_anything()
    {
        home.TryReserve(first);
        home.TrySettle(first, CommitOutcome.Durable);

        Assert.True(home.TrySettle(first, CommitOutcome.Durable));

        Assert.Equal("1", ofA.Take().Single().Payload);
    }

    [Fact]
    public void A_reservation_that_its_outcome_has_overtaken_holds_nobody_up()
    {
        home.TrySettle(first, CommitOutcome.Failed);
        Assert.False(home.TryReserve(first));

        home.TryReserve(second);
        home.TrySettle(second, CommitOutcome.Durable);

        Assert.Equal("2", ofB.Take().Single().Payload);
    }

    [Fact]
    public void A_primary_that_may_have_a_successor_vouches_for_nothing()
    {
        Assert.True(home.TryReserve(first));

        isPrimary = false;

        Assert.False(home.TryReserve(second));
        Assert.False(home.TrySettle(first, CommitOutcome.Durable));
    }

    private static DirectBatch BatchOf(string channel, string payload) => new(Guid.NewGuid(), 1, [new(7, channel, payload)]);
}
